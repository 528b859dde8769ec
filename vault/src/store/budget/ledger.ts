/**
 * The budget ledger in SQL (rules B1, B2, B4, B5). It does for all subjects at once what
 * `protocol/src/testing/economy/ledger.ts` does for one at a time. A subject's privacy loss is the
 * sum of the reservations that charge it (the `ledger` view), so committing a reservation of a
 * million subjects changes one row. Amounts are in micro-rho.
 */
import type { SubjectSet } from '@scs/protocol/task';
import type { Sql } from '../database/database.ts';
import { readWords, SubjectBits, wordsSql } from '../subjects/subject-bits.ts';
import { lastAccount } from '../subjects/accounts.ts';

/**
 * The `ledger` view for the subject IDs with `$from <= id < $below`. Charges are stored as bitmaps
 * with 32 subjects in each `word`, so the filter on `word` avoids a pass over all other subjects.
 */
export const LEDGER_OF_RANGE = `(SELECT id, usage, sum(reserved)::BIGINT AS reserved, sum(spent)::BIGINT AS spent FROM ledger_entries
  WHERE word BETWEEN $from::BIGINT >> 5 AND ($below::BIGINT - 1) >> 5 AND id >= $from::BIGINT AND id < $below::BIGINT GROUP BY id, usage)`;

/** This many accounts are summed at a time, which bounds the memory. */
const ACCOUNTS_PER_READ = 4_194_304;
/** Returns the subjects who are charged more than `most` for the usage. This may take long. */
export const chargedAbove = async (sql: Sql, usage: string, most: bigint): Promise<SubjectSet> => {
  const above = wordsSql(
    `(SELECT id FROM ${LEDGER_OF_RANGE} WHERE usage = $usage AND reserved + spent > $most::BIGINT)`,
  );
  const bits = new SubjectBits();
  const last = Number(await lastAccount(sql));
  for (let from = 0; from <= last; from += ACCOUNTS_PER_READ)
    await readWords(sql, above, { usage, most, from, below: from + ACCOUNTS_PER_READ }, bits);
  return bits.toSet();
};

/**
 * Returns, by usage, the charge of a subject who took part in every task. Nobody's is higher.
 *
 * `folded` holds each subject's charges as earlier releases summed them. `counted_reservations` are
 * the other reservations since the last replenishment.
 */
export const highestCharges = async (sql: Sql): Promise<Map<string, bigint>> => {
  const rows = await sql.rows(
    `SELECT usage, sum(charge)::BIGINT AS charge FROM (
       SELECT usage, max(spent) AS charge FROM folded GROUP BY usage
       UNION ALL SELECT usage, reserved + spent FROM counted_reservations) GROUP BY usage`,
  );
  return new Map(rows.map((row) => [String(row['usage']), row['charge'] as bigint]));
};

/** Returns the ID of each usage's latest reservation. */
export const lastReservations = async (sql: Sql): Promise<Map<string, bigint>> => {
  const rows = await sql.rows('SELECT usage, max(id) AS id FROM reservations GROUP BY usage');
  return new Map(rows.map((row) => [String(row['usage']), row['id'] as bigint]));
};
