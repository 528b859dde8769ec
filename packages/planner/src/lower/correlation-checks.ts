/**
 * A correlated subquery is planned for all outer rows at once, and its conditions on the outer row become a join. These
 * checks refuse the subqueries whose meaning that would change.
 */
import type { ColumnRef, Node, SelectStmt, SubLink } from 'libpg-query';
import {
  answersTo,
  bindingsNamed,
  fingerprint,
  namedTarget,
  selectList,
  translate,
  type Context,
  type Scope,
} from '../bind/scope.ts';
import { enterWith, planSource } from '../bind/sources.ts';
import { meetsFault } from '../known-faults.ts';
import { as, findAll, findOwn, fromItems, namesOf } from '../postgres/syntax-tree.ts';
import { Refusal } from '../refusal.ts';
import type { Correlation } from './subquery-joins.ts';
import { windowsOf } from './windows.ts';
import { returnsSet } from '../bind/unused-columns.ts';
import { aggregateCalls } from './per-person-aggregates.ts';

const wholeNumberIn = (node: Node | undefined): number | undefined => {
  const number = as('A_Const', node)?.ival;
  // The parser leaves out a number that is zero.
  return number && (number.ival ?? 0);
};

/** Refuses a LIMIT or an OFFSET that may drop an aggregate's only row. */
export const checkKeepsRow = ({ limitCount, limitOffset }: SelectStmt): void => {
  const isUnlimited = !limitCount || as('A_Const', limitCount)?.isnull;
  if ((isUnlimited || wholeNumberIn(limitCount)) && (!limitOffset || wholeNumberIn(limitOffset) === 0)) return;
  meetsFault('correlatedRows');
  throw new Refusal(
    'SqlUnsupported',
    'This subquery has one row. Leave out LIMIT and OFFSET.',
    limitOffset ?? limitCount,
  );
};

/**
 * DISTINCT ON and windows would also see the rows that the correlations drop. That is harmless only if each correlation
 * keeps or drops whole partitions. Throws Refusal.
 */
export const checkPartitions = (
  link: SubLink,
  select: SelectStmt,
  correlations: readonly Correlation[],
  rowsOf: () => Scope,
): void => {
  const distinctOn = (select.distinctClause ?? []).filter((node) => Object.keys(node).length > 0);
  const readsWindows =
    link.subLinkType !== 'EXISTS_SUBLINK' && findOwn('FuncCall', select.targetList).some(({ over }) => over);
  if (distinctOn.length === 0 && !readsWindows) return;
  const rows = rowsOf();
  const targets = selectList(select, rows.bindings);
  const partitions = readsWindows ? windowsOf(select, targets).map(([, window]) => window.partitionClause ?? []) : [];
  if (distinctOn.length > 0) partitions.push(distinctOn.map((node) => namedTarget(node, targets)?.node ?? node));
  const printOf = (node: Node): string => fingerprint(node, rows.bindings);
  const dividing = correlations.find(
    ({ inner }) =>
      translate(inner, rows).type !== 'subject' &&
      !partitions.every((keys) => keys.map(printOf).includes(printOf(inner))),
  );
  if (!dividing) return;
  meetsFault('correlatedRows');
  const message =
    'A correlated subquery can match the outer row only on the keys of its DISTINCT ON and PARTITION BY. For an equality, add this to those keys.';
  throw new Refusal('SqlUnsupported', message, dividing.inner);
};

/** Whether a table in the SELECT's own FROM has the column. In doubt, it has. */
const isOwnColumn = ({ fields }: ColumnRef, select: SelectStmt, context: Context): boolean => {
  const names = namesOf(fields);
  return fromItems(select.fromClause).some((item) => {
    const source = planSource(item, enterWith(select, context));
    if (!source) return true;
    if (names.length > 1) return source.table === names.at(-2);
    return source.query.columns.some((one) => ('value' in one ? answersTo(one, names[0]) : one.name === names[0]));
  });
};

/** Whether a subquery in the node names a column of `inner` that would be taken for its namesake in `outer`. */
export const readsHiddenName = (node: Node, inner: Scope, outer: Scope): boolean =>
  findAll('SelectStmt', node).some((select) =>
    findOwn('ColumnRef', select).some(
      (reference) =>
        [inner, outer].every(({ bindings }) => bindingsNamed(reference, bindings).length > 0) &&
        !isOwnColumn(reference, select, inner.context),
    ),
  );

/** EXISTS over pairs of rows reads neither the select list nor ORDER BY, so those must not change the rows. */
export const checkPlainRows = ({ targetList = [], sortClause = [] }: SelectStmt, context: Context): void => {
  const addsRow =
    aggregateCalls(sortClause, context.postgres).length > 0 &&
    aggregateCalls(targetList, context.postgres).length === 0;
  if (!addsRow && !returnsSet([targetList, sortClause], context)) return;
  meetsFault('correlatedRows');
  const message =
    'With this condition, a subquery has no aggregate in ORDER BY, and no function that returns rows. Leave it out.';
  throw new Refusal('SqlUnsupported', message, [targetList, sortClause]);
};
