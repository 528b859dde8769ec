/** Copies the rows of a query into a Parquet file, with the types that a Vault's source gives. */
import { rm, writeFile } from 'node:fs/promises';
import type { Client, FieldDef } from 'pg';
import { ImportError } from '@scs/ingest';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Scratch } from '../files/scratch.ts';

const FETCHED_ROWS = 5000;
/** Both engines know these by the same name. */
const SHARED_TYPES = ['bool', 'int2', 'int4', 'int8', 'float4', 'float8', 'date', 'timestamp', 'timestamptz', 'uuid'];
/** No import reads these, so their values stay in the database. */
const UNREAD_TYPES = ['time', 'timetz', 'interval', 'text[]'];
const TYPE_NAMES = `SELECT CASE WHEN typcategory = 'A' THEN 'text[]' ELSE typname::text END AS name
  FROM unnest($1::oid[]) WITH ORDINALITY u(id, place) JOIN pg_type t ON t.oid = id ORDER BY place`;

/** A modifier is 4 more than the precision and the scale, of 16 bits each. */
const numericType = ({ dataTypeModifier }: FieldDef): string => {
  const precision = (dataTypeModifier - 4) >> 16;
  const scale = (dataTypeModifier - 4) & 0xffff;
  return precision > 0 && precision <= 38 && scale <= precision ? `DECIMAL(${precision},${scale})` : 'DOUBLE';
};

/** `sent` is the cell as text in PostgreSQL's SQL, and `stored` its value in DuckDB's. */
const transferOf = (field: FieldDef, type: string, cell: string): Readonly<Record<'sent' | 'stored', string>> => {
  if (UNREAD_TYPES.includes(type)) return { sent: 'NULL', stored: `NULL::${type}` };
  if (type === 'json' || type === 'jsonb') return { sent: `${cell} #>> '{}'`, stored: cell };
  if (type === 'bytea') return { sent: `encode(${cell}, 'hex')`, stored: `unhex(${cell})` };
  if (type === 'numeric') return { sent: `nullif(${cell}, 'NaN')::text`, stored: `${cell}::${numericType(field)}` };
  // DuckDB spells the years before Christ otherwise. An import refuses them all the same.
  if (/^(date|timestamp(tz)?)$/.test(type))
    return { sent: `${cell}::text`, stored: `if(suffix(${cell}, 'BC'), '-infinity', ${cell})::${type}` };
  return { sent: `${cell}::text`, stored: SHARED_TYPES.includes(type) ? `${cell}::${type}` : cell };
};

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

/** Returns the file's path. It needs a transaction. Throws ImportError, or PostgreSQL's error. */
export const copyRows = async (client: Client, scratch: Scratch, select: string): Promise<string> => {
  const query = `(${select.replace(/;\s*$/, '')}\n) q`;
  // A query with a parameter can't hold a second statement.
  const { fields } = await client.query(`SELECT * FROM ${query} LIMIT $1`, [0]);
  const [, twice] = [...Map.groupBy(fields, ({ name }) => name.toLowerCase()).values()].find((own) => own[1]) ?? [];
  if (twice) throw new ImportError('ColumnTwice', `column ${twice.name} is there twice; rename one in a view or by AS`);
  const { rows: types } = await client.query<{ name: string }>(TYPE_NAMES, [fields.map((one) => one.dataTypeID)]);
  const cells = fields.map((_, i) => `c${i}`);
  const transfers = fields.map((field, i) => transferOf(field, types[i]!.name, cells[i]!));
  const sent = transfers.map((one, i) => `${one.sent} AS ${cells[i]}`);
  const stored = transfers.map((one, i) => `${one.stored} AS ${quoteIdentifier(fields[i]!.name)}`);
  const lines = scratch.newPath('jsonl');
  const path = scratch.newPath('parquet');
  await writeFile(lines, jsonLines(client, `SELECT ${sent.join()} FROM ${query}(${cells.join()})`));
  await scratch.makeRoomFor({ columns: fields });
  await scratch.sql.run(
    `COPY (SELECT ${stored.join()} FROM read_ndjson(${quoteLiteral(lines)}, columns = {${cells.map((cell) => `${cell}: 'VARCHAR'`).join()}}))
       TO ${quoteLiteral(path)} (ROW_GROUP_SIZE 32768)`,
  );
  await rm(lines);
  return path;
};
