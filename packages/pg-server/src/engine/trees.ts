/** Reads the shapes of SELECT that tools write around a table. */
import type { Node, SelectStmt } from 'libpg-query';
import { as, findAll, functionName, lastName, targetsOf, walk } from '@scs/client/syntax-tree';
import type { Postgres } from '@scs/client/postgres';

export const onlySource = ({ fromClause }: SelectStmt): Node | undefined =>
  fromClause?.length === 1 ? fromClause[0] : undefined;

/** The SELECT, the subquery that is all of its FROM, and so on inward. */
export const layersOf = (select: SelectStmt): SelectStmt[] => {
  const inner = as('SelectStmt', as('RangeSubselect', onlySource(select))?.subquery);
  return [select, ...(inner ? layersOf(inner) : [])];
};

/** Every SELECT of the tree that has a FROM, the outermost first. */
export const selectsIn = (tree: SelectStmt): SelectStmt[] =>
  walk(tree).filter((node): node is SelectStmt => 'fromClause' in node);

export const groups = ({ groupClause, distinctClause }: SelectStmt): boolean => Boolean(groupClause ?? distinctClause);

export const columnsNamedIn = (tree: unknown): string[] => [
  ...new Set(findAll('ColumnRef', tree).map(({ fields }) => lastName(fields))),
];

export const isAggregate = (node: object, { functions }: Postgres): boolean => {
  const call = as('FuncCall', node);
  return call !== undefined && (call.over !== undefined || functions.get(functionName(call)) === 'aggregate');
};

export const valuesOf = (select: SelectStmt): Node[] => targetsOf(select).map(({ val }) => val!);

export const parsedSelect = (sql: string, postgres: Postgres): SelectStmt =>
  as('SelectStmt', postgres.parse(sql)[0]!.stmt)!;

export const parsedExpression = (sql: string, postgres: Postgres): Node =>
  valuesOf(parsedSelect(`SELECT ${sql}`, postgres))[0]!;

/** Replaces the WHERE of the SELECT. */
export const setConditions = (select: SelectStmt, conditions: readonly Node[]): void => {
  if (conditions.length === 0) delete select.whereClause;
  else
    select.whereClause =
      conditions.length === 1 ? conditions[0]! : { BoolExpr: { boolop: 'AND_EXPR', args: [...conditions] } };
};
