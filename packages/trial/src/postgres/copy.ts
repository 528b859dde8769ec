/** Copies the rows of a query into a Parquet file, with the types that a Vault's source gives. */
import { rm, writeFile } from 'node:fs/promises';
import type { Client, FieldDef } from 'pg';
import { asSubquery, ImportError, type FileColumn } from '@scs/ingest';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { TableCopy } from '../files/declarations.ts';
import type { Scratch } from '../files/scratch.ts';
import { mayBeNonFinite, meaningOf, nonFiniteSql, transferOf, typesOf, type ColumnType } from './types.ts';

const FETCHED_ROWS = 5000;
const UNEQUAL_TEXTS =
  'has a collation under which different texts are equal, and SCS compares bytes; make a view with lower() of it and COLLATE "C"';

const jsonLines = async function* (client: Client, select: string): AsyncGenerator<string, void> {
  await client.query(
    `DECLARE copied NO SCROLL CURSOR FOR SELECT row_to_json(sent)::text AS line FROM (${select}) sent`,
  );
  for (;;) {
    const { rows } = await client.query<{ line: string }>(`FETCH ${FETCHED_ROWS} FROM copied`);
    yield rows.map(({ line }) => `${line}\n`).join('');
    if (rows.length < FETCHED_ROWS) break;
  }
  await client.query('CLOSE copied');
};

interface Copying {
  readonly timeZone: string;
  /** The query has cast these columns from times of day to text. */
  readonly times: readonly string[];
}

interface QueryColumn {
  readonly name: string;
  readonly type: ColumnType;
  /** Its key in the JSON lines. */
  readonly alias: string;
  /** PostgreSQL's SQL that writes it as text. */
  readonly sent: string;
  /** DuckDB's SQL that reads that text. */
  readonly stored: string;
}

const checkDistinctNames = (fields: readonly FieldDef[]): void => {
  for (const [, twice] of Map.groupBy(fields, ({ name }) => name.toLowerCase()).values()) {
    if (twice)
      throw new ImportError('ColumnTwice', `column ${twice.name} is there twice; rename one in a view or by AS`);
  }
};

const columnsOf = async (client: Client, query: string): Promise<QueryColumn[]> => {
  // A query with a parameter can't hold a second statement.
  const { fields } = await client.query(`SELECT * FROM ${query} LIMIT $1`, [0]);
  checkDistinctNames(fields);
  const types = await typesOf(client, fields);
  return fields.map(({ name }, i) => {
    const type = types[i]!;
    const alias = `c${i}`;
    return { name, type, alias, ...transferOf(type, alias) };
  });
};

/** Writes the query's rows to a file. Returns the relation by which DuckDB reads that file. */
const writeJsonLines = async (
  client: Client,
  query: string,
  columns: readonly QueryColumn[],
  path: string,
): Promise<string> => {
  const aliases = columns.map(({ alias }) => alias);
  const texts = columns.map(({ sent, alias }) => `${sent} AS ${alias}`);
  await writeFile(path, jsonLines(client, `SELECT ${texts.join()} FROM ${query}(${aliases.join()})`));
  const schema = aliases.map((alias) => `${alias}: 'VARCHAR'`);
  return `read_ndjson(${quoteLiteral(path)}, columns = {${schema.join()}})`;
};

const writeParquet = async (
  scratch: Scratch,
  rows: string,
  columns: readonly QueryColumn[],
  path: string,
): Promise<void> => {
  await scratch.makeRoomFor({ columns });
  const values = columns.map(({ stored, name }) => `${stored} AS ${quoteIdentifier(name)}`);
  await scratch.sql.run(`COPY (SELECT ${values.join()} FROM ${rows}) TO ${quoteLiteral(path)} (ROW_GROUP_SIZE 32768)`);
};

/** Finds the columns in which some row has NaN or infinity. */
const nonFiniteColumns = async (
  { sql }: Scratch,
  rows: string,
  columns: readonly QueryColumn[],
): Promise<QueryColumn[]> => {
  const candidates = columns.filter(({ type }) => mayBeNonFinite(type));
  if (candidates.length === 0) return [];
  const tests = candidates.map(({ alias }) => `bool_or(${nonFiniteSql(alias)}) AS ${alias}`);
  const [found = {}] = await sql.rows(`SELECT ${tests.join()} FROM ${rows}`);
  return candidates.filter(({ alias }) => found[alias]);
};

const declarationOf = (
  { name, type }: QueryColumn,
  times: Copying['times'],
  hasNonFinite: boolean,
): Pick<FileColumn, 'declared' | 'problem'> => {
  const meaning = times.includes(name) ? { sqlType: 'time' } : meaningOf(type);
  const declared = { ...meaning, hasNonFinite };
  return type.isDeterministic === false ? { declared, problem: UNEQUAL_TEXTS } : { declared };
};

/**
 * Copies the rows by way of JSON Lines. The client must be in a transaction. Throws ImportError, or
 * PostgreSQL's error.
 */
export const copyRows = async (
  client: Client,
  scratch: Scratch,
  select: string,
  { timeZone, times }: Copying,
): Promise<TableCopy> => {
  const query = `${asSubquery(select)} q`;
  const columns = await columnsOf(client, query);
  const linesPath = scratch.newPath('jsonl');
  const path = scratch.newPath('parquet');
  const rows = await writeJsonLines(client, query, columns, linesPath);
  await writeParquet(scratch, rows, columns, path);
  const nonFinite = await nonFiniteColumns(scratch, rows, columns);
  await rm(linesPath);

  const declarations = new Map(
    columns.map((column) => [column.name, declarationOf(column, times, nonFinite.includes(column))]),
  );
  const hasInstants = columns.some(({ type }) => type.name === 'timestamptz');
  return { path, columns: declarations, settings: { verbatim: true, ...(hasInstants && { timeZone }) } };
};
