/**
 * Chooses the rows that a read from PostgreSQL copies. A cursor is a column that grows, such as
 * `updated_at`. The rows below its floor have been read, so a read takes those from the floor on.
 * This file asks the server for the facts, and `postgres-cursor.ts` decides when the floor rises.
 */
import { quoteLiteral } from '@scs/protocol/core';
import {
  formatColumnNames,
  hasFractions,
  ImportError,
  importNote,
  isInteger,
  isTime,
  type ImportNote,
} from '@scs/ingest';
import { sleep } from '@scs/runtime';
import type { Engine } from './engine.ts';
import { tallyBelow, type Tally } from './postgres-checks.ts';
import { engineTypes, remote, remoteRow, type Query } from './postgres-columns.ts';
import { advance, type CursorPosition } from './postgres-cursor.ts';
import { columnsCalled } from './read-columns.ts';
import type { Reading } from './reader.ts';

/** The state that one read stores for the next. */
export interface Position extends CursorPosition {
  /** Identifies the last copy and its mapping, so that an equal one is not delivered. */
  readonly content?: string | undefined;
  /** The cursor's type. */
  readonly type?: string;
  /** The rows below the floor at the last copy. */
  readonly tally?: Tally | undefined;
  /** How many rows the last whole read saw, if row security filtered it. */
  readonly allowed?: 'some' | 'none' | undefined;
}

/** In seconds for a cursor of times, and otherwise in the cursor's own unit. */
const DEFAULT_LOOK_BACK = 300;
/**
 * The pauses in which a read waits for open transactions to end. An open transaction may yet commit
 * rows with low cursor values, so it holds the floor back, and rows are then read twice.
 */
const PAUSES_MS = [10, 40, 150, 800];
/**
 * Lists the other transactions in this database, even those that have not written yet. It needs no
 * special rights, and `usename IS NOT NULL` leaves out autovacuum. A prepared transaction has lost
 * its virtual ID, and is listed as 'prepared'. It could be any transaction seen earlier, so all of
 * those then count as still open.
 */
const OPEN_TRANSACTIONS = `SELECT l.virtualxid AS id FROM pg_locks l JOIN pg_stat_activity a USING (pid)
  WHERE l.locktype = 'virtualxid' AND l.granted AND a.datname = current_database() AND a.usename IS NOT NULL AND pid <> pg_backend_pid()
  UNION SELECT 'prepared' FROM pg_prepared_xacts WHERE database = current_database()`;

interface CursorColumn {
  /** The query as a table, and the column's name in it, both in PostgreSQL's SQL. */
  readonly from: string;
  readonly name: string;
  readonly type: string;
}

/** Throws ImportError unless the query has the cursor once, as a time or a number. */
const cursorColumn = async (engine: Engine, { from, names }: Query, cursor: string): Promise<CursorColumn> => {
  const [place, second] = columnsCalled(cursor, names);
  if (place === undefined)
    throw new ImportError(
      'ColumnMissing',
      `the cursor ${cursor} is missing; the query has ${formatColumnNames(names)}`,
    );
  if (second !== undefined)
    throw new ImportError(
      'ColumnTwice',
      `the cursor ${cursor} is in the query twice; select one, or rename the other by AS`,
    );
  const name = `c${place}`;
  const [type = ''] = await engineTypes(engine, from, [name]);
  if (!isTime(type) && !isInteger(type) && !hasFractions(type))
    throw new ImportError(
      'ColumnTypeInvalid',
      `the cursor ${cursor} is ${type.slice(0, 40)}; expected a time or a number`,
    );
  return { from, name, type };
};

const listOpenTransactions = async ({ rows }: Engine, before: Position): Promise<readonly string[]> => {
  const open = (await rows(`FROM ${remote(OPEN_TRANSACTIONS)}`)).map(({ id }) => String(id));
  if (!open.includes('prepared')) return open;
  const openAtLastRead = before.pending?.open ?? [];
  return [...new Set([...open, ...openAtLastRead])];
};

