/**
 * The texts of the imports' journal entries, numbered by `place`. An import stores them in its own
 * transaction, and the journal's rows later refer to them (`outbox.ts`).
 *
 * They lie in small pieces, because a checkpoint rewrites a table's last 122,880 rows whatever
 * their size, and no revocation is written meanwhile.
 */
import { utf8 } from '@scs/protocol/core';
import type { Sql } from '../database/database.ts';

const PIECE = /.{1,128}/gsu;

export interface ImportEntry {
  readonly place: bigint;
  readonly kind: string;
  readonly entry: Uint8Array;
}

/** Canonical entries are JSON, so none has a tab or a line break. */
export const storeImportEntries = (sql: Sql, kind: string, entries: readonly Uint8Array[]): Promise<void> =>
  sql.run(
    `INSERT INTO import_entries
       SELECT (SELECT coalesce(max(place), 0) FROM import_entries) + nth, $kind, generate_subscripts(pieces, 1), unnest(pieces)
       FROM (SELECT generate_subscripts(texts, 1) AS nth, string_split(unnest(texts), chr(10)) AS pieces
         FROM (SELECT string_split($texts, chr(9)) AS texts))`,
    { kind, texts: entries.map((entry) => Buffer.from(entry).toString().match(PIECE)!.join('\n')).join('\t') },
  );

/** Returns the entries from `first` to `last`, in order. */
export const importEntries = async (sql: Sql, first: bigint, last: bigint): Promise<readonly ImportEntry[]> =>
  (
    await sql.rows(
      `SELECT place, kind, string_agg(text, '' ORDER BY piece) AS text FROM import_entries
         WHERE place BETWEEN ${first} AND ${last} GROUP BY place, kind ORDER BY place`,
    )
  ).map((row) => ({
    place: row['place'] as bigint,
    kind: String(row['kind']),
    entry: utf8(String(row['text'])),
  }));
