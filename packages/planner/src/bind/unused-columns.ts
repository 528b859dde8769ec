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

/** Each place where FROM reads the query, with the table's name there. */
const readersOf = (select: SelectStmt, statement: SelectStmt) => {
  const named = findAll('CommonTableExpr', statement).find(({ ctequery }) => as('SelectStmt', ctequery) === select);
  const isQuery = (item: Node): boolean =>
    'RangeVar' in item
      ? item.RangeVar.relname === named?.ctename
      : as('SelectStmt', as('RangeSubselect', item)?.subquery) === select;
  return walk(statement)
    .filter(isSelect)
    .flatMap((reader) =>
      fromItems(reader.fromClause)
        .filter(isQuery)
        .map((item) => {
          const { alias } = as('RangeVar', item) ?? as('RangeSubselect', item) ?? {};
          return {
            reader,
            table: alias?.aliasname ?? named?.ctename,
            renames: alias?.colnames ?? named?.aliascolnames,
          };
        }),
    );
};

const positionsIn = ({ groupClause, sortClause, distinctClause }: SelectStmt): number[] =>
  findOwn('A_Const', [groupClause, sortClause, distinctClause]).flatMap(({ ival }) => ival?.ival ?? []);
const namesIn = (tree: unknown): string[] => findAll('ColumnRef', tree).map(({ fields }) => lastName(fields));
const hasStar = ({ targetList }: SelectStmt): boolean => namesIn(targetList).includes('*');

/** Whether the rest of the statement may read the column `name` of the subquery `first`. */
const isReadOutside = (name: string, first: SelectStmt, statement: SelectStmt): boolean => {
  // A star hands the column on to the next query.
  const showing = new Set([first]);
  for (const select of showing) {
    const readers = readersOf(select, statement);
    if (readers.length === 0 || select.distinctClause?.some((on) => Object.keys(on).length === 0)) return true;
    if (hasStar(select) && positionsIn(select).length > 0) return true;
    for (const { reader, table, renames } of readers) {
      const { withClause: _, ...clauses } = reader;
      const readerNodes = walk(clauses, (node) => node !== select);
      const joins = readerNodes.flatMap((node) => as('JoinExpr', node) ?? []);
      if (renames || joins.some((join) => join.isNatural || join.alias || namesOf(join.usingClause).includes(name)))
        return true;
      const selected = new Set<object | undefined>(readerNodes.map((node) => as('ResTarget', node)?.val));
      const reads = (node: object): boolean => {
        const last = lastName(as('ColumnRef', node)?.fields);
        return last === name || last === table || (last === '*' && !selected.has(node));
      };
      if (readerNodes.some(reads)) return true;
      if (hasStar(reader)) showing.add(reader);
    }
  }
  return false;
};

/** A function such as `unnest` multiplies the rows, whoever reads its result. */
const returnsSet = (target: ResTarget, { postgres }: Context): boolean => {
  const names = JSON.stringify(findOwn('FuncCall', target).map(functionName));
  const sql = 'SELECT 1 FROM pg_proc WHERE proretset AND proname IN (SELECT json_array_elements_text($1))';
  return postgres.query(sql, [names]).rows.length > 0;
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
