/**
 * Times questions that follow links between tables. A local trial answers them first, which gives
 * each Task's plan and exact sums. A real Vault's store then makes snapshots for the same plans:
 * at first, after an import and after an erasure. `node measure.ts <folder>` prints JSON.
 */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { copyFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { storedTables } from '@scs/protocol/catalogue';
import type { Plan } from '@scs/protocol/plan';
import { subjectsParquet } from '@scs/proto';
import { loadPostgres } from '@scs/client/postgres';
import { ask } from '@scs/client/sql';
import { addNumbers } from '@scs/enclave-sidecar';
import type { Timer } from '@scs/executor/internal/locked-database.ts';
import { runPlan, type PlanInputs } from '@scs/executor/internal/run-plan.ts';
import { SLICE_MEMORY_BYTES } from '@scs/executor/internal/scan/capacity.ts';
import { fileRecords, LocalGroup, productionPolicy, Trial, type FileRecords, type TrialRecords } from '@scs/trial';
import { importRecords } from '@scs/vault/internal/import/import.ts';
import { encodeReadSet } from '@scs/vault/internal/store/snapshots/read-set.ts';
import type { StoredSegment } from '@scs/vault/internal/store/snapshots/segment-rows.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { numberedLinks } from '@scs/vault/internal/tasks/link-form.ts';
import { openStore } from '@scs/vault/testing/a-store.ts';
import { plainSegment } from '@scs/vault/testing/store-contents.ts';
import { bytesBelow } from '../living/shop.ts';

/** Milliseconds over all Tasks of a question. All but the padding are CPU time. */
export interface Times {
  readonly trial: number;
  /** The timing padding on the reference machine. */
  readonly padding: number;
  readonly executor: number;
  /** This time and the next two are those of making the snapshots. */
  readonly first: number;
  readonly afterImport: number;
  readonly afterErasure: number;
}
type SliceTimes = Pick<Times, 'padding' | 'executor'>;

export interface LinkFigures {
  readonly questions: readonly Times[];
  readonly volume: number;
}

const folder = process.argv[2]!;
const LIMITS = { memoryBytes: SLICE_MEMORY_BYTES, threads: 1, timeoutMs: 3_600_000 };
/** DuckDB's part of a Vault's default memory. */
const VAULT_MEMORY_BYTES = 1024 ** 3;

const cpuMs = async (work: () => Promise<unknown>): Promise<number> => {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
};

/** The exact numbers of each Task of a question. */
type Tasks = Map<Plan, readonly bigint[]>;

interface TrialAnswer {
  readonly tasks: Tasks;
  /** The CPU time of the snapshots and the executors. */
  readonly ms: number;
}

const askTrial = async (records: TrialRecords, text: string): Promise<TrialAnswer> => {
  const tasks: Tasks = new Map();
  let ms = 0;
  const { obstacle, preparation } = await new Trial(records).quote({ text, name: 'query' });
  if (obstacle) throw obstacle;
  await records.withSnapshots(preparation.report, async (snapshots) => {
    const vaults = records.vaults().map(({ vault, tables: [domain = '', ...tables] }) => {
      const snapshot = snapshots.get(vault)!;
      const runAndRecord: typeof snapshot.run = async (plan) => {
        const running = snapshot.run(plan);
        ms += await cpuMs(() => running);
        const outcome = await running;
        if (outcome.ok) tasks.set(plan, outcome.value.cells);
        return outcome;
      };
      return { vault, domain, tables, snapshot: { ...snapshot, run: runAndRecord } };
    });
    const group = new LocalGroup({ catalogue: records.catalogue, policy: productionPolicy(), vaults });
    await ask(preparation, group.runner({ seed: text }), await loadPostgres());
  });
  return { tasks, ms };
};

const importCsv = async (store: VaultStore, table: string, file: string): Promise<void> => {
  const path = join(store.folders.incoming, 'rows.csv');
  await copyFile(file, path);
  await importRecords(store, table, { path, format: 'csv' }, () => undefined);
};

type Reservation = Extract<Awaited<ReturnType<VaultStore['reserve']>>, { ok: true }>['reservation'];

let reservations = 0;
/** A reservation makes the store bring the plan's snapshot up to date. */
const reserve = async (store: VaultStore, plan: Plan): Promise<Reservation> => {
  reservations++;
  const task = `task-${reservations}`;
  const domain = encodeReadSet(plan, [], (await numberedLinks(store, plan))?.steps);
  const outcome = await store.reserve({
    task,
    nonce: task,
    submitter: 'x',
    domain,
    usage: plan.usage,
    ask: 1n,
    limit: 1000n,
  });
  assert.ok(outcome.ok);
  return outcome.reservation;
};

const reserveAll = async (store: VaultStore, tasks: Tasks): Promise<void> => {
  for (const plan of tasks.keys()) await reserve(store, plan);
};

/** Yields what a sidecar gives its executor for each range, if everybody consents. */
const rangeInputs = async function* (store: VaultStore, plan: Plan, people: number): AsyncGenerator<PlanInputs> {
  const snapshot = await store.snapshot((await reserve(store, plan)).snapshot);
  const opened = async <Segment extends StoredSegment>(segment: Segment): Promise<Segment & { path: string }> => {
    const path = join(store.folders.scratch, `opened-${segment.id}.parquet`);
    await writeFile(path, await plainSegment(store, segment));
    return { ...segment, path };
  };
  const linked = await Promise.all(snapshot.linked.map(opened));
  const eligible = join(store.folders.scratch, 'eligible.parquet');
  const everybody = Uint32Array.from({ length: people }, (_, i) => i + 1);
  for (const { from, below, segments } of snapshot.ranges) {
    const [first, ...laterSegments] = await Promise.all(segments.map(opened));
    writeFileSync(eligible, subjectsParquet(everybody.filter((id) => id >= from && id < below)));
    yield { snapshot: first!.path, laterSegments, linked, eligible };
  }
};

/**
 * Adds up the executors' CPU time and padding. The clock stands still, so the executor asks to wait
 * for all of its padding.
 */
const runSlices = async (store: VaultStore, tasks: Tasks, people: number): Promise<SliceTimes> => {
  const times = { padding: 0, executor: 0 };
  const machine = { now: () => 0, slowness: () => Promise.resolve(1) };
  const timer: Timer = (ms, fire) => {
    // The executor also sets a timer for its timeout, which must not fire.
    if (ms < LIMITS.timeoutMs) {
      times.padding += ms;
      fire();
    }
    return () => undefined;
  };
  for (const [plan, expected] of tasks) {
    const sums: (readonly bigint[])[] = [];
    for await (const inputs of rangeInputs(store, plan, people))
      times.executor += await cpuMs(async () => {
        const outcome = await runPlan(plan, inputs, LIMITS, timer, undefined, { machine });
        if (!outcome.ok) throw new Error(outcome.fault.message);
        sums.push(outcome.value.cells);
      });
    assert.deepEqual(addNumbers(sums), expected, "the Vault's sums differ from the trial's");
  }
  return times;
};

/** Imports the trial's files into a new store at `path`. `stack` closes the store. */
const filledStore = async (
  { catalogue, files }: FileRecords,
  path: string,
  stack: AsyncDisposableStack,
): Promise<VaultStore> => {
  const domains = files.map(({ table }) => table);
  const disclosed = storedTables(catalogue)
    .filter(({ withoutPeople }) => withoutPeople)
    .map(({ name }) => name);
  const store = await openStore(path, { catalogue, domains, disclosed, memoryLimitBytes: VAULT_MEMORY_BYTES });
  stack.defer(() => store.close());
  for (const file of files) await importCsv(store, file.table, file.path);
  await store.compact();
  return store;
};

const snapshotTimes = async (store: VaultStore, answers: readonly TrialAnswer[]): Promise<number[]> => {
  const times: number[] = [];
  for (const { tasks } of answers) times.push(await cpuMs(() => reserveAll(store, tasks)));
  return times;
};

const measure = async (): Promise<LinkFigures> => {
  const { texts, erased }: { texts: string[]; erased: string } = JSON.parse(
    readFileSync(join(folder, 'questions.json'), 'utf8'),
  );
  await using stack = new AsyncDisposableStack();
  await loadPostgres();
  const records = stack.use(await fileRecords({ data: [join(folder, 'north')], subject: 'customer.c_custkey' }));
  const answers: TrialAnswer[] = [];
  for (const text of texts) answers.push(await askTrial(records, text));

  const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'scs-bench-')));
  const store = await filledStore(records, path, stack);
  const first = await snapshotTimes(store, answers);
  const volume = await bytesBelow(join(path, 'data'));
  const slices: SliceTimes[] = [];
  for (const { tasks } of answers) slices.push(await runSlices(store, tasks, records.vaults()[0]!.people));

  await importCsv(store, 'lineitem', join(folder, 'later.csv'));
  const afterImport = await snapshotTimes(store, answers);
  await store.erase(erased);
  const afterErasure = await snapshotTimes(store, answers);

  const questions = answers.map(({ ms }, i) => ({
    trial: ms,
    ...slices[i]!,
    first: first[i]!,
    afterImport: afterImport[i]!,
    afterErasure: afterErasure[i]!,
  }));
  return { questions, volume };
};

console.log(JSON.stringify(await measure()));
process.exit();
