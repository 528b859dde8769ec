/**
 * Inspects a statement's post-processing, the SQL that runs on the noised groups (cells) and their
 * aggregates (measures). It finds how each column is computed, and whether only the first rows are
 * kept. It needs only the text, so it also serves the results of earlier planners.
 */
import { findAll, functionName, lastName, outputName, walk, type Postgres } from '@scs/planner/postgres';

type Test<Of> = (of: Of) => boolean;

/** Each test takes a column's name. It also holds for columns computed from one that passes. */
export interface Clauses {
  readonly isRank: Test<string>;
  /** A mean, an extreme or a spread of cells. */
  readonly isSummary: Test<string>;
  /** Whether it can be negative although none of its measures can. */
  readonly changesSign: Test<string>;
  /** Whether the post-processing calls sum() or avg() anywhere. */
  readonly addsCells: boolean;
  /** It has ORDER BY with LIMIT or DISTINCT ON, or a condition on a rank or an extreme. */
  readonly isTopList: boolean;
}

const RANKS = /^(rank|dense_rank|row_number|percent_rank|cume_dist|ntile)$/;
const SUMMARIES = /^(avg|min|max|mode|corr|(stddev|var|covar|regr|percentile)\w*)$/;
const SIGN_KEEPING_FUNCTIONS = /^(sum|count|avg|min|max|round|abs|floor|ceil|trunc|sqrt|lag|lead)$/;
const SIGN_KEEPING_OPERATORS = /^[+*/<=>]+$/;

/** The table of cells has its measures in the columns value0, value1 and so on. */
const isMeasure = (name: string): boolean => /^value\d+$/.test(name);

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
const computedBy = (tree: unknown, test: Test<unknown>, known: ReadonlySet<string> = new Set()): Test<string> => {
  const isKnown = (name: string): boolean => known.has(name);
  const targets = findAll('ResTarget', tree).filter(({ val }) => test(val) || reads(val, isKnown));
  const names = new Set(targets.map(outputName));
  // Repeat until no further column is found.
  if (names.size > known.size) return computedBy(tree, test, names);
  const mayBeAnyColumn = names.size > 0 && renamesColumns(tree);
  return mayBeAnyColumn ? () => true : isKnown;
};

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

export const clausesOf = (sql: string, postgres: Postgres): Clauses => {
  const tree = postgres.parse(sql);
  const isRank = computedBy(tree, (node) => calls(node, RANKS));
  const isNoised = computedBy(tree, (node) => reads(node, isMeasure));
  const isKeyOrConstant = (name: string): boolean => renamesColumns(tree) || !(isMeasure(name) || isNoised(name));
  return {
    isRank,
    isSummary: computedBy(tree, (node) => calls(node, SUMMARIES)),
    changesSign: computedBy(tree, (node) => mayTurnNegative(node) || reads(node, isKeyOrConstant)),
    addsCells: calls(tree, /^(sum|avg)$/),
    isTopList: isTopList(tree, isRank),
  };
};
