/**
 * The texts of the imports' journal entries, numbered by `place`. An import stores them in its own
 * transaction, and the journal's rows later refer to them (`outbox.ts`).
 *
 * They lie in small pieces, because a checkpoint rewrites a table's last 122,880 rows whatever
 * their size. The hashes of new accounts are left out, since `accounts` keeps them for good.
 */
import { utf8 } from '@scs/protocol/core';
import type { Sql } from '../database/database.ts';
import { accountHashes } from '../subjects/accounts.ts';

const PIECE = /.{1,128}/gsu;
/** Matches a part of `accountReferences`. Canonical JSON sorts its keys, so it comes first. */
const REFERENCE = /^(\{"accounts":\{"first":"#(\d+)","hashes":")\.\.(\d+)/;
const HASH_DIGITS = 64;

export interface ImportEntry {
  readonly place: bigint;
  readonly kind: string;
  readonly entry: Uint8Array;
}

/**
 * Stores entries in pieces, by one statement. Tabs separate the entries and line breaks the pieces,
 * because canonical JSON has neither.
 */
export const storeImportEntries = (sql: Sql, kind: string, entries: readonly Uint8Array[]): Promise<void> =>
  sql.run(
    `INSERT INTO import_entries
       SELECT (SELECT coalesce(max(place), 0) FROM import_entries) + nth, $kind, generate_subscripts(pieces, 1), unnest(pieces)
       FROM (SELECT generate_subscripts(texts, 1) AS nth, string_split(unnest(texts), chr(10)) AS pieces
         FROM (SELECT string_split($texts, chr(9)) AS texts))`,
    { kind, texts: entries.map((entry) => Buffer.from(entry).toString().match(PIECE)!.join('\n')).join('\t') },
  );

/** Puts the hashes of accounts in the place of their references. */
const withHashes = async (sql: Sql, texts: readonly string[]): Promise<readonly string[]> => {
  const references = texts.map((text) => REFERENCE.exec(text)).filter((match) => match !== null);
  if (references.length === 0) return texts;
  const range = { first: BigInt(references[0]![2]!), last: BigInt(references.at(-1)![3]!) };
  const hashes = await accountHashes(sql, range);
  const startOf = (account: string): number => Number(BigInt(account) - range.first) * HASH_DIGITS;
  const resolve = (_: string, before: string, first: string, last: string): string =>
    before + hashes.slice(startOf(first), startOf(last) + HASH_DIGITS);
  return texts.map((text) => text.replace(REFERENCE, resolve));
};

/** Returns the entries from `first` to `last`, in order. */
export const importEntries = async (sql: Sql, first: bigint, last: bigint): Promise<readonly ImportEntry[]> => {
  const rows = await sql.rows(
    `SELECT place, kind, string_agg(text, '' ORDER BY piece) AS text FROM import_entries
       WHERE place BETWEEN ${first} AND ${last} GROUP BY place, kind ORDER BY place`,
  );
  const texts = await withHashes(
    sql,
    rows.map((row) => String(row['text'])),
  );
  return rows.map((row, i) => ({ place: row['place'] as bigint, kind: String(row['kind']), entry: utf8(texts[i]!) }));
};
