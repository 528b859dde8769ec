import { expect, test } from 'vitest';
import { about } from '../../testing/about.ts';
import type { PrintableSum } from '../printable.ts';
import type { EstimatedAggregate, EstimatedSum } from '../sums.ts';
import { aMeasure, anAggregate, anAnswer, asEstimated, aSum, noised, someLosses } from '../testing/made-up.ts';
import { clippingReport, mayHideOutliers, type ClippingReport } from './report.ts';
import type { Population } from './tail.ts';

const estimated = (change: Partial<EstimatedSum>, sum = aSum('sum'), cell: number | null = 1000) =>
  asEstimated(anAggregate([aSum('people'), sum]), anAnswer([noised([cell, null]), noised([cell, null])]), {
    1: change,
  });
const losses = someLosses(1000, () => 250);
const added = (share: number) => ({ addedBack: [{ sum: 'sum', share, people: 10 }] });

test.each<[string, EstimatedAggregate, Partial<ClippingReport>]>([
  ['a quarter of what was kept', estimated({ losses }), added(0.2)],
  ['just 1 %', estimated({ losses: someLosses(1000, (rank) => (rank < 50 ? 5 : 10)) }), added(1 / 101)],
  ['less than 1 %', estimated({ losses: someLosses(1000, () => 9) }), {}],
  ['perhaps next to nothing', estimated({ losses: someLosses(1000, (rank) => (rank < 50 ? 4 : 250)) }), {}],
  ['amounts that cancel by a quarter', estimated({ losses }, aSum('sum'), 700), added(3 / 19)],
  ['amounts that cancel by half', estimated({ losses }, aSum('sum'), 600), { withBothSigns: ['sum'] }],
  ['suppressed cells', estimated({ losses }, aSum('sum'), null), {}],
  ['bins', estimated({ losses }, aSum('histogram')), {}],
  ['squares', estimated({ losses }, aSum('sum', { squaresOf: 0 })), {}],
  ['outliers', estimated({ losses, mayHideOutliers: true }), { ...added(0.2), withOutliers: ['sum'] }],
  [
    'people whom a declaration limits',
    estimated({ losses, allowance: 'checked' }),
    { addedBack: [{ sum: 'sum', share: 0.2, people: 10, allowsForHeaviest: true }] },
  ],
  ['people whom none limits', estimated({ losses, allowance: 'unchecked' }), { ...added(0.2), unchecked: ['sum'] }],
  ['an unknown amount', estimated({ noEstimate: 'guessed' }), { withoutEstimate: ['guessed'] }],
])('a loss of %s is reported once at most', (_, one, expected) => {
  expect(clippingReport([one, one])).toEqual(
    about(
      { addedBack: [], withBothSigns: [], withOutliers: [], withoutEstimate: [], isClipped: false, ...expected },
      6,
    ),
  );
});

test.each([
  [undefined, 19, 1000, false],
  [undefined, 20, 1000, true],
  [undefined, 5, 500, false],
  [undefined, 6, 500, true],
  ['none', 40, 100, false],
  ['none', 41, 100, true],
] as const)(
  "with a join's effect %s, %i ±20 of %i people with too many events matter: %s",
  (effect, count, people, matters) => {
    const joined = asEstimated(
      anAggregate([aSum('people')], [], { clipped: { partials: [], effect } }),
      anAnswer([noised([people])], { clipped: noised([count], 10) }),
    );
    expect(clippingReport([estimated({}), joined]).isClipped).toBe(matters);
  },
);

test.each([
  ['count', Infinity, 56, true],
  ['count', Infinity, 20, false],
  ['count', Infinity, undefined, false],
  ['count', 1, 56, false],
  ['people', Infinity, 56, false],
] as const)(
  'a %s up to %d, of a table with %s events a person and room for 16, may lack much: %s',
  (fn, maxNorm, most, matters) => {
    const clipped = { partials: [{ domain: 't', limit: 16, most }] };
    const joined = asEstimated(
      anAggregate([aSum('people'), aSum(fn, { maxNorm })], [aMeasure('count', [1])], { clipped }),
      anAnswer([noised([1000]), noised([3000])], { clipped: noised([0], 10) }),
    );
    expect(clippingReport([joined]).isClipped).toBe(matters);
  },
);

test.each<[Partial<PrintableSum>, number, number, boolean]>([
  [{ scale: 'square' }, 750, 0, false],
  [{ scale: 'square' }, 751, 0, true],
  [{ scale: 'square', perRow: { count: 0, most: 1 } }, 900, 0, false],
  [{}, 319, 1, false],
  [{}, 321, 1, true],
  [{}, 900, 0, false],
])(
  'in a sum with %j, outliers that lose %i, with %i minorities, are notable: %s',
  (change, lost, length, isNotable) => {
    const draws = someLosses(1000, (rank) => (rank < 150 ? 250 : 300)).map((loss, i) =>
      i < 190 ? loss : { ...loss, lost, hasOutliers: true },
    );
    expect(mayHideOutliers(aSum('sum', change), draws, { withMinority: { length } } as Population)).toBe(isNotable);
  },
);
