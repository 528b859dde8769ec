/**
 * Splits a SELECT that aggregates across people. Its groups become public cells, its aggregates
 * become sums, and the SELECT goes on over a table of the noised cells. That table has these
 * columns:
 *
 *   key0, key1, ...           the expressions of GROUP BY
 *   grouped0, grouped1, ...   1 where a grouping set leaves that key out, else 0
 *   value0, value1, ...       the measures
 *   shown0, shown1, ...       the same, but they stay as they are while intervals are simulated
 */
import type { FuncCall, Node, SelectStmt } from 'libpg-query';
import {
  binCount,
  cellCount,
  isTime,
  MAX_DIMENSIONS,
  MAX_LIST_LENGTH,
  MAX_SQL_OUTPUT_VALUES,
  type Dimension,
  type Expression,
} from '@scs/protocol/sql';
import { splitFederatedJoin } from './federated/split-join.ts';
import { as, columnNode, locationOf, rewrite } from '../postgres/syntax-tree.ts';
import { missingRange } from '../lower/evaluate.ts';
import { valuesOf } from '../algebra/facts.ts';
import { anyOverflow, overflowsIn } from '../algebra/product.ts';
import {
  commonValuesOf,
  isSearched,
  MIN_FOUND_KEYS,
  noteCommonValues,
  othersLast,
  topListLength,
  withStandIns,
} from './searched-dimensions.ts';
import { Measures } from './statistics-to-sums.ts';
import type { Block, Grouping, OutputColumn } from '../model.ts';
import { aggregateCalls } from '../lower/per-person-aggregates.ts';
import { finishPublic } from './post-processing.ts';
import { Refusal } from '../refusal.ts';
import {
  fingerprint,
  namedTarget,
  resolveColumn,
  ungroupedColumn,
  type GroupKey,
  type PublicQuery,
  type Scope,
  type Target,
} from '../bind/scope.ts';
import { pointsOf, toConstant, type ValueSet } from '../algebra/value-set.ts';
import {
  and,
  constantIn,
  identifies,
  isInterval,
  keyOf,
  misusedIdentity,
  quotedConstant,
  TRUE,
  withOrigin,
} from '../algebra/value.ts';
import { filter } from '../algebra/relation.ts';
import { axisOf, hasCommonValue, hasFoundValue, MAX_FOUND_VALUES } from './found-values.ts';
import { foundLabels, labelledKey, MAX_LABELLED_VALUES } from './key-labels.ts';
import { tableOfValue } from '../bind/links.ts';
import { MAX_FOUND_KEYS } from '../formats/found-keys.ts';
import { describedCuts } from '../algebra/cuts.ts';
import { withDeclaredLimits } from './declared-limits.ts';
import { inWholeNumbers } from './federated/whole-numbers.ts';

export interface Aggregation {
  readonly targets: readonly Target[];
  readonly keys: readonly GroupKey[];
  /** Each grouping set lists its keys by index. */
  readonly sets: readonly (readonly number[])[];
  readonly calls: readonly FuncCall[];
}

const CELLS = 'cells';

/** Says why a number's values can't be listed. It continues "this number ...". */
const openEnd = ({ type, low, high, nullable }: ValueSet): string => {
  const kept = (capped: string): string => (nullable ? `CASE WHEN x IS NOT NULL THEN ${capped} END` : capped);
  if (type === 'decimal')
    return `has fractions. Make it whole and bound it, as in ${kept('least(greatest(floor(x), 0), 10)')}.`;
  if (Number.isFinite(low)) return `has no greatest value. Give it one, as in ${kept('least(x, 10)')}.`;
  if (Number.isFinite(high))
    return `has no least value, since amounts may be negative. Give it one, as in ${kept('greatest(x, 0)')}.`;
  return `has no known bounds. Give it some, as in ${kept('least(greatest(x, 0), 10)')}, or with BETWEEN in WHERE.`;
};

