/**
 * The columns whose values outside their range or list a Vault's mappings clamp or drop. They follow from the owner's
 * settings alone and from no record, so they are public (docs/design/intervals.md, "Values outside a range").
 */
import * as z from 'zod';

/** A longer list is replaced by `EVERY_COLUMN`, so that an offer stays small. */
export const MAX_OUTSIDE_COLUMNS = 16;
export const EVERY_COLUMN = '*';

const columns = (what: string) =>
  z.array(z.string().max(100).describe('A column, or * for all.')).max(MAX_OUTSIDE_COLUMNS).describe(what);
export const OutsideColumns = z.object({
  clamped: columns('Columns whose values outside the range count as its nearer end.'),
  dropped: columns('Columns whose values outside the range or list count as missing.'),
});
export type OutsideColumns = z.infer<typeof OutsideColumns>;
