/**
 * A pilot's Vault ends each task by its own clock (rules A4, C4). A task keeps its snapshot on the
 * volume, so masters who never ended it would keep erased records there.
 */
import { isPilot, type Genesis } from '@scs/protocol/governance';
import type { VaultStore } from '../store/vault-store.ts';

/** A task's deadline is at most a day after its admission, so no honest task runs for longer. */
export const TASK_LIFETIME_MS = 86_400_000;

interface ExpiryContext {
  readonly store: VaultStore;
  readonly genesis: Genesis;
}

/** A time far ahead counts too, or a clock that was wrong once would keep the task for years. */
const EXPIRED = `reservations r LEFT JOIN quota_uses q USING (task)
  WHERE NOT r.ended AND abs($now::BIGINT - coalesce(q.time, 0)) >= ${TASK_LIFETIME_MS}`;

/** Returns the unfinished tasks whose time is over, among all or among `only` that one. */
export const expiredTasks = async ({ store, genesis }: ExpiryContext, only?: string): Promise<readonly string[]> => {
  if (!isPilot(genesis)) return [];
  const select = `SELECT task FROM ${EXPIRED} ${only === undefined ? '' : 'AND task = $only'}`;
  return store.database.readOne((sql) => sql.texts(select, { now: BigInt(Date.now()), only: only ?? null }));
};

/**
 * Ends the tasks whose time is over. It asks no master, because any answer or silence of theirs
 * could delay it. Throws StoreError.
 */
export const endExpiredTasks = async (context: ExpiryContext, only?: string): Promise<void> => {
  for (const task of await expiredTasks(context, only)) {
    await context.store.release(task);
    await context.store.end(task);
  }
};
