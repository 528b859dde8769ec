/**
 * Lists the cells for the keys of GROUP BY. Cells are fixed before any Vault is asked, so each key
 * needs a short list of possible values. Where the catalogue and WHERE give none, a preliminary
 * Task searches for values, and a condition then limits the rows to those.
 *
 * A cell is one combination of the keys' values, and a dimension is one key with its listed values.
 * An axis is a number or a date whose values a search can find (found-values.ts).
 */
import type { FuncCall, SelectStmt } from 'libpg-query';
import {
  binCount,
  isTime,
  MAX_LIST_LENGTH,
  MAX_SQL_OUTPUT_VALUES,
  type Dimension,
  type Expression,
} from '@scs/protocol/sql';
import { locationOf } from '../postgres/syntax-tree.ts';
import { missingRange } from '../lower/evaluate.ts';
import { isAlwaysTrue, valuesOf } from '../algebra/facts.ts';
import { MIN_FOUND_KEYS } from './searched-dimensions.ts';
import { Measures } from './statistics-to-sums.ts';
import { Refusal } from '../refusal.ts';
import { fingerprint, type GroupKey, type Scope, type Target } from '../bind/scope.ts';
import { pointsOf, toExactConstant, type ValueSet } from '../algebra/value-set.ts';
import { and, identifies, isInterval, keyOf, misusedIdentity, TRUE, withOrigin } from '../algebra/value.ts';
import { filter } from '../algebra/relation.ts';
import { axisOf, hasCommonValue, MAX_FOUND_VALUES, type Axis } from './found-values.ts';
import { foundLabels, labelledKey, MAX_LABELLED_VALUES } from './key-labels.ts';
import { checkSiteKey } from '../bind/site-column.ts';
import { searchedKey, type PooledKey } from './pooled-ends.ts';
import type { GroupingSelect } from './running-order.ts';
import { tableOfValue } from '../bind/links.ts';
import { MAX_FOUND_KEYS } from '../formats/found-keys.ts';
import { CELLS } from './cell-table.ts';

export interface Aggregation {
  readonly targets: readonly Target[];
  readonly keys: readonly PooledKey[];
  /** Each grouping set lists its keys by index. */
  readonly sets: readonly (readonly number[])[];
  readonly calls: readonly FuncCall[];
}

/** Says why a number's values can't be listed. It continues "this number ...". */
const openEnd = ({ type, low, high, nullable }: ValueSet): string => {
  const kept = (capped: string): string => (nullable ? `CASE WHEN x IS NOT NULL THEN ${capped} END` : capped);
  if (type === 'decimal')
    return `has fractions. Make it whole and bound it, as in ${kept('least(greatest(floor(x), LOW), HIGH)')}.`;
  if (Number.isFinite(low)) return `has no greatest value. Give it one, as in ${kept('least(x, HIGH)')}.`;
  if (Number.isFinite(high))
    return `has no least value, since amounts may be negative. Give it one, as in ${kept('greatest(x, LOW)')}.`;
  return `has no known bounds. Give it some, as in ${kept('least(greatest(x, LOW), HIGH)')}, or with BETWEEN in WHERE.`;
};

const usesOperator = (expression: Expression, op: string): boolean => keyOf(expression).includes(`"op":"${op}"`);

/** The refusal of a key whose values can't be listed. */
const unlistedKey = ({ node, value }: GroupKey, set: ValueSet, scope: Scope): Refusal => {
  if (set.type === 'timestamp' && !usesOperator(value.expression, 'timeOfDay')) {
    const message = "Timestamps are too many to be cells. Group by date_trunc('month', x), or by x::date.";
    return new Refusal('SqlCellsUnknown', message, node);
  }
  if (Number.isFinite(set.high - set.low) && set.type !== 'decimal') {
    const message = `This has more than ${MAX_LIST_LENGTH} possible values. Narrow WHERE, or group more coarsely.`;
    return new Refusal('SqlTooManyCells', message, node);
  }
  if (set.type === 'text') {
    const message = `Cells are fixed before any Vault is asked. Name the Vaults, as in FROM ${scope.context.report.table!.name}(vaults => 'alder/main, birch/main'), or with WHERE vault IN (...).`;
    return new Refusal('SqlCellsUnknown', message, node);
  }
  if (isTime(set.type) || usesOperator(value.expression, 'datePart')) return missingRange(scope, node);
  const message = `Cells can't come from the data, and this number ${openEnd(set)} Or make bands with CASE or width_bucket.`;
  return new Refusal('SqlCellsUnknown', message, node);
};

