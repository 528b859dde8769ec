/**
 * Metadata queries: tools probe a table's columns, preview its rows, and fill filters with its
 * values. The catalogue answers these for free. No count or sum is ever answered this way.
 *
 * For a list of values, the catalogue's values stand in for the table. So
 *
 *   SELECT DISTINCT brand FROM retail.purchase WHERE spend > 5 AND brand <> 'x'
 *
 * runs as follows, with a notice that the condition on spend was left out:
 *
 *   SELECT DISTINCT brand
 *   FROM (SELECT unnest(ARRAY['National', 'Private']) AS brand, ...) purchase
 *   WHERE brand <> 'x'
 *
 * Tools wrap SELECTs around each other. Each of them is called a layer here.
 */
import type { Node, RangeVar, SelectStmt } from 'libpg-query';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Table, TableColumn } from '@scs/protocol/sql';
import { as, conjuncts, findAll, functionName, lastName, outputName, targetsOf, walk } from '@scs/client/syntax-tree';
import { type Postgres } from '@scs/client/postgres';
import { notice, warning, type Notice } from '../wire/errors.ts';
import type { Period } from './calls.ts';
import { qualifiedName, sqlColumns } from './catalogue.ts';
import type { Database } from './database.ts';
import { columnsNamedIn, groups, isAggregate, layersOf, onlySource, parsedSelect, setConditions } from './trees.ts';

/** The answer to a statement that needs no private row. */
export interface MetadataAnswer {
  /** The query that gives the answer's rows. Without it, the answer is empty. */
  readonly select?: SelectStmt;
  /** Tells the client what the rows stand for. Absent if they are the statement's true answer. */
  readonly notice?: Notice;
}

const isZero = (node: Node | undefined): boolean => {
  const { ival, sval } = as('A_Const', as('TypeCast', node)?.arg ?? node) ?? {};
  return ival ? !ival.ival : sval?.sval === '0';
};

/** Whether the statement gives no rows, whatever the table holds. Tools probe columns that way. */
export const isEmpty = (select: SelectStmt, database: Database): boolean => {
  const { postgres } = database;
  const layers = layersOf(select);
  const index = layers.findIndex(({ limitCount }) => isZero(limitCount));
  const makesRows = ({ targetList, groupClause, havingClause, sortClause }: SelectStmt): boolean =>
    Boolean(groupClause ?? havingClause) || walk([targetList, sortClause]).some((node) => isAggregate(node, postgres));
  // A LIMIT 0 empties the result, unless a layer around it makes a row of nothing, as count(*)
  // does.
  if (index >= 0 && !layers.slice(0, index).some(makesRows)) return true;
  // PostgreSQL drops the scans under a false condition, so such a statement has succeeded and does
  // not get here. Only scans in WITH stay, so for those the plan is inspected.
  if (findAll('CommonTableExpr', select).length === 0) return false;
  const [plan] = database.query(`EXPLAIN (FORMAT JSON) ${postgres.deparse({ SelectStmt: select })}`).rows[0]!;
  return (JSON.parse(plan!) as [{ Plan: Record<string, unknown> }])[0].Plan['One-Time Filter'] === 'false';
};

/**
 * An expression for all values that the column can have, and a sentence that names their source.
 */
const possibleValues = (
  column: TableColumn,
  period: Period | undefined,
): { readonly sql: string; readonly source: string } | undefined => {
  if (column.type === 'date')
    return (
      period && {
        sql: `generate_series(DATE '${period.first}', DATE '${period.last}', interval '1 day')::date`,
        source: `These are the days that the Vaults say they cover, ${period.first} to ${period.last}.`,
      }
    );
  const values =
    column.type === 'boolean' ? ['false', 'true'] : column.values?.map(column.type === 'text' ? quoteLiteral : String);
  if (!values) return undefined;
  return {
    sql: `unnest(ARRAY[${values.join()}]${column.type === 'integer' ? '::bigint[]' : ''})`,
    source: `These are the catalogue's values of ${column.name}.`,
  };
};

/** Whether each output of the layer that is called `name` is that input column, unchanged. */
const handsOn = (layer: SelectStmt, name: string): boolean =>
  targetsOf(layer).every(
    (target) => outputName(target) !== name || lastName(as('ColumnRef', target.val)?.fields) === name,
  );

/** The one column of the table that the layer lists, or whose first and last day it asks for. */
const listedColumn = (layer: SelectStmt, table: Table): TableColumn | undefined => {
  const aliases = targetsOf(layer).map(outputName);
  const isAlias = (name: string): boolean => aliases.includes(name) && table.columns.every((one) => one.name !== name);
  const names = new Set([
    ...columnsNamedIn([layer.targetList, layer.distinctClause]),
    ...columnsNamedIn([layer.groupClause, layer.havingClause, layer.sortClause]).filter((name) => !isAlias(name)),
  ]);
  return names.size === 1 ? table.columns.find(({ name }) => names.has(name)) : undefined;
};

const preview = (table: Table): MetadataAnswer => ({
  notice: warning(
    `The rows of ${table.name} are private, so a preview shows only its columns. The table is not empty: select count(*), sum(...) or avg(...).`,
  ),
});

