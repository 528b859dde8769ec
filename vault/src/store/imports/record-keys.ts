/**
 * A record keeps its key (`mapping.key`) only as numbers, by which a later delivery finds it:
 * - `import/key`: 64 bits of the key's keyed hash;
 * - `import/line`: the same for the key with its further columns (`keyWith`), if it has any;
 * - `import/range`: the key's digits, coarsened. Most keys count up, so the ranges of a delivery
 *   let a scan pass over all older records (docs/design/imports.md, "Corrections").
 */
import { normalizeName } from '@scs/ingest';
import { KEY_SEPARATOR } from '@scs/ingest/staging';
import type { Sql } from '../database/database.ts';
import { keysTable, recordsTable } from '../database/schema.ts';
import { subjectHashSql } from '../subjects/accounts.ts';

/** Builds the SQL of a key's keyed hash. Needs the parameters `$domain` and `$subjectKey`. */
export const keyHashSql = (key: string): string => subjectHashSql(`$domain || '/' || ${key}`);
export const shortHashSql = (hash: string): string => `('0x' || left(${hash}, 16))::UBIGINT`;
/**
 * Builds the SQL of a key's range: its digits, divided by 4,096. A key of 32 bytes or more, such as
 * a UUID or a hash, does not count up, and gets range 0.
 */
export const keyRangeSql = (key: string): string =>
  `coalesce(CASE WHEN strlen(${key}) < 32 THEN try_cast(regexp_replace(${key}, '[^0-9]+', '', 'g') AS BIGINT) >> 12 END, 0)`;

/**
 * Earlier releases kept every key in the domain's table of keys, and none with its record. Those
 * rows have `FORMER_KEY` in their column `import`. It changes to `DOUBTFUL_KEY` once the subject
 * loses a record without a key, because any of their former keys may have been that record's.
 */
export const FORMER_KEY = 0;
export const DOUBTFUL_KEY = -1;

/** Identifies a record by the name that `mapping.key` gave it. */
export interface RecordName {
  readonly domain: string;
  readonly record: string;
}

/**
 * Checks whether the subject has a record, or a receipt of several lines, under the key `record`.
 */
export const hasRecordKey = (
  sql: Sql,
  subject: bigint,
  { domain, record }: RecordName,
  subjectKey: string,
): Promise<boolean> => {
  // A former key is looked up in three spellings. `$tidy` is the normalized key.
  const former = ['$record', '$tidy', `${KEY_SEPARATOR} || $tidy`].map(keyHashSql);
  return sql.hasRows(
    `(SELECT 1 FROM ${recordsTable(domain)} WHERE subject = $subject::BIGINT AND "import/key" = ${shortHashSql(keyHashSql('$tidy'))}
      UNION ALL SELECT 1 FROM ${keysTable(domain)} WHERE import <= ${FORMER_KEY} AND subject = $subject::BIGINT AND key IN (${former.join(', ')}))`,
    { subject, domain, record, tidy: normalizeName(record), subjectKey },
  );
};
