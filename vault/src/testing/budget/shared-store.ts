/** Lets the tests of one file share a store, because opening one takes longer than most of them. */
import { afterAll, onTestFinished } from 'vitest';
import { reservationRow, type Reservation } from '../../store/budget/reservations.ts';
import type { Sql } from '../../store/database/database.ts';
import type { VaultStore } from '../../store/vault-store.ts';
import { aFolder, bought, DOMAIN, fill, granted, openStore } from '../a-store.ts';

/** The time of a shared store's clock. */
export const NOW = Date.parse('2027-06-01');

/** Reservations that measure the real disk can overtake each other. */
const room = () => Promise.resolve({ free: 2 ** 40, size: 2 ** 40 });

const openedOnce = (people: readonly string[]): (() => Promise<VaultStore>) => {
  const cleanup = new AsyncDisposableStack();
  afterAll(() => cleanup.disposeAsync());
  const open = async (): Promise<VaultStore> => {
    const { folder, remove } = await aFolder();
    cleanup.defer(remove);
    const store = await openStore(folder, { now: () => NOW, room });
    cleanup.defer(() => store.close());
    if (people.length > 0) await fill(store, people.map(bought), people.map(granted));
    return store;
  };
  let opened: Promise<VaultStore> | undefined;
  return () => (opened ??= open());
};

const TASK_TABLES = [
  'reservations',
  'former_reservations',
  'quota_uses',
  'task_events',
  'access',
  'uses',
  'outputs',
  'kept_parts',
  'audiences',
  'audience_members',
  'feature_sets',
  'feature_values',
];

/** Each call of the result gives the store without its tasks. Tests must leave its people alone. */
export const sharedStore = (people: readonly string[]): (() => Promise<VaultStore>) => {
  const open = openedOnce(people);
  return async () => {
    const store = await open();
    await store.write('wipe', (sql) => sql.run(TASK_TABLES.map((table) => `DELETE FROM ${table}`).join('; ')));
    return store;
  };
};

export const aReservation = (id: bigint, changes: Partial<Reservation> = {}): Reservation => ({
  id,
  task: `t${id}`,
  domain: DOMAIN,
  usage: 'marketing',
  submitter: 'roastery',
  nonce: `n${id}`,
  ask: 10n,
  used: 0n,
  state: 'reserved',
  attempt: 1n,
  snapshot: 1n,
  consentVersion: 0n,
  consentNonce: '',
  receipt: new Uint8Array(),
  firstSnapshot: '',
  firstConsent: '',
  ended: false,
  ...changes,
});

export interface PastTask extends Partial<Reservation> {
  readonly time?: number;
  readonly isReplenished?: boolean;
}

/** Stores the rows of the tasks t1, t2 and so on. */
export const addTasks = async (sql: Sql, tasks: readonly PastTask[]): Promise<void> => {
  const all = tasks.map((task, i) => ({ time: NOW, ...task, ...aReservation(BigInt(i + 1), task) }));
  await sql.append('reservations', all.map(reservationRow));
  await sql.append(
    'quota_uses',
    all.map(({ task, submitter, usage, ask, time }) => [task, submitter, usage, ask, BigInt(time)]),
  );
  await sql.append(
    'former_reservations',
    all.filter(({ isReplenished }) => isReplenished).map(({ id }) => [id]),
  );
};

/** A call of the result begins a transaction with the tasks' rows. The test's end rolls it back. */
export const sharedDatabase = (): ((...tasks: PastTask[]) => Promise<Sql>) => {
  const open = openedOnce([]);
  return async (...tasks) => {
    const sql = await (await open()).database.write((writer) => Promise.resolve(writer));
    await sql.run('BEGIN');
    onTestFinished(() => sql.run('ROLLBACK'));
    await addTasks(sql, tasks);
    return sql;
  };
};
