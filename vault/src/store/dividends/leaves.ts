/**
 * The leaves that a Vault promised to its producers (rule K6). They are never recomputed, so they
 * go into the journal (B8). Each part is a short step of the writer, and the last one brings the
 * root. Parts without a root promise nothing, and the next attempt replaces them.
 */
import type { Transfer } from '@scs/protocol/economy';
import type { Database, Sql } from '../database/database.ts';
import { appendJournal } from '../journaling/table.ts';
import { dividendRootOf, type PromisedRoot, type StoredDividendRoot } from './tables.ts';

/** A part is about 300 KB of the journal. */
export const LEAVES_PER_PART = 4096;

/** A part as the journal has it. Release 3 wrote all leaves as one part, without `from`. */
export interface LeavesEntry {
  readonly epoch: bigint;
  /** The index of the part's first leaf. */
  readonly from?: bigint;
  /** A comma-separated list of `account amount`. */
  readonly leaves: string;
  readonly root?: string;
  readonly bits?: bigint;
}

const pack = (leaves: readonly Transfer[]): string =>
  leaves.map(({ account, amount }) => `${account} ${amount}`).join(',');
/** Throws RangeError on malformed input. */
const unpack = (packed: string): readonly Transfer[] =>
  packed === ''
    ? []
    : packed.split(',').map((leaf) => {
        const match = /^(0x[0-9a-f]{64}) (\d{1,18})$/.exec(leaf);
        if (!match) throw new RangeError('malformed leaf');
        return { account: match[1]!, amount: BigInt(match[2]!) };
      });

/** Applies a journal entry. Throws RangeError if its leaves are malformed. */
export const savePart = async (
  sql: Sql,
  { epoch, from = 0n, leaves: packed, root, bits }: LeavesEntry,
  leaves = unpack(packed),
): Promise<void> => {
  if (from === 0n) await sql.run('DELETE FROM dividend_leaves WHERE epoch = $epoch::BIGINT', { epoch });
  await sql.append(
    'dividend_leaves',
    leaves.map(({ account, amount }, i) => [epoch, from + BigInt(i), account, amount]),
  );
  if (root !== undefined && bits !== undefined) await sql.append('dividend_roots', [[epoch, root, bits, null, null]]);
};

/** Stores the leaves in index order, and then their root. */
export const promiseLeaves = async (
  store: { write(step: string, work: (sql: Sql) => Promise<void>): Promise<void> },
  { epoch, root, bits }: PromisedRoot,
  leaves: readonly Transfer[],
): Promise<void> => {
  for (let from = 0, isLast = false; !isLast; from += LEAVES_PER_PART) {
    isLast = from + LEAVES_PER_PART >= leaves.length;
    const part = leaves.slice(from, from + LEAVES_PER_PART);
    const entry: LeavesEntry = {
      epoch: BigInt(epoch),
      from: BigInt(from),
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
        { epoch, from: leaves.length, until: leaves.length + LEAVES_PER_PART },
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
export const leavesOfAccount = async (sql: Sql, account: string, limit: number): Promise<readonly PromisedLeaf[]> =>
  (
    await sql.rows(
      `SELECT r.*, l.index, l.amount FROM dividend_leaves l JOIN dividend_roots r USING (epoch)
         WHERE l.account = $account AND r.number IS NOT NULL ORDER BY r.epoch DESC LIMIT ${limit}`,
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
