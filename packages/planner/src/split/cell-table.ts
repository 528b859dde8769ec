/**
 * Rewrites a SELECT that aggregates across people, so that it reads a table of the noised cells.
 * The table has these columns:
 *
 *   key0, key1, ...           the expressions of GROUP BY
 *   grouped0, grouped1, ...   1 where a grouping set leaves that key out, else 0
 *   value0, value1, ...       the measures
 *   shown0, shown1, ...       the same, but they stay as they are while intervals are simulated
 */
import type { ColumnRef, FuncCall, Node, SelectStmt, WindowDef } from 'libpg-query';
import { as, columnNode, findOwn, rewrite, targetsOf } from '../postgres/syntax-tree.ts';
import { othersLast } from './searched-dimensions.ts';
import type { Block, OutputColumn } from '../model.ts';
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
import { constantIn, identifies, isInterval, misusedIdentity, quotedConstant } from '../algebra/value.ts';
import { meetsFault } from '../known-faults.ts';

export const CELLS = 'cells';

/** The FROM clause that reads the block's cells from the parameter with this number. */
const fromCells = (number: number, keys: readonly GroupKey[], { measures }: Block, scope: Scope): Node[] => {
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
      integerType: measure.type === 'integer' || measure.type === 'bigint' ? measure.type : undefined,
    })),
  ),
];

/** A planned block, and the parts of its SELECT that the table's columns stand for. */
interface CellTable {
  readonly block: Block;
  readonly keys: readonly GroupKey[];
  /** The indices of the keys that are free texts. */
  readonly freeTexts: readonly number[];
  /**
   * A label is a key that depends on another, as a product's name does on its number, and was taken
   * out of GROUP BY. This maps each label's fingerprint to SQL that computes it from the cells.
   */
  readonly labels: ReadonlyMap<string, string>;
  /** The index of each aggregate's measure. */
  readonly measureOf: ReadonlyMap<FuncCall, number>;
  /** The calls whose result has the SQL type interval. Their measures count days. */
  readonly ofIntervals: ReadonlySet<FuncCall>;
}

const parsedExpression = (sql: string, { context }: Scope): Node => {
  const [parsed] = context.postgres.parse(`SELECT ${sql}`);
  return targetsOf(as('SelectStmt', parsed!.stmt)!)[0]!.val!;
};

/** GROUPING(a, b, ...) has a bit for each key, and the first key has the highest. */
const groupingSql = (keyIndices: readonly number[], at: Node): string => {
  if (keyIndices.includes(-1)) throw new Refusal('SqlInvalid', 'GROUPING takes expressions of GROUP BY.', at);
  return keyIndices.map((index, i) => `${CELLS}.grouped${index} * ${2 ** (keyIndices.length - 1 - i)}`).join(' + ');
};

/** A column that is neither grouped nor aggregated must stand for a constant. Throws Refusal. */
const constantSql = (reference: ColumnRef, scope: Scope): string => {
  const { name, value } = resolveColumn(reference, scope.bindings);
  if (identifies(value)) throw misusedIdentity(value, reference);
  if (constantIn(value.expression) === undefined || value.isVault || isInterval(value.type))
    throw ungroupedColumn(name, reference);
  return quotedConstant(value);
};

type Replacer = (node: Node) => Node | undefined;

/** The items of PARTITION BY and ORDER BY in the SELECT's windows. PostgreSQL matches even a constant there with a key. */
const windowKeysOf = ({ targetList, sortClause, windowClause = [] }: SelectStmt): Set<Node | undefined> => {
  const inCalls = findOwn('FuncCall', [targetList, sortClause]).map(({ over }) => over);
  const windows = [...inCalls, ...windowClause.map((node) => as('WindowDef', node))];
  const itemsOf = ({ partitionClause = [], orderClause = [] }: WindowDef = {}) => [
    ...partitionClause,
    ...orderClause.map((item) => as('SortBy', item)?.node),
  ];
  return new Set(windows.flatMap((window) => itemsOf(window)));
};

