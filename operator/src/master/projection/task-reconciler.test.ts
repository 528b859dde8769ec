/** A result's ConfigMap, and the end of a Task (rules M5, N6, T4, T7). */
import { expect, test } from 'vitest';
import { utf8 } from '@scs/protocol/core';
import { committeeOf } from '@scs/protocol/log';
import { cancellationName, QUESTION_LABEL, type Task, type TaskStatus } from '@scs/protocol/resources';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { rfc3339 } from '../../kube/conditions.ts';
import { ApiError } from '../../kube/errors.ts';
import type { EventOccurrence } from '../../kube/events.ts';
import { MemoryCluster } from '../../kube/testing/memory-cluster.ts';
import { cancellationProof } from './results/cancellation-proof.ts';
import type { ResultConfigMap } from './results/result-files.ts';
import { TaskReconciler, type TaskReconcilerOptions } from './task-reconciler.ts';

const scenario = ({ until = 'awaiting_settlement' as 'awaiting_settlement' | 'dispatched', isPrimary = true } = {}) => {
  const world = World.ready();
  const { uid, name, namespace } = world.runTo(world.submit(aTask().with({ ttlSecondsAfterFinished: 60 })), until);
  const clock = fakeClock(world.time);
  const cluster = new MemoryCluster([{ kind: 'Task', metadata: { uid, name, namespace } }], () => clock.now());
  const server = {
    map: () => cluster.find<ResultConfigMap>('ConfigMap', `${name}-result`),
    task: () => cluster.find<Task>('Task', name),
    deleteTask: () => cluster.remove('Task', name),
    isReadOnly: false,
    sealedResult: utf8('sealed') as Uint8Array | undefined,
  };
  /** A watch reports each write, the master's own too. */
  const reportResult = (): void => reconciler.resultChanged(uid, server.map()?.metadata.resourceVersion);
  cluster.onWrite = ({ kind }) => kind === 'ConfigMap' && reportResult();
  const store = (map: Partial<ResultConfigMap>): void => {
    cluster.put({ kind: 'ConfigMap', metadata: { name: `${name}-result`, namespace }, ...map });
    reportResult();
  };
  const remove = (): void => {
    cluster.remove('ConfigMap', `${name}-result`);
    reportResult();
  };
  const events: EventOccurrence[] = [];
  const parts: Record<keyof TaskReconcilerOptions, unknown> = {
    cluster,
    log: { state: () => world.state, leaf: () => undefined, isPrimary: () => isPrimary },
    tasks: () => ({ byUid: server.task }),
    blobs: { find: async () => server.sealedResult },
    blockAt: async (height: bigint) => world.blocks.find((block) => block.height === height),
    events: { record: (event: EventOccurrence) => events.push(event) },
    genesis: world.genesisDigest,
    committee: committeeOf(world.genesis),
    succession: undefined,
    forgotten: false,
    policy: () => world.genesis.policy,
    clock,
    isReadOnly: () => server.isReadOnly,
    notAdmitting: () => undefined,
  };
  const reconciler = new TaskReconciler(parts as TaskReconcilerOptions);
  const look = (afterMs = 60_000) => {
    clock.advance(afterMs);
    return reconciler.reconcile(uid);
  };
  return {
    world,
    remove,
    cluster,
    server,
    store,
    events,
    look,
    /** Stores the proof of an earlier cancellation. */
    storeProof: (task: string, ageMs: number, changes: Partial<ResultConfigMap> = {}) => {
      const proof = cancellationProof({ ...world.task(uid), name: task }, { leaf: () => undefined });
      const metadata = { ...proof.metadata, creationTimestamp: rfc3339(clock.now() - ageMs) };
      cluster.put({ ...proof, metadata, ...changes });
    },
    mapNames: () => cluster.all('ConfigMap').map(({ metadata }) => metadata.name),
    cancel: () => world.block({ type: 'task.cancel', uid }),
  };
};

