/** Warns of a statement that reads amounts of several currencies as if they were of one. */
import type { SelectStmt } from 'libpg-query';
import { mayBeMoney } from '@scs/protocol/catalogue';
import { advisingNote, quoteIdentifier, type Note } from '@scs/protocol/core';
import type { Postgres } from '@scs/client/postgres';
import { as, findAll, fromItems, lastName } from '@scs/client/syntax-tree';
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

const currencyOf = (
  { select, alias: own, column }: Measure,
  { reads }: PlainStatement,
): Amount['currency'] | undefined => {
  const all = fromItems(select.fromClause).flatMap((item) => {
    const range = as('RangeVar', item);
    const read = reads.find(({ name }) => name === range?.relname);
    if (!read) return [];
    const columns = read.table.columns.filter(({ name, places }) => isCurrencyName(name) && !places && name !== column);
    return columns.map(({ name }) => ({ alias: range?.alias?.aliasname ?? read.name, name }));
  });
  const [prefix] = column.split('_');
  return all.find(({ name }) => name.startsWith(`${prefix}_`)) ?? all.find(({ alias }) => alias === own) ?? all[0];
};

/** A statement takes care of a currency by grouping, converting or joining by it. */
const heeds = ({ select: root }: PlainStatement, { select }: Measure, currency: string): boolean => {
  const outerConditions = root === select ? [] : [root.whereClause];
  const deciding = [findAll('CaseExpr', root), findAll('JoinExpr', root).map(({ quals }) => quals)];
  return namesIn([root.targetList, root.groupClause, outerConditions, deciding]).has(currency);
};

/** The measures that are money, and whose currency the statement at most filters. */
export const amountsAmong = (measures: readonly Measure[], statement: PlainStatement): Amount[] =>
  measures.flatMap((measure) => {
    const { column, read } = measure;
    const hasPlaces = read.table.columns.some(({ name, places }) => name === column && places);
    const currency = mayBeMoney(column, hasPlaces) ? currencyOf(measure, statement) : undefined;
    return currency && !heeds(statement, measure, currency.name) ? { ...measure, currency } : [];
  });

/** The query of the currencies in one of the statement's groups that has several. */
const mixedGroupQuery = ({ select, alias, column, strata, currency }: Amount, root: SelectStmt, postgres: Postgres) => {
  const own = (name: string, table = alias): string => `${quoteIdentifier(table)}.${quoteIdentifier(name)}`;
  const shown = (root.targetList ?? []).map((one) => lastName(as('ColumnRef', as('ResTarget', one)?.val)?.fields));
  const groups = strata.filter((name) => shown.includes(name)).map((name) => own(name));
  const code = `CASE WHEN ${own(column)} IS NOT NULL THEN upper(${own(currency.name, currency.alias)}::text) END`;
  const text = `SELECT * FROM (SELECT string_agg(DISTINCT ${code}, ',') FROM asked
    ${groups.length > 0 ? `GROUP BY ${groups.join()}` : ''} HAVING count(DISTINCT ${code}) > 1 LIMIT 1) mixed`;
  const query = as('SelectStmt', postgres.parse(text)[0]?.stmt)!;
  Object.assign(findAll('SelectStmt', query)[0]!, {
    fromClause: select.fromClause,
    ...(select.whereClause && { whereClause: select.whereClause }),
    ...(root.withClause && { withClause: root.withClause }),
  });
  return query;
};

export const currencyNotes = async (
  amount: Amount,
  statement: PlainStatement,
  { pool, sql, postgres }: { readonly pool: Pool; readonly sql: Sql; readonly postgres: Postgres },
): Promise<Note[]> => {
  const ask = (asked: Amount) =>
    inDuckDb({ ...statement, select: mixedGroupQuery(asked, statement.select, postgres) }, pool, sql, postgres);
  // The conditions of a correlated subquery can't run on their own.
  const { whereClause: _, ...unfiltered } = amount.select;
  const [rows] = await ask(amount).catch(() => ask({ ...amount, select: unfiltered }));
  const codes = rows?.[0]?.[0]?.split(',').toSorted();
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