/** Replaces keys and aggregates by the columns of the table of cells. */
const overCells = (
  { block, keys, labels, measureOf, ofIntervals }: CellTable,
  select: SelectStmt,
  scope: Scope,
  prefix: 'value' | 'shown',
): Replacer => {
  const windowKeys = windowKeysOf(select);
  const prints = keys.map(({ node }) => fingerprint(node, scope.bindings));
  const keyIndex = (node: Node): number => prints.indexOf(fingerprint(node, scope.bindings));
  return (node) => {
    if ('SelectStmt' in node) return node;
    if ('A_Const' in node) {
      // A constant of GROUP BY is NULL in the grouping sets that leave it out.
      const index = windowKeys.has(node) ? keyIndex(node) : keys.findIndex((key) => key.node === node);
      if (index < 0 || block.groupings.every((grouping) => grouping.keys.includes(index))) return node;
      meetsFault('groupingSetKeys');
      return columnNode(CELLS, `key${index}`);
    }
    const call = as('FuncCall', node);
    if (call && measureOf.has(call)) {
      const name = `${prefix}${measureOf.get(call)}`;
      if (ofIntervals.has(call)) return parsedExpression(`${CELLS}.${name} * interval '1 day'`, scope);
      return columnNode(CELLS, name);
    }
    if (keyIndex(node) >= 0) return columnNode(CELLS, `key${keyIndex(node)}`);
    const label = labels.get(fingerprint(node, scope.bindings));
    if (label) return parsedExpression(label, scope);
    if ('GroupingFunc' in node)
      return parsedExpression(groupingSql(node.GroupingFunc.args!.map(keyIndex), node), scope);
    if ('ColumnRef' in node) return parsedExpression(constantSql(node.ColumnRef, scope), scope);
    return undefined;
  };
};

/**
 * Adds a column of days for each selected aggregate of the SQL type interval, because only a number
 * can show a confidence interval.
 */
const dayColumns = (targets: readonly Target[], { measureOf, ofIntervals }: CellTable): Node[] =>
  targets.flatMap(({ name, node }) => {
    const call = as('FuncCall', node);
    if (!call || !ofIntervals.has(call)) return [];
    return { ResTarget: { name: `${name}[days]`, val: columnNode(CELLS, `value${measureOf.get(call)}`) } };
  });

/** The SELECT without the clauses that the block has applied. */
const afterGrouping = (select: SelectStmt, { groupings }: Block): SelectStmt => {
  const { whereClause: _where, groupClause: _group, groupDistinct: _distinct, ...rest } = select;
  if (!groupings.some(({ isTopList }) => isTopList)) return rest;
  // A top list has only as many keys as its LIMIT, beside the rows for NULL and for all other
  // values. A row that the LIMIT cut would be counted nowhere, so the LIMIT is dropped.
  const { limitCount: _count, limitOption: _option, ...unlimited } = rest;
  return unlimited;
};

/** Adds the block to the statement, and rewrites the rest of its SELECT to read the cells. */
export const selectOverCells = (
  select: SelectStmt,
  targets: readonly Target[],
  table: CellTable,
  scope: Scope,
): PublicQuery => {
  const { context } = scope;
  const { block, keys, freeTexts } = table;
  const { havingClause, sortClause, windowClause, distinctClause, ...kept } = afterGrouping(select, block);
  const withValues = overCells(table, select, scope, 'value');
  // HAVING and ORDER BY read the shown values, so that a simulation keeps the same rows.
  const withShown = overCells(table, select, scope, 'shown');
  const sortKey = (node: Node): Node => {
    const target = namedTarget(node, targets);
    if (distinctClause) return target ? node : rewrite(node, withValues);
    if (target && aggregateCalls(target.node, context.postgres).length === 0) return node;
    return rewrite(target?.node ?? node, withShown);
  };

  const targetList = targets.map(({ name, node }): Node => ({ ResTarget: { name, val: rewrite(node, withValues) } }));
  if (select === context.outermost) targetList.push(...dayColumns(targets, table));
  context.blocks.push(block);
  const result: SelectStmt = { ...kept, targetList, fromClause: fromCells(context.blocks.length, keys, block, scope) };
  if (havingClause) result.whereClause = rewrite(havingClause, withShown);
  if (windowClause) result.windowClause = rewrite(windowClause, withValues);
  // DISTINCT without ON has one empty node.
  if (distinctClause)
    result.distinctClause = distinctClause.map((node) => (Object.keys(node).length > 0 ? sortKey(node) : node));
  if (sortClause) {
    const textColumns = distinctClause ? [] : freeTexts.map((index) => `${CELLS}.key${index}`);
    const items = sortClause.map((item) => as('SortBy', item)!);
    result.sortClause = [
      ...othersLast(textColumns, scope),
      ...items.map((item) => ({ SortBy: { ...item, node: sortKey(item.node!) } })),
    ];
  }
  return finishPublic(result, [{ table: CELLS, columns: cellColumns(block, keys) }], context);
};
