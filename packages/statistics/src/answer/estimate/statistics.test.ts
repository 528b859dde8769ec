import { expect, test } from 'vitest';
import type { PrintableMeasure, Statistic } from '../printable.ts';
import { noisedValue, rangeOf } from './statistics.ts';
import { SIMULATIONS, UNBOUNDED } from '../../numbers/gaussian.ts';
import { about } from '../../testing/about.ts';
import { normalsOf } from '../clipping/restored-sum.ts';
import { NOT_NEGATIVE } from '../intervals/possible.ts';
import { aMeasure, anEstimatedSum, noised, someLosses } from '../testing/made-up.ts';

test.each<[Statistic, number, number]>([
  [{ kind: 'count' }, 0, Infinity],
  [{ kind: 'variance', sample: true }, 0, Infinity],
  [{ kind: 'deviation', sample: true }, 0, Infinity],
  [{ kind: 'correlation' }, -1, 1],
  [{ kind: 'covariance', sample: true }, -Infinity, Infinity],
  [{ kind: 'slope' }, -Infinity, Infinity],
])('without a declared range, %o lies from %d to %d', (statistic, low, high) => {
  expect(rangeOf({ statistic })).toEqual({ low, high });
});

const valueOf = (
  kind: Parameters<typeof aMeasure>[0],
  sums: readonly number[],
  more: Partial<PrintableMeasure> = {},
  deviations: readonly number[] = [],
) =>
  noisedValue(
    aMeasure(kind, [...sums.keys()], more),
    sums.map((sum, i) => anEstimatedSum(noised([sum], deviations[i]))),
    0,
    1,
  );

// y is 2, 4, 4, 10 and x is 1, 2, 3, 6. So Syy = 36, Sxx = 14 and Sxy = 22.
const OF_Y = { plain: [4, 20, 136], centred: [4, -4, 40 - 4 * 18], ranges: [{ low: 0, high: 12 }] };
const OF_BOTH = {
  plain: [4, 20, 12, 82, 50, 136],
  centred: [4, -4, -4, 26, 18 - 4 * 8, 40 - 4 * 18],
  ranges: [...OF_Y.ranges, { low: 0, high: 8 }],
};

test.each<[Statistic, number, typeof OF_Y]>([
  [{ kind: 'mean' }, 5, OF_Y],
  [{ kind: 'sampleMean' }, 5, OF_Y],
  [{ kind: 'variance', sample: false }, 9, OF_Y],
  [{ kind: 'variance', sample: true }, 12, OF_Y],
  [{ kind: 'deviation', sample: false }, 3, OF_Y],
  [{ kind: 'covariance', sample: false }, 5.5, OF_BOTH],
  [{ kind: 'covariance', sample: true }, 22 / 3, OF_BOTH],
  [{ kind: 'correlation' }, 22 / Math.sqrt(36 * 14), OF_BOTH],
  [{ kind: 'slope' }, 11 / 7, OF_BOTH],
  [{ kind: 'intercept' }, 2 / 7, OF_BOTH],
])('%o is %d, from plain sums and from centred ones', (statistic, value, { plain, centred, ranges }) => {
  expect([valueOf(statistic, plain).value, valueOf(statistic, centred, { ranges }).value]).toEqual(
    about([value, value], 9),
  );
});

test.each<[Statistic, number[], number]>([
  [{ kind: 'mean' }, [0, 5], NaN],
  [{ kind: 'mean' }, [-1, 5], NaN],
  [{ kind: 'variance', sample: true }, [1, 5, 30], NaN],
  [{ kind: 'variance', sample: true }, [4, 20, 90], 0],
  [{ kind: 'slope' }, [4, 0, 0, 1, 0], NaN],
  [{ kind: 'correlation' }, [4, 0, 0, 1, 0, 1], NaN],
  [{ kind: 'correlation' }, [4, 0, 0, 1, 1, 0], NaN],
  [{ kind: 'correlation' }, [4, 0, 0, -3, 1, 1], -1],
  [{ kind: 'count' }, [-3], -3],
])('%o of the noised sums %j is %d', (statistic, sums, value) => expect(valueOf(statistic, sums).value).toBe(value));

