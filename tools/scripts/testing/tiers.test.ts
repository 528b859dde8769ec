import { expect, test } from 'vitest';
import { tiersOf } from './tiers.ts';
import { updated } from './times.ts';

const SECONDS = { a: 5, b: 1, c: 2, d: 2, 'contracts/e': 100 };

test.each([
  [0, ['a', 'b', 'c', 'd']],
  [1, ['a', 'c', 'd']],
  [4, ['a', 'd']],
  [5, ['a']],
  [10, []],
])('with %d seconds for the cheapest files, %j are slow, and never a named or a new one', (budget, slow) => {
  const files = ['new', ...Object.keys(SECONDS)];
  const fast = files.filter((file) => !(slow as string[]).includes(file));
  expect(tiersOf(files, SECONDS, budget)).toEqual({ fast, slow });
});

test('a measurement replaces the recorded time at its length, and a file that is gone loses its time', () => {
  const recorded = { short: { a: 1, b: 2, gone: 3 }, long: { a: 10 } };
  const measured = { short: { a: 4, c: 5 }, long: { b: 6 } };
  expect(updated(recorded, measured, { short: ['c', 'b', 'a', 'new'], long: ['a'] })).toEqual({
    short: { a: 4, b: 2, c: 5 },
    long: { a: 10 },
  });
});
