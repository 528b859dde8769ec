/** The embedded PostgreSQL with a world's rows. It shares no code with the planner. */
import { zstdDecompressSync } from 'node:zlib';
import { PGlite } from '@electric-sql/pglite';
import { citext } from '@electric-sql/pglite/contrib/citext';
import { postgresFile } from '../../../packages/planner/postgres-files.ts';
import { ORACLE_FUNCTIONS } from './differences.ts';
import { CODE_LIST } from './givens.ts';
import type { World } from './world.ts';

export type TextRow = readonly (string | null)[];

export interface Answer {
  /** `type` is the OID of the column's type. */
  readonly columns: readonly { readonly name: string; readonly type: number }[];
  readonly rows: readonly TextRow[];
}

/** Gives PostgreSQL's answer, or its error. */
export type Oracle = ((text: string) => Promise<Answer | Error>) & AsyncDisposable;

export const isBlank = (answer: Answer | Error): boolean =>
  answer instanceof Error || answer.rows.every((row) => row.every((value) => value === null));

const AS_TEXT = Object.fromEntries(
  [16, 20, 21, 23, 700, 701, 1082, 1114, 1184, 1700].map((type) => [type, (text: string) => text]),
);

export const oracleOf = async ({ tables }: World): Promise<Oracle> => {
  const loadDataDir = new Blob([zstdDecompressSync(await postgresFile('dataFolder'))]);
  const database = await PGlite.create({ loadDataDir, extensions: { citext } });
  await database.exec(`SET timezone = 'UTC'; CREATE SCHEMA shop; CREATE SCHEMA ads; SET search_path = shop, ads;
    CREATE EXTENSION citext; CREATE TYPE stage AS ENUM ('low', 'mid', 'high'); ${ORACLE_FUNCTIONS}`);
  for (const { name, columns, subject, rows } of tables) {
    const typed = Object.entries(columns).map(([column, { postgresType }]) => `${column} ${postgresType}`);
    const own = subject ? ['subject text', 'email text', 'vault text'] : [];
    await database.exec(`CREATE TABLE ${name} (${[...own, ...typed].join(', ')})`);
    await database.query(`INSERT INTO ${name} SELECT * FROM json_populate_recordset(NULL::${name}, $1)`, [rows]);
    if (subject && subject !== 'subject') await database.exec(`ALTER TABLE ${name} RENAME subject TO ${subject}`);
    if (name === 'shop.item') await database.exec('ALTER TABLE item ADD PRIMARY KEY (item)');
  }
  await database.exec('CREATE TABLE codes (k text, weight numeric, since date, flag boolean)');
  for (const row of CODE_LIST.rows)
    await database.query('INSERT INTO codes VALUES ($1, $2, $3::text::date, $4::text::boolean)', [...row]);
  const answer = (text: string): Promise<Answer | Error> =>
    database.query<TextRow>(text, [], { rowMode: 'array', parsers: AS_TEXT }).then(
      ({ fields, rows }) => ({ columns: fields.map(({ name, dataTypeID }) => ({ name, type: dataTypeID })), rows }),
      (error: Error) => error,
    );
  return Object.assign(answer, { [Symbol.asyncDispose]: () => database.close() });
};