test('a divisor scales a value with its interval', () => {
  const sum = valueOf('sum', [500], { divisor: 100 }, [100]);
  const mean = valueOf('mean', [10, 5000], { divisor: 100 }, [0, 1000]);
  expect([sum.value, sum.interval()]).toEqual(about([5, { low: 3.04, high: 6.96 }]));
  // An interval of draws ends at their 2 % quantiles.
  expect([mean.value, mean.interval()]).toEqual(about([5, { low: 5 - 2.054, high: 5 + 2.054 }], 2));
  expect(valueOf('mean', [-1, 5]).interval()).toEqual(UNBOUNDED);
});

test.each([
  [[4, 20, 136], Math.sqrt(12 / 4)],
  [[6, 1], Math.sqrt((0.3 * 0.7) / 5)],
  [[6, -1], Math.sqrt((0.2 * 0.8) / 5)],
  [[6, 7], Math.sqrt((0.8 * 0.2) / 5)],
])("a sample's mean from %j has the standard error %d", (sums, error) => {
  const { value, draws } = valueOf('sampleMean', sums);
  expect(draws()[0]).toBeCloseTo(value + error * normalsOf(1, 0)(), 9);
});

test.each([
  ['variance', { possible: NOT_NEGATIVE }, 2.054],
  ['deviation', { possible: NOT_NEGATIVE }, 1.433],
  ['variance', { ranges: [{ low: -1, high: 1 }] }, 2.054],
  ['variance', {}, 0],
] as const)('a %s with %o that noise made negative may be up to %d', (kind, more, high) => {
  expect(valueOf({ kind, sample: false }, [4, 20, 10], more, [0, 0, 4]).interval()).toEqual(about({ low: 0, high }, 2));
});

test.each([
  ['mean', 0, 12],
  ['sampleMean', 0, 12],
  ['variance', 0, Infinity],
] as const)('a %s of values from 0 to 12 lies from %d to %d', (kind, low, high) => {
  expect(rangeOf(aMeasure(kind, [], { ranges: OF_Y.ranges }))).toEqual({ low, high });
});

test("a median reads its own cell's bins, and its draws are the ends of the bin", () => {
  const median = aMeasure({ kind: 'quantile', fraction: 0.5, edges: [0, 10, 20, 30], whole: false }, [0]);
  const bins = noised([900, 0, 0, 100, 400, 300, 0, 0, 900], 1);
  const { value, interval, draws } = noisedValue(median, [anEstimatedSum(bins)], 1, 1);
  const normal = normalsOf(1, 1);
  expect([value, interval()]).toEqual([17.5, { low: 10, high: 20 }]);
  expect(draws()).toEqual(Array.from({ length: SIMULATIONS }, () => (normal() < 0 ? 10 : 20)));
  const clipped = anEstimatedSum(bins, { losses: someLosses(100, () => 50) });
  expect(noisedValue(median, [clipped], 1, 1).interval()).toEqual({ low: 10, high: 30 });
});

// Among four values, a bin must lie sqrt(2 ln 25) = 2.54 deviations above zero.
test.each([
  [10, 2, 4],
  [0, 3, 3],
])('under a noise of %i, there are %i to %i distinct values', (deviation, low, high) => {
  const bins = anEstimatedSum(noised([99, 99, 99, 99, 25, 26, 0, 80, 99, 99, 99, 99], deviation));
  const { value, interval, draws } = noisedValue(aMeasure({ kind: 'distinct', bins: [4], most: 4 }, [0]), [bins], 1, 1);
  const drawsAt = (place: number) => new Set(draws().filter((_, run) => run % 4 === place));
  expect([value, interval()]).toEqual([low, { low, high }]);
  expect([0, 1, 2].map(drawsAt)).toEqual([new Set([low]), new Set([high]), new Set([low, high])]);
});
