/**
 * Warns of a sum over several currencies, which doesn't show in an aggregated answer. Columns are recognized by their
 * own names, and aliases are not followed.
 */
import type { A_Expr, SelectStmt } from 'libpg-query';
import { mayBeMoney, namesCurrency } from '@scs/protocol/catalogue';
import { noteOf, type Note } from '@scs/protocol/core';
import type { Table, TableColumn } from '@scs/protocol/sql';
import { as, findAll, functionName, lastName } from '../postgres/syntax-tree.ts';
import { tablesNamedIn } from './links.ts';

const OF_AMOUNTS = /^(sum|avg|percentile_\w+|sample_\w+)$/;

const mentions = (tree: unknown, { name }: TableColumn): number =>
  findAll('ColumnRef', tree).filter(({ fields }) => lastName(fields) === name).length;

const hasCurrencies = ({ name, values, attribute }: TableColumn): boolean => {
  const codes = (values ?? attribute.common ?? []).filter(Boolean).map((code) => code.toUpperCase());
  return namesCurrency(name) && new Set(codes).size > 1;
};

const keepsSeveral = ({ kind, name, rexpr }: A_Expr): boolean =>
  lastName(name) === '<>' || (kind === 'AEXPR_IN' && (as('List', rexpr)?.items?.length ?? 0) > 1);

/**
 * Whether the statement takes the currency column into account. Any mention counts, except in a
 * condition that leaves several currencies, such as IS NOT NULL, <> or IN with several values.
 */
const heeds = (select: SelectStmt, currency: TableColumn): boolean => {
  const wheres = [select, ...findAll('SelectStmt', select)].map(({ whereClause }) => whereClause);
  const loose = [findAll('NullTest', wheres), findAll('A_Expr', wheres).filter(keepsSeveral)];
  const joinedOn = findAll('JoinExpr', select).flatMap(({ usingClause = [] }) => usingClause);
  return (
    mentions(select, currency) > mentions(loose, currency) || joinedOn.some((one) => lastName([one]) === currency.name)
  );
};

/** A column in the condition of a CASE only chooses what is added. */
const isAddedUp = (tree: unknown, column: TableColumn): boolean => {
  const conditions = findAll('CaseWhen', tree).map(({ expr }) => expr);
  return mentions(tree, column) > mentions(conditions, column);
};

const currencyWarnings = (select: SelectStmt, columns: readonly TableColumn[]): Note[] => {
  const currencies = columns.filter(hasCurrencies);
  const [currency] = currencies;
  if (!currency || currencies.some((one) => heeds(select, one))) return [];
  const added = findAll('FuncCall', select)
    .filter((call) => OF_AMOUNTS.test(functionName(call)))
    .map(({ args, agg_order: order }) => [args, order]);
  const amount = columns.find((one) => mayBeMoney(one.name, Boolean(one.places)) && isAddedUp(added, one));
  if (!amount) return [];
  const text = `${amount.name} may be in several currencies, which this treats as one. Add GROUP BY ${currency.name}.`;
  return [noteOf('currencies-listed', text, { columns: [amount.name, currency.name] })];
};

export const columnWarnings = (select: SelectStmt, tables: readonly Table[]): Note[] => {
  const columns = tablesNamedIn(select, tables).flatMap((table) => table.columns);
  return currencyWarnings(select, columns);
};
