/**
 * Inspects a statement's post-processing, the SQL that runs on the noised groups (cells) and their
 * aggregates (measures). It finds how each column is computed, and whether only the first rows are
 * kept. It needs only the text, so it also serves the results of earlier planners.
 */
import { once, remembered } from '@scs/protocol/core';
import {
  as,
  findAll,
  findOwn,
  functionName,
  lastName,
  outputName,
  walk,
  type FuncCall,
  type Node,
  type Postgres,
  type SelectStmt,
} from '@scs/planner/postgres';
import { comparisonsIn, type Comparisons } from './comparisons.ts';
import { conditionsIn, unfilteredTexts } from './filters.ts';
import { rowQuery, scopedSelects, uncorrelated, unsortedText, type ScopedSelect } from './row-queries.ts';

type Test<Of> = (of: Of) => boolean;

/** Each test takes a column's name. It also holds for columns computed from one that passes. */
export interface Clauses {
  readonly isRank: Test<string>;
  /** A rank that counts from 1, and that no SELECT changes. */
  readonly isPlace: Test<string>;
  /** A mean, an extreme or a spread of cells. */
  readonly isSummary: Test<string>;
  /** A count or a sum of cells, which is no window. */
  readonly isTotal: Test<string>;
  /**
   * A query for each noised number that rows are grouped by, such as n / 100. Its last two columns have each row's keys
   * without noise, and its bucket. A CASE or a comparison does not count.
   */
  readonly bucketQueries: () => readonly string[];
  /** Whether it can be negative although none of its measures can. */
  readonly changesSign: Test<string>;
  /** Whether the post-processing computes a rank anywhere. */
  readonly hasRanks: boolean;
  /** Whether the post-processing calls sum() or avg() anywhere. */
  readonly addsCells: boolean;
  /** It has ORDER BY with LIMIT or DISTINCT ON, or a condition on a rank or an extreme. */
  readonly isTopList: boolean;
  /** Whether one cell can change the row of another, by a window, an aggregate or a join. */
  readonly combinesRows: boolean;
  /** A window, an aggregate or a subquery. It misses a column that is renamed by its place. */
  readonly readsOtherRows: Test<string>;
  /** The same, but it holds for any column where some are renamed by their place. */
  readonly mayReadOtherRows: Test<string>;
  /** Whether it picks other rows by their place, as lag() and a moving average do. */
  readonly readsNeighbours: Test<string>;
  /** Whether a condition on noised numbers, or on other rows, chooses rows. */
  readonly isFiltered: boolean;
  /** Gives a text of the post-processing with fewer such conditions, and then with none. */
  readonly unfiltered: (sql: string) => readonly string[];
  /** Leaves out the comparisons of ranks, which always let the same number of rows pass. */
  readonly comparisons: (sql: string, parameters: number) => Comparisons;
}

const RANKS = /^(rank|dense_rank|row_number|percent_rank|cume_dist|ntile)$/;
const PLACES = /^(rank|dense_rank|row_number|ntile)$/;
const NEIGHBOURS = /^(lag|lead|(first|last|nth)_value)$/;
const SUMMARIES = /^(avg|min|max|mode|corr|(stddev|var|covar|regr|percentile)\w*)$/;
const SIGN_KEEPING_FUNCTIONS = /^(sum|count|avg|min|max|round|abs|floor|ceil|trunc|sqrt|lag|lead)$/;
const SIGN_KEEPING_OPERATORS = /^[+*/<=>]+$/;

/** The table of cells has its measures in the columns value0, shown0, value1 and so on. */
const isMeasure = (name: string): boolean => /^(value|shown)\d+$/.test(name);

const calls = (tree: unknown, names: RegExp): boolean =>
  findAll('FuncCall', tree).some((call) => names.test(functionName(call)));

const reads = (tree: unknown, test: Test<string>): boolean =>
  findAll('ColumnRef', tree).some(({ fields }) => test(lastName(fields)));

