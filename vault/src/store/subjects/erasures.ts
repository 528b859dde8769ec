/**
 * An erasure leaves its time and internal numbers behind, and no name of the subject (rule C4).
 * - Consents from before the erasure are ignored, however often a file repeats them.
 * - A file of records restores nothing if the Vault saw it before the erasure, or if it may repeat
 *   or correct earlier records. Once the subject has consented again, their rows are imported.
 * - Any other file counts as new data from the enterprise.
 */
import type { Sql } from '../database/database.ts';

/** Identifies a file of records by its content. */
export interface SeenFile {
  readonly domain: string;
  readonly digest: string;
}

export const LAST_ERASURES = '(SELECT id, max(sequence) AS sequence, max(time) AS time FROM erasures GROUP BY id)';
/** The erased accounts that have consented again. Any stored consent is newer than the erasure. */
const RETURNED = `(SELECT e.id, e.sequence FROM ${LAST_ERASURES} e WHERE EXISTS (SELECT 1 FROM consents c WHERE c.id = e.id AND c.granted))`;
export const STILL_ERASED = `(SELECT e.id, e.sequence FROM ${LAST_ERASURES} e WHERE NOT EXISTS (SELECT 1 FROM consents c WHERE c.id = e.id AND c.granted))`;
/**
 * The returned accounts whose records from a file are missing, because they were erased after those
 * records were last imported.
 *
 * `i` is the import of the file `$digest`, and `l` is a later import of one account's rows from it.
 * Each `sequence` is a position in the journal, so a higher one is later.
 */
export const PENDING = `(SELECT r.id FROM ${RETURNED} r, imports i
    WHERE i.kind = 'records' AND i.domain = $domain AND i.digest = $digest
      AND r.sequence > coalesce((SELECT max(l.sequence) FROM later_records l WHERE l.domain = $domain AND l.digest = $digest AND l.id = r.id), i.sequence))`;

/** `sequence` identifies the journal entry, and `time` is in milliseconds. */
export const recordErasure = (sql: Sql, id: bigint, sequence: bigint, time: bigint): Promise<void> =>
  sql.run(`INSERT INTO erasures SELECT ${id}, ${sequence}, ${time}, coalesce(max(id), 0) FROM reservations`);

export const isAnyErased = (sql: Sql): Promise<boolean> => sql.hasRows('erasures');

/**
 * Selects the accounts erased since reservation `$id` was made. Its data on them predates the
 * erasure, even if they have returned.
 */
export const ERASED_SINCE = '(SELECT id FROM erasures WHERE reservation >= $id::BIGINT)';

/**
 * Makes the Vault read bucket objects again, because they may hold records of a subject who has
 * returned.
 */
export const forgetImportedObjects = (sql: Sql): Promise<void> => sql.run('DELETE FROM source_objects');

/** Returns a text that changes whenever an erased subject returns. */
export const returnsSoFar = async (sql: Sql): Promise<string> => {
  const [row] = await sql.rows(`SELECT concat(count(*), ' ', sum(sequence)) AS returns FROM ${RETURNED}`);
  return String(row!['returns']);
};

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

/** Checks whether any subject was erased after the file's last import, and has returned since. */
export const hasReturned = (sql: Sql, { domain, digest }: SeenFile): Promise<boolean> =>
  sql.hasRows(PENDING, { domain, digest });
/**
 * Records that the returned subjects' rows of the file were imported at journal entry `sequence`.
 */
export const recordReturned = (sql: Sql, seen: SeenFile, sequence: bigint): Promise<void> =>
  sql.run(`INSERT INTO later_records SELECT $domain, $digest, id, ${sequence} FROM ${PENDING}`, { ...seen });