test('N6: a result is written once, and again when it was altered or deleted; labels that others gave it stay', async () => {
  const { server, cluster, store, remove, look } = scenario();
  const verbs: string[] = [];
  cluster.onRequest = ({ verb, kind }) => kind === 'ConfigMap' && verbs.push(verb);
  await look();
  expect(await look(86_400_000)).toBeUndefined();
  expect(verbs).toEqual(['get', 'create']);
  const { data, metadata } = server.map()!;
  store({
    ...server.map()!,
    metadata: { ...metadata, labels: { ...metadata.labels, team: 'coffee' } },
    data: { ...data, extra: 'x' },
  });
  await look();
  expect([server.map()?.data, server.map()?.metadata.labels?.['team']]).toEqual([data, 'coffee']);
  remove();
  await look();
  expect(server.map()).toMatchObject({ data });
});

test('X1: a master that was restored without a sealed result leaves the answer in the cluster', async () => {
  const { server, store, look } = scenario();
  await look();
  const { data, binaryData } = server.map()!;
  server.sealedResult = undefined;
  store(server.map()!);
  await look();
  expect([server.map()?.data, server.map()?.binaryData]).toEqual([data, binaryData]);
});

test("a finished Task keeps the time of each Vault's release, and is not written again for it", async () => {
  const { world, server, cluster, look } = scenario();
  await look();
  world.settle();
  await look(0);
  const times = world.blocks.flatMap(({ commands, time }) =>
    commands.filter(({ type }) => type === 'slice.release').map(() => ({ releasedAt: new Date(time).toISOString() })),
  );
  const writes = cluster.writes.length;
  expect(server.task()?.status).toMatchObject({ state: 'completed', vaults: times });
  await look(0);
  expect(cluster.writes).toHaveLength(writes);
});

test('a ConfigMap that somebody makes under the name of a result, just after it was looked for, stays theirs', async () => {
  const { server, cluster, store, events, look } = scenario();
  cluster.onRequest = ({ verb }) => verb === 'create' && store({ data: { own: 'words' } });
  const again = await look();
  await look(again!.requeueAfterMs);
  expect(server.map()?.data).toEqual({ own: 'words' });
  expect(events.map(({ reason }) => reason)).toContain('ResultNameTaken');
});

test('T4: a master that is not the primary also says what a deleted Task cost, in one event with the others', async () => {
  const { server, events, look, cancel } = scenario({ until: 'dispatched', isPrimary: false });
  server.deleteTask();
  cancel();
  await look();
  expect(events).toMatchObject([
    { reason: 'Cancelled', once: true, note: expect.stringContaining('cost 0 SYM') as unknown },
  ]);
  await look(3_600_000); // as a master does that catches up
  expect(events).toHaveLength(1);
});

test.each([true, false])('T7: an ended Task is deleted after its time by the primary alone: %s', async (isPrimary) => {
  const { server, look, cancel } = scenario({ until: 'dispatched', isPrimary });
  cancel();
  await look(59_000);
  expect(server.task() !== undefined).toBe(true);
  await look(2_000);
  expect(server.task() !== undefined).toBe(!isPrimary);
});

const readinessOf = (status: TaskStatus | undefined) => {
  const { type, reason } = status!.conditions!.find((condition) => condition.status === 'True')!;
  return `${type} ${reason}`;
};

test.each([
  ['dispatched', 'Reconciling MastersReadOnly', 'Reconciling WaitingForEnclaves'],
  ['awaiting_settlement', 'Ready Verified', 'Ready Verified'],
] as const)('a Task that is %s says "%s" while the group is read-only', async (until, meanwhile, afterwards) => {
  const { server, look } = scenario({ until });
  server.isReadOnly = true;
  await look();
  expect(readinessOf(server.task()?.status)).toBe(meanwhile);
  server.isReadOnly = false;
  await look();
  expect(readinessOf(server.task()?.status)).toBe(afterwards);
});

