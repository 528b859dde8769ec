/** The ConfigMap of a result (rules M5, N6), on an API server that keeps versions. */
import { expect, test } from 'vitest';
import { committeeOf, utf8 } from '@scs/protocol';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { fakeClock } from '@scs/proto/testing/fake-clock.ts';
import { ApiError } from '../../kube/errors.ts';
import type { Occurrence } from '../../kube/events.ts';
import type { ResultMap } from './result-files.ts';
import { TaskReconciler, type TaskReconcilerOptions } from './task-reconciler.ts';

const scene = () => {
  const world = World.ready();
  const { uid, name, namespace } = world.runTo(world.submit(aTask()), 'awaiting_settlement');
  const clock = fakeClock(world.time);
  const server = { map: undefined as ResultMap | undefined, writes: 0, meanwhile: (): void => undefined };
  const store = (map: ResultMap): ResultMap =>
    (server.map = { ...map, metadata: { ...map.metadata, resourceVersion: String(++server.writes) } });
  const cluster = {
    get: async () => {
      const found = server.map;
      server.meanwhile();
      return found;
    },
    create: async (map: ResultMap) => (server.map ? Promise.reject(new ApiError('AlreadyExists', 409, 'taken')) : store(map)),
    replace: async (map: ResultMap) =>
      map.metadata.resourceVersion === server.map?.metadata.resourceVersion
        ? store(map)
        : Promise.reject(new ApiError('Conflict', 409, 'stale')),
    applyStatus: async (object: object) => object,
  };
  const events: Occurrence[] = [];
  const parts: Record<keyof TaskReconcilerOptions, unknown> = {
    cluster,
    log: { state: () => world.state, leaf: () => undefined, isPrimary: () => true },
    tasks: () => ({ byUid: () => ({ metadata: { uid, name, namespace } }) }),
    blobs: { find: async () => utf8('sealed') },
    blockAt: async (height: bigint) => world.blocks.find((block) => block.height === height),
    events: { record: (event: Occurrence) => events.push(event) },
    genesis: world.genesisDigest,
    committee: committeeOf(world.genesis),
    policy: () => world.genesis.policy,
    clock,
    notAdmitting: () => undefined,
  };
  const reconciler = new TaskReconciler(parts as TaskReconcilerOptions);
  const look = (afterMs = 60_000) => {
    clock.advance(afterMs);
    return reconciler.reconcile(uid);
  };
  return { server, store, events, look };
};

test('N6: a result is written once, and again when it was altered or deleted; labels that others gave it stay', async () => {
  const { server, store, look } = scene();
  await look();
  await look();
  expect(server.writes).toBe(1);
  const { data, metadata } = server.map!;
  store({ ...server.map!, metadata: { ...metadata, labels: { ...metadata.labels, team: 'coffee' } }, data: { ...data, extra: 'x' } });
  await look();
  expect([server.map?.data, server.map?.metadata.labels?.['team']]).toEqual([data, 'coffee']);
  server.map = undefined;
  await look();
  expect(server.map).toMatchObject({ data });
});

test('a ConfigMap that somebody makes under the name of a result, just after it was looked for, stays theirs', async () => {
  const { server, store, events, look } = scene();
  server.meanwhile = () => void (server.map ?? store({ metadata: { name: 'theirs' }, data: { own: 'words' } }));
  const again = await look();
  await look(again!.requeueAfterMs);
  expect(server.map?.data).toEqual({ own: 'words' });
  expect(events.map(({ reason }) => reason)).toContain('ResultNameTaken');
});
