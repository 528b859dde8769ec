/**
 * Adds up what each producer contributed to an epoch's tasks (rules K4, K6). The database does the
 * sums on a reading connection, so neither the writer nor the event loop waits for them.
 */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { ProducerContribution } from '@scs/protocol/economy';
import { RECEIPT_DOMAIN } from '@scs/protocol/task';
import { SELF } from '../store/dividends/payout-accounts.ts';
import { totalsBySubjectSql } from '../store/budget/cohorts.ts';
import { type Database, type Sql } from '../store/database/database.ts';
import { IMPORT_ID_COLUMN, keysTable, recordsTable } from '../store/database/schema.ts';
import { decodeReadSet } from '../store/snapshots/read-set.ts';

const BATCH_PRODUCERS = 4096;

export interface Contribution extends ProducerContribution {
  /** For a subject who earns by their own receipts: their payee's number, or else their ID. */
  readonly person?: bigint;
}

/**
 * Selects each subject of a table with each of its producers, which is NULL for the subject
 * themselves. A receipt earns for its person, unless the enterprise claimed it from its folders.
 */
const producersSql = (table: string): string => {
  // A receipt's records hold its negated document ID in place of an import's ID.
  const document = `-${quoteIdentifier(IMPORT_ID_COLUMN)}`;
  const ofEnterprise = 'SELECT id FROM parse_tasks WHERE NOT by_person AND account IS NOT NULL AND id IS NOT NULL';
  const producer =
    table === RECEIPT_DOMAIN
      ? `if(${document} > 0 AND ${document} NOT IN (${ofEnterprise}), NULL, producer)`
      : 'producer';
  // A negative subject marks a record that belongs to no person.
  return `SELECT DISTINCT subject, ${producer} AS producer FROM ${recordsTable(table)} WHERE subject >= 0`;
};

/**
 * Selects the subjects whose records were already imported for another person (K4). It compares each subject's smallest
 * key hash. Two subjects share it with a probability equal to their overlap, and one person's records affect at most
 * one other subject (docs/design/settlement.md, "Dividend amounts").
 */
const duplicateSubjectsSql = (tables: readonly string[]): string => {
  const keys = tables
    .map((table) => `SELECT subject, key, rowid AS place FROM ${keysTable(table)}`)
    .join(' UNION ALL ');
  // `name` is a subject's smallest key hash, and `place` is that key's row. Among the subjects with
  // the same `name`, the one in the earliest row counts as the original.
  return `SELECT subject FROM (SELECT subject, min(key) AS name, arg_min(place, key) AS place FROM (${keys}) GROUP BY subject)
     QUALIFY row_number() OVER (PARTITION BY name ORDER BY place, subject) > 1`;
};

/**
 * Selects the amount that each task of the epoch set aside for this Vault, if the task has one of
 * these read sets. A read set names the tables that a task reads, and is stored in the column
 * `domain`. A reservation that was given back (`released`) does not count.
 */
const sharesSql = (readSets: readonly string[]): string =>
  `SELECT t.id AS reservation, d.share AS amount FROM dividend_tasks d JOIN reservations t USING (task)
     WHERE d.epoch = $epoch::BIGINT AND t.state <> 'released' AND t.domain IN (${readSets.map(quoteLiteral).join(', ')})`;

/**
 * Selects each producer of these tables, with the fields of `ProducerContribution`:
 * - `brought` counts the subjects whose records it supplied (`r`);
 * - `charged` adds up, for each of them, the shares of the tasks that charged their budget (`c`);
 * - `again` is the part of `charged` that comes from duplicate subjects (`l`).
 *
 * A charged subject counts whether it matched or not (B4). It counts for every producer of its
 * records, so one producer's earnings do not reveal whether another knows the person. An erased
 * subject counts for none.
 */
const inTablesSql = (tables: readonly string[], readSets: readonly string[]): string =>
  `SELECT r.producer, if(r.producer IS NULL, r.subject, NULL) AS person, count(*) AS brought,
       sum(c.total) AS charged, sum(c.total) FILTER (l.subject IS NOT NULL) AS again
     FROM (${tables.map(producersSql).join(' UNION ')}) r
     LEFT JOIN (${totalsBySubjectSql(sharesSql(readSets))}) c ON c.id = r.subject
     LEFT JOIN (${duplicateSubjectsSql(tables)}) l ON l.subject = r.subject
     GROUP BY 1, 2`;

/**
 * Fills the temporary table `contributions`, with one row per producer over all sets of tables. Its
 * account is the producer's address, or else the person's payout account, or else the placeholder
 * `SELF`. Returns false if the epoch's tasks read nothing.
 */
const addUp = async (sql: Sql, epoch: number): Promise<boolean> => {
  const asked = await sql.texts(
    'SELECT DISTINCT domain FROM reservations JOIN dividend_tasks USING (task) WHERE epoch = $epoch::BIGINT',
    { epoch },
  );
  const byTables = Map.groupBy(asked, (readSet) => decodeReadSet(readSet).tables.join());
  if (byTables.size === 0) return false;
  const domains = [...byTables]
    .map(([tables, readSets]) => inTablesSql(tables.split(','), readSets))
    .join(' UNION ALL ');
  await sql.run(
    `CREATE TEMPORARY TABLE contributions AS
       SELECT coalesce(p.address, a.account, '${SELF}') AS account, coalesce(a.payee, c.person) AS person, c.brought, c.charged, c.again
       FROM (SELECT producer, person, max(brought) AS brought, coalesce(sum(charged), 0) AS charged, coalesce(sum(again), 0) AS again
               FROM (${domains}) GROUP BY producer, person) c
       LEFT JOIN producers p ON p.id = c.producer LEFT JOIN payout_accounts a ON a.subject = c.person ORDER BY 2, 1`,
    { epoch },
  );
  return true;
};

/** Yields the producers of the domains that the epoch's tasks read, in batches. */
export async function* contributionsTo(
  database: Database,
  epoch: number,
): AsyncGenerator<readonly Contribution[], void> {
  const copy = await database.copyToTemporaryTables((sql) => addUp(sql, epoch), 'dividends');
  try {
    // `taken` is the result of `addUp`.
    if (!copy.taken) return;
    for (let from = 0; ; from += BATCH_PRODUCERS) {
      const rows = await copy.rows(
        `SELECT * FROM contributions WHERE rowid >= ${from} AND rowid < ${from + BATCH_PRODUCERS} ORDER BY rowid`,
      );
      if (rows.length === 0) return;
      yield rows.map((row) => ({
        account: String(row['account']),
        ...(typeof row['person'] === 'bigint' && { person: row['person'] }),
        brought: row['brought'] as bigint,
        charged: row['charged'] as bigint,
        again: row['again'] as bigint,
      }));
    }
  } finally {
    await copy.close();
  }
}
