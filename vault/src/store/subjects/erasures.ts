/**
 * An erasure leaves its time and internal numbers behind, and no name of the subject (rule C4).
 * - Consents from before the erasure are ignored, however often a file repeats them.
 * - The person stays erased until a grant counts for her, and no file stores records of her until then.
 * - After that return, only the files that the Vault first sees later store records of her.
 */
import { consentKinds } from '@scs/protocol/resources';
import type { Sql } from '../database/database.ts';

/** Identifies a file of records by its content. */
export interface SeenFile {
  readonly domain: string;
  readonly digest: string;
}

export const LAST_ERASURES = '(SELECT id, max(sequence) AS sequence, max(time) AS time FROM erasures GROUP BY id)';
/** The accounts that have not returned since their last erasure. */
export const STILL_ERASED = '(SELECT DISTINCT id FROM erasures ANTI JOIN returns USING (id))';

/**
 * Ends the erasure of those who have a grant, among the accounts for which `which` holds. Any stored
 * grant is newer than the erasure. `last_file` is the journal sequence of the newest file so far.
 */
export const noteReturns = (sql: Sql, which: string): Promise<void> =>
  sql.run(
    `INSERT INTO returns SELECT DISTINCT id, (SELECT coalesce(max(sequence), 0) FROM seen_files)
       FROM (FROM consents WHERE granted AND ${which}) SEMI JOIN ${STILL_ERASED} USING (id) ANTI JOIN own_revocations USING (id, usage)`,
  );

/** `sequence` identifies the journal entry, and `time` is in milliseconds. */
export const recordErasure = (sql: Sql, id: bigint, sequence: bigint, time: bigint): Promise<void> =>
  sql.run(`INSERT INTO erasures SELECT ${id}, ${sequence}, ${time}, coalesce(max(id), 0) FROM reservations`);

/** The person herself, or the Vault's owner. */
export type Eraser = 'subject' | 'operator';

/** A person's own erasure also revokes everything, so that only her own grant can undo it. */
export const revokeForErasure = async (sql: Sql, id: bigint, by: Eraser): Promise<void> => {
  if (by === 'operator') return;
  await sql.run(
    `INSERT INTO own_revocations SELECT ${id}, unnest(['${consentKinds.join("', '")}']) EXCEPT FROM own_revocations WHERE id = ${id}`,
  );
};

export const isAnyErased = (sql: Sql): Promise<boolean> => sql.hasRows('erasures');

/**
 * Selects the accounts erased since reservation `$id` was made. Its data on them predates the
 * erasure, even if they have returned.
 */
export const ERASED_SINCE = '(SELECT id FROM erasures WHERE reservation >= $id::BIGINT)';

/**
 * Returns the sequence at which the Vault first saw a file of records, even if that was before a
 * restore.
 */
export const firstSeen = async (sql: Sql, { digest }: SeenFile): Promise<bigint | undefined> => {
  const [row] = await sql.rows('SELECT min(sequence) AS first FROM seen_files WHERE digest = $digest', { digest });
  return (row?.['first'] as bigint | null | undefined) ?? undefined;
};
export const recordSeen = (sql: Sql, digest: string, sequence: bigint): Promise<void> =>
  sql.run(
    'INSERT INTO seen_files SELECT $digest, $sequence::BIGINT WHERE NOT EXISTS (FROM seen_files WHERE digest = $digest)',
    { digest, sequence },
  );

/** Selects the accounts whose rows in this file are left out. */
export const erasedForSql = async (sql: Sql, file: SeenFile): Promise<string> => {
  const first = await firstSeen(sql, file);
  return first === undefined
    ? STILL_ERASED
    : `(FROM ${STILL_ERASED} UNION ALL SELECT id FROM returns WHERE last_file >= ${first})`;
};
