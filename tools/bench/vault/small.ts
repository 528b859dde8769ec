/**
 * Times the fixed costs of a Vault with 1,000 records of 100 subjects: durably reserving privacy
 * budget for a task, and each step of a query. `node small.ts <tasks>` prints JSON.
 */
import { mkdtemp, open as openFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { PlanRunner } from '@scs/executor';
import type { SnapshotInput } from '@scs/protocol/task';
import { aTask } from '@scs/protocol/testing/task.ts';
import { TaskFollower } from '@scs/vault/internal/tasks/follower.ts';
import { importConsents, importRecords } from '@scs/vault/internal/import/import.ts';
import { openSlice } from '@scs/vault/internal/tasks/open-slice.ts';
import { storeAndRelease } from '@scs/vault/internal/tasks/release.ts';
import { aGroup, genesisFor, OTHERS, OURS } from '@scs/vault/testing/a-group.ts';
import { executorFiles, SliceEnclave } from '@scs/vault/testing/a-slice.ts';
import { openStore } from '@scs/vault/testing/a-store.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { BareDuckDb, DOMAIN, writeData } from './data.ts';
import { measureTiming, type Timing } from './measure.ts';
import { StepTimer } from './step-timer.ts';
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

/** This many queries run first and are not counted, because a real Vault is warm. */
const WARM_UP = Math.min(tasks, 20);
interface Queries {
  readonly whole: readonly Timing[];
  readonly steps: Readonly<Record<string, Timing>>;
}

interface QuerySetup {
  readonly store: VaultStore;
  readonly context: ReturnType<typeof aGroup>['context'];
  readonly follower: TaskFollower;
  readonly plans: PlanRunner;
  readonly timer: StepTimer;
}

/** Takes one query from the certified record to the stored output. */
const timeQuery = async ({ store, context, follower, plans, timer }: QuerySetup, i: number): Promise<Timing> => {
  const { world } = context.masters;
  const uid = world.submit(aTask().asking().epsilon('0.01').named(`query-${i}`));
  // DuckDB's start is not timed, because a pod starts it while the Vault and the masters work.
  await plans.prepare();
  await timer.step('answer: reserve', () => follower.reconcile(world.task(uid)));
  world.answer(uid, OTHERS);
  const enclave = await SliceEnclave.start(world.genesisDigest, `enclave-${i}`);
  world.block(enclave.ready(uid));
  const opened = await timer.step('open: seal snapshot and eligible', async () => {
    const slice = await openSlice(uid, enclave.sealKey, context);
    if (!slice.ok) throw new Error(slice.refusal.code);
    return enclave.receive(slice.parts, world.task(uid).envelope!);
  });
  const input = opened.input as SnapshotInput;
  const cells = await timer.step('run: the plan in DuckDB', async () => {
    const files = await executorFiles(store, uid, opened, root);
    const done = await plans.run(input.plan, files, { memoryBytes: 256 * 1024 ** 2, timeoutMs: 60_000 });
    if (!done.ok) throw new Error(done.fault.code);
    return done.value.cells;
  });
  // Let its DuckDB shut down, which would otherwise happen in a separate process.
  await setImmediate();
  const { output: _, ...asked } = await timer.step('noise, evidence, seal', () => enclave.compute(uid, input, cells));
  await timer.step('release: store, receipt, commit', async () => {
    const released = await storeAndRelease(asked, context);
    if (!released.ok) throw new Error(released.refusal.code);
  });
  return timer.endQuery();
};

/** Times queries without the masters' part. */
const queries = async (count: number): Promise<Queries> => {
  const store = await storeOf('query-', 1000, 100);
  const { masters, context } = aGroup(store, genesis);
  const follower = new TaskFollower({ ...context, masters, log: silent });
  const timer = new StepTimer();
  masters.submit = timer.excluding(masters.submit.bind(masters));
  masters.getLeaf = timer.excluding(masters.getLeaf.bind(masters));
  const setup = { store, context, follower, plans: new PlanRunner(2), timer };

  for (let i = 0; i < WARM_UP; i++) await timeQuery(setup, i);
  timer.forgetSteps();
  const whole: Timing[] = [];
  for (let i = 0; i < count; i++) whole.push(await timeQuery(setup, WARM_UP + i));
  await store.close();
  return { whole, steps: timer.meansByStep(count) };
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
      queries: await queries(Math.min(tasks, 50)),
      spared: await spared(),
      fsyncMs: fsync,
    }),
  );
} finally {
  await rm(root, { recursive: true, force: true });
}
