import { expect, test } from 'vitest';
import { total } from '../../numbers/total.ts';
import { about } from '../../testing/about.ts';
import { aHistogram, deviationOf, meanOf } from '../testing/made-up.ts';
import { HORIZON } from './tail-shapes.ts';
import { populationOf, squaredPopulation, type SumLimits, type TrueHistogram } from './tail.ts';

const PEAK = { 8: 5000, 9: 20_000, 10: 5000 };
const DECIMAL = { scale: 'decimal' } as const;
const peopleIn = (draws: readonly TrueHistogram[], bin: number) => draws.map(({ counts }) => counts[bin]!);
const chanceOf = (draws: readonly TrueHistogram[]) => total(draws.map(({ logWeight }) => Math.exp(logWeight)));

test('full bins are drawn around their counts, with the noise of those', () => {
  const histogram = aHistogram({ ...PEAK, 2: 30 }, 20);
  const population = populationOf(histogram, DECIMAL);
  const { smooth, norms } = population;
  expect(population).toMatchObject({ mode: 9, last: 10, norms: { length: 9 + HORIZON } });
  expect([2, 8, 9, 10].map((bin) => meanOf(peopleIn(smooth, bin)))).toEqual(about([0, 5000, 20_000, 5000], -1));
  expect([8, 9].map((bin) => deviationOf(peopleIn(smooth, bin)))).toEqual(about([20, 20], -1));
  expect(smooth[0]!.amount).toBeCloseTo(total(smooth[0]!.counts.map((count, bin) => count * norms[bin]!)));
  expect(peopleIn(smooth, 20).every(Number.isInteger)).toBe(true);
  expect(populationOf(histogram, DECIMAL)).toBe(population);
  expect(Math.max(...populationOf(histogram, { ...DECIMAL, limit: 50 }).norms)).toBe(50);
});

test.each([
  ['a Pareto tail', {}],
  ['one with a gap', { 16: 0 }],
])('%s that halves in each bin goes on below the noise', (_, change) => {
  const people = Object.fromEntries(Array.from({ length: 25 }, (_bin, i) => [8 + i, 1_024_000 / 2 ** i]));
  const { smooth, last, withMinority } = populationOf(aHistogram({ ...people, ...change }, 200), DECIMAL);
  expect([last, withMinority]).toEqual([19, []]);
  // Further out, the prior bends a tail down.
  expect([19, 20].map((bin) => Math.log2(meanOf(peopleIn(smooth, bin))))).toEqual(about([500, 250].map(Math.log2), 0));
});

test('a clear clump far off the tail keeps its people', () => {
  const { smooth } = populationOf(aHistogram({ ...PEAK, 13: 500 }, 10), DECIMAL);
  expect(meanOf(peopleIn(smooth, 13))).toBeCloseTo(500, -1);
});

test.each([
  ['count', 0.01, 0, Math.SQRT2],
  ['integer', 0.01, 100, Math.SQRT2],
  ['decimal', 0.01, 100, Math.SQRT2],
  ['square', 0.2, 0, 2],
] as const)(
  'on the scale %s, outliers have a prior chance of %d, and a minority has %i draws',
  (scale, chance, minorities, binWidth) => {
    const { smooth, withOutliers, withMinority } = populationOf(aHistogram(PEAK, 1000), { scale });
    expect(chanceOf(smooth)).toBeCloseTo(1 - chance, 9);
    // Empty bins refute about half of the outliers, but hardly a minority far below their noise.
    expect(chanceOf(withOutliers) / chance).toBeCloseTo(0.55, 0.5);
    expect([withMinority.length, chanceOf(withMinority)]).toEqual(
      about([minorities, (minorities / 100) * (0.3 / 0.7)], 1),
    );
    expect([smooth[0]!.hasOutliers, withOutliers[0]!.hasOutliers]).toEqual([false, true]);
    expect(deviationOf(smooth.map(({ stretch }) => Math.log(stretch) / Math.log(binWidth)))).toBeCloseTo(0.12, 1.3);
  },
);

test('a minority has about 0.9 % of the people, at about six times the mean', () => {
  const { withMinority } = populationOf(aHistogram({ 9: 30_000 }, 300), DECIMAL);
  const far = [12, 13, 14, 15, 16, 17, 18].map((bin) => meanOf(peopleIn(withMinority, bin)));
  expect(total(far) / 30_000).toBeCloseTo(0.009, 2.3);
  expect(total(far.map((people, i) => people * (12 + i))) / total(far)).toBeCloseTo(9 + Math.log2(4 * 10), 0);
});

// The odds are those of the same grid of lognormal populations, added up in Python.
test.each<[SumLimits, number]>([
  [DECIMAL, 0.028982],
  [{ scale: 'count' }, 0.02205],
  [{ ...DECIMAL, rowLimit: 100 }, 0.013348],
  [{ ...DECIMAL, limit: 128 }, 0.0097238],
])('faint people in a sum with %o have the odds %d against them', (sum, odds) => {
  const { isFaint, oddsOfNobody, mode, smooth, withOutliers, withMinority } = populationOf(
    aHistogram({ 9: 20, 10: 35, 11: 20 }, 10),
    sum,
  );
  expect([isFaint, oddsOfNobody! / odds, mode, withMinority]).toEqual(about([true, 1, 10, []]));
  expect(smooth.length).toBeGreaterThan(180);
  expect(meanOf(smooth.map(({ counts }) => total(counts))) / 80).toBeCloseTo(1, 0.5);
  expect([smooth.some(({ hasOutliers }) => hasOutliers), withOutliers.every(({ hasOutliers }) => hasOutliers)]).toEqual(
    [false, true],
  );
});

test('in an empty histogram, populations above the likeliest count as outliers', () => {
  const { smooth, withOutliers, norms } = populationOf(aHistogram({}, 10), { scale: 'count' });
  const medians = (draws: readonly TrueHistogram[]) => draws.map(({ counts }) => counts.indexOf(Math.max(...counts)));
  expect([Math.max(...medians(smooth)), Math.min(...medians(withOutliers))]).toEqual(
    [6, 7].map((bins) => Math.min(...medians(smooth)) + bins),
  );
  expect(withOutliers[0]).toMatchObject(
    about({ hasOutliers: true, amount: total(withOutliers[0]!.counts.map((count, bin) => count * norms[bin]!)) }),
  );
});

test('squares have the same people, and likelier outliers', () => {
  const draw = { counts: [10, 2], amount: 26, stretch: 3, hasOutliers: false, logWeight: -1 };
  const squared = { ...draw, amount: 58, stretch: 9 };
  expect(
    squaredPopulation(
      {
        scale: 'decimal',
        mode: 0,
        last: 1,
        norms: [2, 3],
        smooth: [draw],
        withOutliers: [{ ...draw }],
        withMinority: [draw],
      },
      Math.E,
    ),
  ).toMatchObject({
    norms: [4, 9],
    smooth: [squared],
    withOutliers: [{ ...squared, logWeight: 0 }],
    withMinority: [squared],
  });
});
