/**
 * B4: a Vault suspends a submitter whose task fails or overruns. Vault, sidecars and the executors'
 * loops are real, and talk over gRPC. The group has protocol version 5.
 */
import { hostname } from 'node:os';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { outputLength } from '@scs/protocol/plan';
import { challenge } from '@scs/protocol/testing/challenges.ts';
import { enclaveKey } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { vaultClient } from '@scs/proto/testing/parties.ts';
import { startEnclave, type SliceOptions, type TestEnclave } from '@scs/enclave-sidecar/testing/enclave.ts';
import { done, failed } from '@scs/executor/internal/fault.ts';
import type { PlanRunner } from '@scs/executor/internal/run-plan.ts';
import { realExecutor } from '@scs/executor/testing/real-executor.ts';
import { RANGE_LIMITS } from '@scs/vault/internal/store/snapshots/segment-writer.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { genesisFor, OURS, ROASTERY } from '@scs/vault/testing/a-group.ts';
import { aFolder, bought, fill, granted, openStore } from '@scs/vault/testing/a-store.ts';
import { aServingVault, type ServingVault } from '../group/serving-vault.ts';

type Run = PlanRunner['run'];
const cleanup = new AsyncDisposableStack();
const pods: TestEnclave[] = [];
let store: VaultStore;
let vault: ServingVault;
let agent: ReturnType<typeof vaultClient>;
let tasks = 0;

beforeAll(async () => {
  const { folder, remove } = await aFolder();
  cleanup.defer(remove);
  store = await openStore(folder, { vault: OURS, rangeLimits: { ...RANGE_LIMITS, rows: 50 } });
  cleanup.defer(() => store.close());
  const people = Array.from({ length: 200 }, (_, i) => `p${i}`);
  await fill(
    store,
    people.map((person) => bought(person)),
    people.map((person) => granted(person)),
  );
  vault = cleanup.use(await aServingVault(store, { ...genesisFor(100), protocolVersion: 5 }));
  agent = cleanup.adopt(vaultClient(vault.group, vault.listening), (client) => client.close());
});
const stopPods = (): Promise<unknown> => Promise.all(pods.splice(0).map(({ stop }) => stop()));
afterEach(async () => {
  await stopPods();
  await store.suspensions.resume(ROASTERY);
});
afterAll(() => cleanup.disposeAsync());

const submitted = (): string => vault.world.submit(aTask().asking().named(`task-${++tasks}`));
const dispatched = (): Promise<string> => vault.dispatch(submitted());
const pod = async (task: string, run: Run, options: Partial<SliceOptions> = {}): Promise<TestEnclave> => {
  const executor = realExecutor(run);
  // As in a pod, the connection outlasts the task.
  const own = { vault: OURS, port: () => ({ ...agent, close: () => undefined }) };
  pods.push(await startEnclave(vault.group, { task, role: 'slice', vault: own, executor, ...options }));
  return pods.at(-1)!;
};
const zeros = (length: number) => done({ cells: Array.from({ length }, () => 0n), audience: new Uint8Array() });
const succeeds: Run = async (plan) => zeros(outputLength(plan));
const fails: Run = async () => failed('MemoryExceeded', '');
const overruns =
  (cause: 'work' | 'load'): Run =>
  (plan, files, limits, _timer, onOverrun) => {
    onOverrun?.(cause);
    return succeeds(plan, files, limits);
  };
/** Starts a slice whose executor stops in that range, and later goes on with `run`. */
const paused = async (task: string, range = 1, run = succeeds) => {
  const reached = Promise.withResolvers<void>();
  const gate = Promise.withResolvers<void>();
  let ranges = 0;
  const started = await pod(task, async (...given) => {
    if (++ranges === range) reached.resolve();
    if (ranges === range) await gate.promise;
    return run(...given);
  });
  await reached.promise;
  return { ...started, goOn: gate.resolve, ranges: () => ranges };
};
const waiting = (): string[][] => store.suspensions.waiting.map(({ task, code }) => [task, code]);
const SUSPENDED = { code: 'SubmitterSuspended' };

