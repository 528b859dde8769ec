/**
 * Reads from a post-processing which columns are ranks, and whether it keeps only its first rows.
 * It needs only the text, so it also serves the results of earlier planners.
 */
import type { Postgres } from '../../postgres.ts';
import { findAll, functionName, lastName, outputName, walk } from '../../syntax-tree.ts';

export interface RankingClauses {
  /** Whether a column of this name may be a rank, or be computed from one. */
  readonly isRank: (name: string) => boolean;
  /** It has ORDER BY with LIMIT or DISTINCT ON, or a condition on a rank. */
  readonly isTopList: boolean;
}

const RANK_FUNCTIONS = new Set(['rank', 'dense_rank', 'row_number', 'percent_rank', 'cume_dist', 'ntile']);

const callsRank = (tree: unknown): boolean =>
  findAll('FuncCall', tree).some((call) => RANK_FUNCTIONS.has(functionName(call)));

const reads = (tree: unknown, isRank: RankingClauses['isRank']): boolean =>
  findAll('ColumnRef', tree).some(({ fields }) => isRank(lastName(fields)));

/** Lists of aliases and UNION name columns by their place, so that any column may be a rank. */
const renamesColumns = (tree: unknown): boolean =>
  walk(tree).some((node) => 'colnames' in node || 'aliascolnames' in node) ||
  findAll('SelectStmt', tree).some(({ larg }) => larg);

const rankNames = (tree: unknown, known: ReadonlySet<string> = new Set()): ReadonlySet<string> => {
  const targets = findAll('ResTarget', tree).filter(
    ({ val }) => callsRank(val) || reads(val, (name) => known.has(name)),
  );
  const names = new Set(targets.map(outputName));
  return names.size > known.size ? rankNames(tree, names) : names;
};

export const rankingClauses = (sql: string, postgres: Postgres): RankingClauses => {
  const tree = postgres.parse(sql);
  const names = rankNames(tree);
  const isRenamed = names.size > 0 && renamesColumns(tree);
  const isRank = (name: string): boolean => isRenamed || names.has(name);
  // The two sides of a UNION are not wrapped as nodes.
  const selects = findAll('SelectStmt', tree).flatMap((select) => [select, select.larg ?? {}, select.rarg ?? {}]);
  const isCut = selects.some(({ sortClause, limitCount, limitOffset, distinctClause = [] }) => {
    const isDistinctOn = distinctClause.some((node) => Object.keys(node).length > 0);
    return sortClause && (limitCount ?? limitOffset ?? isDistinctOn);
  });
  const conditions = [
    selects.map(({ whereClause }) => whereClause),
    findAll('JoinExpr', tree).map(({ quals }) => quals),
  ];
  return { isRank, isTopList: isCut || reads(conditions, isRank) };
};
