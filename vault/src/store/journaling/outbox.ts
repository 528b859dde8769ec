/**
 * An import commits beside the writer, so it cannot extend the journal's chain itself. Its entries
 * wait in `import_entries`, and the writer links them into the journal a few at a time. The import
 * is acknowledged, and its new accounts can be used, only after that (rule B8).
 */
import { equalBytes } from '@scs/protocol/core';
import type { JournalCopy } from '../../journal/copy.ts';
import type { Sql } from '../database/database.ts';
import { importEntries } from './import-entries.ts';
import { chainAfter, journalHead } from './table.ts';

/** This many entries take about 500 KB, and keep the writer for 30 ms. */
const ENTRIES_PER_STEP = 16n;

const nextPlace = (sql: Sql): Promise<bigint> => sql.bigint('SELECT coalesce(max(place), 0) + 1 FROM journal');
/** Returns the place of the first waiting entry, or undefined if none waits. */
export const firstWaiting = async (sql: Sql): Promise<bigint | undefined> => {
  const next = await nextPlace(sql);
  return (await sql.hasRows(`import_entries WHERE place = ${next}`)) ? next : undefined;
};

/** Links the next entries into the journal and its copy. Returns false if more may be waiting. */
export const chainWaitingEntries = async (sql: Sql, copy: JournalCopy | undefined): Promise<boolean> => {
  const first = await nextPlace(sql);
  const entries = await importEntries(sql, first, first + ENTRIES_PER_STEP - 1n);
  const head = await journalHead(sql);
  const chain = await chainAfter(sql, head, entries);
  await copy?.append(head, chain);
  return entries.length < ENTRIES_PER_STEP;
};

/**
 * For a replay: checks whether `entry` is the one that waits at `place`. The database then has its
 * effect already. This happens after a crash, and in a backup that was made during an import.
 */
export const waitsAt = async (sql: Sql, place: bigint, entry: Uint8Array): Promise<boolean> =>
  equalBytes((await importEntries(sql, place, place))[0]!.entry, entry);
