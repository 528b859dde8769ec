import { expect, test } from 'vitest';
import { State } from '@scs/protocol/log';
import { roundName } from '@scs/protocol/task';
import { threeHomes } from '@scs/protocol/testing/governance/homes.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { deletedHere, ForeignTasks, ownersOf, type HomePeer, type TaskName } from './foreign-tasks.ts';

const state = new State().put('homes', '', threeHomes);
const south = { uid: 'aa', namespace: 'south', name: 'one' };
const west = { uid: 'bb', namespace: 'west', name: 'two' };

test("N11: neither a home's silence nor another home's word deletes a Task", async () => {
  const peers: HomePeer[] = [
    { index: 1, deletedTasks: () => Promise.reject(new Error('no answer')) },
    { index: 2, deletedTasks: async () => ['aa', 'bb'] },
  ];
  expect([...(await new ForeignTasks(() => state, peers, fakeClock(0)).deleted([south, west]))]).toEqual(['bb']);
});

test.each([
  ['gone', undefined, ['aa']],
  ['made again', { metadata: { ...south, uid: 'cc' } }, ['aa']],
  ['missing only from the cache', { metadata: south }, []],
])('N11: a home answers for its own namespace alone, about a Task that is %s', async (_, found, deleted) => {
  const objects = { byUid: () => undefined, read: async () => found };
  const own = { objects, isServed: (namespace: string) => namespace === 'south', clock: fakeClock(0) };
  expect(await deletedHere(own, [south, west])).toEqual(deleted);
});

const many = (count: number): TaskName[] => Array.from({ length: count }, (_, i) => ({ ...south, uid: `${i}` }));

test.each([
  ['a Task that it has cached', 0, 1, south, 0],
  ['1,000 Tasks in one call', 0, 1_001, undefined, 1_000],
  ['those that it reads in two seconds', 1_000, 5, undefined, 3],
])('N11: a home answers for %s', async (_, readMs, asked, metadata, deleted) => {
  const clock = fakeClock(0);
  const read = async (): Promise<undefined> => {
    clock.advance(readMs);
  };
  const objects = { byUid: () => metadata && { metadata }, read };
  expect(await deletedHere({ objects, isServed: () => true, clock }, many(asked))).toHaveLength(deleted);
});

test('N11: a home is asked in parts, and not for 30 seconds after it has failed', async () => {
  const clock = fakeClock(0);
  const calls: number[] = [];
  const deletedTasks = async (tasks: readonly TaskName[]): Promise<string[]> => {
    if (calls.push(tasks.length) === 2) throw new Error('no answer');
    return [tasks[0]!.uid];
  };
  const foreign = new ForeignTasks(() => state, [{ index: 1, deletedTasks }], clock);
  const deletedAfter = async (ms: number, count: number): Promise<string[]> => {
    clock.advance(ms);
    return [...(await foreign.deleted([...many(count), west, { ...west, namespace: 'unlisted' }]))];
  };
  expect(await deletedAfter(50_000, 2_001)).toEqual(['0']);
  expect(await deletedAfter(29_999, 1)).toEqual([]);
  expect(await deletedAfter(1, 1_001)).toEqual(['0', '1000']);
  expect(await deletedAfter(0, 1_000)).toEqual(['0']);
  expect(calls).toEqual([1_000, 1_000, 1_000, 1, 1_000]);
  expect(await new ForeignTasks(() => new State(), [{ index: 1, deletedTasks }], clock).deleted([south])).toEqual(
    new Set(),
  );
});

test("T8: a round's result belongs to its training too", () => {
  const world = World.ready();
  const record = { ...world.task(world.submit(aTask())), ...south };
  expect(ownersOf(record)).toEqual([south]);
  const round = { ...south, uid: 'cc', name: roundName('one', 2) };
  expect(ownersOf({ ...record, ...round, spec: { ...record.spec, round: { of: 'aa', number: 2 } } })).toEqual([
    round,
    south,
  ]);
});
