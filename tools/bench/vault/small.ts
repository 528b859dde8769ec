/**
 * Times the fixed costs of a Vault with 1,000 records of 100 subjects: durably reserving privacy
 * budget for a task. `node small.ts <tasks>` prints JSON.
 */
import { mkdtemp, open as openFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { importConsents, importRecords } from '@scs/vault/internal/import/import.ts';
import { genesisFor, OURS } from '@scs/vault/testing/a-group.ts';
import { openStore } from '@scs/vault/testing/a-store.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { BareDuckDb, DOMAIN, writeData } from './data.ts';
import { measureTiming, type Timing } from './measure.ts';
import { withoutWriterCache } from './without-writer-cache.ts';

const tasks = Number(process.argv[2]);
const root = await mkdtemp(join(tmpdir(), 'scs-vault-bench-'));
const genesis = genesisFor(1000);
const storeOf = async (name: string, records: number, subjects: number): Promise<VaultStore> => {
  const folder = await mkdtemp(join(root, name));
  const files = await writeData(folder, records, subjects);
  const store = await openStore(folder, {
    vault: OURS,
    catalogue: genesis.catalogue,
    importFolder: folder,
    threads: 2,
  });
  await importRecords(store, DOMAIN, { path: files.records, format: 'parquet' }, () => undefined);
  await importConsents(store, { path: files.consents, format: 'parquet' }, Date.now(), () => undefined);
  return store;
};

const reserve = (store: VaultStore, task: string): Promise<unknown> =>
  store.reserve({ task, submitter: 'x', nonce: task, domain: DOMAIN, usage: 'marketing', ask: 1n, limit: 1_000_000n });

const bareReservations = async (): Promise<Timing> => {
  const bare = await BareDuckDb.open(join(root, 'bare.db'), 2);
  await bare.run(
    'CREATE TABLE reserved (task VARCHAR, subject BIGINT)',
    'CREATE TABLE ledger AS SELECT i AS subject, 0::BIGINT AS reserved FROM range(100) t(i)',
  );
  const timing = await measureTiming(async () => {
    for (let i = 0; i < tasks; i++)
      await bare.run(
        'BEGIN',
        `INSERT INTO reserved SELECT 't${i}', subject FROM ledger WHERE reserved + 1 <= 1000000`,
        `UPDATE ledger SET reserved = reserved + 1 WHERE subject IN (SELECT subject FROM reserved WHERE task = 't${i}')`,
        'COMMIT',
      );
  });
  bare.close();
  return timing;
};

const AT_ONCE = 32;
/**
 * Times reservations over 100 subjects: one by one, `AT_ONCE` at a time, and in bare DuckDB. It
 * also times their commits.
 */
const reservations = async (): Promise<{
  readonly vault: Timing;
  readonly together: Timing;
  readonly committed: Timing;
  readonly bare: Timing;
}> => {
  const store = await storeOf('reserve-', 1000, 100);
  await reserve(store, 't-1');
  const vault = await measureTiming(async () => {
    for (let i = 0; i < tasks; i++) await reserve(store, `t${i}`);
  });
  // The lanes share three times as many further tasks.
  let next = tasks;
  const lane = async (): Promise<void> => {
    while (next < 4 * tasks) await reserve(store, `t${next++}`);
  };
  const together = await measureTiming(() => Promise.all(Array.from({ length: AT_ONCE }, lane)));
  const committed = await measureTiming(async () => {
    for (let i = 0; i < tasks; i++) await store.commit(`t${i}`, 1n, 1n);
  });
  await store.close();
  return { vault, together, committed, bare: await bareReservations() };
};

/** Times the statements that the writer's cache spares each reservation. */
const spared = async (): Promise<Readonly<Record<string, number>>> => {
  const store = await storeOf('spared-', 1000, 100);
  await reserve(store, 't');
  const statements = await withoutWriterCache(store, 't', Math.min(tasks, 50));
  await store.close();
  return statements;
};

const fsyncMs = async (): Promise<number> => {
  const file = await openFile(join(root, 'fsync'), 'w');
  const { wallMs } = await measureTiming(async () => {
    for (let i = 0; i < 100; i++) {
      await file.write('x'.repeat(512));
      await file.sync();
    }
  });
  await file.close();
  return wallMs / 100;
};
try {
  const fsync = await fsyncMs();
  console.log(
    JSON.stringify({
      tasks,
      reservations: await reservations(),
      spared: await spared(),
      fsyncMs: fsync,
    }),
  );
} finally {
  await rm(root, { recursive: true, force: true });
}
