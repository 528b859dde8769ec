import { expect, test } from 'vitest';
import { explainsMiss } from './misses.ts';

test.each([
  [30, 18, true],
  [30, 31, false],
  [5, 12, true],
  [5, 4, false],
])('whether clipping %i to %i explains the interval from 10 to 20: %s', (truth, clipped, explains) =>
  expect(explainsMiss({ low: 10, high: 20 }, truth, clipped)).toBe(explains),
);
