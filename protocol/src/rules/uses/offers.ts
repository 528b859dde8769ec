/** The audiences and offers of a Vault, as its owners set and list them (rule T1). */
import * as z from 'zod';

/** Control characters and overrides of the writing direction could disguise a text. */
const plainText = (maxLength: number) =>
  z
    .string()
    .trim()
    .min(1, 'must not be empty')
    .max(maxLength, `must have at most ${maxLength} characters`)
    .refine(
      (text) => text.isWellFormed() && !/[\p{Cc}\u2028-\u202e\u2066-\u2069]/u.test(text),
      'must be one line of plain text',
    );

export const Offer = z.object({
  text: plainText(500),
  /** Every member gets the same code, so it names nobody. */
  code: plainText(64),
  expires: z.iso.datetime(),
});
export type Offer = z.infer<typeof Offer>;

/** `until` is the last day in UTC. Without it, the offer lasts as long as its audience. */
export const NewOffer = Offer.omit({ expires: true }).extend({
  until: z.iso.date('must be a day, such as 2027-01-31').optional(),
});
export type NewOffer = z.infer<typeof NewOffer>;

export const ListedAudience = z.object({
  task: z.string(),
  /** The task's `namespace/name`. */
  name: z.string().optional(),
  submitter: z.string(),
  expires: z.iso.datetime(),
  offer: Offer.optional(),
  /** The reason why the Vault can't show an offer. */
  obstacle: z.string().optional(),
});
export type ListedAudience = z.infer<typeof ListedAudience>;
