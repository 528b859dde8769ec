/**
 * Tells a replica that has stalled from one whose primary is quiet. A read of either succeeds, but
 * the first hides revocations (rule C4). All questions here need no special rights.
 */
import { sleep } from '@scs/runtime';
import { timeText } from '../schedule.ts';
import type { Engine } from './engine.ts';
import { remote, remoteRow } from './postgres-columns.ts';
import { ReplicaBehind, type Reading } from './reader.ts';

const ORDINARY_LAG_MS = 3_600_000;
/** A receiver that fails is started again every few seconds, so one look may find it running. */
const SECOND_LOOK_MS = 1000;

/** An ordinary role sees only the receiver's `pid`. With pg_read_all_stats it also sees the `status`. */
const STANDBY = `SELECT (extract(epoch FROM pg_last_xact_replay_timestamp()) * 1000)::float8 AS committed,
  (SELECT pid FROM pg_stat_wal_receiver WHERE coalesce(status, 'streaming') = 'streaming') AS receiver,
  pg_last_wal_receive_lsn()::text AS received, pg_is_wal_replay_paused() AS paused`;

const STANDBY_FAULTS = {
  cut: "receives nothing from its primary. Repair its replication, or name the primary as the source's host",
  paused: 'has paused its replay. Run SELECT pg_wal_replay_resume() there',
  slow: "has not replayed what it received. Let it catch up, or name the primary as the source's host",
};

/** A quiet primary also leaves an old last commit, but its standby stays connected and has nothing to replay. */
export const standbyFault = async (engine: Engine, { now, signal }: Reading): Promise<ReplicaBehind | undefined> => {
  const first = await remoteRow(engine, STANDBY);
  const isRecent = (committed: unknown): boolean => committed !== null && now() - Number(committed) < ORDINARY_LAG_MS;
  if (isRecent(first['committed'])) return undefined;

  await sleep(SECOND_LOOK_MS, signal);
  const received = typeof first['received'] === 'string' ? first['received'] : '0/0';
  const replayed = `pg_last_wal_replay_lsn() >= '${received}' AS replayed`;
  const second = await remoteRow(engine, `${STANDBY}, ${replayed}`);
  const { committed, receiver, paused } = second;
  if (isRecent(committed)) return undefined;
  const isConnected = receiver !== null && receiver === first['receiver'];
  if (isConnected && second['replayed'] && committed === first['committed']) return undefined;

  const until = committed === null ? undefined : Number(committed);
  const missing = until === undefined ? 'revocations' : `revocations since ${timeText(until)}`;
  const fault = STANDBY_FAULTS[isConnected ? (paused ? 'paused' : 'slow') : 'cut'];
  return new ReplicaBehind(`${missing} may be missing, because this standby ${fault}`, until);
};

/** A quiet publisher still sends a keepalive about twice a minute. */
const WORKERS = `SELECT subid::int8 AS id, pid FROM pg_stat_subscription
  WHERE relid IS NULL AND received_lsn IS NOT NULL
    AND last_msg_receipt_time > clock_timestamp() - interval '${ORDINARY_LAG_MS} milliseconds'`;

/** Returns the IDs of the subscriptions whose worker keeps running, and hears from its publisher. */
export const workingSubscriptions = async ({ rows }: Engine, { signal }: Reading): Promise<readonly string[]> => {
  const first = await rows(`FROM ${remote(WORKERS)}`);
  await sleep(SECOND_LOOK_MS, signal);
  const second = await rows(`FROM ${remote(WORKERS)}`);
  return second.filter(({ pid }) => first.some((worker) => worker['pid'] === pid)).map(({ id }) => String(id));
};

/**
 * Finds a subscription that fills one of the query's tables, and does not work. The transaction that
 * ran the query must still be open, because its locks name those tables, also behind views.
 */
export const subscriptionFault = async (
  { rows }: Engine,
  working: readonly string[],
): Promise<ReplicaBehind | undefined> => {
  const select = `SELECT subname::text AS name FROM pg_subscription_rel JOIN pg_subscription s ON s.oid = srsubid
    WHERE srrelid IN (SELECT relation FROM pg_locks WHERE pid = pg_backend_pid())
      AND (srsubstate NOT IN ('r', 's') OR s.oid::int8 <> ALL ('{${working.join()}}'::int8[]))
    ORDER BY 1 LIMIT 1`;
  const [stalled] = await rows(`FROM ${remote(select)}`);
  if (!stalled) return undefined;
  return new ReplicaBehind(
    `revocations may be missing, because the subscription ${String(stalled['name'])} of this logical replica is disabled, fails or still copies. Enable it, or fix what the server's log reports, or name the publisher as the source's host`,
  );
};
