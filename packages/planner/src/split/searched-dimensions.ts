/**
 * Makes room in GROUP BY for the values of free texts, which a search finds later (docs/design/plans.md, "Free text").
 *
 * A free text is a text whose possible values are not listed. A plan still needs a dimension for
 * each key: the key with a fixed list of values, its cells. So stand-in values fill that list until
 * the search has run.
 */
import type { FuncCall, Node, SelectStmt } from 'libpg-query';
import { noteOf, quoteLiteral } from '@scs/protocol/core';
import { cellCount, type Dimension } from '@scs/protocol/sql';
import { as, findOwn, locationOf } from '../postgres/syntax-tree.ts';
import { commonDimension, dimensionWith, MAX_FOUND_KEYS, OTHER_KEY, standInKeys } from '../formats/found-keys.ts';
import { VAULT } from '../algebra/relation.ts';
import { columnsIn, withOrigin } from '../algebra/value.ts';
import { aboutColumn, fingerprint, namedTarget, type GroupKey, type Scope, type Target } from '../bind/scope.ts';
import { isOpenValue } from '../lower/free-text.ts';

/** A table with further dimensions gets fewer keys, so that eight sums still fit into a Task. */
const USUAL_CELLS = 1000;
export const MIN_FOUND_KEYS = 10;

/** Whether the key is a free text with unknown values. */
export const isSearched = ({ value }: GroupKey, scope: Scope): boolean =>
  isOpenValue(value, scope) && !columnsIn(value.expression).includes(VAULT);

/** A key whose column lists its common values needs no search. */
export const commonValuesOf = ({ value: { source } }: GroupKey): readonly string[] | undefined =>
  source?.attribute.common && [...new Set(source.attribute.common)].filter((one) => one !== OTHER_KEY);

/** The most values of each free text, whose place in `listed` is undefined. */
export const roomForTexts = (listed: readonly (Dimension | undefined)[]): number => {
  const dimensions = listed.filter((dimension) => dimension !== undefined);
  // The cell counts of all keys multiply, so n free texts each get the nth root of the room left.
  const cells = (USUAL_CELLS / cellCount({ dimensions })) ** (1 / (listed.length - dimensions.length));
  // Two cells go to NULL and to all other values.
  return Math.max(MIN_FOUND_KEYS, Math.floor(cells) - 2);
};

/**
 * Completes the dimensions: a free text gets its common values, or stand-ins for a search. `listed`
 * has the dimension of each key, and undefined where the key is a free text.
 */
export const withStandIns = (
  keys: readonly GroupKey[],
  listed: readonly (Dimension | undefined)[],
  most = MAX_FOUND_KEYS,
): Dimension[] => {
  const room = roomForTexts(listed);
  const ofText = (key: GroupKey): Dimension => {
    const text = key.value.expression;
    const common = commonValuesOf(key);
    return common
      ? commonDimension({ text, keys: common.slice(0, room) })
      : dimensionWith({ text, keys: standInKeys(Math.min(most, room)) });
  };
  return keys.map((key, i) => listed[i] ?? withOrigin(ofText(key), locationOf(key.node)));
};

export const noteCommonValues = ({ node, value }: GroupKey, { cells }: Dimension, { context }: Scope): void => {
  const name = context.postgres.deparse(node);
  const count = cells.filter((cell) => cell !== null && cell !== OTHER_KEY).length;
  const text = `${name} is grouped by ${count} common ${count === 1 ? 'value' : 'values'} that its table lists. All others are in the row ${OTHER_KEY}, which ORDER BY puts last. To see one of those, name it with WHERE ${name} IN (...).`;
  context.preliminary?.notes.push(noteOf('common-values-only', text, aboutColumn(value.source)));
};

/**
 * The LIMIT of a plain top list, and undefined for any other SELECT. Such a list shows its only
 * key, and is ordered by a count of all people or rows, which is nearest to the search's own order.
 */
export const topListLength = (
  select: SelectStmt,
  scope: Scope,
  { key, targets }: { readonly key: GroupKey; readonly targets: readonly Target[] },
  countsAll: (call: FuncCall) => boolean,
): number | undefined => {
  const { limitCount, limitOption, limitOffset, havingClause, distinctClause, sortClause } = select;
  if (select !== scope.context.outermost || limitOption !== 'LIMIT_OPTION_COUNT') return undefined;
  if (limitOffset || havingClause || distinctClause) return undefined;
  if (findOwn('FuncCall', [select.targetList, sortClause]).some(({ over }) => over)) return undefined;
  const print = fingerprint(key.node, scope.bindings);
  if (!targets.some(({ node }) => fingerprint(node, scope.bindings) === print)) return undefined;
  const { node, sortby_dir: direction } = as('SortBy', sortClause?.[0]) ?? {};
  const call = node && as('FuncCall', namedTarget(node, targets)?.node ?? node);
  if (direction !== 'SORTBY_DESC' || !call || !countsAll(call)) return undefined;
  const length = as('A_Const', limitCount)?.ival?.ival ?? 0;
  return length > 0 && length <= MAX_FOUND_KEYS ? length : undefined;
};

/**
 * Items of ORDER BY that put the row of all other values last, so that it takes no place of a
 * LIMIT.
 */
export const othersLast = (columns: readonly string[], { context }: Scope): Node[] => {
  if (columns.length === 0) return [];
  const isOther = columns.map((name) => `${name} IS NOT DISTINCT FROM ${quoteLiteral(OTHER_KEY)}`).join(' OR ');
  return as('SelectStmt', context.postgres.parse(`SELECT ORDER BY ${isOther}`)[0]!.stmt)!.sortClause!;
};
