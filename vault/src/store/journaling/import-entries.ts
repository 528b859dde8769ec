/**
 * The texts of the imports' journal entries, numbered by `place`. An import stores them in its own
 * transaction, and the journal's rows later refer to them (`outbox.ts`).
 *
 * They lie in small pieces, because a checkpoint rewrites a table's last 122,880 rows whatever
 * their size. The hashes of new accounts are left out, since `accounts` keeps them for good.
 */
import { utf8 } from '@scs/protocol/core';
import type { Sql } from '../database/database.ts';
import { accountHashes, type AccountRange } from '../subjects/accounts.ts';

/** Matches up to 128 characters of any kind. */
const PIECE = /.{1,128}/gsu;
/**
 * Matches the reference that `accountReferences` writes in place of hashes. Canonical JSON sorts
 * its keys, so an entry with the accounts 7 to 9 begins `{"accounts":{"first":"#7","hashes":"..9`.
 * The groups are the text before the dots, the first account and the last account.
 */
const REFERENCE = /^(\{"accounts":\{"first":"#(\d+)","hashes":")\.\.(\d+)/;
const HASH_DIGITS = 64;

export interface ImportEntry {
  readonly place: bigint;
  readonly kind: string;
  readonly entry: Uint8Array;
}

const piecesAsLines = (entry: Uint8Array): string => Buffer.from(entry).toString().match(PIECE)!.join('\n');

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
    { kind, texts: entries.map(piecesAsLines).join('\t') },
  );

const referencedAccounts = (text: string): AccountRange | undefined => {
  const match = REFERENCE.exec(text);
  if (!match) return undefined;
  const [, , first, last] = match;
  return { first: BigInt(first!), last: BigInt(last!) };
};

/** Puts the hashes of accounts in the place of their references. */
const withHashes = async (sql: Sql, texts: readonly string[]): Promise<readonly string[]> => {
  const references = texts.map(referencedAccounts).filter((accounts) => accounts !== undefined);
  if (references.length === 0) return texts;
  const range = { first: references[0]!.first, last: references.at(-1)!.last };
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
