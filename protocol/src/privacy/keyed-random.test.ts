import { expect, test, vi } from 'vitest';
import { checkKey, isBelow, memoizeByName, thresholdBytes, thresholdOf } from './keyed-random.ts';

test.each([
  ['one half', 1n << 511n, 1n << 511n, 1n << 383n],
  ['just below a step', (6n << 128n) - 1n, 6n << 128n, 5n],
  ['around zero', -1n, 1n, 0n],
  ['known to half a step', 0n, 1n << 127n, 0n],
])('B7: the threshold of a probability that is %s', (_, low, high, threshold) =>
  expect(thresholdOf({ low, high })).toBe(threshold),
);

test('B7: a probability that is less exact gives no threshold', () =>
  expect(() => thresholdOf({ low: 0n, high: (1n << 127n) + 1n })).toThrow(/too wide/));

test.each([
  ['1 less', 255n, 1],
  ['equal', 256n, 0],
  ['1 more', 257n, 0],
  ['more in its first byte', 1n << 376n, 0],
])('B7: a draw that is %s is compared in all 384 bits', (_, draw, below) => {
  const stream = Buffer.from(`ffff${(draw + 1n).toString(16).padStart(96, '0')}ff`, 'hex');
  expect(isBelow(stream, 2, thresholdBytes(257n))).toBe(below);
});

test.each([
  [31, 0, /32 bytes/],
  [33, 0, /32 bytes/],
  [32, -1, /index/],
  [32, 0.5, /index/],
  [32, 2 ** 53, /index/],
])('B6: a seed of %i bytes with the index %d is refused', (bytes, index, message) =>
  expect(() => checkKey(new Uint8Array(bytes), index)).toThrow(message),
);

test.each([
  [64, 64],
  [65, 66],
])('the first of %i tables is asked for again, and %i are made in all', (tables, made) => {
  const make = vi.fn<(name: string) => number>(Number);
  const tableOf = memoizeByName(make);
  for (let name = 0; name < tables; name++) tableOf(String(name));
  expect(tableOf('0')).toBe(0);
  expect(make).toHaveBeenCalledTimes(made);
});
