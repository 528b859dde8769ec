import { expect, test } from 'vitest';
import { intervalOfDraws, type Interval } from '../../numbers/gaussian.ts';
import { total } from '../../numbers/total.ts';
import { about } from '../../testing/about.ts';
import type { NormHistogram } from '../clipping/histogram.ts';
import { noisedSum } from '../clipping/restored-sum.ts';
import { populationOf } from '../clipping/tail.ts';
import type { PrintableMeasure, PrintableSum } from '../printable.ts';
import type { AggregateAnswer, EstimatedSum } from '../sums.ts';
import {
  aHistogram,
  aMeasure,
  anAggregate,
  anAnswer,
  asEstimated,
  aSum,
  meanOf,
  noised,
  someLosses,
} from '../testing/made-up.ts';
import { withHiddenPeople } from './hidden-people.ts';
import { plusOrMinus } from './possible.ts';

// 1000 people have the typical norm of bin 10, and the bound is its edge. A minority of 50 lies
// 30.6 people from the fitted histogram, so it is ruled out under a noise of 23.5, or else of 13.3.
const MEAN = 2 ** 4.75;
const KEPT = 1000 * MEAN;
const losses = someLosses(KEPT, () => 0);
const UNDER = { 10: aHistogram({ 10: 1000 }, 10), 20: aHistogram({ 10: 1000 }, 20), 30: aHistogram({ 10: 1000 }, 30) };
const shareAt = (norm: number) => (50 * (norm - 32)) / KEPT;

interface Change {
  readonly sum?: PrintableSum;
  readonly histogram?: NormHistogram;
  readonly answer?: Partial<AggregateAnswer>;
  readonly measures?: PrintableMeasure[];
  readonly facts?: Partial<EstimatedSum>;
  readonly cells?: number[];
}
const widenedSum = ({ sum = aSum('sum'), histogram = UNDER[30], answer, measures, facts, cells = [KEPT] }: Change) =>
  withHiddenPeople(
    asEstimated(
      anAggregate([sum], measures),
      anAnswer([noised(cells)], { bounds: [32], histograms: [histogram], ...answer }),
      { 0: { losses, ...facts } },
    ),
    0,
  );

test.each<[string, Change, number]>([
  ['large values', {}, 36 * MEAN],
  ['negative values', { cells: [-KEPT] }, 36 * MEAN],
  ['many rows', { sum: aSum('count') }, 36 * MEAN],
  ['many rows of large values', { measures: [aMeasure('sum', [0])] }, 108 * MEAN],
  ["a row's limit", { sum: aSum('sum', { rowLimit: 200 }) }, 200],
  ["a person's limit", { sum: aSum('sum', { limit: 100 }) }, 100],
  [
    'a known range',
    { sum: aSum('sum', { maxNorm: 1e4 }), histogram: UNDER[20], measures: [aMeasure('sum', [0])] },
    36 * MEAN,
  ],
  [
    'a count of clipped people that has room',
    { sum: aSum('sum', { rowLimit: 200 }), answer: { scaledDown: noised([50], 20) } },
    200,
  ],
  ['bins that stand out', { histogram: aHistogram({ 10: 1000, 25: 10, 26: 32, 27: 10 }, 10) }, 2 ** 13],
])('the interval and its draws allow for a minority with %s', (_, change, norm) => {
  const { value, interval, draws, mayHideOutliers } = widenedSum(change);
  const reach = ({ low, high }: Interval) =>
    [low, high].map((end) => (end / value(0) - 1) / shareAt(norm)).toSorted((a, b) => a - b);
  expect([mayHideOutliers, reach(interval(0)), reach(intervalOfDraws(draws(0)))]).toEqual(
    about([true, [0, 1], [0, 1]], 1),
  );
  expect(draws(0).filter((draw) => draw === value(0)).length).toBeGreaterThan(180);
});