test('a Task is not ready while a quota refuses its result', async () => {
  const { server, cluster, look } = scenario();
  cluster.onRequest = ({ verb }) => {
    if (verb === 'create') throw new ApiError('Forbidden', 403, 'exceeded quota: maps');
  };
  await expect(look()).rejects.toThrow('exceeded quota');
  expect(readinessOf(server.task()?.status)).toBe('Reconciling ResultRefused');
  expect(server.task()?.status?.message).toContain('exceeded quota: maps');
  cluster.onRequest = () => undefined;
  await look();
  expect(readinessOf(server.task()?.status)).toBe('Ready Verified');
});

test.each([true, false])("a Task's steps are events unless it is a signer's: %s", async (isOfSigner) => {
  const { server, cluster, look, cancel, events } = scenario({ until: 'dispatched' });
  const { metadata, ...task } = server.task()!;
  if (isOfSigner) cluster.put({ ...task, metadata: { ...metadata, labels: { [QUESTION_LABEL]: 'id' } } });
  await look();
  cancel();
  await look();
  expect(events.map(({ reason }) => reason)).toEqual([...(isOfSigner ? [] : ['Accepted', 'Dispatched']), 'Cancelled']);
});

test.each([true, false])("a cancelled Task leaves a proof only if it is a signer's: %s", async (isOfSigner) => {
  const { server, cluster, look, cancel } = scenario({ until: 'dispatched' });
  const { metadata, ...task } = server.task()!;
  if (isOfSigner) cluster.put({ ...task, metadata: { ...metadata, labels: { [QUESTION_LABEL]: 'id' } } });
  await look();
  server.deleteTask();
  await look();
  expect(cluster.all('ConfigMap')).toEqual([]);
  cancel();
  await look();
  expect(cluster.find('ConfigMap', cancellationName(metadata.name)) !== undefined).toBe(isOfSigner);
});

test('a namespace keeps the proofs of its last 100 cancellations, also after an outage', async () => {
  const { server, cluster, look, cancel, storeProof, mapNames } = scenario({ until: 'dispatched' });
  const earlier = Array.from({ length: 105 }, (_, age) => `earlier-${age}`);
  for (const [age, name] of earlier.entries()) storeProof(name, age * 1000);
  const { metadata, ...task } = server.task()!;
  cluster.put({ ...task, metadata: { ...metadata, labels: { [QUESTION_LABEL]: 'id' } } });
  await look();
  server.deleteTask();
  cancel();
  cluster.onRequest = ({ verb }) => {
    if (verb === 'delete') throw new ApiError('Internal', 500, 'etcd is down');
  };
  await expect(look()).rejects.toThrow('etcd is down');
  cluster.onRequest = () => undefined;
  await look();
  expect(mapNames()).toEqual([...earlier.slice(0, 99), metadata.name].map(cancellationName));
});

test.each([
  ['exceeded quota: maps', 'Ready Verified', false],
  ['a policy denies it', 'Reconciling ResultRefused', true],
])('proofs of cancellations make room for a result only under a quota: %s', async (message, readiness, isKept) => {
  const { server, cluster, look, storeProof, mapNames } = scenario();
  storeProof('regretted', 0);
  // The result of a Task "orders-cancelled" has taken over this ConfigMap, with its labels.
  storeProof('orders', 0, { data: {} });
  cluster.onRequest = ({ verb }) => {
    if (verb === 'create' && mapNames().length >= 2) throw new ApiError('Forbidden', 403, message);
  };
  await expect(look()).rejects.toThrow(message);
  await Promise.allSettled([look()]);
  expect(readinessOf(server.task()?.status)).toBe(readiness);
  expect(mapNames().includes(cancellationName('regretted'))).toBe(isKept);
  expect(mapNames()).toContain(cancellationName('orders'));
});
