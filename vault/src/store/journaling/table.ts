/**
 * The journal's chain in the database (rule B8). Each entry is written in the same transaction as
 * its change.
 */
import { encodeCanonical } from '@scs/protocol/core';
import type { SqlCell } from '@scs/ingest/staging';
import {
  blindedHead,
  chained,
  EMPTY_JOURNAL_HEAD,
  nextHead,
  type JournalEntry,
  type JournalHead,
  type JournalKind,
} from '../../journal/chain.ts';
import type { Sql } from '../database/database.ts';
import { importEntries, storeImportEntries } from './import-entries.ts';

export const journalHead = async (sql: Sql): Promise<JournalHead> => {
  const [row] = await sql.rows('SELECT sequence, head FROM journal ORDER BY sequence DESC LIMIT 1');
  return row ? { sequence: row['sequence'] as bigint, head: String(row['head']) } : EMPTY_JOURNAL_HEAD;
};

/**
 * Computes `blindedHead` for a row. The Vault reports only this keyed hash to the masters, so they
 * can't tell whether two reports have the same head. `$sequence` is the report's number.
 */
const BLINDED_HEAD_SQL = "sha256($key || ' ' || $sequence || ' ' || head)";
/** The number of recent entries that are searched before the whole journal. */
const RECENT_ENTRIES = 10_000n;
/**
 * Checks whether the journal ever had this head, either blinded or in the plain form that earlier
 * versions reported. Every journal once had the empty head.
 */
export const journalContainsHead = async (sql: Sql, reported: JournalHead, key: string): Promise<boolean> => {
  const { sequence, head } = reported;
  if (sequence === 0n || head === blindedHead({ ...EMPTY_JOURNAL_HEAD, sequence }, key)) return true;
  const last = (await journalHead(sql)).sequence;
  const matching = `journal WHERE sequence > $after::BIGINT AND (head = $head OR ${BLINDED_HEAD_SQL} = $head)`;
  for (const after of [last - RECENT_ENTRIES, 0n])
    if (await sql.hasRows(matching, { after, head, key, sequence: String(sequence) })) return true;
  return false;
};
export interface EncodedEntry {
  readonly kind: string;
  readonly entry: Uint8Array;
  /** The place of an import's entry, which is stored already. */
  readonly place?: bigint;
}

/** The row of an import's entry has no text, only its `place` in the table `import_entries`. */
export const journalRow = (
  { sequence, entry, nonce, head }: JournalEntry,
  kind: string,
  place?: bigint,
): readonly SqlCell[] => [sequence, kind, place === undefined ? entry : new Uint8Array(), nonce, head, place ?? null];
/** Appends the entries in order after the journal's `head`, and returns them. */
export const chainAfter = async (
  sql: Sql,
  head: JournalHead,
  entries: readonly EncodedEntry[],
): Promise<readonly JournalEntry[]> => {
  const chain: JournalEntry[] = [];
  for (const { entry } of entries) chain.push(chained(chain.at(-1) ?? head, entry));
  await sql.append(
    'journal',
    entries.map(({ kind, place }, i) => journalRow(chain[i]!, kind, place)),
  );
  return chain;
};

export const appendJournal = (sql: Sql, kind: JournalKind, content: object): Promise<Pick<JournalHead, 'sequence'>> =>
  appendEntries(sql, kind, [content]);

/** Appends one batch of `appendEntries`, and returns a sequence as that does. */
const appendBatch = async (sql: Sql, kind: JournalKind, entries: readonly EncodedEntry[]): Promise<bigint> => {
  const head = await journalHead(sql);
  if (sql.isAside) {
    // An import leaves its entries for the writer (`outbox.ts`).
    const texts = entries.map(({ entry }) => entry);
    if (texts.length > 0) await storeImportEntries(sql, kind, texts);
    return head.sequence + 1n;
  }
  const chain = await chainAfter(sql, head, entries);
  return (chain.at(-1) ?? head).sequence;
};

/** The number of entries appended at once. */
const APPEND_BATCH_ENTRIES = 64;
/**
 * Appends the entries in order, and returns the last one's sequence.
 *
 * An import (`sql.isAside`) runs beside the writer, and its entries are numbered only after its
 * commit. It gets a provisional sequence instead, which lies after every earlier erasure or import,
 * and before every later one.
 */
export const appendEntries = async (
  sql: Sql,
  kind: JournalKind,
  contents: AsyncIterable<object> | readonly object[],
): Promise<Pick<JournalHead, 'sequence'>> => {
  const batch: EncodedEntry[] = [];
  for await (const content of contents) {
    if (batch.length === APPEND_BATCH_ENTRIES) await appendBatch(sql, kind, batch.splice(0));
    batch.push({ kind, entry: encodeCanonical({ kind, ...content }) });
  }
  return { sequence: await appendBatch(sql, kind, batch) };
};

/**
 * The page size of `journalAfter`. It is small because an import's entries list all of its
 * subjects.
 */
export const MAX_ENTRIES_PER_READ = 256;
/**
 * Returns the next entries after `sequence`, in order. Only the last page has fewer than
 * `MAX_ENTRIES_PER_READ`.
 */
export const journalAfter = (sql: Sql, sequence: bigint): Promise<readonly JournalEntry[]> =>
  journalWhere(sql, `sequence > ${sequence} AND sequence <= ${sequence + BigInt(MAX_ENTRIES_PER_READ)}`);

/** Splits 3, 4, 9 into [3, 4] and [9]. Within a run, a place minus its index is constant. */
const consecutiveRuns = (places: readonly bigint[]): Iterable<bigint[]> =>
  Map.groupBy(places, (place, i) => place - BigInt(i)).values();

/** Returns the entries for which the SQL condition holds, in order. */
export const journalWhere = async (sql: Sql, condition: string): Promise<readonly JournalEntry[]> => {
  const rows = await sql.rows(
    `SELECT sequence, head, nonce, entry, place FROM journal WHERE ${condition} ORDER BY sequence`,
  );
  const places = rows.map(({ place }) => place as bigint | null).filter((place) => place !== null);
  const texts = new Map<unknown, Uint8Array>();
  // Each run is read on its own, because a large import may lie between two runs.
  for (const run of consecutiveRuns(places))
    for (const { place, entry } of await importEntries(sql, run[0]!, run.at(-1)!)) texts.set(place, entry);
  return rows.map((row) => ({
    sequence: row['sequence'] as bigint,
    head: String(row['head']),
    nonce: Uint8Array.from(row['nonce'] as Uint8Array),
    entry: texts.get(row['place']) ?? Uint8Array.from(row['entry'] as Uint8Array),
  }));
};

/** Returns the first sequence at which the hash chain is broken, or undefined if it is intact. */
export const firstBrokenSequence = async (sql: Sql): Promise<bigint | undefined> => {
  let before = EMPTY_JOURNAL_HEAD;
  const last = (await journalHead(sql)).sequence;
  for (let after = 0n; after < last; after += BigInt(MAX_ENTRIES_PER_READ))
    for (const { sequence, nonce, entry, head } of await journalAfter(sql, after)) {
      if (sequence !== before.sequence + 1n || nextHead(before.head, nonce, entry) !== head) return sequence;
      before = { sequence, head };
    }
  return undefined;
};
