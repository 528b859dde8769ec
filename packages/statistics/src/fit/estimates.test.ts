import { expect, test } from 'vitest';
import { noisedCount } from './estimates.ts';

test.each([
  [300, { value: 300, low: 104, high: 496 }],
  [50, { value: 50, low: 0, high: 246 }],
  [-250, { value: 0, low: 0, high: 196 }],
])('a count of %i, under noise of 100, is shown as %o', (noised, shown) => {
  expect(noisedCount(noised, 100)).toEqual(shown);
});
