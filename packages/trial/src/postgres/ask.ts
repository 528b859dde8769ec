/** Runs a trial's statement in the database from which its rows were copied. */
import { DatabaseError, types, type Client } from 'pg';
import { quoteIdentifier } from '@scs/protocol/core';
import { findTable, withTableNames } from '@scs/client/planner';
import type { Postgres, Row } from '@scs/client/postgres';
import { findAll, tableName } from '@scs/client/syntax-tree';
import { isAmount, printable } from '@scs/ingest';
import type { Sql } from '@scs/ingest/staging';
import { columnSql, keptRowsSql, relationSql, sourceColumn, storedRowsSql, type CopiedTable } from './kept-rows.ts';
import { IDLE_MINUTES } from './snapshot.ts';

/** The statement's timeout. The plugin may be silent no longer, and the database may be live. */
const MAX_SECONDS = 15;
const MAX_ROWS = 200_000;
/** Sets the timeout and the time zone. If the role has a shorter timeout, that stays. */
const SETTINGS = `SELECT set_config('statement_timeout', least(nullif(setting::int, 0), ${1000 * MAX_SECONDS})::text, true),
  set_config('cursor_tuple_fraction', '1', true), set_config('TimeZone', coalesce($1, current_setting('TimeZone')), true)
  FROM pg_settings WHERE name = 'statement_timeout'`;

/** Its message continues "The database has not checked this: ...". */
export class NotAsked extends Error {}

export interface DatabaseAnswer {
  /** The rows of each text. */
  readonly results: readonly (readonly Row[])[];
  readonly hasLeftOutRows: boolean;
  /** Whether a column has the type real, whose sums have few right digits. */
  readonly hasReals: boolean;
}

