/**
 * A result's ConfigMap, and the end of a Task (rules M5, N6, T4, T7), on an API server that keeps
 * versions.
 */
import { expect, test } from 'vitest';
import { utf8 } from '@scs/protocol/core';
import { committeeOf } from '@scs/protocol/log';
import type { TaskStatus } from '@scs/protocol/resources';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { ApiError } from '../../kube/errors.ts';
import type { EventOccurrence } from '../../kube/events.ts';
import type { ResultConfigMap } from './results/result-files.ts';
import { TaskReconciler, type TaskReconcilerOptions } from './task-reconciler.ts';

const scenario = ({ until = 'awaiting_settlement' as 'awaiting_settlement' | 'dispatched', isPrimary = true } = {}) => {
  const world = World.ready();
  const { uid, name, namespace } = world.runTo(world.submit(aTask().with({ ttlSecondsAfterFinished: 60 })), until);
  const clock = fakeClock(world.time);
  const server = {
    map: undefined as ResultConfigMap | undefined,
    status: undefined as TaskStatus | undefined,
    writes: 0,
    reads: 0,
    hasTask: true,
    isReadOnly: false,
    meanwhile: (): void => undefined,
  };
  /** A watch reports each write, the master's own too. */
  const store = (map: ResultConfigMap): ResultConfigMap => {
    const resourceVersion = String(++server.writes);
    reconciler.resultChanged(uid, resourceVersion);
    return (server.map = { ...map, metadata: { ...map.metadata, resourceVersion } });
  };
  const remove = (): void => {
    server.map = undefined;
    reconciler.resultChanged(uid);
  };
  const cluster = {
    get: async () => {
      server.reads += 1;
      const found = server.map;
      server.meanwhile();
      return found;
    },
    create: async (map: ResultConfigMap) =>
      server.map ? Promise.reject(new ApiError('AlreadyExists', 409, 'taken')) : store(map),
    replace: async (map: ResultConfigMap) =>
      map.metadata.resourceVersion === server.map?.metadata.resourceVersion
        ? store(map)
        : Promise.reject(new ApiError('Conflict', 409, 'stale')),
    applyStatus: async ({ status }: { status: TaskStatus }) => Object.assign(server, { status }),
    delete: async () => (server.hasTask = false),
  };
  const events: EventOccurrence[] = [];
  const parts: Record<keyof TaskReconcilerOptions, unknown> = {
    cluster,
    log: { state: () => world.state, leaf: () => undefined, isPrimary: () => isPrimary },
    tasks: () => ({ byUid: () => server.hasTask && { metadata: { uid, name, namespace }, status: server.status } }),
    blobs: { find: async () => utf8('sealed') },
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
    cancel: () => world.block({ type: 'task.cancel', uid }),
  };
};

test('N6: a result is written once, and again when it was altered or deleted; labels that others gave it stay', async () => {
  const { server, store, remove, look } = scenario();
  await look();
  expect(await look(86_400_000)).toBeUndefined();
  expect(server).toMatchObject({ reads: 1, writes: 1 });
  const { data, metadata } = server.map!;
  store({
    ...server.map!,
    metadata: { ...metadata, labels: { ...metadata.labels, team: 'coffee' } },
    data: { ...data, extra: 'x' },
  });
  await look();
  expect([server.map?.data, server.map?.metadata.labels?.['team']]).toEqual([data, 'coffee']);
  remove();
  await look();
  expect(server.map).toMatchObject({ data });
});

test("a finished Task keeps the time of each Vault's release, and is not written again for it", async () => {
  const { world, server, look } = scenario();
  await look();
  world.settle();
  await look(0);
  const times = world.blocks.flatMap(({ commands, time }) =>
    commands.filter(({ type }) => type === 'slice.release').map(() => ({ releasedAt: new Date(time).toISOString() })),
  );
  const { status } = server;
  expect(status).toMatchObject({ state: 'completed', vaults: times });
  await look(0);
  expect(server.status).toBe(status);
});

test('a ConfigMap that somebody makes under the name of a result, just after it was looked for, stays theirs', async () => {
  const { server, store, events, look } = scenario();
  server.meanwhile = () => void (server.map ?? store({ metadata: { name: 'theirs' }, data: { own: 'words' } }));
  const again = await look();
  await look(again!.requeueAfterMs);
  expect(server.map?.data).toEqual({ own: 'words' });
  expect(events.map(({ reason }) => reason)).toContain('ResultNameTaken');
});

test('T4: a master that is not the primary also says what a deleted Task cost, in one event with the others', async () => {
  const { server, events, look, cancel } = scenario({ until: 'dispatched', isPrimary: false });
  server.hasTask = false;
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
  expect(server.hasTask).toBe(true);
  await look(2_000);
  expect(server.hasTask).toBe(!isPrimary);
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
  expect(readinessOf(server.status)).toBe(meanwhile);
  server.isReadOnly = false;
  await look();
  expect(readinessOf(server.status)).toBe(afterwards);
});

test('a Task is not ready while a quota refuses its result', async () => {
  const { server, cluster, look } = scenario();
  const { create } = cluster;
  cluster.create = () => Promise.reject(new ApiError('Forbidden', 403, 'exceeded quota: maps'));
  await expect(look()).rejects.toThrow('exceeded quota');
  expect(readinessOf(server.status)).toBe('Reconciling ResultRefused');
  expect(server.status?.message).toContain('exceeded quota: maps');
  cluster.create = create;
  await look();
  expect(readinessOf(server.status)).toBe('Ready Verified');
});
