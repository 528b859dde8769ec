import { expect, test } from 'vitest';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { assignPlaces, loadOf, type TaskLoad } from './warm-places.ts';

/** A task's name begins with the letter of its load. */
const LOADS: Readonly<Record<string, TaskLoad>> = { n: 'none', s: 'short', l: 'long' };

test.each`
  what                                             | line                  | pods                      | assigned
  ${'two short tasks at a time'}                   | ${['s1', 's2', 's3']} | ${[['n0']]}               | ${{ s1: 0, s2: 0 }}
  ${'no more than it has places'}                  | ${['s1', 's2']}       | ${[['n0', 'n1']]}         | ${{ s1: 0 }}
  ${'they spread over the pods'}                   | ${['s1', 's2', 's3']} | ${[['s0'], []]}           | ${{ s1: 1, s2: 0, s3: 1 }}
  ${'nobody waits in a pod behind a long task'}    | ${['l1', 's2']}       | ${[[]]}                   | ${{ l1: 0 }}
  ${'a long task is not passed'}                   | ${['l1', 's2']}       | ${[['s0']]}               | ${{}}
  ${'tasks that only wait for blocks hinder none'} | ${['l1']}             | ${[['s0'], ['n0', 'n1']]} | ${{ l1: 1 }}
`('$what', ({ line, pods, assigned }: { line: string[]; pods: string[][]; assigned: object }) => {
  const places = pods.map((tasks, pod) => ({ pod, places: 3, tasks }));
  expect(Object.fromEntries(assignPlaces(line, places, (task) => LOADS[task[0]!]!))).toEqual(assigned);
});

test('B4: the load follows from the size band, and ends with the release', () => {
  const world = World.ready();
  const uid = world.submit(aTask());
  world.answer(uid);
  const record = world.task(uid);
  const vault = 'alder/shoppers';
  const { policy } = world.genesis;
  const large = { ...record, parts: record.parts.map((part) => ({ ...part, sizeBand: 3 })) };
  expect([loadOf(record, vault, policy), loadOf(large, vault, policy)]).toEqual(['short', 'long']);
  expect(loadOf(large, undefined, policy)).toBe('none');
  world.ready(uid);
  world.release(uid);
  expect(loadOf(world.task(uid), vault, policy)).toBe('none');
});
