/**
 * The Vault's dividend tables (rule K6): the amount that each task set aside, which can be fetched
 * again from the masters, and the Merkle roots of the payouts that the Vault committed to.
 *
 * A root's `has_tree` is NULL until its tree is stored, then true, and false once it is pruned.
 */
import type { Row, Sql } from '../database/database.ts';

/** `epoch` is -1 for a task that set nothing aside. */
export interface TaskShare {
  readonly task: string;
  readonly epoch: number;
  readonly share: bigint;
}
export interface StoredDividendRoot {
  readonly epoch: number;
  readonly root: string;
  readonly bits: number;
  /** The root's number in the masters' state (`dividends/<n>`), once they have decided it. */
  readonly number: bigint | undefined;
  /** Whether all pages of its tree are stored. */
  readonly hasTree: boolean;
}
export type PromisedRoot = Pick<StoredDividendRoot, 'epoch' | 'root' | 'bits'>;
const NONE = -1;

/** Returns the committed tasks whose share is not known yet, oldest first. */
export const tasksWithoutShare = (sql: Sql, limit: number): Promise<readonly string[]> =>
  sql.texts(
    `SELECT task FROM reservations r ANTI JOIN dividend_tasks d USING (task) WHERE r.state = 'committed' ORDER BY r.id LIMIT ${limit}`,
  );
export const saveTaskShare = (sql: Sql, share: TaskShare): Promise<void> =>
  sql.run('INSERT OR IGNORE INTO dividend_tasks VALUES ($task, $epoch::BIGINT, $share::BIGINT)', { ...share });
export const saveNoShare = (sql: Sql, task: string): Promise<void> =>
  saveTaskShare(sql, { task, epoch: NONE, share: 0n });

/**
 * Names the placeholder task, with a share of 0, that marks an epoch as having scored receipts. The
 * placeholder names no subject, so the epoch still gets a root after an erasure of those receipts.
 */
const scoresOf = (epoch: number): string => `receipts/${epoch}`;
export const markEpochScored = (sql: Sql, epoch: number): Promise<void> =>
  saveTaskShare(sql, { task: scoresOf(epoch), epoch, share: 0n });
/** Takes the placeholder out of its epoch, so that it no longer keeps the epoch open. */
export const markPotEmpty = (sql: Sql, epoch: number): Promise<void> =>
  sql.run(`UPDATE dividend_tasks SET epoch = ${NONE} WHERE task = $task`, { task: scoresOf(epoch) });

/**
 * Returns the epochs that have shares, scores, accruals or a root, but no decided root number. A
 * payout period's first epoch stands for those that have accrued to it.
 */
export const openEpochs = async (sql: Sql): Promise<readonly number[]> => {
  const open = `SELECT epoch FROM (SELECT epoch FROM dividend_tasks UNION SELECT epoch FROM dividend_roots
      UNION SELECT period FROM accrued_epochs EXCEPT SELECT epoch FROM accrued_epochs WHERE epoch <> period)
    WHERE epoch >= 0 AND epoch NOT IN (SELECT epoch FROM dividend_roots WHERE number IS NOT NULL) ORDER BY epoch LIMIT 32`;
  return (await sql.texts(open)).map(Number);
};
export const sumOfShares = (sql: Sql, epoch: number): Promise<bigint> =>
  sql.bigint('SELECT coalesce(sum(share), 0) FROM dividend_tasks WHERE epoch = $epoch::BIGINT', { epoch });

export const dividendRootOf = (row: Row): StoredDividendRoot => ({
  epoch: Number(row['epoch']),
  root: String(row['root']),
  bits: Number(row['bits']),
  number: (row['number'] as bigint | null) ?? undefined,
  hasTree: row['has_tree'] === true,
});
export const dividendRootFor = async (sql: Sql, epoch: number): Promise<StoredDividendRoot | undefined> => {
  const [row] = await sql.rows('SELECT * FROM dividend_roots WHERE epoch = $epoch::BIGINT', { epoch });
  return row && dividendRootOf(row);
};
/** Returns the roots whose tree is not stored, newest first. */
export const rootsWithoutTree = async (sql: Sql): Promise<readonly StoredDividendRoot[]> =>
  (await sql.rows('SELECT * FROM dividend_roots WHERE has_tree IS NULL ORDER BY epoch DESC')).map(dividendRootOf);
/** Returns the decided roots that still have their leaves. `has_tree` is false once pruned. */
export const unprunedRoots = async (sql: Sql): Promise<readonly StoredDividendRoot[]> =>
  (await sql.rows('FROM dividend_roots WHERE number IS NOT NULL AND has_tree IS NOT false')).map(dividendRootOf);
export const saveRootNumber = (sql: Sql, epoch: number, number: bigint): Promise<void> =>
  sql.run('UPDATE dividend_roots SET number = $number::BIGINT WHERE epoch = $epoch::BIGINT', { epoch, number });