test.each<[string, Change]>([
  ['less noise', { histogram: UNDER[20] }],
  ['little noise in a known range', { histogram: UNDER[10], sum: aSum('sum', { maxNorm: 1e4 }) }],
  ['nobody who was clipped', { answer: { scaledDown: noised([0], 10) } }],
  ['no histogram', { answer: { histograms: undefined } }],
  ['squares', { sum: aSum('sum', { scale: 'square' }) }],
  ['people', { sum: aSum('people', { maxNorm: Infinity }) }],
  ['bins', { sum: aSum('histogram') }],
  ['a limited count', { sum: aSum('count', { maxNorm: 1e4 }) }],
  ['a tail that reaches further', { facts: { losses: someLosses(KEPT, (rank) => (rank > 190 ? 2 * KEPT : 0)) } }],
])('with %s, no minority widens it', (_, change) => {
  const { interval, mayHideOutliers } = widenedSum(change);
  expect([interval(0), mayHideOutliers]).toEqual([plusOrMinus(KEPT, 0), false]);
});

test('a tail that follows a power law of index 1.1 may go on below the noise', () => {
  const bins = Array.from({ length: 30 }, (_, i) => ({
    bin: 10 + i,
    people: 1e5 * 2 ** (-0.55 * i),
    norm: MEAN * 2 ** (i / 2),
  }));
  const histogram = aHistogram(Object.fromEntries(bins.map(({ bin, people }) => [bin, people])), 200);
  const { smooth } = populationOf(histogram, aSum('sum'));
  // Bin 21 is the last with six deviations of people. The law starts at its fitted count.
  const fitted = (bin: number) => meanOf(smooth.map(({ counts }) => counts[bin] ?? 0));
  const unfitted = bins
    .filter(({ bin }) => bin > 21)
    .map(({ bin, norm }) => (fitted(21) * 2 ** (-0.55 * (bin - 21)) - fitted(bin)) * (norm - 32));
  expect((widenedSum({ histogram }).interval(0).high - KEPT) / total(unfitted)).toBeCloseTo(1, 6);
});

test.each<[Partial<PrintableSum>, number]>([
  [{}, 3],
  [{ scale: 'square' }, 9],
  [{ rowLimit: 10 }, 2],
  [{ rowLimit: 4 }, 1],
])('a sum of 5 a row with %o may lose %i times the share of its rows', (change, times) => {
  const estimated = asEstimated(
    anAggregate([aSum('people'), aSum('sum', change), aSum('count')], [], { factors: [0, 0, 0] }),
    anAnswer([noised([1000]), noised([5 * KEPT]), noised([KEPT])], {
      bounds: [1, 160, 32],
      histograms: [null, null, UNDER[30]],
    }),
    { 1: { losses }, 2: { losses } },
  );
  const [ofSum, ofRows] = [1, 2]
    .map((index) => withHiddenPeople(estimated, index))
    .map(({ value, interval }) => interval(0).high / value(0) - 1);
  expect(ofSum! / ofRows!).toBeCloseTo(times, 9);
});

test('a small cell may have an even part of the loss', () => {
  // Half of the loss is 50, of which 10 are added back.
  const facts = {
    ...noisedSum(noised([990, 110]), 1),
    interval: () => ({ low: 80, high: 145 }),
    losses: someLosses(1000, () => 100),
  };
  const { interval, draws } = widenedSum({ cells: [900, 100], answer: { histograms: [] }, facts });
  expect([interval(1), intervalOfDraws(draws(1))]).toEqual(
    about([
      { low: 80, high: 110 + Math.hypot(40, 30) },
      { low: 110, high: 150 },
    ]),
  );
});

test('centred squares lose the minority of their values', () => {
  const sum = aSum('sum', { rowLimit: 200 });
  const plain = { sum, released: noised([KEPT]), bound: 32, range: { low: 8, high: 32 } };
  const estimated = asEstimated(
    anAggregate([sum, sum]),
    anAnswer([noised([0]), noised([0])], { histograms: [UNDER[30]] }),
    { 0: { losses, plain }, 1: { plain: { ...plain, sum: { ...sum, squaresOf: 0 } } } },
  );
  const [values, squares] = [0, 1].map((index) => withHiddenPeople(estimated, index).interval(0).high);
  expect(squares! / values!).toBeCloseTo((180 ** 2 - 12 ** 2) / (200 - 32), 6);
});
