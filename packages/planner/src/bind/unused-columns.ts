/** Finds the columns of a subquery that nothing reads. In doubt, a column counts as read. */
import type { Node, ResTarget, SelectStmt } from 'libpg-query';
import {
  as,
  findAll,
  findOwn,
  fromItems,
  functionName,
  lastName,
  namesOf,
  outputName,
  targetsOf,
  walk,
} from '../postgres/syntax-tree.ts';
import type { Context } from './scope.ts';

const isSelect = (node: object): node is SelectStmt => 'fromClause' in node;

/** A place where FROM reads a subquery. */
interface Use {
  readonly reader: SelectStmt;
  /** The subquery's name there. */
  readonly table: string | undefined;
  readonly renamesColumns: boolean;
}

const usesOf = (select: SelectStmt, statement: SelectStmt): Use[] => {
  const named = findAll('CommonTableExpr', statement).find(({ ctequery }) => as('SelectStmt', ctequery) === select);
  const isQuery = (item: Node): boolean =>
    'RangeVar' in item
      ? item.RangeVar.relname === named?.ctename
      : as('SelectStmt', as('RangeSubselect', item)?.subquery) === select;
  const uses: Use[] = [];
  for (const reader of walk(statement).filter(isSelect)) {
    for (const item of fromItems(reader.fromClause).filter(isQuery)) {
      const { alias } = as('RangeVar', item) ?? as('RangeSubselect', item) ?? {};
      const renamesColumns = Boolean(alias?.colnames ?? named?.aliascolnames);
      uses.push({ reader, table: alias?.aliasname ?? named?.ctename, renamesColumns });
    }
  }
  return uses;
};

/** The numbers that may name a column, as in GROUP BY 1. */
const positionsIn = ({ groupClause, sortClause, distinctClause }: SelectStmt): number[] =>
  findOwn('A_Const', [groupClause, sortClause, distinctClause]).flatMap(({ ival }) => ival?.ival ?? []);
const namesIn = (tree: unknown): string[] => findAll('ColumnRef', tree).map(({ fields }) => lastName(fields));
const hasStar = ({ targetList }: SelectStmt): boolean => namesIn(targetList).includes('*');

/** The parser writes DISTINCT without ON as one empty node. */
const hasPlainDistinct = ({ distinctClause = [] }: SelectStmt): boolean =>
  distinctClause.some((on) => Object.keys(on).length === 0);

/** Whether the reader may use the subquery's column, other than by a star in a select list. */
const mayRead = ({ reader, table, renamesColumns }: Use, subquery: SelectStmt, name: string): boolean => {
  if (renamesColumns) return true;
  const { withClause: _, ...clauses } = reader;
  const readerNodes = walk(clauses, (node) => node !== subquery);
  const joins = readerNodes.flatMap((node) => as('JoinExpr', node) ?? []);
  if (joins.some((join) => join.isNatural || join.alias || namesOf(join.usingClause).includes(name))) return true;
  const selected = new Set<object | undefined>(readerNodes.map((node) => as('ResTarget', node)?.val));
  return readerNodes.some((node) => {
    const referenced = lastName(as('ColumnRef', node)?.fields);
    const readsWholeRow = referenced === table || (referenced === '*' && !selected.has(node));
    return referenced === name || readsWholeRow;
  });
};

/** Whether the rest of the statement may read the column `name` of the subquery `first`. */
const isReadOutside = (name: string, first: SelectStmt, statement: SelectStmt): boolean => {
  // A star hands the column on to the next query, which the loop then visits too.
  const selectsWithColumn = new Set([first]);
  for (const select of selectsWithColumn) {
    const uses = usesOf(select, statement);
    if (uses.length === 0 || hasPlainDistinct(select)) return true;
    if (hasStar(select) && positionsIn(select).length > 0) return true;
    for (const use of uses) {
      if (mayRead(use, select, name)) return true;
      if (hasStar(use.reader)) selectsWithColumn.add(use.reader);
    }
  }
  return false;
};

/** A function such as `unnest` multiplies the rows, whoever reads its result. */
export const returnsSet = (target: object, { postgres }: Context): boolean => {
  const names = findOwn('FuncCall', target).map(functionName);
  const sql = 'SELECT 1 FROM pg_proc WHERE proretset AND proname IN (SELECT json_array_elements_text($1))';
  return names.length > 0 && postgres.query(sql, [JSON.stringify(names)]).rows.length > 0;
};

/** The computed items of the select list on which the statement's answer does not depend. */
export const unusedTargets = (select: SelectStmt, context: Context): ResTarget[] => {
  const ordering = namesIn([select.groupClause, select.sortClause, select.distinctClause]);
  return targetsOf(select).filter((target, i) => {
    const name = outputName(target);
    if (as('ColumnRef', target.val) || ordering.includes(name) || positionsIn(select).includes(i + 1)) return false;
    return !isReadOutside(name, select, context.outermost) && !returnsSet(target, context);
  });
};