/** Lists the cells of a key of GROUP BY. Throws Refusal if they are unknown or too many. */
export const dimensionOf = ({ node, value }: GroupKey, scope: Scope): Dimension => {
  if (value.type === 'subject' && !isAlwaysTrue(value.expression, scope.relation.facts)) {
    const message =
      'This id can be NULL, as after an outer join, and that group would mix people. Select and group by the id of a table that always has a row, or write an inner JOIN.';
    throw new Refusal('SqlNamesPerson', message, node);
  }
  if (identifies(value)) throw misusedIdentity(value, node);
  checkSiteKey(value, node, scope.context);
  if (isInterval(value.type))
    throw new Refusal('SqlUnsupported', 'Cast both days to date, so that their difference is a number.', node);
  const set = valuesOf(value.expression, scope.relation.facts);
  const points = pointsOf(set, MAX_LIST_LENGTH);
  if (!points) throw unlistedKey({ node, value }, set, scope);
  const cells = [...points.map((point) => toExactConstant(set.type, point, node)), ...(set.nullable ? [null] : [])];
  // A placeholder, or a search that found nothing, may leave no row.
  if (cells.length === 0 && scope.context.preliminary?.notes.length) cells.push(null);
  if (cells.length === 0)
    throw new Refusal(
      'SqlInvalid',
      'No value of this meets the conditions. Check that they agree with each other.',
      node,
    );
  return withOrigin({ value: value.expression, cells }, locationOf(node));
};

export const narrowed = (scope: Scope, ...conditions: readonly Expression[]): Scope => ({
  ...scope,
  relation: filter(scope.relation, and(...conditions)),
});

/** Counts the noised numbers in one cell: one for each sum, and one for each histogram bin. */
const numbersPerCell = ({ keys, calls }: Pick<Aggregation, 'keys' | 'calls'>, scope: Scope): number => {
  const measures = new Measures(
    { ...scope },
    MAX_SQL_OUTPUT_VALUES,
    keys.map(({ value }) => value.expression),
  );
  for (const call of calls) measures.add(call);
  return measures.sums.reduce((sum, { of }) => sum + binCount(of), 0);
};

/** The number of a key's values beside NULL. Undefined if they can't be listed. */
const valueCount = ({ value }: GroupKey, { relation }: Scope): number | undefined =>
  pointsOf(valuesOf(value.expression, relation.facts))?.length;

interface SizedKey extends GroupKey {
  readonly count: number | undefined;
  /** Set if its values can't be listed, but a search can find them. */
  readonly axis: Axis | undefined;
}

const sized = (key: GroupKey, scope: Scope): SizedKey => {
  const count = valueCount(key, scope);
  const axis = count === undefined && !isInterval(key.value.type) ? axisOf(key.value, scope) : undefined;
  return { ...key, count, axis };
};

/** Whether a grouping set would have more cells than a Task returns. */
const isCrowded = (keys: readonly SizedKey[], sets: Aggregation['sets']): boolean => {
  const sizes = keys.map(({ count, axis }) => count ?? (axis ? MAX_FOUND_KEYS : MIN_FOUND_KEYS));
  return sets.some((set) => set.reduce((cells, i) => cells * sizes[i]!, 1) > MAX_SQL_OUTPUT_VALUES);
};

/**
 * Limits a key to its common values if it comes from a table without people, such as a list of all
 * diagnosis codes. People's rows use few values of such a vocabulary. Other keys get TRUE.
 */
const vocabularyLimit = (key: SizedKey, scope: Scope): Expression => {
  const isVocabulary = (key.count ?? 0) > MIN_FOUND_KEYS && tableOfValue(key.value, scope.context)?.withoutPeople;
  if (!isVocabulary || !scope.context.preliminary) return TRUE;
  return hasCommonValue(dimensionOf(key, scope), scope, key.node);
};

