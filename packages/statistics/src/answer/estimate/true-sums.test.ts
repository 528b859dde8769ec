import { expect, test } from 'vitest';
import { about } from '../../testing/about.ts';
import type { PrintableAggregate } from '../printable.ts';
import type { AggregateAnswer, EstimatedSum, NoEstimate } from '../sums.ts';
import { aHistogram, aMeasure, anAggregate, anAnswer, aSum, noised } from '../testing/made-up.ts';
import { trueSumsOf } from './true-sums.ts';

// A million people have one row and a million have two. The bound 1 cuts a third of the rows.
const histogram = aHistogram({ 0: 1e6, 2: 1e6 }, 1);
const people = noised([2e6], 1);
const COUNT = aMeasure('count', [1]);
const rowsUnder = (more: Partial<AggregateAnswer>, sum = aSum('count'), measures = [COUNT]) =>
  trueSumsOf(
    anAggregate([aSum('people'), sum], measures),
    anAnswer([people, people], { bounds: [1, 1], histograms: [null, histogram], ...more }),
    0,
  )[1]!;

test.each<[string, Parameters<typeof rowsUnder>, number, NoEstimate | undefined]>([
  ['with a histogram', [{}], 3, undefined],
  ['that stays clipped', [{ staysClipped: true }], 2, undefined],
  ['that nothing reads', [{}, aSum('count'), []], 2, undefined],
  ['whose bound is its limit', [{ histograms: [] }, aSum('count', { limit: 1 })], 2, undefined],
  ["of a percentile's bins", [{}, aSum('histogram')], 2, undefined],
  ['without a histogram', [{ histograms: undefined }], 2, 'noHistogram'],
  ['under a guessed bound', [{ histograms: [] }, aSum('count', { isGuessed: true })], 2, 'guessed'],
  ['with far more clipped people', [{ scaledDown: people }], 2, 'outgrown'],
])('a clipped count %s is estimated accordingly', (_, changes, millions, noEstimate) => {
  const sum = rowsUnder(...changes);
  expect([sum.value(0) / 1e6, sum.noEstimate]).toEqual(about([millions, noEstimate], 1));
});

const withAmounts = (bound: number, factors: PrintableAggregate['factors'], more: Partial<AggregateAnswer> = {}) =>
  trueSumsOf(
    anAggregate(
      [aSum('people'), aSum('count'), aSum('sum', factors.length > 0 ? { perRow: { count: 1, most: 10 } } : {})],
      [COUNT, aMeasure('sum', [2])],
      { factors },
    ),
    anAnswer([people, people, noised([8e6], 1)], { bounds: [1, 1, bound], histograms: [null, histogram], ...more }),
    0,
  );

test("a sum whose bound follows its count's loses the same share, unless its bound is lower", () => {
  const [, rows, amounts] = withAmounts(10, [undefined, 0, 0]);
  const { lost, kept, squares } = rows!.losses![99]!;
  expect(amounts!.losses![99]).toMatchObject(about({ lost: 4 * lost, kept: 4 * kept, squares: 100 * squares }));
  expect(withAmounts(9, [undefined, 0, 0]).map(({ noEstimate }) => noEstimate)).toEqual([
    undefined,
    'noHistogram',
    'noHistogram',
  ]);
});

test.each([
  [{ scaledDown: people }, undefined],
  [{ scaledDownUnderFound: people }, 'outgrown'],
])('beside a sum without a histogram, %j makes the count %s', (more, noEstimate) => {
  expect(withAmounts(10, [], more).map((sum) => sum.noEstimate)).toEqual([undefined, noEstimate, 'noHistogram']);
});

test("a cell's weight divides its value, its interval and its bias", () => {
  const cells = noised([1e6, 1e6, null], 1);
  const answer = { sums: [cells, cells], centredLosses: [undefined, noised([-1e6, 0, null], 1)] };
  const weights = { factors: [1, 4, 1], stride: 1 } as unknown as EstimatedSum['weights'];
  const numbers = ({ value, interval, bias }: EstimatedSum) => [
    value(1),
    interval(1).high,
    bias!(1).likely,
    bias!(1).most,
  ];
  const weighted = rowsUnder({ ...answer, weights: [undefined, weights] });
  expect(weighted.noised.values).toEqual([1e6, 250_000, null]);
  expect(numbers(weighted)).toEqual(about(numbers(rowsUnder(answer)).map((number) => number / 4)));
});

test('centred sums get back what their plain sums lost', () => {
  // Values of 1 and 2 were clipped to 1.5, and centred at 0.75. Squares are less 0.75² / 2.
  const aggregate = anAggregate(
    [aSum('people'), aSum('sum'), aSum('sum', { scale: 'square' })],
    [aMeasure('variance', [0, 1, 2], { ranges: [{ low: -3, high: 4.5 }] })],
  );
  const planned = { sums: [0, 1, 2].map(() => ({ of: { fn: 'count' } })) } as NonNullable<AggregateAnswer['planned']>;
  const answer = anAnswer([noised([2e6], 4), noised([1e6], 4), noised([62_500], 2)], {
    planned,
    bounds: [1, 0.75, 0.28125],
    histograms: [null, histogram],
  });
  const [, values, squares] = trueSumsOf(aggregate, answer, 0);
  expect(values!.plain).toMatchObject({
    range: { low: 0, high: 1.5 },
    bound: 1.5,
    released: noised([2.5e6], 5),
    sum: { rowLimit: 4.5, squaresOf: undefined },
  });
  expect(squares!.plain).toMatchObject(
    about({ bound: 2.25, released: noised([3.25e6], Math.hypot(2, 3.375, 6)), sum: { squaresOf: 1 } }),
  );
  // Less the part of the ones, each sum tells the value of the others.
  const others = [values!.value(0) / 1e6 - 0.25, Math.sqrt(squares!.value(0) / 1e6 + 0.75 ** 2 - 0.25 ** 2)];
  expect(others).toEqual(about([2 - 0.75, 2 - 0.75], 1));
});

test("with one row each, the means show the cells' losses, so a sample's squares are not unmeasured", () => {
  const cells = noised([1e6, 1e6], 1);
  const sums = trueSumsOf(
    anAggregate(
      [aSum('people'), aSum('sum'), aSum('sum', { scale: 'square', squaresOf: 1 })],
      [aMeasure('sampleMean', [0, 1, 2])],
      { allowsForSpread: true },
    ),
    anAnswer([cells, cells, cells], { bounds: [1, 1, 1], histograms: [null, histogram] }),
    0,
  );
  expect(sums[2]!.losses).toBeDefined();
  expect(sums.map(({ isUnmeasured }) => isUnmeasured)).toEqual([undefined, undefined, undefined]);
});
