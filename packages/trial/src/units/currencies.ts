/** Warns of a statement that reads amounts of several currencies as if they were of one. */
import type { SelectStmt } from 'libpg-query';
import { mayBeMoney } from '@scs/protocol/catalogue';
import { advisingNote, quoteIdentifier, type Note } from '@scs/protocol/core';
import type { Postgres } from '@scs/client/postgres';
import { as, findAll, fromItems, lastName, targetsOf } from '@scs/client/syntax-tree';
import { formatColumnNames, isCurrencyName, printable } from '@scs/ingest';
import type { Sql } from '@scs/ingest/staging';
import { inDuckDb } from '../plain/engines.ts';
import type { Pool } from '../plain/pool.ts';
import type { PlainStatement } from '../plain/statement.ts';
import { namesIn, type Measure } from './measures.ts';

export interface Amount extends Measure {
  /** The column that names its currency, which may be that of a joined table. */
  readonly currency: { readonly alias: string; readonly name: string };
}

type CurrencyColumn = Amount['currency'];

/** The columns that may name a currency, in all tables of the query's FROM. */
const currencyColumns = (select: SelectStmt, { reads }: PlainStatement): CurrencyColumn[] =>
  fromItems(select.fromClause).flatMap((item) => {
    const range = as('RangeVar', item);
    const read = reads.find(({ name }) => name === range?.relname);
    if (!read) return [];
    const columns = read.table.columns.filter(({ name, places }) => isCurrencyName(name) && !places);
    return columns.map(({ name }) => ({ alias: range?.alias?.aliasname ?? read.name, name }));
  });

/** For fee_amount, prefers a column such as fee_currency, and then one of the same table. */
const currencyOf = (measure: Measure, statement: PlainStatement): CurrencyColumn | undefined => {
  const candidates = currencyColumns(measure.select, statement).filter(({ name }) => name !== measure.column);
  const [prefix] = measure.column.split('_');
  const withSamePrefix = candidates.find(({ name }) => name.startsWith(`${prefix}_`));
  const inSameTable = candidates.find(({ alias }) => alias === measure.alias);
  return withSamePrefix ?? inSameTable ?? candidates[0];
};

/** A statement takes care of a currency by grouping, converting or joining by it. */
const heeds = ({ select: root }: PlainStatement, { select }: Measure, currency: string): boolean => {
  const outerConditions = root === select ? [] : [root.whereClause];
  const conversions = findAll('CaseExpr', root);
  const joinConditions = findAll('JoinExpr', root).map(({ quals }) => quals);
  return namesIn([root.targetList, root.groupClause, outerConditions, conversions, joinConditions]).has(currency);
};

/**
 * Returns the measures (the columns of quantities that the statement reads) that may be money and
 * whose currency the statement does not heed. A filter in the measure's own WHERE does not count,
 * since it may keep several currencies.
 */
export const amountsAmong = (measures: readonly Measure[], statement: PlainStatement): Amount[] =>
  measures.flatMap((measure) => {
    const { column, read } = measure;
    const hasPlaces = read.table.columns.some(({ name, places }) => name === column && places);
    const currency = mayBeMoney(column, hasPlaces) ? currencyOf(measure, statement) : undefined;
    return currency && !heeds(statement, measure, currency.name) ? { ...measure, currency } : [];
  });

const qualified = (table: string, column: string): string => `${quoteIdentifier(table)}.${quoteIdentifier(column)}`;

/** Groups by the amount's strata (its table's category columns) that the statement selects. */
const groupBySql = ({ alias, strata }: Amount, root: SelectStmt): string => {
  const shown = targetsOf(root).map(({ val }) => lastName(as('ColumnRef', val)?.fields));
  const groups = strata.filter((name) => shown.includes(name)).map((name) => qualified(alias, name));
  return groups.length > 0 ? `GROUP BY ${groups.join()}` : '';
};

/** The query of the currencies, as "EUR,USD", in one of the statement's groups that has several. */
const mixedGroupQuery = (amount: Amount, root: SelectStmt, postgres: Postgres): SelectStmt => {
  const { select, alias, column, currency } = amount;
  const code = `CASE WHEN ${qualified(alias, column)} IS NOT NULL THEN upper(${qualified(currency.alias, currency.name)}::text) END`;
  const text = `SELECT * FROM (SELECT string_agg(DISTINCT ${code}, ',') FROM asked
    ${groupBySql(amount, root)} HAVING count(DISTINCT ${code}) > 1 LIMIT 1) mixed`;
  const query = as('SelectStmt', postgres.parse(text)[0]?.stmt)!;

  // The statement's own rows replace the placeholder `asked`.
  const inner = findAll('SelectStmt', query)[0]!;
  inner.fromClause = select.fromClause!;
  if (select.whereClause) inner.whereClause = select.whereClause;
  if (root.withClause) inner.withClause = root.withClause;
  return query;
};

export const currencyNotes = async (
  amount: Amount,
  statement: PlainStatement,
  { pool, sql, postgres }: { readonly pool: Pool; readonly sql: Sql; readonly postgres: Postgres },
): Promise<Note[]> => {
  const mixedCurrencies = (select: SelectStmt): Promise<string[] | undefined> => {
    const query = mixedGroupQuery({ ...amount, select }, statement.select, postgres);
    const results = inDuckDb({ ...statement, select: query }, pool, sql, postgres);
    return results.then(([rows]) => rows?.[0]?.[0]?.split(',').toSorted());
  };
  // The conditions of a correlated subquery can't run on their own.
  const { whereClause: _, ...unfiltered } = amount.select;
  const codes = await mixedCurrencies(amount.select).catch(() => mixedCurrencies(unfiltered));
  if (!codes) return [];
  const { column, currency } = amount;
  const advice = {
    fault: printable(
      `The asked rows have ${column} in several currencies (${formatColumnNames(codes)}), which this answer and its truth treat as one.`,
    ),
    remedies: `Add GROUP BY ${currency.name}, keep one in WHERE, or convert them with CASE.`,
    remedy: `Add GROUP BY ${currency.name}.`,
  };
  return [advisingNote('several-currencies', advice, { columns: [column, currency.name] })];
};