/** The layer that lists a column's values, and the layers within it. */
interface Listing {
  readonly column: TableColumn;
  readonly layers: readonly [lister: SelectStmt, ...inner: SelectStmt[]];
}

/** The table in FROM of the innermost layer, unless the statement reads anything else. */
const onlyTable = (select: SelectStmt): RangeVar | undefined => {
  const layers = layersOf(select);
  const readsMore = findAll('RangeVar', select).length > 1 || layers.some(({ withClause }) => withClause);
  return readsMore ? undefined : as('RangeVar', onlySource(layers.at(-1)!));
};

const aggregatesIn = (tree: unknown, postgres: Postgres): object[] =>
  walk(tree).filter((node) => isAggregate(node, postgres));

const mergesRows = (layer: SelectStmt, postgres: Postgres): boolean =>
  groups(layer) || aggregatesIn([layer.targetList, layer.havingClause], postgres).length > 0;

/** Whether the statement asks for some of the table's rows as they are. */
const isPreview = (select: SelectStmt, postgres: Postgres): boolean => {
  const layers = layersOf(select);
  if (layers.some(groups) || aggregatesIn(select, postgres).length > 0) return false;
  return layers.some(({ limitCount }) => limitCount);
};

/**
 * Recognizes a statement that lists one column's values. Its innermost layer that merges rows must
 * use only that column, and the layers within must pass the column on unchanged.
 */
const listingIn = (select: SelectStmt, table: Table, postgres: Postgres): Listing | undefined => {
  const layers = layersOf(select);
  const lister = layers.findLast((layer) => mergesRows(layer, postgres));
  if (!lister) return undefined;
  const inner = layers.slice(layers.indexOf(lister) + 1);
  const column = listedColumn(lister, table);
  if (!column || !inner.every((layer) => handsOn(layer, column.name))) return undefined;
  return { column, layers: [lister, ...inner] };
};

const readsOnly = (condition: Node, column: TableColumn): boolean =>
  columnsNamedIn(condition).every((name) => name === column.name);

const filtersOtherColumns = ({ column, layers }: Listing): boolean =>
  layers.some(({ whereClause }) => conjuncts(whereClause).some((condition) => !readsOnly(condition, column)));

/** The first and the last day of the whole table are the only aggregates that need no rows. */
const needsRows = (aggregates: readonly object[], listing: Listing): boolean => {
  if (aggregates.length === 0) return false;
  const isEnd = (node: object): boolean => /^(min|max)$/.test(functionName(as('FuncCall', node)!));
  return listing.column.type !== 'date' || filtersOtherColumns(listing) || !aggregates.every(isEnd);
};

/** Takes out what only makes sense over the table's rows. */
const dropRowClauses = ({ column, layers }: Listing): void => {
  for (const layer of layers) {
    const kept = conjuncts(layer.whereClause).filter((condition) => readsOnly(condition, column));
    setConditions(layer, kept);
  }
  // A limit below the list is a tool's way to sample rows, and would only cut the values short.
  for (const layer of layers.slice(1)) {
    delete layer.limitCount;
    delete layer.limitOffset;
    delete layer.limitOption;
  }
};

/** A subquery to stand in for the table. It has a row for each value, and NULL in other columns. */
const standInSql = (table: Table, column: TableColumn, values: string): string => {
  const names = sqlColumns(table).map(({ name }) => name);
  const nulls = names
    .filter((name) => name !== column.name)
    .map((name) => `(NULL::${qualifiedName(table)}).${quoteIdentifier(name)}`);
  return `SELECT ${values} AS ${quoteIdentifier(column.name)}, ${nulls.join()}`;
};

const replaceTable = (select: SelectStmt, range: RangeVar, standIn: string, postgres: Postgres): void => {
  // A subquery has no schema, so retail.purchase.brand must become purchase.brand.
  for (const reference of findAll('ColumnRef', select)) reference.fields = reference.fields!.slice(-2);
  const alias = quoteIdentifier(range.alias?.aliasname ?? range.relname!);
  layersOf(select).at(-1)!.fromClause = parsedSelect(`SELECT FROM (${standIn}) ${alias}`, postgres).fromClause!;
};

/** Undefined if the statement needs private rows. It must read `table`. */
export const metadataAnswerOf = (
  given: SelectStmt,
  table: Table,
  period: Period | undefined,
  postgres: Postgres,
): MetadataAnswer | undefined => {
  const select = structuredClone(given);
  const range = onlyTable(select);
  if (!range) return undefined;
  if (isPreview(select, postgres)) return preview(table);

  const listing = listingIn(select, table, postgres);
  if (!listing || needsRows(aggregatesIn(select, postgres), listing)) return undefined;
  const values = possibleValues(listing.column, period);
  if (!values) return undefined;

  const ignored = filtersOtherColumns(listing) ? ' Conditions on other columns were left out.' : '';
  dropRowClauses(listing);
  replaceTable(select, range, standInSql(table, listing.column, values.sql), postgres);
  return { select, notice: notice(`${values.source} No Vault was asked, so some may have no rows.${ignored}`) };
};
