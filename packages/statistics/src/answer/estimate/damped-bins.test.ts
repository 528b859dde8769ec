import { expect, test } from 'vitest';
import { about } from '../../testing/about.ts';
import { binWeights } from './damped-bins.ts';

const peak = (length: number, at: number, people: number) =>
  Array.from({ length }, (_, bin) => (bin === at ? people : 0));
const weightOf = (deviations: number) => deviations ** 4 / (16 + deviations ** 4);

test.each([
  [8, 10],
  [20, 0],
])('%i bins under a noise of %i are not damped', (length, deviation) => {
  expect(new Set(binWeights(peak(length, 0, 5), deviation))).toEqual(new Set([1]));
});

test('a peak lifts its neighbours by triangular weights', () => {
  // The weights 1, 2, 3, 2, 1 have the norm sqrt(19), and those up to 5 have sqrt(85).
  const side = [5 / Math.sqrt(19), 7.5 / Math.sqrt(85), 5 / Math.sqrt(85), 2.5 / Math.sqrt(85), 0].map(weightOf);
  expect(binWeights(peak(40, 20, 25), 10).slice(15, 26)).toEqual(about([...side.toReversed(), 0.5, ...side], 6));
});

test.each([
  [11, false],
  [12, true],
  [28, true],
  [29, false],
])('beside the clear bin 20, a faint bin %i counts: %s', (bin, counts) => {
  expect(binWeights(peak(40, 20, 46).with(bin, 25), 10)[bin]).toBe(counts ? 0.5 : 0);
  expect(binWeights(peak(40, 20, 45).with(bin, 25), 10)[bin]).toBe(0.5);
});
