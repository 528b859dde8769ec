/**
 * Splits a SELECT that aggregates across people, in three steps:
 *
 * 1. Its groups become public cells (key-cells.ts).
 * 2. Its aggregates become sums (statistics-to-sums.ts), with a grouping for each grouping set.
 * 3. The SELECT goes on over a table of the noised cells (cell-table.ts).
 *
 * A key is an expression of GROUP BY, and its dimension lists its possible values. A cell is one
 * combination of such values. A free text has no list, so an earlier Task may have to search for
 * its values.
 */
import type { FuncCall, SelectStmt } from 'libpg-query';
import { cellCount, MAX_DIMENSIONS, MAX_SQL_OUTPUT_VALUES, type Dimension } from '@scs/protocol/sql';
import { splitFederatedJoin } from './federated/split-join.ts';
import { functionName, locationOf } from '../postgres/syntax-tree.ts';
import { longTextsOf } from '../algebra/long-texts.ts';
import { anyOverflow, checkMatchesFit, overflowsIn } from '../algebra/overflows.ts';
import {
  commonValuesOf,
  isSearched,
  noteCommonValues,
  roomForTexts,
  topListLength,
  withStandIns,
} from './searched-dimensions.ts';
import { sideDimension } from './side-texts.ts';
import { MAX_FOUND_KEYS } from '../formats/found-keys.ts';
import { Measures } from './statistics-to-sums.ts';
import { isPlainJoin } from './private-sums.ts';
import type { Block, Grouping, PrivateSum } from '../model.ts';
import { Refusal } from '../refusal.ts';
import { fingerprint, type PublicQuery, type Scope } from '../bind/scope.ts';
import { describedCuts } from '../algebra/cuts.ts';
import { withDeclaredLimits } from './declared-limits.ts';
import { withHeaviest } from './heaviest.ts';
import { dependenciesOf, type Dependencies } from './dependent-keys.ts';
import { MAX_HISTOGRAM_VALUES } from './percentile-grid.ts';
import { pooledCells } from './pooled-ends.ts';
import { selectOverCells } from './cell-table.ts';
import { dimensionOf, narrowed, withLimitedKeys, type Aggregation, type LimitedAggregation } from './key-cells.ts';

const checkLongTexts = ({ dimensions, sums, location }: Grouping, { relation, context }: Scope): void => {
  const texts = longTextsOf(context.tables);
  if (!texts) return;
  texts.checkRows(relation);
  for (const { value, cells } of dimensions) texts.read({ op: 'in', value, list: cells }, relation, location);
  for (const { of } of sums) texts.readPart(of, relation, location);
};

/** Builds the cells and sums of one grouping set. `keys` has the indices of the set's keys. */
const groupingOf = (
  keys: readonly number[],
  allDimensions: readonly Dimension[],
  measures: Measures,
  scope: Scope,
  at: object,
): Grouping => {
  const dimensions = keys.map((index) => allDimensions[index]!);
  const cells = cellCount({ dimensions });
  if (dimensions.length > MAX_DIMENSIONS)
    throw new Refusal(
      'SqlTooManyCells',
      `GROUP BY takes at most ${MAX_DIMENSIONS} expressions. Leave one out, or ask several statements.`,
      at,
    );
  if (cells > MAX_SQL_OUTPUT_VALUES) {
    const product = dimensions.map((dimension) => dimension.cells.length).join(' x ');
    const message = `GROUP BY gives ${product} = ${cells} cells, and a Task returns ${MAX_SQL_OUTPUT_VALUES} numbers. List the values that you need in WHERE, or group more coarsely.`;
    throw new Refusal('SqlTooManyCells', message, at);
  }
  const isJoin = scope.context.report.matching !== undefined;
  const hasSingleRows = isJoin && !isPlainJoin(scope) && measures.isOncePerGroup(dimensions.map(({ value }) => value));
  const addsOneAtMost = ({ of, rowLimit = Infinity }: PrivateSum): boolean =>
    of.fn === 'people' || (hasSingleRows && (of.fn === 'count' || rowLimit <= 1));
  // With at most 1 in each cell, a person's L2 norm is at most the root of the cell count.
  const bounded = measures.sums.map((sum) =>
    addsOneAtMost(sum) ? { ...sum, maxNorm: Math.min(sum.maxNorm, Math.sqrt(cells)) } : sum,
  );
  const grouping = {
    relation: scope.relation,
    dimensions,
    keys,
    sums: withDeclaredLimits(bounded, scope.relation).map((sum) => withHeaviest(sum, scope.relation)),
    location: locationOf(at),
  };
  checkLongTexts(grouping, scope);
  checkMatchesFit(scope.relation);
  const unsplit = hasSingleRows && { unsplit: { relation: scope.relation, sums: grouping.sums } };
  if (isJoin) return { ...splitFederatedJoin(grouping, scope.relation), ...unsplit };
  // A join may limit a row's matches. `clipped` then counts the people who exceed the limit.
  const overflows = overflowsIn(scope.relation);
  if (overflows.length === 0) return grouping;
  const cuts = overflows.flatMap((overflow) => overflow.cuts);
  return { ...grouping, clipped: { relation: anyOverflow(overflows), ...describedCuts(scope.relation, cuts) } };
};