/** Each axis leaves this many cells free, one of them for NULL. */
const SPARE_CELLS = 2;

/** The most values that each search may find. The axes share the Task's room equally. */
const roomPerAxis = (keys: readonly SizedKey[], sets: Aggregation['sets'], perCell: number, scope: Scope): number => {
  const sizes = keys.map((key) => {
    if (key.axis) return 1;
    // A free text has a cell for all other values, and any key may have one for NULL.
    const values = valueCount(key, scope) ?? MIN_FOUND_KEYS + 1;
    return values + 1;
  });
  let numbersPerFoundValue = 0;
  for (const set of sets) numbersPerFoundValue += set.reduce((product, i) => product * sizes[i]!, perCell);
  const axisCount = keys.filter(({ axis }) => axis).length;
  // With r values on each axis, the Task returns at most numbersPerFoundValue * r^axisCount
  // numbers. This solves for r.
  const room = Math.floor((MAX_SQL_OUTPUT_VALUES / numbersPerFoundValue) ** (1 / axisCount)) - SPARE_CELLS;
  return Math.max(MIN_FOUND_KEYS, Math.min(room, MAX_FOUND_VALUES));
};

/** For each key, the condition that gives it few values. With `grouping`, its ends may be pooled instead. */
const limitsOf = (
  aggregation: Aggregation,
  scope: Scope,
  grouping?: GroupingSelect,
): Pick<LimitedAggregation, 'keys' | 'limits'> => {
  const { sets } = aggregation;
  const keys = aggregation.keys.map((key) => sized(key, scope));
  const lacksRoom = isCrowded(keys, sets);
  const limits = keys.map((key) => (lacksRoom ? vocabularyLimit(key, scope) : TRUE));
  if (!keys.some(({ axis }) => axis)) return { keys: aggregation.keys, limits };
  const limited = narrowed(scope, ...limits);
  const room = roomPerAxis(keys, sets, numbersPerCell(aggregation, scope), limited);
  const found = aggregation.keys.map((key, i) => {
    const { axis } = keys[i]!;
    return axis ? searchedKey(key, { axis, room }, grouping, scope) : { key, limit: limits[i]! };
  });
  return { keys: found.map(({ key }) => key), limits: found.map(({ limit }) => limit) };
};

/** Keeps only the key's common values, if it has too many to search for their labels. */
const withFewValues = (key: GroupKey, scope: Scope): Scope => {
  const dimension = dimensionOf(key, scope);
  const limit = dimension.cells.length > MAX_LABELLED_VALUES ? hasCommonValue(dimension, scope, key.node) : TRUE;
  return narrowed(scope, limit);
};

export interface LimitedAggregation extends Aggregation {
  /** For each key, the condition that gives it few values. */
  readonly limits: readonly Expression[];
  /** The SQL over the cells for each key that was taken out, by its fingerprint. */
  readonly labels: ReadonlyMap<string, string>;
}

/**
 * Takes the labels out of GROUP BY, and limits the remaining keys to few values. A label is a key
 * that another key determines, as a product's number determines its name (key-labels.ts).
 */
export const withLimitedKeys = (given: Aggregation, select: SelectStmt, scope: Scope): LimitedAggregation => {
  const hasOneSet = given.sets.length === 1;
  const labelled = hasOneSet ? labelledKey(given.keys, () => numbersPerCell(given, scope), select, scope) : undefined;
  if (!labelled)
    return {
      ...given,
      ...limitsOf(given, scope, { select, targets: given.targets }),
      labels: new Map<string, string>(),
    };
  const keys = given.keys.filter((key) => !labelled.labels.includes(key));
  const aggregation = { ...given, keys, sets: [[...keys.keys()]] };
  const { limits } = limitsOf(aggregation, scope);

  const index = keys.indexOf(labelled.key);
  const rows = withFewValues(labelled.key, narrowed(scope, limits[index]!));
  const { holds, sqlOf } = foundLabels(labelled, rows);
  const texts = sqlOf(`${CELLS}.key${index}`);
  const labels = new Map(labelled.labels.map(({ node }, i) => [fingerprint(node, scope.bindings), texts[i]!]));
  return { ...aggregation, limits: limits.with(index, holds), labels };
};
