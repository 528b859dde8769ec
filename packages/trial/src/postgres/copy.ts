/** Copies the rows of a query into a Parquet file, with the types that a Vault's source gives. */
import { rm, writeFile } from 'node:fs/promises';
import type { Client } from 'pg';
import { ImportError } from '@scs/ingest';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { TableCopy } from '../files/declarations.ts';
import type { Scratch } from '../files/scratch.ts';
import { mayBeNonFinite, meaningOf, nonFiniteSql, transferOf, typesOf } from './types.ts';

const FETCHED_ROWS = 5000;
const UNEQUAL_TEXTS =
  'has a collation under which different texts are equal, and SCS compares bytes; make a view with lower() of it and COLLATE "C"';

const jsonLines = async function* (client: Client, select: string): AsyncGenerator<string, void> {
  await client.query(
    `DECLARE copied NO SCROLL CURSOR FOR SELECT row_to_json(sent)::text AS line FROM (${select}) sent`,
  );
  for (let count = FETCHED_ROWS; count === FETCHED_ROWS;) {
    const { rows } = await client.query<{ line: string }>(`FETCH ${FETCHED_ROWS} FROM copied`);
    yield rows.map(({ line }) => `${line}\n`).join('');
    count = rows.length;
  }
  await client.query('CLOSE copied');
};

interface Copying {
  readonly timeZone: string;
  /** The query has cast these columns from times of day to text. */
  readonly times: readonly string[];
}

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
  const query = `(${select.replace(/;\s*$/, '')}\n) q`;
  // A query with a parameter can't hold a second statement.
  const { fields } = await client.query(`SELECT * FROM ${query} LIMIT $1`, [0]);
  const [, twice] = [...Map.groupBy(fields, ({ name }) => name.toLowerCase()).values()].find((own) => own[1]) ?? [];
  if (twice) throw new ImportError('ColumnTwice', `column ${twice.name} is there twice; rename one in a view or by AS`);
  const types = await typesOf(client, fields);
  const aliases = fields.map((_, i) => `c${i}`);
  const transfers = types.map((type, i) => transferOf(type, aliases[i]!));
  const sent = transfers.map((one, i) => `${one.sent} AS ${aliases[i]}`);
  const stored = transfers.map((one, i) => `${one.stored} AS ${quoteIdentifier(fields[i]!.name)}`);
  const linesPath = scratch.newPath('jsonl');
  const path = scratch.newPath('parquet');
  await writeFile(linesPath, jsonLines(client, `SELECT ${sent.join()} FROM ${query}(${aliases.join()})`));
  await scratch.makeRoomFor({ columns: fields });
  const rows = `read_ndjson(${quoteLiteral(linesPath)}, columns = {${aliases.map((cell) => `${cell}: 'VARCHAR'`).join()}})`;
  await scratch.sql.run(`COPY (SELECT ${stored.join()} FROM ${rows}) TO ${quoteLiteral(path)} (ROW_GROUP_SIZE 32768)`);
  const tests = aliases
    .filter((_, i) => mayBeNonFinite(types[i]!))
    .map((cell) => `bool_or(${nonFiniteSql(cell)}) AS ${cell}`);
  const [nonFinite = {}] = tests.length > 0 ? await scratch.sql.rows(`SELECT ${tests.join()} FROM ${rows}`) : [];
  await rm(linesPath);

  const columns = fields.map(({ name }, i) => {
    const meaning = times.includes(name) ? { sqlType: 'time' } : meaningOf(types[i]!);
    const declared = { ...meaning, hasNonFinite: Boolean(nonFinite[aliases[i]!]) };
    return [name, { declared, ...(types[i]!.isDeterministic === false && { problem: UNEQUAL_TEXTS }) }] as const;
  });
  const hasInstants = types.some(({ name }) => name === 'timestamptz');
  return { path, columns: new Map(columns), settings: { verbatim: true, ...(hasInstants && { timeZone }) } };
};