/** Returns the transactions that are open now and stay so for a moment. */
const lastingTransactions = async (
  engine: Engine,
  before: Position,
  signal: AbortSignal,
): Promise<readonly string[]> => {
  let open = await listOpenTransactions(engine, before);
  for (const ms of PAUSES_MS) {
    if (open.length === 0) break;
    await sleep(ms, signal);
    const stillOpen = await listOpenTransactions(engine, before);
    if (stillOpen.includes('prepared')) open = [...new Set([...open, 'prepared'])];
    else open = open.filter((id) => stillOpen.includes(id));
  }
  return open;
};

const fromFloorSql = ({ name }: CursorColumn, { floor }: Position): string =>
  floor === undefined ? 'true' : `${name} >= ${quoteLiteral(floor)}`;

/** Returns the cursor's highest value from the floor on, less the look-back margin. */
const highestValue = async (
  engine: Engine,
  column: CursorColumn,
  position: Position,
  lookBack: number,
): Promise<string | undefined> => {
  const { from, name, type } = column;
  const margin = isTime(type) ? `interval '${lookBack} seconds'` : String(lookBack);
  // One row with a date in the future must not lift the floor above the rows that are to come.
  const isPlausible = isTime(type) ? `${name} <= now()` : `${name}::float8 < 'Infinity'`;
  const { reached } = await remoteRow(
    engine,
    `SELECT to_json(max(${name}) - ${margin}) #>> '{}' AS reached FROM ${from} WHERE ${fromFloorSql(column, position)} AND ${isPlausible}`,
  );
  return (reached as string | null) ?? undefined;
};

/** Returns the positions before and after this read. The stored one is dropped if it is stale. */
const findPositions = async (
  { source, signal }: Reading,
  engine: Engine,
  column: CursorColumn,
  stored: Position,
): Promise<{ readonly before: Position; readonly next: CursorPosition }> => {
  const lookBack = source.postgres?.lookBack ?? DEFAULT_LOOK_BACK;
  let before: Position = stored.type === column.type ? stored : {};
  let reached = await highestValue(engine, column, before, lookBack);
  if (reached === undefined && before.floor !== undefined) {
    // Nothing is left above the floor, so the table was put back or numbered again.
    before = {};
    reached = await highestValue(engine, column, before, lookBack);
  }
  const open = await lastingTransactions(engine, before, signal);
  return { before, next: advance(before, { reached, open }) };
};

const behindCursorNote = (cursor: string): ImportNote =>
  importNote('behind-cursor', {
    column: cursor,
  })`rows have come behind the cursor ${cursor}, so all rows are read; if this repeats, look for a value far above the others, or raise lookBack`;

/** The rows that a read copies. Without a `condition` it copies all. */
export interface Extent {
  readonly condition?: string | undefined;
  readonly next: Position;
  readonly notes: readonly ImportNote[];
}

/** Finds the rows that may be new, and begins the transaction in which they are copied. */
export const beginAtCursor = async (
  reading: Reading,
  engine: Engine,
  query: Query,
  cursor: string,
  stored: Position,
): Promise<Extent> => {
  const column = await cursorColumn(engine, query, cursor);
  const { before, next } = await findPositions(reading, engine, column, stored);
  await engine.rows('BEGIN');

  // A tally of the rows below the floor shows whether any has arrived there since the last read.
  const { floor, tally } = before;
  const floors = { before: floor !== undefined && tally ? { floor, tally } : undefined, next: next.floor };
  const neverCompares = reading.source.schedule?.compareAfterHours === 0;
  const belowFloor = neverCompares ? undefined : await tallyBelow(engine, query.from, column.name, floors);

  const readsAll = floor === undefined || reading.isComparing || belowFloor?.hasMissed;
  return {
    condition: readsAll ? undefined : `${fromFloorSql(column, before)} OR ${column.name} IS NULL`,
    next: { ...next, type: column.type, tally: belowFloor?.tally },
    notes: belowFloor?.hasMissed ? [behindCursorNote(cursor)] : [],
  };
};
