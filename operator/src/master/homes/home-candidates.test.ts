/** N11, N12: the admissions and cancellations that a home's master brings, since no other master checks them. */
import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { NEWEST_PROTOCOL } from '@scs/protocol/core';
import { taggedTaskId } from '@scs/protocol/task';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { admissionAt, anOpenWorld, objectUidFor, withHomes } from '@scs/protocol/testing/governance/homes.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { CandidateCollector } from '../candidate-collector.ts';
import type { TaskObject } from '../task-objects.ts';

const genesis = withHomes(aGenesis({ protocolVersion: NEWEST_PROTOCOL }));
const NORTH = { namespace: 'north', user: '' };

/** The master serves the namespace north. `objects` is its cluster, by task ID. */
const aMaster = () => {
  const world = anOpenWorld(genesis);
  const clock = fakeClock(world.time);
  const objects = new Map<string, TaskObject>();
  const forgotten = new Set<TaskObject>();
  const collector = new CandidateCollector({
    maxEscrowAgeMs: () => Infinity,
    state: () => world.state,
    tasks: () => ({
      byUid: (id) => objects.get(id),
      read: async (_, name) => objects.values().find(({ metadata }) => metadata.name === name),
    }),
    reader: () => undefined,
    mayAdmit: () => true,
    roomIn: () => 100,
    mayBeForgotten: (object) => forgotten.has(object),
    home: { idOf: taggedTaskId, serves: (namespace) => namespace === 'north' },
    wake: () => {},
    clock,
    logger: silent,
  });
  const create = () => {
    const task = aTask();
    const admission = admissionAt(world, 0, task);
    const { uid, namespace, name, spec } = admission;
    const object = { metadata: { uid: objectUidFor(task), namespace, name }, spec };
    objects.set(uid, object);
    collector.changed({ type: 'added', object });
    return { uid, object, admission };
  };
  const due = (): string[] =>
    collector.take(world.state, clock.now()).map((command) => `${command.type} ${'uid' in command && command.uid}`);
  return { world, clock, objects, forgotten, collector, create, due };
};

test('a Task is brought under its tagged ID, unless it is gone or was forgotten meanwhile', () => {
  const { create, objects, forgotten, due, collector } = aMaster();
  const [kept, gone, old] = [create(), create(), create()];
  objects.delete(gone.uid);
  forgotten.add(old.object);
  expect([due(), collector.waiting()]).toEqual([[`task.admit ${kept.uid}`], 1]);
});

test("Tasks wait for their namespace's units, and that wait is no fault", () => {
  const { world, clock, create, due, collector } = aMaster();
  world.state = world.state.put('index', 'rate/task.admit/north', [String(world.time + 254 * 30_000)]);
  const brought = [create(), create(), create()].map(({ uid }) => `task.admit ${uid}`);
  clock.advance(5_000);
  expect(due()).toEqual(brought.slice(0, 2));
  expect([collector.whyQueued(NORTH)?.reason, collector.longestWaitMs()]).toEqual(['HomeRateLimited', 0]);
  clock.advance(25_000);
  expect([due(), collector.whyQueued(NORTH)]).toEqual([brought, undefined]);
});

test("a peer's word that a vouched Task is decided only delays it", () => {
  const { clock, create, due, collector } = aMaster();
  const { uid, admission } = create();
  collector.refused(admission, 'AlreadyDecided', '');
  expect(due()).toEqual([]);
  clock.advance(2_000);
  expect(due()).toEqual([`task.admit ${uid}`]);
});

test('a master cancels the deleted and the replaced Tasks of its own home alone', async () => {
  const { world, objects, create, due, collector } = aMaster();
  const [kept, deleted, replaced] = [create(), create(), create()];
  world.block(kept.admission, deleted.admission, replaced.admission);
  const foreign = { ...world.task(deleted.uid), uid: 'foreign', namespace: 'south' };
  world.state = world.state.put('task', foreign.uid, foreign);
  objects.delete(deleted.uid);
  objects.set(replaced.uid, { metadata: { ...replaced.object.metadata, uid: 'another' } });
  for (const { uid } of [kept, deleted, replaced, foreign]) await collector.checkGone(uid);
  expect(due()).toEqual([`task.cancel ${deleted.uid}`, `task.cancel ${replaced.uid}`]);
});

test('a Task that was deleted while its voucher was under way is cancelled', async () => {
  const { world, objects, create, due, collector } = aMaster();
  const { uid, admission } = create();
  objects.delete(uid);
  world.block(admission);
  collector.decided([admission]);
  await setImmediate();
  expect(due()).toEqual([`task.cancel ${uid}`]);
});
