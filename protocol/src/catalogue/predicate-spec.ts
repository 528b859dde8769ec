/** A condition on records, in the catalogue's words (rule S2). */
import * as z from 'zod';
import { Day } from '../core/schemas.ts';

export const attribute = z.string().min(1).max(100).describe('Name of a query attribute of the semantic catalogue.');

export const Predicate = z.object({
  attribute,
  in: z
    .array(z.string().min(1).max(64))
    .min(1)
    .max(100)
    .optional()
    .describe('Buckets that match; for bucketed attributes.'),
  from: Day.optional().describe('First day that matches; for dates.'),
  until: Day.optional().describe('First day that no longer matches; for dates.'),
});
export type Predicate = z.infer<typeof Predicate>;