test('B4: one failure stops new, dispatched and running tasks, until an owner resumes them', async () => {
  const culprit = await dispatched();
  const unopened = await dispatched();
  const begun = await dispatched();
  const counted = await dispatched();
  const { ranges } = await store.snapshot((await store.reservation(counted))!.snapshot);
  const running = [await paused(begun), await paused(counted, ranges.length)];
  await expect((await pod(culprit, fails)).ended).rejects.toMatchObject({ code: 'MemoryExceeded' });
  expect((await agent.health({})).suspended).toEqual([ROASTERY]);

  for (const { goOn } of running) goOn();
  for (const { ended } of [...running, await pod(unopened, fails)])
    await expect(ended).rejects.toMatchObject(SUSPENDED);
  expect(running[0]!.ranges()).toBeLessThan(ranges.length);
  expect(await store.output(counted)).toBeUndefined();
  const later = submitted();
  await expect(vault.dispatch(later)).rejects.toThrow('SubmitterSuspended');
  expect(await store.reservation(later)).toBeUndefined();
  expect(waiting()).toEqual([[culprit, 'MemoryExceeded']]);

  await store.suspensions.resume(ROASTERY);
  await expect((await pod(culprit, succeeds)).ended).rejects.toMatchObject({ code: 'TaskStopped' });
  await pod(counted, succeeds);
  await vault.released(counted);
});

test.each<[string, Run, boolean]>([
  ['SnapshotUnreadable', async () => failed('SnapshotUnreadable', ''), true],
  ['ExecutorFaulty', async () => zeros(999), true],
  ['ColumnMissing', async () => failed('ColumnMissing', ''), false],
  ['ExecutorTimeout', async () => failed('ExecutorTimeout', ''), false],
])('B4: whether %s suspends', async (code, run, suspends) => {
  const task = await dispatched();
  await expect((await pod(task, run)).ended).rejects.toMatchObject({ code });
  expect(waiting()).toEqual(suspends ? [[task, code]] : []);
});

test("B4: a helper's failure counts", async () => {
  const task = await dispatched();
  await paused(task);
  await expect((await pod(task, fails, { role: 'helper' })).ended).rejects.toMatchObject({ code: 'MemoryExceeded' });
  expect(waiting()).toEqual([[task, 'MemoryExceeded']]);
});

test('B4: a stopped pod and a busy machine are no incidents', async () => {
  const task = await dispatched();
  await (await paused(task)).stop();
  await pod(task, overruns('load'));
  await vault.released(task);
  expect(store.suspensions.incidentOf(task)).toBeUndefined();
});

test('B4: the third overrun is not released', async () => {
  for (const task of [await dispatched(), await dispatched()]) {
    await pod(task, overruns('work'));
    await vault.released(task);
  }
  await expect((await pod(await dispatched(), overruns('work'))).ended).rejects.toMatchObject(SUSPENDED);
  expect(waiting()).toHaveLength(3);
});

test('B4: cancelling a late task does not hide its overrun', async () => {
  const uid = await dispatched();
  const late = await paused(uid, 1, overruns('work'));
  vault.context.masters.decide({ type: 'task.cancel', uid });
  expect(await late.ended).toBe('TaskEnded');
  expect(store.suspensions.incidentOf(uid)).toBeUndefined();
  late.goOn();
  await late.executor;
  expect(store.suspensions.incidentOf(uid)).toMatchObject({ code: 'CpuOverrun' });
});

test("B4: a pod's crash counts against the task that it was reading for, and no other", async () => {
  const earlier = await dispatched();
  const reading = await dispatched();
  await pod(earlier, succeeds);
  await pods[0]!.says('release asked');
  await agent.reportIncident({ pod: hostname(), code: 'OOMKilled' });
  await (await paused(reading, 3)).stop();
  await agent.reportIncident({ pod: 'another', code: 'OOMKilled' });
  expect(waiting()).toEqual([]);
  await agent.reportIncident({ pod: hostname(), code: 'OOMKilled' });
  expect(waiting()).toContainEqual([reading, 'OOMKilled']);
});

test('H5: a review gets its inputs during a suspension, and causes none', async () => {
  const task = await dispatched();
  await pod(task, succeeds, { signer: enclaveKey(task, OURS, 0) });
  await vault.released(task);
  await stopPods();
  await vault.aggregate(task);
  await agent.reportIncident({ task: await dispatched(), code: 'Crashed' });
  challenge(vault.world, task, { target: 'slice', vault: OURS });
  await pod(task, overruns('work'), { role: 'review' });
  await vault.group.until(() => vault.world.task(task).reviews?.[0]?.finding !== undefined);
  expect(vault.world.task(task).reviews![0]!.finding).toBe('ReplayMatches');
  expect(waiting()).toEqual([[expect.not.stringMatching(task), 'Crashed']]);
});
