/**
 * Builds the list of columns that PostgreSQL sends. The server converts the values that DuckDB's
 * extension would change or fail on.
 */
import { asSubquery, ImportError } from '@scs/ingest';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Engine } from './engine.ts';
import { usesOf } from './read-columns.ts';
import type { Reading } from './reader.ts';

export const remote = (select: string): string => `postgres_query('source', ${quoteLiteral(select)})`;
/** Runs a statement of one row in PostgreSQL. */
export const remoteRow = async ({ rows }: Engine, select: string) => (await rows(`FROM ${remote(select)}`))[0]!;

export interface Query {
  /** The query as a table. Its columns are `c0`, `c1` and so on, because their names may repeat. */
  readonly from: string;
  readonly names: readonly string[];
}
/** One row of NULLs with the columns of `from`, for which PostgreSQL reads no row. */
const blankRow = (from: string): string =>
  `(SELECT blank.* FROM (SELECT) one LEFT JOIN (SELECT * FROM ${from} LIMIT 0) blank ON true)`;

/** Asks PostgreSQL for the names of a query's columns, as the keys of a blank row in JSON. */
export const describeQuery = async (engine: Engine, query: string): Promise<Query> => {
  const table = `${asSubquery(query)} AS source`;
  const keys = `SELECT k.name FROM ${blankRow(table)} t, json_object_keys(to_json(t.*)) WITH ORDINALITY k(name, place) ORDER BY k.place`;
  const names = (await remoteRow(engine, `SELECT array(${keys}) AS names`))['names'] as readonly string[];
  const aliases = names.map((_, i) => `c${i}`).join(', ');
  return { from: `${table} (${aliases})`, names };
};
/** Returns the types that DuckDB gives to these expressions. */
export const engineTypes = async ({ rows }: Engine, from: string, values: readonly string[]): Promise<string[]> => {
  const columns = values.map((value, i) => `${value} AS v${i}`).join(', ');
  const select = `SELECT ${columns} FROM ${from}`;
  return (await rows(`DESCRIBE FROM ${remote(select)}`)).map((row) => String(row['column_type']));
};

export interface CopiedColumn {
  /** The quoted name, and the expression in PostgreSQL's SQL. */
  readonly name: string;
  readonly value: string;
  readonly isNumber: boolean;
}
const NUMBERS = new Set(['smallint', 'integer', 'bigint', 'real', 'double precision', 'numeric']);

interface QueryColumn {
  readonly name: string;
  /** The column's name in `Query.from`. */
  readonly alias: string;
  /** The mapping names the column, or an import only looks at it, or neither. */
  readonly use: 'mapped' | 'seen' | 'unread';
  readonly type: string;
  /** The type that DuckDB gives to a `numeric` column. It means nothing for any other. */
  readonly engineType: string;
}

const describeColumns = async (reading: Reading, engine: Engine, { from, names }: Query): Promise<QueryColumn[]> => {
  const uses = await usesOf(reading, names);
  // COALESCE gives the type on which a domain is based.
  const typeList = names.map((_, i) => `pg_typeof(coalesce(c${i}, NULL))::text`).join(', ');
  const row = await remoteRow(engine, `SELECT ARRAY[${typeList}] AS types FROM ${blankRow(from)} t`);
  const types = row['types'] as string[];
  const numerics = types.map((type, i) => (type === 'numeric' ? `c${i}` : 'true'));
  const inEngine = await engineTypes(engine, from, numerics);
  return names.map((name, i) => ({ name, alias: `c${i}`, use: uses[i]!, type: types[i]!, engineType: inEngine[i]! }));
};

/** Builds the expression that PostgreSQL sends for a column. */
const valueOf = ({ alias: column, use, type, engineType }: QueryColumn): string => {
  if (use === 'unread') return 'NULL::boolean';
  // No attribute takes an array, so a report needs only to know whether there is one.
  if (type.endsWith('[]')) return `CASE WHEN ${column} IS NOT NULL THEN '{}'::${type} END`;
  // `#>> '{}'` turns a JSON value into text, without the quotes around a string.
  if (type === 'json' || type === 'jsonb') return `${column} #>> '{}'`;
  if (type !== 'numeric') return column;
  // The extension reads a numeric NaN or Infinity as 0 (duckdb/duckdb#23971). A column with a
  // precision can't be infinite, so only NaN is removed. A column without a precision is sent as a
  // float. So is a column with a negative scale, which the extension mistakes for a very large one.
  const [, precision, scale] = /^DECIMAL\((\d+),(\d+)\)$/.exec(engineType) ?? [];
  return Number(scale) <= Number(precision) ? `nullif(${column}, 'NaN')` : `${column}::float8`;
};

/** Chooses among the columns of one name: the mapped one, or else the first. Throws ImportError. */
const chosenColumn = (columns: readonly QueryColumn[], name: string): QueryColumn | undefined => {
  const namesakes = columns.filter((column) => column.name.toLowerCase() === name.toLowerCase());
  const mapped = namesakes.filter(({ use }) => use === 'mapped');
  if (mapped.length > 1)
    throw new ImportError('ColumnTwice', `column ${name} is in the query twice; select one, or rename the other by AS`);
  return mapped[0] ?? namesakes[0];
};

/**
 * Returns the columns to copy, with NULL for those that are not read. Throws ImportError if a
 * mapped column is there twice, or is an array.
 */
export const copiedColumns = async (
  reading: Reading,
  engine: Engine,
  query: Query,
): Promise<readonly CopiedColumn[]> => {
  const columns = await describeColumns(reading, engine, query);
  const copied: CopiedColumn[] = [];
  for (const column of columns) {
    const { name, use, type } = column;
    if (column !== chosenColumn(columns, name)) continue;
    if (use === 'mapped' && type.endsWith('[]'))
      throw new ImportError(
        'ColumnTypeInvalid',
        `column ${name} is an array; select one element, as ${name}[1], or a row for each by unnest(${name})`,
      );
    const isNumber = use === 'mapped' && NUMBERS.has(type);
    copied.push({ name: quoteIdentifier(name), value: valueOf(column), isNumber });
  }
  return copied;
};