/** Lists the cells of a key of GROUP BY. Throws Refusal if they are unknown or too many. */
const dimensionOf = ({ node, value }: GroupKey, scope: Scope): Dimension => {
  if (identifies(value)) throw misusedIdentity(value, node);
  if (isInterval(value.type))
    throw new Refusal('SqlUnsupported', 'Cast both days to date, so that their difference is a number.', node);
  const set = valuesOf(value.expression, scope.relation.facts);
  const points = pointsOf(set, MAX_LIST_LENGTH);
  if (!points && set.type === 'timestamp' && !keyOf(value.expression).includes('"op":"timeOfDay"'))
    throw new Refusal(
      'SqlCellsUnknown',
      "Timestamps are too many to be cells. Group by date_trunc('month', x), or by x::date.",
      node,
    );
  if (!points && Number.isFinite(set.high - set.low) && set.type !== 'decimal')
    throw new Refusal(
      'SqlTooManyCells',
      `This has more than ${MAX_LIST_LENGTH} possible values. Narrow WHERE, or group more coarsely.`,
      node,
    );
  if (!points && set.type === 'text') {
    const message = `Cells are fixed before any Vault is asked. Name the Vaults, as in FROM ${scope.context.report.table!.name}(vaults => 'alder/main, birch/main'), or with WHERE vault IN (...).`;
    throw new Refusal('SqlCellsUnknown', message, node);
  }
  if (!points) {
    if (isTime(set.type) || keyOf(value.expression).includes('"op":"datePart"')) throw missingRange(scope, node);
    const message = `Cells can't come from the data, and this number ${openEnd(set)} Or make bands with CASE or width_bucket.`;
    throw new Refusal('SqlCellsUnknown', message, node);
  }
  if (set.type === 'integer' && value.expression.op === 'lookup' && !points.every(Number.isSafeInteger))
    throw new Refusal('SqlUnsupported', 'A cell holds a number of at most 15 digits. Group by the text itself.', node);
  const cells = [...points.map((point) => toConstant(set.type, point)), ...(set.nullable ? [null] : [])];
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

const narrowed = (scope: Scope, ...conditions: readonly Expression[]): Scope => ({
  ...scope,
  relation: filter(scope.relation, and(...conditions)),
});

const numbersPerCell = ({ keys, calls }: Pick<Aggregation, 'keys' | 'calls'>, scope: Scope): number => {
  const measures = new Measures(
    { ...scope },
    MAX_SQL_OUTPUT_VALUES,
    keys.map(({ value }) => value.expression),
  );
  for (const call of calls) measures.add(call);
  return measures.sums.reduce((sum, { of }) => sum + binCount(of), 0);
};

/** For each key, the condition that gives it few values. Unlimited keys share the Task's room. */
const limitsOf = ({ keys, sets, calls }: Aggregation, scope: Scope): Expression[] => {
  const listsIn = ({ relation }: Scope) =>
    keys.map(({ value }) => pointsOf(valuesOf(value.expression, relation.facts)));
  const fullLists = listsIn(scope);
  const axes = keys.map(({ value }, i) => (fullLists[i] || isInterval(value.type) ? undefined : axisOf(value, scope)));
  const wanted = fullLists.map((list, i) => list?.length ?? (axes[i] ? MAX_FOUND_KEYS : MIN_FOUND_KEYS));
  const isCrowded = sets.some((set) => set.reduce((cells, i) => cells * wanted[i]!, 1) > MAX_SQL_OUTPUT_VALUES);
  // A linked column lists a whole vocabulary, of which one link uses few values.
  const common = keys.map((key, i) =>
    isCrowded &&
    (fullLists[i]?.length ?? 0) > MIN_FOUND_KEYS &&
    tableOfValue(key.value, scope.context)?.withoutPeople &&
    scope.context.preliminary
      ? hasCommonValue(dimensionOf(key, scope), scope, key.node)
      : TRUE,
  );
  const lists = listsIn(narrowed(scope, ...common));
  if (!axes.some(Boolean)) return common;
  const perCell = numbersPerCell({ keys, calls }, scope);
  const sizes = lists.map((list, i) => (axes[i] ? 1 : (list?.length ?? MIN_FOUND_KEYS + 1) + 1));
  const perFoundValue = sets.reduce((sum, set) => sum + set.reduce((product, i) => product * sizes[i]!, perCell), 0);
  const roomPerAxis = Math.floor((MAX_SQL_OUTPUT_VALUES / perFoundValue) ** (1 / axes.filter(Boolean).length)) - 2;
  const room = Math.max(MIN_FOUND_KEYS, Math.min(roomPerAxis, MAX_FOUND_VALUES));
  return axes.map((axis, i) => (axis ? hasFoundValue(axis, room, scope, keys[i]!.node) : common[i]!));
};

/**
 * Takes dependent labels out of GROUP BY (key-labels.ts), and limits the remaining keys. `labels`
 * has the SQL over the cells for each key that was taken out, by its fingerprint.
 */
const withoutLabels = (given: Aggregation, select: SelectStmt, scope: Scope) => {
  const labelled =
    given.sets.length === 1 && labelledKey(given.keys, () => numbersPerCell(given, scope), select, scope);
  if (!labelled) return { ...given, limits: limitsOf(given, scope), labels: new Map<string, string>() };
  const { key } = labelled;
  const keys = given.keys.filter((one) => !labelled.labels.includes(one));
  const aggregation = { ...given, keys, sets: [[...keys.keys()]] };
  const limits = limitsOf(aggregation, scope);
  const index = keys.indexOf(key);
  const limited = narrowed(scope, limits[index]!);
  const dimension = dimensionOf(key, limited);
  const common = dimension.cells.length > MAX_LABELLED_VALUES ? hasCommonValue(dimension, limited, key.node) : TRUE;
  const { holds, sqlOf } = foundLabels(labelled, narrowed(limited, common));
  const texts = sqlOf(`${CELLS}.key${index}`);
  const labels = new Map(labelled.labels.map(({ node }, i) => [fingerprint(node, scope.bindings), texts[i]!]));
  return { ...aggregation, limits: limits.with(index, holds), labels };
};

/** The FROM clause that reads the block's cells from the parameter with this number. */
const cellTable = (number: number, keys: readonly GroupKey[], { measures }: Block, scope: Scope): Node[] => {
  const columns = [
    ...keys.map(({ value }, i) => `key${i} ${value.type === 'unknown' ? 'text' : value.type}, grouped${i} integer`),
    ...measures.map(({ type }, i) => `value${i} ${type}, shown${i} ${type}`),
  ];
  const [parsed] = scope.context.postgres.parse(
    `SELECT FROM json_to_recordset($${number}) AS ${CELLS}(${columns.join(', ')})`,
  );
  return as('SelectStmt', parsed!.stmt)!.fromClause!;
};

const cellColumns = (block: Block, keys: readonly GroupKey[]): OutputColumn[] => [
  ...keys.map(({ value }, index) => ({
    name: `key${index}`,
    measures: [],
    direct: true,
    unit: value.unit,
    key: { block, index },
  })),
  ...block.measures.flatMap((measure, i) =>
    [`value${i}`, `shown${i}`].map((name) => ({
      name,
      measures: [{ block, measure }],
      direct: true,
      unit: measure.unit,
    })),
  ),
];

/** Replaces keys and aggregates by the columns of the table of cells. */
const overCells = (
  scope: Scope,
  keys: readonly GroupKey[],
  labels: ReadonlyMap<string, string>,
  measureOf: ReadonlyMap<FuncCall, number>,
  ofIntervals: ReadonlySet<FuncCall>,
  prefix: 'value' | 'shown',
) => {
  const { postgres } = scope.context;
  const prints = keys.map(({ node }) => fingerprint(node, scope.bindings));
  const parsed = (sql: string): Node =>
    as('ResTarget', as('SelectStmt', postgres.parse(`SELECT ${sql}`)[0]!.stmt)!.targetList![0])!.val!;
  const keyIndex = (node: Node): number => prints.indexOf(fingerprint(node, scope.bindings));
  return (node: Node): Node | undefined => {
    if ('SelectStmt' in node || 'A_Const' in node) return node;
    const measure = measureOf.get(as('FuncCall', node)!);
    if (ofIntervals.has(as('FuncCall', node)!)) return parsed(`${CELLS}.${prefix}${measure} * interval '1 day'`);
    if (measure !== undefined) return columnNode(CELLS, `${prefix}${measure}`);
    if (keyIndex(node) >= 0) return columnNode(CELLS, `key${keyIndex(node)}`);
    const label = labels.get(fingerprint(node, scope.bindings));
    if (label) return parsed(label);
    if ('GroupingFunc' in node) {
      const indices = node.GroupingFunc.args!.map(keyIndex);
      if (indices.includes(-1)) throw new Refusal('SqlInvalid', 'GROUPING takes expressions of GROUP BY.', node);
      return parsed(
        indices.map((index, i) => `${CELLS}.grouped${index} * ${2 ** (indices.length - 1 - i)}`).join(' + '),
      );
    }
    if (!('ColumnRef' in node)) return undefined;
    const { name, value } = resolveColumn(node.ColumnRef, scope.bindings);
    if (identifies(value)) throw misusedIdentity(value, node);
    if (constantIn(value.expression) === undefined || isInterval(value.type)) throw ungroupedColumn(name, node);
    return parsed(quotedConstant(value));
  };
};

const groupingOf = (
  keys: readonly number[],
  allDimensions: readonly Dimension[],
  { sums }: Measures,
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
  const bounded = sums.map((sum) =>
    sum.of.fn === 'people' ? { ...sum, maxNorm: Math.min(sum.maxNorm, Math.sqrt(cells)) } : sum,
  );
  const grouping = {
    relation: scope.relation,
    dimensions,
    keys,
    sums: withDeclaredLimits(bounded, scope.relation),
    location: locationOf(at),
  };
  if (scope.context.report.matching) return inWholeNumbers(splitFederatedJoin(grouping, scope.relation));
  const overflows = overflowsIn(scope.relation);
  if (overflows.length === 0) return grouping;
  return { ...grouping, clipped: { relation: anyOverflow(overflows), ...describedCuts(scope.relation, overflows) } };
};

/** Whether the measure counts a cell's people or rows, without a condition of its own. */
const countsAll = ({ measures, sums }: Measures, index: number | undefined): boolean => {
  const measure = index === undefined ? undefined : measures[index];
  if (measure?.statistic.kind !== 'count') return false;
  const { of } = sums[measure.sums[0]!]!;
  return (of.fn === 'people' || (of.fn === 'count' && !of.value)) && !of.filter;
};

export const planBlock = (select: SelectStmt, scope: Scope, aggregation: Aggregation): PublicQuery => {
  const { context } = scope;
  // Find the cells of each key.
  const { targets, keys, sets, calls, limits, labels } = withoutLabels(aggregation, select, scope);
  const listed = keys.map((key, i) =>
    isSearched(key, scope) ? undefined : dimensionOf(key, narrowed(scope, limits[i]!)),
  );
  const freeTexts = [...keys.keys()].filter((index) => !listed[index]);
  const searched = freeTexts.filter((index) => !commonValuesOf(keys[index]!));
  const dimensions = withStandIns(keys, listed);
  for (const index of freeTexts)
    if (!searched.includes(index)) noteCommonValues(keys[index]!, dimensions[index]!, scope);
  // Turn the aggregates into sums, with one grouping for each grouping set.
  const measures = new Measures(
    scope,
    Math.max(...sets.map((set) => cellCount({ dimensions: set.map((index) => dimensions[index]!) }))),
    dimensions.filter((_, index) => sets.every((set) => set.includes(index))).map(({ value }) => value),
  );
  const measureOf = new Map(calls.map((functionCall) => [functionCall, measures.add(functionCall)]));
  const key = keys.length === 1 && sets.length === 1 && searched.length === 1 ? keys[0] : undefined;
  const top = key && topListLength(select, scope, { key, targets }, (call) => countsAll(measures, measureOf.get(call)));
  const cells = top ? withStandIns(keys, listed, top) : dimensions;
  const at = select.groupClause ?? select.targetList!;
  const block: Block = {
    groupings: sets.map((set) => ({
      ...groupingOf(set, cells, measures, narrowed(scope, ...set.map((i) => limits[i]!)), at),
      ...(searched.length > 0 && { searched: [...set.keys()].filter((i) => searched.includes(set[i]!)) }),
      ...(top && { isTopList: true }),
    })),
    keyCount: keys.length,
    measures: measures.measures,
    // In a sample each person keeps their weight, and only a value above the bound is cut to it.
    related: measures.measures.filter(({ statistic }) => statistic.kind !== 'sampleMean').map(({ sums }) => sums),
  };
  // Rewrite the rest of the SELECT to read the table of cells.
  const withValues = overCells(scope, keys, labels, measureOf, measures.ofIntervals, 'value');
  const withShown = overCells(scope, keys, labels, measureOf, measures.ofIntervals, 'shown');
  // HAVING and ORDER BY read the shown values, so that a simulation keeps the same rows.
  const ordering = (node: Node): Node => {
    const target = namedTarget(node, targets);
    if (select.distinctClause) return target ? node : rewrite(node, withValues);
    return target && aggregateCalls(target.node, context.postgres).length === 0
      ? node
      : rewrite(target?.node ?? node, withShown);
  };
  const { whereClause: _where, groupClause: _group, groupDistinct: _distinct, ...afterGrouping } = select;
  const { havingClause, sortClause, windowClause, distinctClause, ...kept } = afterGrouping;
  const { limitCount: _count, limitOption: _option, ...unlimited } = kept;
  // Only a number can show its confidence interval, so a shown interval also gets a column of days.
  const ofDays = (select === context.outermost ? targets : []).flatMap(({ name, node }) => {
    const call = as('FuncCall', node);
    if (!call || !measures.ofIntervals.has(call)) return [];
    return { ResTarget: { name: `${name}[days]`, val: columnNode(CELLS, `value${measureOf.get(call)}`) } };
  });
  const overTable: SelectStmt = {
    // A top list has no further keys to cut, and each row that it cut would be missing from all.
    ...(top ? unlimited : kept),
    targetList: [
      ...targets.map(({ name, node }) => ({ ResTarget: { name, val: rewrite(node, withValues) } })),
      ...ofDays,
    ],
    fromClause: cellTable(context.blocks.push(block), keys, block, scope),
    ...(havingClause && { whereClause: rewrite(havingClause, withShown) }),
    ...(windowClause && { windowClause: rewrite(windowClause, withValues) }),
    ...(distinctClause && {
      distinctClause: distinctClause.map((node) => (Object.keys(node).length > 0 ? ordering(node) : node)),
    }),
    ...(sortClause && {
      sortClause: [
        ...othersLast(distinctClause ? [] : freeTexts.map((index) => `${CELLS}.key${index}`), scope),
        ...sortClause.map((item) => ({ SortBy: { ...as('SortBy', item), node: ordering(as('SortBy', item)!.node!) } })),
      ],
    }),
  };
  return finishPublic(overTable, [{ table: CELLS, columns: cellColumns(block, keys) }], context);
};