const hasNegativeConstant = (tree: unknown): boolean =>
  findAll('A_Const', tree).some(({ ival, fval, sval }) => String(ival?.ival ?? fval?.fval ?? sval?.sval).includes('-'));

const mayTurnNegative = (tree: unknown): boolean =>
  findAll('A_Expr', tree).some(({ name }) => !SIGN_KEEPING_OPERATORS.test(lastName(name))) ||
  hasNegativeConstant(tree) ||
  findAll('FuncCall', tree).some((call) => !SIGN_KEEPING_FUNCTIONS.test(functionName(call)));

/** Lists of aliases and UNION name columns by their place, so that no name tells its source. */
const renamesColumns = (tree: unknown): boolean =>
  walk(tree).some((node) => 'colnames' in node || 'aliascolnames' in node) ||
  findAll('SelectStmt', tree).some(({ larg }) => larg);

/** Finds the columns whose expression passes the test, and those that are computed from them. */
const namesComputedBy = (tree: unknown, test: Test<unknown>, known: ReadonlySet<string> = new Set()): Set<string> => {
  const targets = findAll('ResTarget', tree).filter(({ val }) => test(val) || reads(val, (name) => known.has(name)));
  const names = new Set(targets.map(outputName));
  // Repeat until no further column is found.
  return names.size > known.size ? namesComputedBy(tree, test, names) : names;
};

const computedBy = (tree: unknown, test: Test<unknown>): Test<string> => {
  const names = namesComputedBy(tree, test);
  const mayBeAnyColumn = names.size > 0 && renamesColumns(tree);
  return (name) => mayBeAnyColumn || names.has(name);
};

const isPlace = (tree: unknown, name: string): boolean => {
  const definitions = findAll('ResTarget', tree)
    .filter((target) => outputName(target) === name && lastName(as('ColumnRef', target.val)?.fields) !== name)
    .map(({ val }) => as('FuncCall', val));
  return (
    definitions.length > 0 &&
    !renamesColumns(tree) &&
    definitions.every((call) => call && PLACES.test(functionName(call)))
  );
};

const isOverRows = (call: FuncCall, { functions }: Postgres): boolean =>
  call.over !== undefined || functions.get(functionName(call)) === 'aggregate';

const spansRows = (tree: unknown, postgres: Postgres): boolean =>
  findAll('SubLink', tree).length > 0 || findAll('FuncCall', tree).some((call) => isOverRows(call, postgres));

const hasOffset = (window: unknown): boolean =>
  walk(window).some((node) => 'startOffset' in node || 'endOffset' in node);

/** Whether the node has a window frame such as ROWS 2 PRECEDING, which `tree` may define. */
const hasMovingFrame = (node: unknown, tree: unknown): boolean =>
  findAll('FuncCall', node).some(
    ({ over }) => over && hasOffset([over, findAll('WindowDef', tree).filter(({ name }) => name === over.name)]),
  );

const isTopList = (tree: unknown, isRank: Test<string>): boolean => {
  // The two sides of a UNION are not wrapped as nodes.
  const selects = findAll('SelectStmt', tree).flatMap((select) => [select, select.larg ?? {}, select.rarg ?? {}]);
  const isCut = selects.some(({ sortClause, limitCount, limitOffset, distinctClause = [] }) => {
    // A plain DISTINCT is a list with one empty node.
    const isDistinctOn = distinctClause.some((node) => Object.keys(node).length > 0);
    return sortClause && (limitCount ?? limitOffset ?? isDistinctOn);
  });
  const conditions = [
    selects.map(({ whereClause }) => whereClause),
    findAll('JoinExpr', tree).map(({ quals }) => quals),
  ];
  return isCut || reads(conditions, isRank) || calls(conditions, /^(min|max)$/);
};