/** Spells a value as the trial's own result does. */
const SPELLINGS = new Map<number, (text: string) => string>([
  [types.builtins.BPCHAR, (text) => text.replace(/ +$/, '')],
  [types.builtins.TIMESTAMPTZ, (text) => text.replace(/[+-][\d:]+$/, '')],
  [
    types.builtins.MONEY,
    (text) => (/[-(]/.test(text) ? '-' : '') + text.replaceAll(/[^\d.,]|[.,](?=\d{3})/g, '').replace(',', '.'),
  ],
]);
const AS_TEXT = { getTypeParser: (oid: number) => SPELLINGS.get(oid) ?? String };

const fetchRows = async (client: Client, select: string) => {
  await client.query(`DECLARE asked NO SCROLL CURSOR FOR ${select}`);
  const result = await client.query<(string | null)[]>({
    text: `FETCH ${MAX_ROWS + 1} FROM asked`,
    rowMode: 'array',
    types: AS_TEXT,
  });
  await client.query('CLOSE asked');
  if (result.rows.length > MAX_ROWS) throw new NotAsked(`its result has over ${MAX_ROWS} rows`);
  return result;
};

/**
 * Runs `reader` in the transaction in which the tables were copied. Throws NotAsked. A table's own
 * zone comes before that of the session.
 */
const inSnapshot = <T>(copies: readonly CopiedTable[], reader: (client: Client) => Promise<T>): Promise<T> => {
  const { session } = copies[0]!.database;
  const zone = copies.flatMap(({ table }) => table.columns.flatMap(({ attribute }) => attribute.timeZone ?? []))[0];
  return session.read(async (client) => {
    try {
      await client.query(SETTINGS, [zone === session.timeZone ? undefined : zone]);
      return await reader(client);
    } catch (cause) {
      if (cause instanceof DatabaseError) throw new NotAsked(printable(`PostgreSQL says: ${cause.message}`));
      if (client.connection.stream.writable) throw cause;
      throw new NotAsked(
        `the copy's snapshot has ended, as it does after ${IDLE_MINUTES} idle minutes; start the trial again`,
      );
    }
  });
};

/**
 * Throws NotAsked if the trial has changed the values of a named column. The database knows nothing
 * of a mapping's conversions, or of a table file's groups.
 */
const refuseConverted = (copied: CopiedTable, isNamed: (name: string) => boolean): void => {
  for (const { name, attribute } of copied.table.columns.filter((column) => isNamed(column.name))) {
    const column = sourceColumn(copied, name);
    const setting = copied.given.attributes?.find((one) => one.attribute === name);
    const isMapped =
      setting && (setting.values.length > 0 || setting.missing || setting.dateFormat || isAmount(setting));
    const isComputed = copied.mapping.computed?.some((one) => one.column === column?.name);
    if (
      !column ||
      isMapped ||
      isComputed ||
      ['bucket', 'boolean', 'threshold', 'hash'].includes(attribute.derivation.kind)
    )
      throw new NotAsked(`the mapping or the table file gives ${name} other values than it has there`);
  }
};

/** SQL for the condition that keeps the trial's rows of a table. Undefined if it has all rows. */
const conditionOn = async (client: Client, sql: Sql, copied: CopiedTable): Promise<string | undefined> => {
  const stored = await sql.countRows(storedRowsSql(copied));
  if (stored === copied.rows) return undefined;
  const condition = await keptRowsSql(sql, copied);
  const { rows } = await fetchRows(client, `SELECT count(*) FROM ${relationSql(copied)} WHERE ${condition}`);
  if (rows[0]![0] === String(stored)) return condition;
  throw new NotAsked(`the trial has left out rows of ${copied.table.name} that no condition describes`);
};

/** The texts are one statement with and without its LIMIT. Throws NotAsked. */
export const askDatabase = (
  texts: readonly string[],
  copies: readonly CopiedTable[],
  {
    sql,
    postgres,
    isNamed,
  }: { readonly sql: Sql; readonly postgres: Postgres; readonly isNamed: (column: string) => boolean },
): Promise<DatabaseAnswer> =>
  inSnapshot(copies, async (client) => {
    const words = new Set(findAll('String', postgres.parse(texts[0]!)).map(({ sval }) => sval));
    const replacements = new Map<unknown, string>();
    let hasLeftOutRows = false;
    for (const copied of copies) {
      const { table, mapping, database } = copied;
      refuseConverted(copied, isNamed);
      const condition = await conditionOn(client, sql, copied);
      hasLeftOutRows ||= condition !== undefined;
      // The statement may use SCS's names, such as `subject`, beside the database's own.
      const person = sourceColumn(copied, mapping.subject) ? ['subject', table.subject ?? []].flat() : [];
      const aliases = [...person, ...table.columns.map(({ name }) => name)]
        .filter((name) => words.has(name) && !database.relation.columns.includes(name))
        .map(
          (name) => `${columnSql(copied, person.includes(name) ? mapping.subject : name)} AS ${quoteIdentifier(name)}`,
        );
      const list = [...database.relation.columns.map(quoteIdentifier), ...aliases].join();
      const relation = relationSql(copied);
      replacements.set(
        table,
        (condition ?? aliases[0]) ? `(SELECT ${list} FROM ${relation} WHERE ${condition ?? 'true'})` : relation,
      );
    }
    const tables = copies.map(({ table }) => table);
    const results = [];
    for (const text of texts)
      results.push(
        await fetchRows(
          client,
          withTableNames(text, (range) => replacements.get(findTable(tableName(range), tables)), postgres),
        ),
      );
    const hasReals = results[0]!.fields.some(({ dataTypeID }) => dataTypeID === Number(types.builtins.FLOAT4));
    return { results: results.map(({ rows }) => rows), hasLeftOutRows, hasReals };
  });

/** Sentences on the columns that have lost values, or merged them. Throws NotAsked. */
export const changedColumns = (
  copied: CopiedTable,
  sql: Sql,
  isNamed: (column: string) => boolean,
): Promise<string[]> =>
  inSnapshot([copied], async (client) => {
    const { columns, subject = 'subject', withoutPeople } = copied.table;
    const rows = `${relationSql(copied)} WHERE ${(await conditionOn(client, sql, copied)) ?? 'true'}`;
    const fields = [
      ...(withoutPeople ? [] : [{ name: subject, field: 'subject', cast: '' }]),
      ...columns.map(({ name, type, attribute }) => ({
        name,
        field: attribute.derivation.from,
        cast: type === 'text' ? '::text' : '',
      })),
    ];
    const counts = (value: string): string =>
      `concat(count(${value}), ' values, ', count(DISTINCT ${value}), ' of them different') AS counts`;
    const sentences: string[] = [];
    for (const { name, field, cast } of fields) {
      const column = isNamed(name) && sourceColumn(copied, name);
      if (!column) continue;
      const [theirs] = (await fetchRows(client, `SELECT ${counts(quoteIdentifier(column.name) + cast)} FROM ${rows}`))
        .rows[0]!;
      const ours = String(
        (await sql.rows(`SELECT ${counts(quoteIdentifier(field))} FROM ${storedRowsSql(copied)}`))[0]!['counts'],
      );
      if (ours !== theirs)
        sentences.push(`The likely column is ${name}: the database has ${theirs}, and SCS has ${ours}.`);
    }
    return sentences;
  });
