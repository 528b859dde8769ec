/**
 * GROUP BY vault outside of a join. A Task adds up all of its Vaults, so each Vault gets a Task of its own. In their
 * plans the column is a constant, so that one approval holds for any Vault. The answer has the name in its place.
 */
import type { Dimension, Expression } from '@scs/protocol/sql';

export const SITE_KEY = '(this Vault)';
export const SITE_VALUE: Expression = { op: 'constant', type: 'text', value: SITE_KEY };

export const isSiteValue = (value: Expression): boolean => value.op === 'constant' && value.value === SITE_KEY;

/** Whether each Vault must be asked alone for these cells. */
export const isBySite = ({ dimensions }: { readonly dimensions: readonly Dimension[] }): boolean =>
  dimensions.some(({ value }) => isSiteValue(value));

export const dimensionsAt = (dimensions: readonly Dimension[], site: string): Dimension[] =>
  dimensions.map((dimension) => (isSiteValue(dimension.value) ? { ...dimension, cells: [site] } : dimension));

/** The name that `dimensionsAt` has put in. */
export const siteOf = ({ dimensions }: { readonly dimensions: readonly Dimension[] }): string | undefined =>
  dimensions.find(({ value }) => isSiteValue(value))?.cells[0]?.toString();

/** A Task that holds a part of an answer carries this note. */
export const PART_TEXT =
  'This Task holds only a part of the answer, because each Vault was asked alone. Totals, shares and ranks leave out the other parts. Ask the statement again for the whole table, which is free.';