/** Whether the measure counts a cell's people or rows, without a condition of its own. */
const countsAll = ({ measures, sums }: Measures, index: number | undefined): boolean => {
  const measure = index === undefined ? undefined : measures[index];
  if (measure?.statistic.kind !== 'count') return false;
  const { of } = sums[measure.sums[0]!]!;
  return (of.fn === 'people' || (of.fn === 'count' && !of.value)) && !of.filter;
};

interface KeyCells {
  /** Each key's dimension. A free text has its common values, or stand-ins for a search. */
  readonly dimensions: readonly Dimension[];
  /** The same, but undefined for a free text. */
  readonly listed: readonly (Dimension | undefined)[];
  /** The indices of the free texts. */
  readonly freeTexts: readonly number[];
  /** The indices of the free texts whose values a search must find. */
  readonly searched: readonly number[];
}

const cellsOfKeys = ({ keys, limits }: LimitedAggregation, select: SelectStmt, scope: Scope): KeyCells => {
  const listed = keys.map((key, i) =>
    isSearched(key, scope) ? undefined : dimensionOf(key, narrowed(scope, limits[i]!)),
  );
  const freeTexts = [...keys.keys()].filter((index) => !listed[index]);
  // A search would find the beginning of a long text, and show it as the value.
  for (const key of freeTexts.map((index) => keys[index]!).filter((one) => !commonValuesOf(one)))
    longTextsOf(scope.context.tables)?.checkWhole(key.value.expression, scope.relation, 'group by them');
  if (scope.context.report.matching) {
    const room = Math.min(MAX_FOUND_KEYS, roomForTexts(listed));
    const dimensions = keys.map((key, i) => listed[i] ?? sideDimension(key, room, select, scope));
    return { dimensions, listed, freeTexts, searched: [] };
  }
  const searched = freeTexts.filter((index) => !commonValuesOf(keys[index]!));
  const dimensions = withStandIns(keys, listed);
  for (const index of freeTexts)
    if (!searched.includes(index)) noteCommonValues(keys[index]!, dimensions[index]!, scope);
  return { dimensions, listed, freeTexts, searched };
};

/** Beside its inner bins, an aggregate function takes up to about so many numbers in a cell. */
const NUMBERS_PER_CALL = 4;

/**
 * A percentile gets fewer bins the more cells there are. Those that can't exist count only as far
 * as the Task has no room for their bins.
 */
const cellsForBins = (
  counts: readonly number[],
  bySet: readonly Dependencies[],
  calls: readonly FuncCall[],
  { bindings }: Scope,
): number => {
  const possible = Math.max(...counts.map((count, i) => bySet[i]!.possibleCells ?? count));
  const inputs = calls.map((call) => fingerprint([call.agg_order ?? call.args, call.agg_filter], bindings));
  const histograms = new Set(inputs.filter((_, i) => /^percentile_|_median$/.test(functionName(calls[i]!))));
  const room = MAX_SQL_OUTPUT_VALUES / counts.reduce((a, b) => a + b) - NUMBERS_PER_CALL * new Set(inputs).size;
  const fitting = (MAX_HISTOGRAM_VALUES * histograms.size) / Math.max(1, room);
  return Math.min(Math.max(...counts), Math.max(possible, fitting));
};

