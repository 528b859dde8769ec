/**
 * Accruals are the earnings of closed epochs that wait for their payout (rule K6). Each is owed
 * either to a subject (a bigint ID) or to an account on the chain (an address). The epochs of a
 * payout period are paid together, and a period is named by its first epoch. A payout is a Merkle
 * tree with one leaf for each account.
 *
 * An epoch's amounts are written in parts, and `from` is the index of a part's first amount. Only
 * the last part names the period, which enters the epoch in `accrued_epochs`. Until then the epoch
 * owes nothing, and the next attempt replaces its parts.
 */
import * as z from 'zod';
import type { Transfer } from '@scs/protocol/economy';
import type { Database, Sql } from '../database/database.ts';
import { appendJournal } from '../journaling/table.ts';
import { AMOUNTS_PER_PART, pack, partsOf, unpack, type Owed, type StepWriter } from './amounts.ts';

const counter = z.bigint().min(0n);
export const AccrualsEntry = z.object({
  epoch: counter,
  from: counter,
  amounts: z.string(),
  period: counter.exactOptional(),
});

/** Applies a journal entry. Throws RangeError if its amounts are malformed. */
export const saveAccruals = async (
  sql: Sql,
  { epoch, from, amounts, period }: z.infer<typeof AccrualsEntry>,
  part = unpack(amounts),
): Promise<void> => {
  if (from === 0n) await sql.run('DELETE FROM accruals WHERE epoch = $epoch::BIGINT', { epoch });
  await sql.append(
    'accruals',
    part.map(({ payee, amount }) =>
      typeof payee === 'bigint' ? [epoch, payee, null, amount] : [epoch, null, payee, amount],
    ),
  );
  if (period !== undefined) await sql.append('accrued_epochs', [[epoch, period, false]]);
};

/**
 * Stores the amounts that an epoch owes, in parts. An epoch without a `period` is paid out at once,
 * so only its leaves go into the journal.
 */
export const accrue = async (
  store: StepWriter,
  epoch: number,
  period: number | undefined,
  amounts: readonly Owed[],
): Promise<void> => {
  for (const { from, part, isLast } of partsOf(amounts)) {
    const entry = {
      epoch: BigInt(epoch),
      from,
      amounts: pack(part),
      ...(isLast && { period: BigInt(period ?? epoch) }),
    };
    await store.write('accruals', async (sql) => {
      await saveAccruals(sql, entry, part);
      if (period !== undefined) await appendJournal(sql, 'accruals', entry);
    });
  }
};

/** Maps each accrued epoch of a period to whether its receipts show their amounts. */
export const accruedEpochs = async (sql: Sql, period: number): Promise<ReadonlyMap<number, boolean>> => {
  const rows = await sql.rows('FROM accrued_epochs WHERE period = $period::BIGINT', { period });
  return new Map(rows.map((row) => [Number(row['epoch']), row['is_shown'] === true]));
};
export const markShown = (sql: Sql, epoch: number): Promise<void> =>
  sql.run('UPDATE accrued_epochs SET is_shown = true WHERE epoch = $epoch::BIGINT', { epoch });

const OF_PERIOD =
  'accruals WHERE epoch = $period::BIGINT OR epoch IN (SELECT epoch FROM accrued_epochs WHERE period = $period::BIGINT)';
export const dropAccruals = (sql: Sql, period: bigint): Promise<void> =>
  sql.run(`DELETE FROM ${OF_PERIOD}`, { period });

/** Adds up a period by account. The amounts of subjects without an account have `lapsed`. */
export const payoutOf = async (
  database: Database,
  period: number,
): Promise<{ readonly leaves: readonly Transfer[]; readonly lapsed: readonly Owed[] }> => {
  // `a` is each payee's total, and `p` is a subject's payout account. A row of the result has
  // either an account, or a subject who has no account.
  const addUp = `CREATE TEMPORARY TABLE payout AS
    SELECT coalesce(a.account, p.account) AS account, if(p.account IS NULL, a.subject, NULL) AS subject, sum(amount)::BIGINT AS amount
      FROM (SELECT subject, account, sum(amount) AS amount FROM ${OF_PERIOD} GROUP BY ALL) a
      LEFT JOIN payout_accounts p ON p.subject = a.subject GROUP BY 1, 2 ORDER BY 1, 2`;
  const copy = await database.copyToTemporaryTables((sql) => sql.run(addUp, { period }), 'dividends');
  const leaves: Transfer[] = [];
  const lapsed: Owed[] = [];
  try {
    for (let from = 0; ; from += AMOUNTS_PER_PART) {
      const rows = await copy.rows(
        `FROM payout WHERE rowid >= ${from} AND rowid < ${from + AMOUNTS_PER_PART} ORDER BY rowid`,
      );
      for (const { account, subject, amount } of rows)
        if (typeof account === 'string') leaves.push({ account, amount: amount as bigint });
        else lapsed.push({ payee: subject as bigint, amount: amount as bigint });
      if (rows.length < AMOUNTS_PER_PART) return { leaves, lapsed };
    }
  } finally {
    await copy.close();
  }
};

const sumSql = (rows: string): string => `(SELECT coalesce(sum(amount), 0)::BIGINT FROM ${rows})`;
const accruedSql = (condition: string): string =>
  sumSql(`accruals SEMI JOIN accrued_epochs USING (epoch) WHERE ${condition}`);

export const pendingOfSubject = (sql: Sql, subject: bigint): Promise<bigint> =>
  sql.bigint(`SELECT ${accruedSql('subject = $subject::BIGINT')}`, { subject });
export const lapsedOfSubject = (sql: Sql, subject: bigint): Promise<bigint> =>
  sql.bigint(
    `SELECT ${sumSql('lapsed_earnings SEMI JOIN dividend_roots USING (epoch) WHERE subject = $subject::BIGINT')}`,
    { subject },
  );

/**
 * Sums an account's unpaid earnings, with those of the subjects who are paid to it, and the leaves
 * whose root is not decided yet.
 */
export const pendingOfAccount = (sql: Sql, account: string): Promise<bigint> =>
  sql.bigint(
    `SELECT ${accruedSql('account = $account')}
       + ${accruedSql('subject IN (SELECT subject FROM payout_accounts WHERE account = $account)')}
       + ${sumSql('dividend_leaves JOIN dividend_roots USING (epoch) WHERE account = $account AND number IS NULL')}`,
    { account },
  );
