/** Runs a trial's statement in the database from which its rows were copied. */
import { DatabaseError, types, type Client, type QueryArrayResult } from 'pg';
import { quoteIdentifier } from '@scs/protocol/core';
import { findTable, withTableNames } from '@scs/client/planner';
import type { Postgres, Row } from '@scs/client/postgres';
import { findAll, tableName } from '@scs/client/syntax-tree';
import { isAmount, printable } from '@scs/ingest';
import type { Sql } from '@scs/ingest/staging';
import { columnSql, keptRowsSql, relationSql, sourceColumn, storedRowsSql, type CopiedTable } from './kept-rows.ts';
import { IDLE_MINUTES } from './snapshot.ts';

/**
 * The statement's timeout. It is short because the kubectl plugin must not stay silent for long,
 * and the database may be in production.
 */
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

interface AskContext {
  /** DuckDB, which reads the trial's copies. */
  readonly sql: Sql;
  /** The embedded PostgreSQL, which only parses and prints SQL here. */
  readonly postgres: Postgres;
  /** Whether the statement needs the column. */
  readonly isNamed: (column: string) => boolean;
}

const TRAILING_SPACES = / +$/;
const ZONE_OFFSET = /[+-][\d:]+$/;
const SYMBOLS_AND_THOUSANDS_MARKS = /[^\d.,]|[.,](?=\d{3})/g;

/** Turns "($1,234.50)" and "-1.234,50 €" into "-1234.50". */
const moneyAsNumber = (text: string): string => {
  const sign = /[-(]/.test(text) ? '-' : '';
  return sign + text.replaceAll(SYMBOLS_AND_THOUSANDS_MARKS, '').replace(',', '.');
};

/** Spells a value as the trial's own result does. */
const SPELLINGS = new Map<number, (text: string) => string>([
  [types.builtins.BPCHAR, (text) => text.replace(TRAILING_SPACES, '')],
  [types.builtins.TIMESTAMPTZ, (text) => text.replace(ZONE_OFFSET, '')],
  [types.builtins.MONEY, moneyAsNumber],
]);
const AS_TEXT = { getTypeParser: (oid: number) => SPELLINGS.get(oid) ?? String };

const fetchRows = async (client: Client, select: string): Promise<QueryArrayResult<(string | null)[]>> => {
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
 * Runs `reader` in the transaction in which the tables were copied. If a column declares a time
 * zone, that zone replaces the session's. Throws NotAsked.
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
    const isGrouped = ['bucket', 'boolean', 'threshold', 'hash'].includes(attribute.derivation.kind);
    if (!column || isMapped || isComputed || isGrouped)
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

/**
 * Returns an item such as `patient_id AS subject` for each column that the statement's `words` call
 * by a name that only SCS has.
 */
const aliasesSql = (copied: CopiedTable, words: ReadonlySet<string | undefined>): string[] => {
  const { table, mapping, database } = copied;
  const personNames: string[] = [];
  if (sourceColumn(copied, mapping.subject)) {
    personNames.push('subject');
    if (table.subject !== undefined) personNames.push(table.subject);
  }
  return [...personNames, ...table.columns.map(({ name }) => name)]
    .filter((name) => words.has(name) && !database.relation.columns.includes(name))
    .map((name) => {
      const source = personNames.includes(name) ? mapping.subject : name;
      return `${columnSql(copied, source)} AS ${quoteIdentifier(name)}`;
    });
};

/** SQL for the database's table as the trial sees it: with its rows, and its names for columns. */
const trialViewSql = (copied: CopiedTable, condition: string | undefined, aliases: readonly string[]): string => {
  const relation = relationSql(copied);
  if (condition === undefined && aliases.length === 0) return relation;
  const columns = [...copied.database.relation.columns.map(quoteIdentifier), ...aliases];
  return `(SELECT ${columns.join()} FROM ${relation} WHERE ${condition ?? 'true'})`;
};

/** The texts are one statement with and without its LIMIT. Throws NotAsked. */
export const askDatabase = (
  texts: readonly string[],
  copies: readonly CopiedTable[],
  { sql, postgres, isNamed }: AskContext,
): Promise<DatabaseAnswer> =>
  inSnapshot(copies, async (client) => {
    const words = new Set(findAll('String', postgres.parse(texts[0]!)).map(({ sval }) => sval));
    const viewByTable = new Map<unknown, string>();
    let hasLeftOutRows = false;
    for (const copied of copies) {
      refuseConverted(copied, isNamed);
      const condition = await conditionOn(client, sql, copied);
      hasLeftOutRows ||= condition !== undefined;
      viewByTable.set(copied.table, trialViewSql(copied, condition, aliasesSql(copied, words)));
    }

    const tables = copies.map(({ table }) => table);
    const results = [];
    for (const text of texts) {
      const query = withTableNames(text, (range) => viewByTable.get(findTable(tableName(range), tables)), postgres);
      results.push(await fetchRows(client, query));
    }
    const hasReals = results[0]!.fields.some(({ dataTypeID }) => dataTypeID === Number(types.builtins.FLOAT4));
    return { results: results.map(({ rows }) => rows), hasLeftOutRows, hasReals };
  });

interface ComparedColumn {
  readonly name: string;
  /** Its name in the trial's stored rows. */
  readonly field: string;
  /** The cast that the database's values need for the comparison, if any. */
  readonly cast: string;
}

const comparedColumns = ({ table }: CopiedTable): ComparedColumn[] => {
  const columns = table.columns.map(({ name, type, attribute }) => ({
    name,
    field: attribute.derivation.from,
    cast: type === 'text' ? '::text' : '',
  }));
  if (table.withoutPeople) return columns;
  return [{ name: table.subject ?? 'subject', field: 'subject', cast: '' }, ...columns];
};

/** Both engines run this query. It gives a text such as "10 values, 3 of them different". */
const countsSql = (value: string, rows: string): string =>
  `SELECT concat(count(${value}), ' values, ', count(DISTINCT ${value}), ' of them different') AS counts FROM ${rows}`;

/** Sentences on the columns that have lost values, or merged them. Throws NotAsked. */
export const changedColumns = (
  copied: CopiedTable,
  sql: Sql,
  isNamed: (column: string) => boolean,
): Promise<string[]> =>
  inSnapshot([copied], async (client) => {
    const condition = await conditionOn(client, sql, copied);
    const keptRows = `${relationSql(copied)} WHERE ${condition ?? 'true'}`;
    const sentences: string[] = [];
    for (const { name, field, cast } of comparedColumns(copied)) {
      const column = isNamed(name) ? sourceColumn(copied, name) : undefined;
      if (!column) continue;
      const inDatabase = await fetchRows(client, countsSql(quoteIdentifier(column.name) + cast, keptRows));
      const theirs = inDatabase.rows[0]![0];
      const inCopy = await sql.rows(countsSql(quoteIdentifier(field), storedRowsSql(copied)));
      const ours = String(inCopy[0]!['counts']);
      if (ours !== theirs)
        sentences.push(`The likely column is ${name}: the database has ${theirs}, and SCS has ${ours}.`);
    }
    return sentences;
  });
