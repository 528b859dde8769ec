/**
 * The API schemas for receipts (rules T1, K4): the parsed fields, a person's corrections, and the
 * rewards.
 */
import * as z from 'zod';
import { READING_LIMITS, ReceiptReading } from '@scs/protocol/task';

const confidence = z.int().min(0).max(100).meta({ description: 'In percent; 100 for what the person confirmed.' });
const field = <T extends z.ZodType>(value: T) => z.strictObject({ value, confidence }).optional();
const name = z
  .string()
  .min(1)
  .max(READING_LIMITS.name)
  .regex(/^\P{Cc}*$/u, 'has a control character');
const cents = z.int().min(0);
const BaseUnits = z
  .string()
  .regex(/^\d{1,20}$/)
  .meta({ description: 'Base units of SYM (10^-8). Where the policy requires a stake, half is paid without one.' });
const Address = z.string().regex(/^0x[0-9a-f]{64}$/, 'is 0x and 64 hex digits');

/** Bytes, not JSON. */
export const Picture = z.instanceof(Uint8Array);
export const PictureName = z.strictObject({ name: name.default('receipt') });

export const Fields = z.strictObject({
  merchant: field(z.string()),
  date: field(z.iso.date()),
  time: field(z.string()),
  city: field(z.string()),
  currency: field(z.string()),
  total: field(cents),
  items: z.array(z.strictObject({ name: z.string(), quantity: z.int(), cents, confidence })),
});
export type Fields = z.infer<typeof Fields>;

export const Receipt = z
  .strictObject({
    document: z.string().regex(/^[0-9a-f]{64}$/),
    name: z.string(),
    addedAt: z.iso.datetime(),
    state: z.enum(['read', 'kept', 'document']).meta({ description: 'To be checked; stored as records; no receipt.' }),
    message: z.string().optional(),
    picture: z
      .enum(['expired', 'lost'])
      .optional()
      .meta({ description: 'Present if the picture is gone: by its age, or with a lost volume.' }),
    fields: Fields,
    reward: z.strictObject({
      state: z.enum(['none', 'waiting', 'scored', 'earned']),
      message: z.string(),
      score: z.int().optional(),
      amount: BaseUnits.optional(),
    }),
    task: z
      .strictObject({ id: z.string(), height: z.string().optional() })
      .meta({ description: 'The parse task, and the block in which the masters verified its evidence.' }),
  })
  .meta({ description: 'A picture, what was read in it, and what it earns.' });
export type Receipt = z.infer<typeof Receipt>;

export const ReceiptList = z
  .strictObject({ receipts: z.array(Receipt), total: z.int(), earned: BaseUnits, account: Address.optional() })
  .meta({
    description:
      'A hundred receipts, first those to be checked and then the newest; and the account that the person is paid to.',
  });
export type ReceiptList = z.infer<typeof ReceiptList>;

export const ExportedReceipt = Receipt.pick({ document: true, state: true, fields: true })
  .extend({ reading: ReceiptReading, account: Address.nullable(), earned: BaseUnits.nullable() })
  .meta({
    description: 'All that was read in a picture, its fields as they are now, and the reward that the person claimed.',
  });

export const ReceiptCorrection = z
  .strictObject({
    merchant: name.optional(),
    date: z.iso.date(),
    city: name.optional(),
    total: cents,
    items: z.array(z.strictObject({ name, quantity: z.int().min(1), cents })).max(READING_LIMITS.items),
    isAnotherPurchase: z
      .boolean()
      .optional()
      .meta({ description: 'Keeps a receipt that was refused as `ReceiptKnown`. Only one of the two earns.' }),
  })
  .meta({ description: 'What the receipt says, as the person confirms it.' });
export type ReceiptCorrection = z.infer<typeof ReceiptCorrection>;
