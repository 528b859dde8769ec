import { expect, test } from 'vitest';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { lineAt } from './warm-line.ts';

const world = World.ready();
const records = ['first', 'second', 'third'].map((name) => {
  const uid = world.submit(aTask().named(name).epsilon('0.1'));
  world.answer(uid);
  return world.task(uid);
});

test('every Vault has the same line, in whichever order its agent heard of the tasks', () => {
  const line = lineAt(records, { vault: 'alder/shoppers' });
  expect(line).toHaveLength(3);
  expect(lineAt(records.toReversed(), { vault: 'birch/shoppers' })).toEqual(line);
  expect(lineAt(records, { vault: 'alder/other' })).toEqual([]);
});

test('a task waits for the aggregator of one enterprise', () => {
  const lines = ['alder', 'birch', 'cedar'].flatMap((name) => lineAt(records, { enterprise: world.address(name) }));
  expect(lines.map(({ task }) => task).toSorted()).toEqual(records.map(({ uid }) => uid).toSorted());
});
