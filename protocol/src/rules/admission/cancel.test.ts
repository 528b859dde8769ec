/** T4: the deletion of a Task, at each of its stages. */
import { expect, test } from 'vitest';
import { vaultNames } from '../../testing/genesis.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';

type Step = (world: World, uid: string) => void;
const releasedBy =
  (count: number): Step =>
  (world, uid) => {
    world.followUp();
    world.answer(uid);
    world.ready(uid);
    world.release(uid, vaultNames.slice(0, count));
  };
const CANCELLED = { state: 'rejected', rejection: { code: 'Cancelled' } };

test.each<[string, Step, object]>([
  ['its admission', () => undefined, { ...CANCELLED, locked: 0n }],
  ['its resolution', (world) => world.followUp(), { ...CANCELLED, locked: 0n }],
  ['one release', releasedBy(1), CANCELLED],
  ['two releases', releasedBy(2), { state: 'dispatched', survivors: ['alder/shoppers', 'birch/shoppers'] }],
])('a task with a quorum of two is cancelled once after %s', (_, advance, outcome) => {
  const world = World.ready();
  const task = aTask().quorum(2).signed(world.genesis);
  const cancel = { type: 'task.cancel', uid: task.uid } as const;
  expect(world.faultOf(cancel)).toBe('TaskUnknown');
  world.block(task);
  advance(world, task.uid);
  expect(world.propose(cancel, cancel)).toEqual(['AlreadyDecided']);
  expect(world.task(task.uid)).toMatchObject({ ...outcome, cancelRequested: true });
});

test('a task whose outputs are fixed only notes the request', () => {
  const world = World.ready();
  const uid = world.submit(aTask());
  releasedBy(3)(world, uid);
  const before = world.task(uid);
  world.time += 1_000;
  world.block({ type: 'task.cancel', uid });
  expect(world.task(uid)).toEqual({ ...before, cancelRequested: true });
});

test("a task that has ended can't be cancelled", () => {
  const world = new World();
  expect(world.faultOf({ type: 'task.cancel', uid: world.submit(aTask()) })).toBe('AlreadyDecided');
});
