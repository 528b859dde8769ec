import { expect, test } from 'vitest';
import { intervalOfDraws, type Interval } from '../../numbers/gaussian.ts';
import { about } from '../../testing/about.ts';
import type { PrintableSum } from '../printable.ts';
import { aHistogram, anAggregate, anAnswer, asEstimated, aSum, noised, someLosses } from '../testing/made-up.ts';
import { withHiddenPeople } from './hidden-people.ts';

// 3000 people have the typical norm of bin 10. Noise hides 30 more, who are the heaviest 1 %.
const KEPT = 3000 * 2 ** 4.75;
const HISTOGRAM = aHistogram({ 10: 3000 }, 10);
const losses = someLosses(KEPT, () => 0);

const widened = (sum: PrintableSum, cells = [KEPT], leastShare = 0) =>
  withHiddenPeople(
    asEstimated(anAggregate([sum]), anAnswer([noised(cells)], { bounds: [32], histograms: [HISTOGRAM] }), {
      0: { losses },
    }),
    0,
    leastShare,
  );

test.each<[string, PrintableSum, number, number]>([
  ['a sum', aSum('sum', { heaviest: 50 }), KEPT, 1.98],
  ['a negative sum', aSum('sum', { heaviest: 50 }), -KEPT, 1.98],
  ['a count', aSum('count', { heaviest: 20 }), KEPT, 1.24],
  ["a sum under a person's limit", aSum('sum', { heaviest: 50, limit: 570 }), KEPT, 1.2],
])('the interval and the draws of %s reach as far as declared', (_, sum, cell, times) => {
  const { value, interval, draws, allowance } = widened(sum, [cell]);
  const reach = ({ low, high }: Interval) => [low / cell, high / cell].toSorted((a, b) => a - b);
  expect([value(0), allowance]).toEqual([cell, 'checked']);
  expect([reach(interval(0)), reach(intervalOfDraws(draws(0)))]).toEqual(
    about(
      [
        [1, times],
        [1, times],
      ],
      1,
    ),
  );
});

test.each([
  ['all of the people who likely exist', 50, 0.98],
  ['its part of the room that rounding leaves', 8, 0.007],
])('a small cell allows for %s', (_, heaviest, ofTable) => {
  const { value, interval } = widened(aSum('sum', { heaviest }), [0.1 * KEPT, 0.9 * KEPT]);
  expect((interval(0).high - value(0)) / KEPT / ofTable).toBeCloseTo(1, 0.5);
});

test('an undeclared sum is marked, and still allows for newcomers', () => {
  const { interval, allowance } = widened(aSum('sum'), [KEPT], 0.3);
  expect([allowance, interval(0).high / KEPT]).toEqual(about(['unchecked', 1.3], 2));
});

test.each([
  ['squares', aSum('sum', { scale: 'square', heaviest: 50 })],
  ['people', aSum('people', { maxNorm: Infinity, heaviest: 50 })],
  ['bins', aSum('histogram', { heaviest: 50 })],
])('a declaration does not widen %s', (_, sum) => expect(widened(sum).interval(0)).toEqual({ low: KEPT, high: KEPT }));

test.each([
  ['its own declaration', { heaviest: 30, most: 100 }, 1.41],
  ["its rows' highest value", { heaviest: 80, most: 4 }, 1.48],
  ['that value alone', { heaviest: undefined, most: 20 }, 3.4],
])('a sum under the bound of its rows is limited by %s', (_, { heaviest, most }, times) => {
  const sums = [aSum('count', { heaviest: 20 }), aSum('sum', { heaviest, perRow: { count: 0, most } })];
  const answer = anAnswer([noised([KEPT]), noised([2 * KEPT])], { bounds: [32, 32 * most], histograms: [HISTOGRAM] });
  const estimated = asEstimated(anAggregate(sums), answer, { 0: { losses }, 1: { losses } });
  expect(withHiddenPeople(estimated, 1).interval(0).high / (2 * KEPT)).toBeCloseTo(times, 1);
});
