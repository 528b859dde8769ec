/**
 * A replenishment resets the spent budget of a usage to zero (rule B2). The masters certify how
 * many have happened, and a Vault may follow only every nth (C5).
 *
 * The table `replenishments` has the masters' highest count that a task has brought (`seen`). It is
 * in the masters' units, so it stays true when the owner changes n. Release 9 and earlier stored only
 * `count`, the masters' count divided by the n of that time.
 */
import type { Usage } from '@scs/protocol/governance';
import { ownReplenishments } from '@scs/protocol/rules';
import type { Sql } from '../database/database.ts';
import { appendJournal } from '../journaling/table.ts';

interface Replenishment {
  readonly usage: string;
  readonly count: bigint;
  readonly seen?: bigint;
  /** The Vault only notes the masters' count, and no budget comes back. */
  readonly isSkipped?: true;
}

export interface TaskAge {
  /** The task was accepted after the Vault's start, so no earlier release has seen a higher count. */
  readonly isRecent?: boolean;
}

/** As `seen`, this says that the budget was spent in another group, and this group's count is not known yet. */
export const AWAITS_COUNT = -1n;

export const hasSeenReplenishment = async (sql: Sql, usage: Usage, count: number): Promise<boolean> =>
  count === 0
    ? !(await sql.hasRows(`replenishments WHERE usage = $usage AND seen = ${AWAITS_COUNT}`, { usage }))
    : sql.hasRows('replenishments WHERE usage = $usage AND coalesce(seen, count - 1) >= $count::BIGINT', {
        usage,
        count,
      });

/**
 * Open reservations remain charged. Earlier commits leave the odometer, but their subjects can
 * still see them.
 */
export const applyReplenishment = async (sql: Sql, { usage, count, seen, isSkipped }: Replenishment): Promise<void> => {
  await sql.run('DELETE FROM replenishments WHERE usage = $usage', { usage });
  await sql.append('replenishments', [[usage, count, seen ?? null]]);
  if (isSkipped) return;
  await sql.run('DELETE FROM folded WHERE usage = $usage', { usage });
  await sql.run(
    `INSERT INTO former_reservations SELECT id FROM reservations r WHERE usage = $usage AND state = 'committed'
       AND NOT EXISTS (SELECT 1 FROM former_reservations f WHERE f.id = r.id)`,
    { usage },
  );
};

/** `certified` is the count in the task's record. A repeated or lower one changes nothing. */
export const replenish = async (
  sql: Sql,
  usage: Usage,
  certified: number,
  every = 1,
  { isRecent = false }: TaskAge = {},
): Promise<void> => {
  if (await hasSeenReplenishment(sql, usage, certified)) return;
  const [last] = await sql.rows('FROM replenishments WHERE usage = $usage', { usage });
  const seen = last?.['seen'];
  const followed = typeof seen === 'bigint' ? ownReplenishments(Number(seen), every) : Number(last?.['count'] ?? 0);
  const count = ownReplenishments(certified, every);
  // Noting an older task's count in place of release 9's would let the same replenishment apply twice.
  if (seen === null && count <= followed && !isRecent) return;
  const entry: Replenishment = {
    usage,
    count: BigInt(count),
    seen: BigInt(certified),
    ...((count <= followed || seen === AWAITS_COUNT) && { isSkipped: true }),
  };
  await applyReplenishment(sql, entry);
  await appendJournal(sql, 'replenish', entry);
};
