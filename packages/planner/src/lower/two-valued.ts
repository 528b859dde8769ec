/** Finds the places of a statement in which NULL and false have the same effect. */
import type { Node, SelectStmt, SubLink } from 'libpg-query';
import type { Context } from '../bind/scope.ts';
import { as, findAll } from '../postgres/syntax-tree.ts';

const filtersOf = (select: SelectStmt | undefined): (Node | undefined)[] => {
  if (!select) return [];
  return [select.whereClause, select.havingClause, ...filtersOf(select.larg), ...filtersOf(select.rarg)];
};

/** The conditions in which NULL acts as false: WHERE, HAVING, ON, FILTER, WHEN and IS TRUE. */
const twoValuedConditions = (statement: SelectStmt): (Node | undefined)[] => {
  const selects = [statement, ...findAll('SelectStmt', statement)];
  const searchedCases = findAll('CaseExpr', statement).filter(({ arg }) => !arg);
  const truthTests = findAll('BooleanTest', statement).filter(({ booltesttype }) => booltesttype?.endsWith('TRUE'));
  return [
    ...selects.flatMap(filtersOf),
    ...findAll('JoinExpr', statement).map(({ quals }) => quals),
    ...findAll('FuncCall', statement).map((one) => one.agg_filter),
    ...searchedCases.flatMap(({ args = [] }) => args.map((one) => as('CaseWhen', one)?.expr)),
    ...truthTests.map(({ arg }) => arg),
  ];
};

/** Whether the node is the IN at this location, or reaches it through AND and OR alone. */
const hasUnnegatedIn = (node: Node | undefined, location: number): boolean => {
  const junction = as('BoolExpr', node);
  if (junction) return junction.boolop !== 'NOT_EXPR' && junction.args!.some((one) => hasUnnegatedIn(one, location));
  const subquery = as('SubLink', node);
  return subquery?.subLinkType === 'ANY_SUBLINK' && subquery.location === location;
};

/** Whether the statement treats NULL and false alike where it has this IN. */
export const asksOnlyIfTrue = ({ location }: SubLink, { outermost }: Context): boolean => {
  // An IN without a location comes from group-results.ts, which always puts it into WHERE.
  if (location === undefined) return true;
  return twoValuedConditions(outermost).some((node) => hasUnnegatedIn(node, location));
};
