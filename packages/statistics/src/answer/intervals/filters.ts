/**
 * Finds and removes the filters of a statement's post-processing, such as WHERE rate > 6 around a
 * subquery. Under other noise a filter may drop a row. The text without it still has that row.
 */
import {
  allOf,
  as,
  binaryOperation,
  conjuncts,
  findOwn,
  fromItems,
  walk,
  type Node,
  type Postgres,
  type SelectStmt,
} from '@scs/planner/postgres';

/** The two sides of a UNION are not wrapped as nodes. */
const withSides = (select: SelectStmt | undefined): SelectStmt[] =>
  select ? [select, ...withSides(select.larg), ...withSides(select.rarg)] : [];

/** The SELECTs whose rows may reach the result, with the outermost first. */
const selectsIn = (tree: unknown): SelectStmt[] =>
  walk(tree, (node) => !('SubLink' in node)).flatMap((node) => withSides(as('SelectStmt', node)));

const innerJoinsOf = ({ fromClause }: SelectStmt) =>
  findOwn('JoinExpr', fromClause).filter(({ jointype }) => jointype === 'JOIN_INNER');

const equatesColumns = (node: Node): boolean => {
  const { operator, left, right } = binaryOperation(node) ?? {};
  return operator === '=' && [left, right].every((side) => findOwn('ColumnRef', side).length > 0);
};

/** An equality between tables pairs their rows, and is no filter. */
export const filtersOf = (select: SelectStmt): Node[] =>
  [select.whereClause, select.havingClause, ...innerJoinsOf(select).map(({ quals }) => quals)]
    .flatMap(conjuncts)
    .filter((node) => fromItems(select.fromClause).length < 2 || !equatesColumns(node));

/** The conditions of each outer join. They drop no row, but choose its partners. */
export const outerFiltersOf = ({ fromClause }: SelectStmt): Node[][] =>
  findOwn('JoinExpr', fromClause)
    .filter(({ jointype }) => jointype !== 'JOIN_INNER')
    .map(({ quals }) => conjuncts(quals).filter((node) => !equatesColumns(node)));

export const conditionsIn = (tree: unknown): Node[] => selectsIn(tree).flatMap(filtersOf);

export const TRUE: Node = { A_Const: { boolval: { boolval: true } } };

/** Changes the SELECT in place, and says whether it had such a filter. */
const removeFilters = (select: SelectStmt, mayVary: (condition: Node) => boolean): boolean => {
  const removed = filtersOf(select).filter(mayVary);
  const rest = (clause: Node): Node =>
    allOf([TRUE, ...conjuncts(clause).map((node) => (removed.includes(node) ? TRUE : node))]);
  if (select.whereClause) select.whereClause = rest(select.whereClause);
  if (select.havingClause) select.havingClause = rest(select.havingClause);
  for (const join of innerJoinsOf(select)) if (join.quals) join.quals = rest(join.quals);
  const isCut = select.limitCount !== undefined || select.limitOffset !== undefined;
  delete select.limitCount;
  delete select.limitOffset;
  delete select.limitOption;
  return isCut || removed.length > 0;
};

/**
 * The text without the outermost filters and LIMIT, and then without any. An inner filter may also
 * choose the rows of a total, so it stays as long as possible.
 */
export const unfilteredTexts = (sql: string, mayVary: (condition: Node) => boolean, postgres: Postgres): string[] => {
  const tree = postgres.parse(sql)[0]!.stmt!;
  const selects = selectsIn(tree);
  const texts: string[] = [];
  for (const level of [selects.slice(0, 1), selects.slice(1)]) {
    const changes = level.map((select) => removeFilters(select, mayVary));
    if (changes.includes(true)) texts.push(postgres.deparse(tree));
  }
  return texts;
};
