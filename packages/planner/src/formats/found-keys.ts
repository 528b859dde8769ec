/**
 * Builds the cells (groups) for GROUP BY over a free text, whose values neither the catalogue nor the statement lists
 * (docs/design/plans.md, "Free text"). An earlier Task searches for the frequent values, called keys.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Dimension, Expression } from '@scs/protocol/sql';

/** The cell of all values that were not found. */
export const OTHER_KEY = '(other)';
export const MAX_FOUND_KEYS = 100;

export interface FoundKeys {
  readonly text: Expression;
  /** The commonest comes first. */
  readonly keys: readonly string[];
}

/** A dimension with a cell for each key, one for all other texts, and one for NULL. */
export const dimensionWith = ({ text, keys }: FoundKeys): Dimension => {
  const found: Expression = { op: 'lookup', value: text, from: keys, to: keys, type: 'text' };
  const known: Expression = { op: 'coalesce', args: [found, { op: 'constant', type: 'text', value: OTHER_KEY }] };
  const missing: Expression = { op: 'constant', type: 'text', value: null };
  return {
    value: { op: 'case', args: [{ op: 'isNull', args: [text] }, missing, known] },
    cells: [...keys, OTHER_KEY, null],
  };
};

/** The inverse of `dimensionWith`. Undefined for any other dimension. */
export const foundKeysIn = (dimension: Dimension): FoundKeys | undefined => {
  const { value, cells } = dimension;
  const [test] = value.op === 'case' ? value.args : [];
  const [text] = test?.op === 'isNull' ? test.args : [];
  const found = text && { text, keys: cells.slice(0, -2).map(String) };
  return found && isDeepStrictEqual(dimensionWith(found), dimension) ? found : undefined;
};

/** The text that the value of `dimensionWith` or `commonDimension` sorts into cells. Undefined for any other value. */
export const textOfCells = (value: Expression): Expression | undefined => {
  const known = value.op === 'case' ? value.args.at(-1) : undefined;
  const [found] = known?.op === 'coalesce' ? known.args : [];
  if (found?.op !== 'lookup') return undefined;
  const isSame = isDeepStrictEqual(dimensionWith({ text: found.value, keys: found.from.map(String) }).value, value);
  return isSame ? found.value : undefined;
};

/** Placeholders that stand for the keys until a search has found them. */
export const standInKeys = (count: number): string[] => Array.from({ length: count }, (_, i) => `(key ${i + 1})`);

/**
 * The dimension for values that the catalogue declares as common, and that need no search. NULL and
 * OTHER_KEY swap places, so that `foundKeysIn` does not take it for the result of a search.
 */
export const commonDimension = (common: FoundKeys): Dimension => ({
  ...dimensionWith(common),
  cells: [...common.keys, null, OTHER_KEY],
});
