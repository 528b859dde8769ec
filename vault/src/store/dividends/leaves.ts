/**
 * A payout of dividends is a Merkle tree, and each leaf promises an amount to an account (rule K6).
 * The amount of a subject without an account has lapsed: it is stored, but gets no leaf.
 *
 * Leaves are never recomputed, so they go into the journal (B8), in parts. Each part is a short
 * step of the writer, and the last one brings the root. Parts without a root promise nothing, and
 * the next attempt replaces them.
 */
import type { Transfer } from '@scs/protocol/economy';
import type { Database, Sql } from '../database/database.ts';
import { appendJournal } from '../journaling/table.ts';
import { dividendRootOf, type PromisedRoot, type StoredDividendRoot } from './tables.ts';
import { dropAccruals } from './accruals.ts';
import { AMOUNTS_PER_PART, pack, partsOf, unpack, type Owed, type StepWriter } from './amounts.ts';

/** A part as the journal has it. Release 3 wrote all leaves as one part, without `from`. */
export interface LeavesEntry {
  readonly epoch: bigint;
  /** The index of the part's first leaf. */
  readonly from?: bigint;
  /** A comma-separated list of `account amount`, and then the lapsed `subject amount`. */
  readonly leaves: string;
  readonly root?: string;
  readonly bits?: bigint;
}

/** Applies a journal entry. Throws RangeError if its leaves are malformed. */
export const savePart = async (
  sql: Sql,
  { epoch, from = 0n, leaves: packed, root, bits }: LeavesEntry,
  leaves = unpack(packed),
): Promise<void> => {
  if (from === 0n)
    for (const table of ['dividend_leaves', 'lapsed_earnings'])
      await sql.run(`DELETE FROM ${table} WHERE epoch = $epoch::BIGINT`, { epoch });
  const { paid = [], lapsed = [] } = Object.groupBy(leaves, ({ payee }) =>
    typeof payee === 'string' ? 'paid' : 'lapsed',
  );
  await sql.append(
    'dividend_leaves',
    paid.map(({ payee, amount }, i) => [epoch, from + BigInt(i), payee, amount]),
  );
  await sql.append(
    'lapsed_earnings',
    lapsed.map(({ payee, amount }) => [epoch, payee, amount]),
  );
  if (root === undefined || bits === undefined) return;
  await sql.append('dividend_roots', [[epoch, root, bits, null, null]]);
  await dropAccruals(sql, epoch);
};

/** Stores the leaves in index order, and then their root, which replaces the period's accruals. */
export const promiseLeaves = async (
  store: StepWriter,
  { epoch, root, bits }: PromisedRoot,
  leaves: readonly Transfer[],
  lapsed: readonly Owed[] = [],
): Promise<void> => {
  const paid = leaves.map(({ account, amount }): Owed => ({ payee: account, amount }));
  for (const { from, part, isLast } of partsOf(paid.concat(lapsed))) {
    const entry: LeavesEntry = {
      epoch: BigInt(epoch),
      from,
      leaves: pack(part),
      ...(isLast && { root, bits: BigInt(bits) }),
    };
    await store.write('dividends', async (sql) => {
      await savePart(sql, entry, part);
      await appendJournal(sql, 'dividends', entry);
    });
  }
};

/** Returns an epoch's leaves in index order. Each part is a read of its own. */
export const leavesOf = async (database: Database, epoch: number): Promise<readonly Transfer[]> => {
  const leaves: Transfer[] = [];
  for (;;) {
    const rows = await database.readOne((sql) =>
      sql.rows(
        `SELECT account, amount FROM dividend_leaves
           WHERE epoch = $epoch::BIGINT AND index >= $from::BIGINT AND index < $until::BIGINT ORDER BY index`,
        { epoch, from: leaves.length, until: leaves.length + AMOUNTS_PER_PART },
      ),
    );
    if (rows.length === 0) return leaves;
    for (const row of rows) leaves.push({ account: String(row['account']), amount: row['amount'] as bigint });
  }
};

export interface PromisedLeaf extends StoredDividendRoot {
  readonly number: bigint;
  readonly index: number;
  readonly amount: bigint;
}
/** Returns the account's leaves under decided roots, newest first. */
export const leavesOfAccount = async (sql: Sql, account: string): Promise<readonly PromisedLeaf[]> =>
  (
    await sql.rows(
      `SELECT r.*, l.index, l.amount FROM dividend_leaves l JOIN dividend_roots r USING (epoch)
         WHERE l.account = $account AND r.number IS NOT NULL ORDER BY r.number DESC`,
      { account },
    )
  ).map((row) => ({
    ...dividendRootOf(row),
    number: row['number'] as bigint,
    index: Number(row['index']),
    amount: row['amount'] as bigint,
  }));

export const hasDividendLeaves = (sql: Sql, account: string): Promise<boolean> =>
  sql.hasRows('dividend_leaves WHERE account = $account', { account });

/** Deletes all that lies under a root. Its own row stays, so that it is not published again. */
export const pruneLeaves = async (sql: Sql, epoch: number): Promise<void> => {
  for (const table of ['dividend_leaves', 'dividend_pages', 'lapsed_earnings'])
    await sql.run(`DELETE FROM ${table} WHERE epoch = $epoch::BIGINT`, { epoch });
  await sql.run('UPDATE dividend_roots SET has_tree = false WHERE epoch = $epoch::BIGINT', { epoch });
};
