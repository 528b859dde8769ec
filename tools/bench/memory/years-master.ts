/**
 * Runs the parts of a master that archive old tasks and forget them, as a child process of
 * years.ts, to which it sends `YearsSample`s.
 *
 *   years-master.ts FOLDER TASKS_IN_RETENTION_TIME [COUNT...]
 *
 * With counts, it settles copies of one real task, and reports at each count of tasks. Without
 * counts, it starts on what the folder holds, and verifies that first task from the archive.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { encodeCanonical, fromUtf8, utf8 } from '@scs/protocol/core';
import { batchKey, decodeBatch, encodeBatch } from '@scs/protocol/economy';
import { committeeOf, type State } from '@scs/protocol/log';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { forgottenIn } from '@scs/protocol/rules';
import { envelopeKey } from '@scs/protocol/task';
import { aGenesis, aPolicy } from '@scs/protocol/testing/genesis.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { sleep } from '@scs/runtime';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { decodeBundle } from '@scs/client/internal/verify/bundle.ts';
import { failedChecks, passedChecks } from '@scs/client/internal/verify/check.ts';
import { verifyTask } from '@scs/client/internal/verify/verify-task.ts';
import { BatchArchivist } from '@scs/operator/internal/master/forgetting/batch-archivist.ts';
import { loneMaster } from '@scs/operator/internal/master/forgetting/testing/lone-master.ts';
import { MemoryCluster } from '@scs/operator/internal/kube/testing/memory-cluster.ts';
import { Archivist } from '@scs/operator/internal/master/log/archive/archivist.ts';
import type { Rules } from '@scs/operator/internal/master/log/rules-port.ts';
import { loadStateInTurns } from '@scs/operator/internal/master/log/storage/load-state.ts';
import type { ResultConfigMap } from '@scs/operator/internal/master/projection/results/result-files.ts';
import { rulesOf } from '@scs/operator/internal/master/rules.ts';
import { openStorage } from '@scs/operator/internal/master/storage.ts';
import { withStoredPlan } from '@scs/protocol/plan';

/** `used`, `resident` and `file` are in bytes. */
export interface YearsSample {
  readonly tasks: number;
  readonly forgotten: number;
  readonly used: number;
  readonly resident: number;
  readonly file: number;
  readonly startMs: number;
  /** The checks of the first task that passed. */
  readonly checks: number;
}

const [folder = '', retained = '', ...counts] = process.argv.slice(2);
const TASKS_PER_BATCH = 100;
/** The clock advances by this much for each batch. */
const BATCH_MS = 3_600_000;
const BATCHES_PER_EPOCH = 10;
/** Batch 1 holds the real task. */
const FIRST_COPIED_BATCH = 2n;
/** So many of the newest blocks stay out of the archive. */
const LIVE_BLOCKS = 1_024n;

const retentionMs = Math.ceil(Number(retained) / TASKS_PER_BATCH) * BATCH_MS;
const world = World.ready(aGenesis({ policy: { ...aPolicy(), epoch: { ...aPolicy().epoch, retentionMs } } }));
const firstTask = world.runTo(world.submit(aTask().named('first')), 'completed');
const envelope = world.state.map.get(envelopeKey(firstTask.uid))!;
const batch = decodeBatch(world.state.map.get(batchKey(1n))!);

const withNextEpoch = (state: State, epoch: number, time: number): State => {
  const open = state.must('epoch', String(epoch));
  return state
    .put('epoch', String(epoch), { ...open, end: time })
    .put('epoch', String(epoch + 1), { ...open, number: epoch + 1, start: time })
    .put('meta', '', { ...state.must('meta'), epoch: epoch + 1 });
};

/** Adds a settled batch of copies of the first task, and begins a new epoch when one is due. */
const withCopies = (before: State, time: number): State => {
  const meta = before.must('meta');
  const { epoch, nextBatch: number } = meta;
  const history = firstTask.history.map((entry) => ({ ...entry, time }));
  const record = fromUtf8(encodeCanonical({ ...withStoredPlan(firstTask), epoch, history, batch: number }));
  const tasks = Array.from({ length: TASKS_PER_BATCH }, (_, i) => `${number}-${i}`.padStart(firstTask.uid.length, '0'));
  let state = before
    .putRaw(batchKey(number), encodeBatch({ ...batch, number }))
    .put('settlement', String(number), { number, epoch, tasks, state: 'finalized' })
    .put('meta', '', { ...meta, nextBatch: number + 1n });
  for (const uid of tasks)
    state = state
      .putRaw(`task/${uid}`, utf8(record.replaceAll(firstTask.uid, uid)))
      .putRaw(envelopeKey(uid), envelope.slice());
  const endsEpoch = Number(number) % BATCHES_PER_EPOCH === 1;
  return endsEpoch ? withNextEpoch(state, epoch, time) : state;
};

