/**
 * Some records find their person through a key: a line belongs to the person of its order. The
 * table `key_owners` maps each such key to the last person who owned it. It outlives an erasure, so
 * that the lines of an erased person's order are known as theirs (rule C4).
 *
 * A key is stored as its keyed hash, in the form of a negative number. A record whose link leads to
 * nobody waits with that number as its `subject`. No snapshot has such a subject, and corrections
 * compare the record only with others of that key.
 */
import * as z from 'zod';
import type { StoredTable } from '@scs/protocol/catalogue';
import { keyTextSql } from '@scs/ingest/staging';
import { quoteLiteral } from '@scs/protocol/core';
import { type Sql } from '../database/database.ts';
import { shortHashSql } from '../imports/record-keys.ts';
import { subjectHashSql } from '../subjects/accounts.ts';
import { STILL_ERASED } from '../subjects/erasures.ts';

/** Builds the SQL of a key's hash as a negative number. Needs the parameter `$subjectKey`. */
export const keyNumberSql = (table: string, text: string): string => {
  const tablePrefix = quoteLiteral(`${table}>`);
  const hash = shortHashSql(subjectHashSql(`${tablePrefix} || ${text}`));
  // The shift leaves 63 bits, which fit a BIGINT.
  return `(-1 - (${hash} >> 1)::BIGINT)`;
};

/** Selects (key, id): the keys of the people who were erased and have not consented again. */
export const ERASED_KEYS = `(SELECT key, subject AS id FROM key_owners WHERE subject IN (SELECT id FROM ${STILL_ERASED}))`;

export const OwnedKey = z.object({ domain: z.string(), key: z.bigint() });
export type OwnedKey = z.infer<typeof OwnedKey>;
export const keysOwnedBy = async (sql: Sql, id: bigint): Promise<OwnedKey[]> =>
  OwnedKey.array().parse(await sql.rows(`SELECT domain, key FROM key_owners WHERE subject = ${id} ORDER BY key`));

/**
 * Whether the table's owners were noted. Erased people don't count, because a replay may bring
 * their keys before any others.
 */
export const hasKeyOwners = (sql: Sql, table: string): Promise<boolean> =>
  sql.hasRows(`key_owners WHERE domain = $table AND subject NOT IN (SELECT id FROM ${STILL_ERASED})`, { table });

/**
 * Stores the owner of each key in `rows`, a table expression. The owner is the subject of the row
 * `r`. If the row itself is waiting, the owner is the last owner `o` of the key that it waits for.
 * Returns true if a key has passed from an erased person to somebody else.
 */
export const saveKeyOwners = async (
  sql: Sql,
  { name, key }: StoredTable,
  rows: string,
  subjectKey: string,
): Promise<boolean> => {
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE owned AS SELECT ${keyNumberSql(name, 'text')} AS key, min(subject) AS subject
       FROM (SELECT ${keyTextSql(key?.fields ?? [])} AS text, coalesce(o.subject, r.subject) AS subject
         FROM ${rows} r LEFT JOIN key_owners o ON o.key = r.subject) WHERE text <> '' AND subject > 0 GROUP BY 1`,
    { subjectKey },
  );
  const isTaken = await sql.hasRows(`owned JOIN ${ERASED_KEYS} e USING (key) WHERE e.id <> subject`);
  await sql.run('DELETE FROM key_owners WHERE key IN (SELECT key FROM owned)');
  await sql.run('INSERT INTO key_owners SELECT $name, key, subject FROM owned ORDER BY subject', { name });
  await sql.dropTables('owned');
  return isTaken;
};