/** The expression that a key of GROUP BY names by its place or alias. PostgreSQL prefers a column to an alias. */
const resolved = (key: Node, { targetList = [] }: SelectStmt, postgres: Postgres): Node => {
  const targets = targetList.map((target) => as('ResTarget', target)!);
  const written = lastName(as('ColumnRef', key)?.fields);
  const isNamed = (target: (typeof targets)[number]): boolean =>
    outputName(target) === written &&
    !reads(target.val, (column) => column === written) &&
    !findOwn('FuncCall', target.val).some((call) => isOverRows(call, postgres));
  return (targets[(as('A_Const', key)?.ival?.ival ?? 0) - 1] ?? targets.find(isNamed))?.val ?? key;
};

const keysWithin = (key: Node): Node[] =>
  (as('GroupingSet', key)?.content ?? as('RowExpr', key)?.args)?.flatMap(keysWithin) ?? [key];

const compares = (node: unknown): boolean =>
  findAll('A_Expr', node).some(({ name }) => /^([<=>]+|(NOT )?BETWEEN)$/.test(lastName(name)));

export const clausesOf = (sql: string, postgres: Postgres): Clauses => {
  const tree = postgres.parse(sql);
  const isRank = computedBy(tree, (node) => calls(node, RANKS));
  const isNoised = computedBy(tree, (node) => reads(node, isMeasure));
  const isKeyOrConstant = (name: string): boolean => renamesColumns(tree) || !(isMeasure(name) || isNoised(name));
  const spanning = namesComputedBy(tree, (node) => spansRows(node, postgres));
  const ranks = namesComputedBy(tree, (node) => calls(node, RANKS));
  const compared = namesComputedBy(tree, compares);
  const isBucket = (key: unknown): boolean =>
    !compares(key) && reads(key, (name) => (isMeasure(name) || isNoised(name)) && !compared.has(name));
  const mayVary = (condition: unknown): boolean =>
    spansRows(condition, postgres) ||
    reads(condition, (name) => isMeasure(name) || isNoised(name) || spanning.has(name));
  const bucketQueriesOf = (scoped: ScopedSelect): string[] => {
    const { groupClause = [] } = scoped.select;
    const expressionsOf = (keys: readonly Node[]): Node[] => keys.map((key) => resolved(key, scoped.select, postgres));
    const exact = expressionsOf(groupClause).filter((key) => !('GroupingSet' in key) && !mayVary(key));
    const exactKeys: Node = { RowExpr: { args: exact, row_format: 'COERCE_EXPLICIT_CALL' } };
    return expressionsOf(groupClause.flatMap(keysWithin))
      .filter(isBucket)
      .map((key) => unsortedText(rowQuery(uncorrelated(scoped), [exactKeys, key], postgres), postgres));
  };
  return {
    isRank,
    hasRanks: calls(tree, RANKS),
    isPlace: (name) => isPlace(tree, name),
    isSummary: computedBy(tree, (node) => calls(node, SUMMARIES)),
    isTotal: computedBy(tree, (node) =>
      findAll('FuncCall', node).some((call) => !call.over && /^(count|sum)$/.test(functionName(call))),
    ),
    bucketQueries: once(() => scopedSelects(as('SelectStmt', tree[0]!.stmt)!).flatMap(bucketQueriesOf)),
    changesSign: computedBy(tree, (node) => mayTurnNegative(node) || reads(node, isKeyOrConstant)),
    addsCells: calls(tree, /^(sum|avg)$/),
    isTopList: isTopList(tree, isRank),
    combinesRows: spansRows(tree, postgres) || findAll('JoinExpr', tree).length > 0,
    readsOtherRows: (name) => spanning.has(name),
    mayReadOtherRows: computedBy(tree, (node) => spansRows(node, postgres)),
    readsNeighbours: computedBy(tree, (node) => calls(node, NEIGHBOURS) || hasMovingFrame(node, tree)),
    isFiltered: conditionsIn(tree).some(mayVary),
    unfiltered: remembered((text: string) => unfilteredTexts(text, mayVary, postgres)),
    comparisons: (text, parameters) =>
      comparisonsIn(text, parameters, (node) => mayVary(node) && !reads(node, (name) => ranks.has(name)), postgres),
  };
};
