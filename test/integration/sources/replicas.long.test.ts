/** A replica that has stalled stops Tasks, and one with a quiet primary does not (rule C4). */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { Source } from '@scs/protocol/resources';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { SourceLoader } from '@scs/vault/internal/loading.ts';
import { aRestorableStore } from '@scs/vault/testing/restorable-store.ts';
import { until } from '../../../tools/cluster/api.ts';
import { startPostgres, type PostgresServer } from '../../../tools/cluster/postgres.ts';
import { duckdbExtension } from '../../../vault/scripts/fetch-extensions.ts';

const HOUR_MS = 3_600_000;
const on = async (server: PostgresServer, ...statements: readonly string[]): Promise<unknown> => {
  const client = await server.connect();
  try {
    let value: unknown;
    for (const text of statements) value = (await client.query<unknown[]>({ text, rowMode: 'array' })).rows[0]?.[0];
    return value;
  } finally {
    await client.end();
  }
};
const holds = (server: PostgresServer, condition: string) =>
  until(condition, async () => (await on(server, `SELECT ${condition}`)) === true || undefined, {
    timeoutMs: 120_000,
    everyMs: 100,
  });

const TABLES = [
  "CREATE ROLE reader LOGIN PASSWORD 'made-up'",
  'CREATE TABLE optins (who text PRIMARY KEY, state text, time timestamptz DEFAULT now())',
  'CREATE TABLE stock (item text PRIMARY KEY)',
  'CREATE VIEW decisions AS SELECT * FROM optins',
  'GRANT SELECT ON decisions TO reader',
];
const primary = await startPostgres({ settings: 'wal_level = logical\nautovacuum = off' });
afterAll(() => primary.stop());
await on(primary, ...TABLES, 'CREATE PUBLICATION optins FOR TABLE optins', 'CREATE PUBLICATION stock FOR TABLE stock');
const extensions = join(await duckdbExtension('postgres_scanner'), '..');

const decide = (who: string, state: string) =>
  on(
    primary,
    `INSERT INTO optins VALUES ('${who}', '${state}') ON CONFLICT (who) DO UPDATE SET state = '${state}', time = now()`,
  );
const hasArrived = (replica: PostgresServer, who: string, state: string) =>
  holds(replica, `EXISTS (SELECT FROM optins WHERE who = '${who}' AND state = '${state}')`);

/** A Vault that reads the replica hourly, as a role without special rights. Its clock is ahead by the hours given. */
const aVaultOn = async ({ port }: PostgresServer, query = 'SELECT * FROM decisions') => {
  const volume = await aRestorableStore();
  const secrets = volume.importFolder;
  await writeFile(join(secrets, 'reader.username'), 'reader');
  await writeFile(join(secrets, 'reader.password'), 'made-up');
  const source = Source.parse({
    name: 'crm',
    postgres: { host: '127.0.0.1', port, database: 'postgres', secret: 'reader', sslMode: 'disable', query },
    consents: { subject: 'who', state: 'state', time: ['time'], usages: [{ usage: 'marketing' }] },
    schedule: { cron: '@hourly' },
  });
  let ahead = 0;
  const loader = new SourceLoader({
    store: volume.store,
    places: { folder: undefined, bucket: () => expect.unreachable(), secrets, extensions },
    catalogues: { learnInForce: () => Promise.resolve() },
    sources: () => [source],
    log: silent,
    now: () => Date.now() + ahead * HOUR_MS,
    signal: new AbortController().signal,
  });
  return {
    counts: async (who: string): Promise<boolean> => (await volume.consenting()).includes(who),
    statusAt: async (hours: number): Promise<string> => {
      ahead = hours;
      await loader.readAll(() => undefined);
      return loader.problem ? `${loader.problem.reason}: ${loader.problem.message}` : 'Serving';
    },
  };
};
const aStandby = async (settings = ''): Promise<PostgresServer> => {
  const standby = await startPostgres({ standbyOf: primary, settings });
  onTestFinished(() => standby.stop());
  await holds(standby, "EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')");
  return standby;
};