const realRules = rulesOf(world.genesis, world.genesisDigest);
/** A block without commands adds a batch of copies. */
const rules: Rules = {
  ...realRules,
  applyBlock: (state, block) =>
    realRules.applyBlock(block.commands.length === 0 ? withCopies(state, block.time) : state, block),
};

const { name, namespace, uid, spec } = firstTask;
const task = { apiVersion: API_VERSION, kind: 'Task', metadata: { name, namespace, uid }, spec };
const clock = fakeClock(world.time);
const { signal } = new AbortController();

const began = performance.now();
const storage = openStorage({ folder, genesis: world.genesisDigest, committee: committeeOf(world.genesis), master: 0 });
const cluster = new MemoryCluster([task]);
const master = loneMaster({ ...storage, world, rules, clock, cluster, stored: await loadStateInTurns(storage.disk) });
const startMs = performance.now() - began;
const { log, archiveBatches, disk } = master;
const archivists = [
  new BatchArchivist({ ...master, peers: [], state: () => log.state() }),
  new Archivist({ ...master, peers: [], height: () => log.height(), upTo: () => log.height() - LIVE_BLOCKS }),
];
await Promise.all([master.tasks.countFinished(signal), master.proposer.readState(signal)]);

const tasksSoFar = (): number => Number(log.state().must('meta').nextBatch - FIRST_COPIED_BATCH) * TASKS_PER_BATCH;
const report = async (checks = 0): Promise<void> => {
  globalThis.gc?.();
  await sleep(500); // Buffers are freed after the collection.
  globalThis.gc?.();
  const { heapUsed, external, rss } = process.memoryUsage();
  const sample: YearsSample = {
    tasks: tasksSoFar(),
    forgotten: forgottenIn(log.state()).tasks,
    used: heapUsed + external,
    resident: rss,
    file: statSync(join(folder, 'log.db')).size,
    startMs,
    checks,
  };
  await new Promise((resolve) => process.send?.(sample, resolve));
};

/** Reads the first task's result from the ConfigMap that the master has written. */
const resultBundle = (): ReturnType<typeof decodeBundle> => {
  const { data = {}, binaryData = {} }: Partial<ResultConfigMap> =
    cluster.find<ResultConfigMap>('ConfigMap', `${name}-result`) ?? {};
  return decodeBundle({
    ...Object.fromEntries(Object.entries(data).map(([file, text]) => [file, utf8(text)])),
    'result.sealed': Buffer.from(binaryData['result.sealed'] ?? '', 'base64'),
  });
};

/** Has the master restore the first task from the archive. Returns the number of passed checks. */
const verifyFirst = async (): Promise<number> => {
  if (log.state().get('task', uid)) throw new Error('the first task is not forgotten');
  archiveBatches.checks.add([uid], 0);
  await master.check();
  const bundle = resultBundle();
  const shown = cluster.find<Task>('Task', name)!;
  const checks = verifyTask({
    task: shown,
    bundle,
    genesis: world.genesis,
    chain: 'not asked',
    opening: { kind: 'skipped', why: 'no key' },
  });
  const [failed] = failedChecks(checks);
  if (failed) throw new Error(`the first task does not verify: ${JSON.stringify(failed)}`);
  return passedChecks(checks).length;
};

const settleFirstTask = (): void => {
  for (const block of world.blocks) log.decide(block);
  disk.putBlob({ task: uid, name: `result/${firstTask.sealedResult}`, bytes: utf8(`sealed result of ${uid}`) });
};

/** Settles a batch of copies, and lets the master forget and archive whatever is due. */
const settleNextBatch = async (): Promise<void> => {
  clock.advance(BATCH_MS);
  log.decideNext();
  await master.proposer.proposeDue(signal);
  for (const archivist of archivists) await archivist.tick(signal);
  await master.check();
};

if (counts.length === 0) {
  await report(await verifyFirst());
} else {
  settleFirstTask();
  for (const count of counts) {
    while (tasksSoFar() < Number(count)) await settleNextBatch();
    await report();
  }
}
disk.close();
process.exit();