const emptyMeasures = (
  { sets, calls }: Aggregation,
  dimensions: readonly Dimension[],
  bySet: readonly Dependencies[],
  scope: Scope,
): Measures => {
  const cellCounts = sets.map((set) => cellCount({ dimensions: set.map((index) => dimensions[index]!) }));
  const inAllSets = dimensions.filter((_, index) => sets.every((set) => set.includes(index)));
  const commonKeys = inAllSets.map(({ value }) => value);
  return new Measures(scope, cellsForBins(cellCounts, bySet, calls, scope), commonKeys);
};

/** Marks the grouping's dimensions that belong to searched keys. */
const withSearched = (grouping: Grouping, searchedKeys: readonly number[]): Grouping => {
  if (searchedKeys.length === 0) return grouping;
  return { ...grouping, searched: grouping.keys.flatMap((key, i) => (searchedKeys.includes(key) ? [i] : [])) };
};

const blockOf = (groupings: readonly Grouping[], keyCount: number, { measures, sums: all }: Measures): Block => ({
  groupings,
  keyCount,
  measures,
  // Clipping scales a person's part in all sums of one measure alike. A sample's mean is exempt:
  // each person still counts once, and only a value above the bound is cut to it, unless that bound is its count's.
  related: measures
    .filter(({ statistic, sums }) => statistic.kind !== 'sampleMean' || all[sums[1]!]!.perRow?.count === sums[0])
    .map(({ sums }) => sums),
  quotients: [],
});

export const planBlock = (select: SelectStmt, scope: Scope, aggregation: Aggregation): PublicQuery => {
  // `limits` has a condition for each key that leaves it few values, and `narrowed` applies those.
  const limited = withLimitedKeys(aggregation, select, scope);
  const { targets, keys, sets, calls, limits, labels } = limited;
  const cells = cellsOfKeys(limited, select, scope);

  const dependencies = sets.map((set) => {
    const listed = set.map((index) => ({ value: keys[index]!.value, dimension: cells.listed[index] }));
    return dependenciesOf(
      listed,
      set.map((index) => cells.dimensions[index]!),
      select,
      scope,
    );
  });

  const measures = emptyMeasures(limited, cells.dimensions, dependencies, scope);
  const measureOf = new Map(calls.map((call) => [call, measures.add(call)]));

  // A top list of one free text needs only as many values as its LIMIT shows.
  const mayBeTopList = keys.length === 1 && sets.length === 1 && cells.searched.length === 1;
  const isPlainCount = (call: FuncCall): boolean => countsAll(measures, measureOf.get(call));
  const topLength = mayBeTopList ? topListLength(select, scope, { key: keys[0]!, targets }, isPlainCount) : undefined;
  const dimensions = topLength ? withStandIns(keys, cells.listed, topLength) : cells.dimensions;

  const at = select.groupClause ?? select.targetList!;
  const groupings = sets.map((set, i): Grouping => {
    const rows = narrowed(scope, ...set.map((index) => limits[index]!));
    const grouping = withSearched(groupingOf(set, dimensions, measures, rows, at), cells.searched);
    const pooled = pooledCells(
      set.map((index) => keys[index]!),
      grouping.dimensions,
    );
    return {
      ...grouping,
      ...dependencies[i],
      ...(pooled.length > 0 && { pooled }),
      ...(topLength ? { isTopList: true } : {}),
    };
  });
  const block = blockOf(groupings, keys.length, measures);
  const table = { block, keys, freeTexts: cells.freeTexts, labels, measureOf, ofIntervals: measures.ofIntervals };
  return selectOverCells(select, targets, table, scope);
};
