/**
 * A replenishment resets the spent budget of a usage to zero (rule B2). The masters certify how
 * many have happened.
 */
import type { Usage } from '@scs/protocol/governance';
import type { Sql } from '../database/database.ts';
import { appendJournal } from '../journaling/table.ts';

export const isReplenished = (sql: Sql, usage: Usage, count: number): Promise<boolean> =>
  sql.hasRows('replenishments WHERE usage = $usage AND count >= $count::BIGINT', { usage, count });

/**
 * Open reservations remain charged. Earlier commits leave the odometer, but their subjects can
 * still see them.
 */
export const applyReplenishment = async (sql: Sql, usage: string, count: bigint): Promise<void> => {
  await sql.run('DELETE FROM replenishments WHERE usage = $usage', { usage });
  await sql.run('INSERT INTO replenishments VALUES ($usage, $count::BIGINT)', { usage, count });
  await sql.run('DELETE FROM folded WHERE usage = $usage', { usage });
  await sql.run(
    `INSERT INTO former_reservations SELECT id FROM reservations r WHERE usage = $usage AND state = 'committed'
       AND NOT EXISTS (SELECT 1 FROM former_reservations f WHERE f.id = r.id)`,
    { usage },
  );
};

/** `count` comes from the certified record. A repeated or lower count changes nothing. */
export const replenish = async (sql: Sql, usage: Usage, count: number): Promise<void> => {
  if (await isReplenished(sql, usage, count)) return;
  await applyReplenishment(sql, usage, BigInt(count));
  await appendJournal(sql, 'replenish', { usage, count: BigInt(count) });
};
