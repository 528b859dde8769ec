/**
 * Runs a question's Tasks on one real Vault's segments, as a slice does. A trial answers first,
 * which gives each Task's plan and exact sums. The last release's packages must suit this file too.
 */
import assert from 'node:assert/strict';
import { copyFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { storedTables } from '@scs/protocol/catalogue';
import type { Plan } from '@scs/protocol/plan';
import { subjectsParquet } from '@scs/proto';
import { loadPostgres } from '@scs/client/postgres';
import { ask } from '@scs/client/sql';
import { addNumbers } from '@scs/enclave-sidecar';
import type { Timer } from '@scs/executor/internal/locked-database.ts';
import { thisMachine, type Machine } from '@scs/executor/internal/machine.ts';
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

const LIMITS = { memoryBytes: SLICE_MEMORY_BYTES, threads: 1, timeoutMs: 3_600_000 };
/** DuckDB's part of a Vault's default memory. */
const VAULT_MEMORY_BYTES = 1024 ** 3;

export const cpuMs = async (work: () => Promise<unknown>): Promise<number> => {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
};

/** The exact numbers of each Task of a question. */
export type Tasks = Map<Plan, readonly bigint[]>;

export interface TrialAnswer {
  readonly tasks: Tasks;
  /** The CPU time of the snapshots and the executors. */
  readonly ms: number;
}

export const askTrial = async (records: TrialRecords, text: string): Promise<TrialAnswer> => {
  const tasks: Tasks = new Map();
  let ms = 0;
  const { obstacle, preparation } = await new Trial(records).quote({ text, name: 'query' });
  // An answer that is mostly noise takes as long as any other, so no question stops here.
  if (obstacle && obstacle.code !== 'AccuracyUnreachable') throw obstacle;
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
    const pricing = preparation.pricing && { ...preparation.pricing, mayStop: false };
    await ask({ ...preparation, pricing }, group.runner({ seed: text }), await loadPostgres());
  });
  return { tasks, ms };
};

export const importCsv = async (store: VaultStore, table: string, file: string): Promise<void> => {
  const path = join(store.folders.incoming, 'rows.csv');
  await copyFile(file, path);
  await importRecords(store, table, { path, format: 'csv' }, () => undefined);
};

type Reservation = Extract<Awaited<ReturnType<VaultStore['reserve']>>, { ok: true }>['reservation'];

let reservations = 0;
/** A reservation makes the store bring the plan's snapshot up to date. */
export const reserve = async (store: VaultStore, plan: Plan): Promise<Reservation> => {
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

/** Imports the trial's files into a new store at `path`. `stack` closes the store. */
export const filledStore = async (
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

/** Reads a folder of TPC-H's files. With `statement`, it loads only the columns named there. */
export const customersIn = (folder: string, statement?: string): Promise<FileRecords> =>
  fileRecords({ data: [folder], subject: 'customer.c_custkey', ...(statement && { statement }) });

/** Returns what a sidecar gives its executor for each range, if everybody consents. */
const rangeInputs = async (store: VaultStore, plan: Plan, people: number, folder: string): Promise<PlanInputs[]> => {
  const snapshot = await store.snapshot((await reserve(store, plan)).snapshot);
  const opened = async <Segment extends StoredSegment>(segment: Segment): Promise<Segment & { path: string }> => {
    const path = join(folder, `opened-${segment.id}.parquet`);
    await writeFile(path, await plainSegment(store, segment));
    return { ...segment, path };
  };
  const linked = await Promise.all(snapshot.linked.map(opened));
  const everybody = Uint32Array.from({ length: people }, (_, i) => i + 1);
  const inputs: PlanInputs[] = [];
  for (const { from, below, segments } of snapshot.ranges) {
    const [first, ...laterSegments] = await Promise.all(segments.map(opened));
    const eligible = join(folder, `eligible-${from}-${below}.parquet`);
    await writeFile(eligible, subjectsParquet(everybody.filter((id) => id >= from && id < below)));
    inputs.push({ snapshot: first!.path, laterSegments, linked, eligible });
  }
  return inputs;
};

export interface OpenedTask {
  readonly plan: Plan;
  readonly sums: readonly bigint[];
  readonly ranges: readonly PlanInputs[];
}

/** Decrypts the Tasks' segments into `folder`. */
export const openTasks = async (
  store: VaultStore,
  tasks: Tasks,
  people: number,
  folder: string,
): Promise<OpenedTask[]> => {
  const opened: OpenedTask[] = [];
  for (const [plan, sums] of tasks) opened.push({ plan, sums, ranges: await rangeInputs(store, plan, people, folder) });
  return opened;
};

/** Runs the Tasks, and checks their sums. It skips the executor's waits, and returns their sum. */
const skippedWaitMs = async (tasks: readonly OpenedTask[], machine: Machine): Promise<number> => {
  let skippedMs = 0;
  const timer: Timer = (ms, fire) => {
    // The executor also sets a timer for its timeout, which must not fire.
    if (ms < LIMITS.timeoutMs) {
      skippedMs += ms;
      fire();
    }
    return () => undefined;
  };
  for (const { plan: given, sums, ranges } of tasks) {
    // The executor compiles each plan object once, and each Task of a slice brings a new one.
    const plan = { ...given };
    const parts: (readonly bigint[])[] = [];
    for (const inputs of ranges) {
      const outcome = await runPlan(plan, inputs, LIMITS, timer, undefined, { machine });
      if (!outcome.ok) throw new Error(outcome.fault.message);
      parts.push(outcome.value.cells);
    }
    assert.deepEqual(addNumbers(parts), sums, "the Vault's sums differ from the trial's");
  }
  return skippedMs;
};

export interface SliceTimes {
  /** The timing padding on the reference machine. */
  readonly padding: number;
  /** CPU time. */
  readonly executor: number;
}

/** Probes the machine as a slice does, since that is work too, but pads for the reference machine. */
const slowness: Machine['slowness'] = (...args) => thisMachine.slowness(...args).then(() => 1);

/** The clock stands still, so the executor asks to wait for all of its padding. */
export const runSlices = async (tasks: readonly OpenedTask[]): Promise<SliceTimes> => {
  let padding = 0;
  const executor = await cpuMs(async () => {
    padding = await skippedWaitMs(tasks, { now: () => 0, slowness });
  });
  return { executor, padding };
};

/** The elapsed time until this machine's executor has released all answers. */
export const waitMs = async (tasks: readonly OpenedTask[]): Promise<number> => {
  const began = performance.now();
  const skippedMs = await skippedWaitMs(tasks, thisMachine);
  return performance.now() - began + skippedMs;
};
