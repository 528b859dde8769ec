/**
 * Small Vaults, in a process of their own: durable reservations over 100 subjects; one query in
 * 1,000 records. Prints JSON.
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
import { minus, NOTHING, plus, measureTiming, type Timing } from './measure.ts';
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
  const reserve = (i: number): Promise<unknown> =>
    store.reserve({
      task: `t${i}`,
      submitter: 'x',
      nonce: `t${i}`,
      domain: DOMAIN,
      usage: 'marketing',
      ask: 1n,
      limit: 1_000_000n,
    });
  await reserve(-1);
  const vault = await measureTiming(async () => {
    for (let i = 0; i < tasks; i++) await reserve(i);
  });
  let next = tasks;
  const lane = async (): Promise<void> => {
    while (next < 4 * tasks) await reserve(next++);
  };
  const together = await measureTiming(() => Promise.all(Array.from({ length: AT_ONCE }, lane)));
  const committed = await measureTiming(async () => {
    for (let i = 0; i < tasks; i++) await store.commit(`t${i}`, 1n, 1n);
  });
  await store.close();
  const bare = await BareDuckDb.open(join(root, 'bare.db'), 2);
  await bare.run(
    'CREATE TABLE reserved (task VARCHAR, subject BIGINT)',
    'CREATE TABLE ledger AS SELECT i AS subject, 0::BIGINT AS reserved FROM range(100) t(i)',
  );
  const plain = await measureTiming(async () => {
    for (let i = 0; i < tasks; i++)
      await bare.run(
        'BEGIN',
        `INSERT INTO reserved SELECT 't${i}', subject FROM ledger WHERE reserved + 1 <= 1000000`,
        `UPDATE ledger SET reserved = reserved + 1 WHERE subject IN (SELECT subject FROM reserved WHERE task = 't${i}')`,
        'COMMIT',
      );
  });
  bare.close();
  return { vault, together, committed, bare: plain };
};

const spared = async (): Promise<Readonly<Record<string, number>>> => {
  const store = await storeOf('spared-', 1000, 100);
  await store.reserve({
    task: 't',
    submitter: 'x',
    nonce: 't',
    domain: DOMAIN,
    usage: 'marketing',
    ask: 1n,
    limit: 1_000_000n,
  });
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
/** Times queries from the certified record to the stored output, without the masters' part. */
const queries = async (count: number): Promise<Queries> => {
  const store = await storeOf('query-', 1000, 100);
  const { masters, context } = aGroup(store, genesis);
  const follower = new TaskFollower({ ...context, masters, log: silent });
  let ofMasters = NOTHING;
  const countedAsMasters =
    <A extends readonly unknown[], R>(work: (...args: A) => Promise<R>) =>
    async (...args: A): Promise<R> => {
      let value: R;
      ofMasters = plus(ofMasters, await measureTiming(async () => void (value = await work(...args))));
      return value!;
    };
  masters.submit = countedAsMasters(masters.submit.bind(masters));
  masters.getLeaf = countedAsMasters(masters.getLeaf.bind(masters));
  const plans = new PlanRunner(2);
  const whole: Timing[] = [];
  const steps = new Map<string, Timing>();
  const timeStep = async <T>(name: string, work: () => Promise<T>): Promise<T> => {
    const before = ofMasters;
    let value: T;
    const elapsed = await measureTiming(async () => void (value = await work()));
    const ofVault = minus(elapsed, minus(ofMasters, before));
    steps.set(name, plus(steps.get(name) ?? NOTHING, ofVault));
    whole.push(plus(whole.pop()!, ofVault));
    return value!;
  };
  for (let i = 0; i < WARM_UP + count; i++) {
    if (i === WARM_UP) {
      whole.length = 0;
      steps.clear();
    }
    const { world } = masters;
    const uid = world.submit(aTask().epsilon('0.01').named(`query-${i}`));
    // As in a pod: started while the Vault and the masters are at work.
    await plans.prepare();
    whole.push(NOTHING);
    await timeStep('answer: reserve', () => follower.reconcile(world.task(uid)));
    world.answer(uid, OTHERS);
    const enclave = await SliceEnclave.start(world.genesisDigest, `enclave-${i}`);
    world.block(enclave.ready(uid));
    const opened = await timeStep('open: seal snapshot and eligible', async () => {
      const slice = await openSlice(uid, enclave.sealKey, context);
      if (!slice.ok) throw new Error(slice.refusal.code);
      return enclave.receive(slice.parts, world.task(uid).envelope!);
    });
    const input = opened.input as SnapshotInput;
    const cells = await timeStep('run: the plan in DuckDB', async () => {
      const files = await executorFiles(store, uid, opened, root);
      const done = await plans.run(input.plan, files, { memoryBytes: 256 * 1024 ** 2, timeoutMs: 60_000 });
      if (!done.ok) throw new Error(done.fault.code);
      return done.value.cells;
    });
    // Let its DuckDB shut down, which would otherwise happen in a separate process.
    await setImmediate();
    const { output: _, ...asked } = await timeStep('noise, evidence, seal', () => enclave.compute(uid, input, cells));
    await timeStep('release: store, receipt, commit', async () => {
      const released = await storeAndRelease(asked, context);
      if (!released.ok) throw new Error(released.refusal.code);
    });
  }
  await store.close();
  const mean = ({ wallMs, processorMs }: Timing): Timing => ({
    wallMs: wallMs / count,
    processorMs: processorMs / count,
  });
  return { whole, steps: Object.fromEntries([...steps].map(([name, total]) => [name, mean(total)])) };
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
