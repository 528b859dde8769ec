/**
 * Features and models as a Task specifies them, using the catalogue's attributes (rule T1).
 * A training of kind logistic or trees is refused. Its fields stay, because stored Tasks have them.
 */
import * as z from 'zod';
import { attribute, Predicate } from '../../catalogue/predicate-spec.ts';

export const MAX_FEATURES = 32;
/** Items are the buckets of one attribute. */
export const MAX_ITEMS = 100;
export const MAX_ROUNDS = 16;
/** The limit has room for the pairs of 100 items, and one number per item. */
export const ModelParameters = z.array(z.int().min(-2_147_483_647).max(2_147_483_647)).max(5150);

const predicates = z.array(Predicate).min(1).max(8);
export const Feature = z.object({
  name: z.string().min(1).max(64).describe('Its name in the model.'),
  kind: z
    .enum(['count', 'days', 'sum', 'recency'])
    .describe(
      'Number of matching records, number of days that have one, total of an attribute, or days since the last one.',
    ),
  attribute: attribute.optional().describe('A measurable query attribute; for kind sum.'),
  where: predicates.optional().describe('Records that match. Kinds days and recency need a range of days here.'),
  most: z.int().min(1).max(1_000_000_000).describe('Public bound: a larger value counts as this much.'),
  scale: z.enum(['log', 'linear']).optional().describe('How a model sees the value; log if absent.'),
});
const kind = z
  .enum(['logistic', 'items', 'trees'])
  .describe(
    'With items, item-to-item recommendation. A saved model of kind logistic or trees scores, and none is trained.',
  );
export const ModelSpec = z.object({
  kind,
  features: z.array(Feature).min(1).max(MAX_FEATURES).optional().describe('Only stored Tasks have it. Use spec.fit.'),
  label: z
    .object({
      where: predicates.describe('The label is yes for a subject with a record that matches.'),
      known: predicates
        .optional()
        .describe('A subject without a record that matches has no label; all have one if absent.'),
    })
    .optional()
    .describe('Only stored Tasks have it. Use spec.fit.'),
  items: attribute.optional().describe('A query attribute whose buckets are the items.'),
  rounds: z
    .int()
    .min(1)
    .max(MAX_ROUNDS)
    .optional()
    .describe('The number of rounds, 1 or 2. The second measures the quality. If absent, 2.'),
  targetAuc: z
    .string()
    .regex(/^0[.][5-9][0-9]{0,2}$/)
    .max(5)
    .optional()
    .describe('Only stored Tasks have it.'),
});
export const TrainedModel = z.object({
  kind,
  features: z
    .array(Feature)
    .min(1)
    .max(MAX_ITEMS)
    .describe('The features that it was trained with; their days may be later ones.'),
  parameters: ModelParameters.describe('As kubectl symphony result -o model prints them.'),
});
export type Feature = z.infer<typeof Feature>;
export type ModelSpec = z.infer<typeof ModelSpec>;
export type TrainedModel = z.infer<typeof TrainedModel>;
