import { expect, test } from 'vitest';
import { tiersOf } from './tiers.ts';
import { LEAST_COMPARED, speedOf, updated } from './times.ts';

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
  expect(updated(recorded, measured, 1, { short: ['c', 'b', 'a', 'new'], long: ['a'] })).toEqual({
    short: { a: 4, b: 2, c: 5 },
    long: { a: 10 },
  });
});

test.each([0.25, 1, 2])('a machine of speed %d records the same times, also of a changed and a new file', (speed) => {
  const steady = Object.fromEntries(Array.from({ length: LEAST_COMPARED }, (_, index) => [`f${index}`, index + 1]));
  const truth = { short: { ...steady, changed: 40, new: 6 }, long: { f0: 300 } };
  const here = (seconds: Record<string, number>) =>
    Object.fromEntries(Object.entries(seconds).map(([file, one]) => [file, one / speed]));
  const recorded = { short: { ...steady, changed: 4 }, long: {} };
  const measured = { short: here(truth.short), long: here(truth.long) };
  const files = { short: Object.keys(truth.short), long: ['f0'] };
  expect(updated(recorded, measured, speedOf(recorded, measured)!, files)).toEqual(truth);
});

test("one file's measurement does not tell the machine's speed", () => {
  expect(speedOf({ short: { a: 1 }, long: {} }, { short: { a: 4 }, long: {} })).toBeUndefined();
});
