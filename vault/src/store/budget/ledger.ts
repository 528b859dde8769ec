/**
 * The budget ledger in SQL (rules B1, B2, B4, B5). It does for all subjects at once what
 * `protocol/src/testing/economy/ledger.ts` does for one at a time. A subject's privacy loss is the
 * sum of the reservations that charge it (the `ledger` view), so committing a reservation of a
 * million subjects changes one row. Amounts are in micro-rho.
 */

/**
 * The `ledger` view for the subject IDs with `$from <= id < $below`. Charges are stored as bitmaps
 * with 32 subjects in each `word`, so the filter on `word` avoids a pass over all other subjects.
 */
export const LEDGER_OF_RANGE = `(SELECT id, usage, sum(reserved)::BIGINT AS reserved, sum(spent)::BIGINT AS spent FROM ledger_entries
  WHERE word BETWEEN $from::BIGINT >> 5 AND ($below::BIGINT - 1) >> 5 AND id >= $from::BIGINT AND id < $below::BIGINT GROUP BY id, usage)`;
