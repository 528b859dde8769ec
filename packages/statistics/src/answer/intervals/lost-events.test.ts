import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { total } from '../../numbers/total.ts';
import type { PrintableMeasure, PrintableSum } from '../printable.ts';
import type { AggregateAnswer } from '../sums.ts';
import { aHistogram, aMeasure, anAggregate, anAnswer, asEstimated, aSum, noised } from '../testing/made-up.ts';
import { shiftsByLostEvents } from './lost-events.ts';
import { NOT_NEGATIVE } from './possible.ts';

type Effect = 'none' | 'fewerRows' | undefined;

/** The first sum counts people, and 50 of 1,000 have lost events. */
const shiftsOf = (
  measure: PrintableMeasure,
  sum: PrintableSum,
  effect: Effect,
  answer: Partial<AggregateAnswer> = {},
): number[] => {
  const aggregate = anAggregate([aSum('people'), sum], [measure], {
    clipped: { partials: [], ...(effect && { effect }) },
  });
  const released = anAnswer([noised([1000]), noised([3000])], { clipped: noised([50]), ...answer });
  return shiftsByLostEvents(asEstimated(aggregate, released), measure, 0);
};

const PEOPLE = aMeasure('count', [0]);
const ROWS = aMeasure('count', [1]);
const TEN_ROWS = aSum('count', { limit: 10 });
const OPEN = [-Infinity, Infinity];

test.each<[string, PrintableMeasure, PrintableSum, Effect, Partial<AggregateAnswer>, number[]]>([
  ['people', PEOPLE, TEN_ROWS, undefined, {}, [-50, 50]],
  ['people who only lose rows', PEOPLE, TEN_ROWS, 'fewerRows', {}, [50]],
  ['people whom noise hides', PEOPLE, TEN_ROWS, 'fewerRows', { clipped: noised([-20], 100) }, [196]],
  ['people of whom surely few lost events', PEOPLE, TEN_ROWS, undefined, { clipped: noised([0], 5) }, []],
  ['rows within a limit', ROWS, TEN_ROWS, 'fewerRows', {}, [500]],
  ['rows without a limit', ROWS, aSum('count'), 'fewerRows', {}, [Infinity]],
  ['rows beyond their limit', ROWS, TEN_ROWS, 'none', {}, OPEN],
  ['rows up to a bound', ROWS, aSum('count'), 'fewerRows', { staysClipped: true, bounds: [1, 3] }, [150]],
  [
    'an amount of both signs',
    aMeasure('sum', [1], { divisor: 100 }),
    aSum('sum', { limit: 10 }),
    undefined,
    {},
    [-10, 10],
  ],
  ['a variance', aMeasure('variance', [0, 1]), TEN_ROWS, 'fewerRows', {}, OPEN],
  [
    'a mean that may lose all its people',
    aMeasure('mean', [0, 1]),
    TEN_ROWS,
    undefined,
    { clipped: noised([1000]) },
    OPEN,
  ],
])('lost events move a measure of %s', (_, measure, sum, effect, answer, shifts) =>
  expect(shiftsOf(measure, sum, effect, answer)).toEqual(shifts),
);

test('a declaration of the heaviest people bounds a sum that has no other limit', () => {
  const answer = { clipped: noised([10]), histograms: [null, aHistogram({ 2: 500, 4: 500 }, 1)] };
  // Ten people are the heaviest 1 %, so the others hold at least 80 %.
  expect(shiftsOf(ROWS, aSum('count', { heaviest: 20 }), 'fewerRows', answer)).toEqual([expect.closeTo(750, -2)]);
});

test('the truth lies within the shifts, whatever the people who lost events had', async () => {
  const LIMIT = 5;
  const part = fc.option(fc.integer({ min: -LIMIT, max: LIMIT }), { freq: 4 });
  const cut = fc.array(fc.record({ kept: part, whole: part }), { minLength: 1, maxLength: 8 });
  const property = fc.property(fc.array(part, { maxLength: 30 }), cut, (others, people) => {
    const sumsOf = (side: 'kept' | 'whole'): [count: number, sum: number] => {
      const values = [...others, ...people.map((one) => one[side])].filter((value) => value !== null);
      return [values.length, total(values)];
    };
    const [kept, whole] = [sumsOf('kept'), sumsOf('whole')];
    fc.pre(kept[0] > 0 && whole[0] > 0);
    const answer = { sums: kept.map((value) => noised([value])), clipped: noised([people.length]) };
    const measures = [
      [aMeasure('count', [0], { possible: NOT_NEGATIVE }), whole[0] - kept[0]],
      [aMeasure('sum', [1]), whole[1] - kept[1]],
      [aMeasure('mean', [0, 1]), whole[1] / whole[0] - kept[1] / kept[0]],
    ] as const;
    for (const [measure, error] of measures) {
      const shifts = shiftsOf(measure, aSum('sum', { limit: LIMIT }), undefined, answer);
      expect(error).toBeGreaterThanOrEqual(Math.min(...shifts) - 1e-9);
      expect(error).toBeLessThanOrEqual(Math.max(...shifts) + 1e-9);
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 200 });
});