test('a standby that is cut off or paused fails, until it is repaired', async () => {
  const standby = await aStandby();
  const vault = await aVaultOn(standby);
  expect(await vault.statusAt(0)).toBe('Serving');
  await decide('ann', 'granted');
  await hasArrived(standby, 'ann', 'granted');
  expect([await vault.statusAt(0), await vault.statusAt(100), await vault.counts('ann')]).toEqual([
    'Serving',
    'Serving',
    true,
  ]);

  const connection = String(await on(standby, 'SHOW primary_conninfo'));
  await on(standby, "ALTER SYSTEM SET primary_conninfo = ''", 'SELECT pg_reload_conf()');
  await holds(standby, 'NOT EXISTS (SELECT FROM pg_stat_wal_receiver)');
  await decide('ann', 'revoked');
  expect(await vault.statusAt(102)).toMatch(
    /^SourceFailed: .*crm: revocations since .* receives nothing from its primary/,
  );
  expect(await vault.statusAt(126)).toMatch(/^ConsentsOverdue: .*Repair its replication/);
  await on(standby, `ALTER SYSTEM SET primary_conninfo = $$${connection}$$`, 'SELECT pg_reload_conf()');
  await hasArrived(standby, 'ann', 'revoked');
  expect([await vault.statusAt(127), await vault.counts('ann')]).toEqual(['Serving', false]);

  await on(standby, 'SELECT pg_wal_replay_pause()');
  await decide('bob', 'granted');
  await holds(standby, 'pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn()');
  const advice = /^SourceFailed.*Run (SELECT \S+) there/.exec(await vault.statusAt(128))![1]!;
  await on(standby, advice);
  await hasArrived(standby, 'bob', 'granted');
  expect([await vault.statusAt(129), await vault.counts('bob')]).toEqual(['Serving', true]);
});

test('a standby that lags is dated by its last commit', async () => {
  const standby = await aStandby();
  await decide('cem', 'granted');
  await hasArrived(standby, 'cem', 'granted');
  const vault = await aVaultOn(standby);
  await on(standby, "ALTER SYSTEM SET recovery_min_apply_delay = '1h'", 'SELECT pg_reload_conf()');
  await holds(standby, "current_setting('recovery_min_apply_delay') = '1h'");
  await decide('cem', 'revoked');
  await holds(standby, 'pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn()');
  expect(await vault.statusAt(-48)).toBe('Serving');
  expect(await vault.statusAt(23)).toMatch(/^SourceFailed: .*has not replayed what it received/);
  expect(await vault.statusAt(25)).toMatch(/^ConsentsOverdue/);
});

test('a read that a standby cancels names the setting that prevents it', async () => {
  const standby = await aStandby('max_standby_streaming_delay = 0');
  const vault = await aVaultOn(
    standby,
    "SELECT * FROM decisions WHERE (SELECT pg_advisory_xact_lock_shared(7)::text) = ''",
  );
  const readDuringVacuum = async (who: string): Promise<string> => {
    await decide(who, 'granted');
    await hasArrived(standby, who, 'granted');
    const holder = await standby.connect();
    await holder.query('SELECT pg_advisory_lock(7)');
    const status = vault.statusAt(0);
    await holds(standby, "EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory' AND NOT granted)");
    await on(primary, 'UPDATE optins SET time = now()', 'VACUUM optins');
    await decide(who, 'revoked');
    await hasArrived(standby, who, 'revoked');
    await holder.end();
    return status;
  };
  expect(await readDuringVacuum('dee')).toContain('set hot_standby_feedback = on');
  await on(standby, 'ALTER SYSTEM SET hot_standby_feedback = on', 'SELECT pg_reload_conf()');
  await holds(primary, 'EXISTS (SELECT FROM pg_stat_replication WHERE backend_xmin IS NOT NULL)');
  expect(await readDuringVacuum('eve')).toBe('Serving');
});

test("a logical replica fails while the subscription of the query's table does", async () => {
  const replica = await startPostgres();
  onTestFinished(() => replica.stop());
  const subscribe = (name: string): string =>
    `CREATE SUBSCRIPTION ${name} CONNECTION '${primary.connection}' PUBLICATION ${name}`;
  await on(replica, ...TABLES, subscribe('optins'), subscribe('stock'), 'ALTER SUBSCRIPTION stock DISABLE');
  const isWorking = `EXISTS (SELECT FROM pg_stat_subscription JOIN pg_subscription_rel ON srsubid = subid
    WHERE subname = 'optins' AND relid IS NULL AND received_lsn IS NOT NULL AND srsubstate IN ('r', 's'))`;
  await holds(replica, isWorking);
  const vault = await aVaultOn(replica);
  expect(await vault.statusAt(100)).toBe('Serving');

  await on(replica, 'ALTER SUBSCRIPTION optins DISABLE');
  await holds(replica, `NOT ${isWorking}`);
  expect(await vault.statusAt(101)).toMatch(/^SourceFailed: .*the subscription optins/);

  // The worker now fails at a conflict, again and again.
  await on(replica, "INSERT INTO optins VALUES ('fay', 'granted', now() - interval '1 day')");
  await decide('fay', 'revoked');
  await on(replica, 'ALTER SUBSCRIPTION optins ENABLE');
  expect(await vault.statusAt(126)).toMatch(/^ConsentsOverdue: .*the subscription optins/);
  await on(replica, "DELETE FROM optins WHERE who = 'fay'");
  await hasArrived(replica, 'fay', 'revoked');
  expect([await vault.statusAt(127), await vault.counts('fay')]).toEqual(['Serving', false]);
});
