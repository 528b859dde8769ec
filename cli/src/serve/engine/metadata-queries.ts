/**
 * Tools look at a table before they ask anything: they preview its rows, and fill filters with its
 * values. The catalogue answers these for free. No count or sum is ever answered this way.
 */
import type { Node, SelectStmt } from 'libpg-query';
import type { Table, TableColumn } from '@scs/protocol/sql';
import { as, conjuncts, findAll, functionName, lastName, outputName, targetsOf, walk } from '@scs/client/syntax-tree';
import { quoteLiteral, type Postgres } from '@scs/client/postgres';
import { notice, warning, type Notice } from '../wire/errors.ts';
import type { Period } from './calls.ts';
import { joinColumns, qualifiedName, quoteName } from './catalogue.ts';
import type { Database } from './database.ts';
import { columnsNamedIn, groups, isAggregate, layersOf, onlySource, parsedSelect, setConditions } from './trees.ts';

/** The answer to a statement that needs no private row. */
export interface MetadataAnswer {
  /** It gives the rows. Without it, there are none. */
  readonly select?: SelectStmt;
  /** It says what the rows are, unless they are the true answer. */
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
  if (index >= 0 && !layers.slice(0, index).some(makesRows)) return true;
  // A false condition removes every scan from a plan, except for those in WITH.
  if (findAll('CommonTableExpr', select).length === 0) return false;
  const [plan] = database.query(`EXPLAIN (FORMAT JSON) ${postgres.deparse({ SelectStmt: select })}`).rows[0]!;
  return (JSON.parse(plan!) as [{ Plan: Record<string, unknown> }])[0].Plan['One-Time Filter'] === 'false';
};

/** A query for all values that the column can have, and where they come from. */
const valuesQuery = (column: TableColumn, period: Period | undefined): [sql: string, source: string] | undefined => {
  if (column.type === 'date')
    return (
      period && [
        `generate_series(DATE '${period.first}', DATE '${period.last}', interval '1 day')::date`,
        `These are the days that the Vaults say they cover, ${period.first} to ${period.last}.`,
      ]
    );
  const values = column.type === 'boolean' ? ['false', 'true'] : column.values?.map(quoteLiteral);
  return values && [`unnest(ARRAY[${values.join()}])`, `These are the catalogue's values of ${column.name}.`];
};

/** Whether the layer gives the column's name to nothing but that column. */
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

/** Undefined if the statement is no mere look. It must read `table`. */
export const metadataAnswerOf = (
  given: SelectStmt,
  table: Table,
  period: Period | undefined,
  postgres: Postgres,
): MetadataAnswer | undefined => {
  const select = structuredClone(given);
  const layers = layersOf(select);
  const range = as('RangeVar', onlySource(layers.at(-1)!));
  if (!range || findAll('RangeVar', select).length > 1 || layers.some(({ withClause }) => withClause)) return undefined;
  const aggregates = walk(select).filter((node) => isAggregate(node, postgres));
  const index = layers.findLastIndex(
    (layer) => groups(layer) || walk([layer.targetList, layer.havingClause]).some((node) => aggregates.includes(node)),
  );
  if (index < 0)
    return aggregates.length === 0 && layers.some(({ limitCount }) => limitCount) ? preview(table) : undefined;

  const [listing, ...inner] = layers.slice(index) as [SelectStmt, ...SelectStmt[]];
  const column = listedColumn(listing, table);
  const [values, source] = (column && valuesQuery(column, period)) ?? [];
  if (!column || !values || !inner.every((layer) => handsOn(layer, column.name))) return undefined;
  const isOwn = (condition: Node): boolean => columnsNamedIn(condition).every((name) => name === column.name);
  const isFiltered = [listing, ...inner].some(({ whereClause }) => !conjuncts(whereClause).every(isOwn));
  const isEnd = (node: object): boolean => /^(min|max)$/.test(functionName(as('FuncCall', node)!));
  if (aggregates.length > 0 && (column.type !== 'date' || isFiltered || !aggregates.every(isEnd))) return undefined;

  for (const layer of [listing, ...inner]) setConditions(layer, conjuncts(layer.whereClause).filter(isOwn));
  // A limit below the list is a tool's way to sample rows, and would only cut the values short.
  for (const layer of inner) for (const key of ['limitCount', 'limitOffset', 'limitOption'] as const) delete layer[key];
  for (const reference of findAll('ColumnRef', select)) reference.fields = reference.fields!.slice(-2);
  const others = ['subject', ...[...table.columns, ...joinColumns(table)].map(({ name }) => name)].filter(
    (name) => name !== column.name,
  );
  const nulls = others.map((name) => `(NULL::${qualifiedName(table)}).${quoteName(name)}`);
  const alias = quoteName(range.alias?.aliasname ?? range.relname!);
  const from = `SELECT FROM (SELECT ${values} AS ${quoteName(column.name)}, ${nulls.join()}) ${alias}`;
  layers.at(-1)!.fromClause = parsedSelect(from, postgres).fromClause!;
  const ignored = isFiltered ? ' Conditions on other columns were left out.' : '';
  return { select, notice: notice(`${source} No Vault was asked, so some may have no rows.${ignored}`) };
};
