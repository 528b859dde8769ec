/**
 * The 95 % interval of a quantile that is read off a noised histogram. It is post-processing, so it
 * costs no budget (rule B7), and it uses integers only, so that a replay gives the same bytes.
 */
import type { TaskResult } from './evidence.ts';
import { outputParts } from '../plan/output-layout.ts';
import type { Plan } from '../plan/plan.ts';
import { varianceOfSum } from '../plan/shared-noise.ts';
import type { Variance } from '../privacy/gaussian.ts';
import { quantileOfHistogram, type Rank } from '../privacy/histogram-quantile.ts';
import { histogramVariance } from '../plan/output-noise.ts';

/** The square of two standard deviations, which a normal variable exceeds in 2.3 % of cases. */
const DEVIATIONS_SQUARED = 4n;

type Sign = 'negative' | 'positive' | 'unclear';

/**
 * At rank p/q, the excess of bin j is q * (sum of bins 0 to j) - p * (sum of all bins). Its noise
 * is nearly normal with a known variance. Returns its sign for each bin but the last.
 */
const signsOfExcess = (bins: readonly bigint[], rank: Rank, variance: Variance): readonly Sign[] => {
  const { numerator: p, denominator: q } = rank;
  const total = bins.reduce((sum, bin) => sum + bin, 0n);
  const signs: Sign[] = [];
  let runningSum = 0n;
  for (let j = 0; j < bins.length - 1; j++) {
    runningSum += bins[j]!;
    const excess = q * runningSum - p * total;
    // Bins 0 to j enter the excess with the factor q - p, and later bins with -p.
    const varianceFactor = (q - p) * (q - p) * BigInt(j + 1) + p * p * BigInt(bins.length - j - 1);
    const isWithinNoise =
      excess * excess * variance.denominator <= DEVIATIONS_SQUARED * varianceFactor * variance.numerator;
    if (isWithinNoise) signs.push('unclear');
    else signs.push(excess < 0n ? 'negative' : 'positive');
  }
  return signs;
};

/**
 * Returns the first and the last bin that may hold the true quantile, which is in the first bin
 * whose excess without noise is not negative. `variance` is that of a bin.
 */
export const quantileRange = (bins: readonly bigint[], rank: Rank, variance: Variance): [number, number] => {
  const signs = signsOfExcess(bins, rank, variance);
  const isRuledOut = (j: number): boolean => signs[j] === 'negative' || signs[j - 1] === 'positive';
  const estimate = quantileOfHistogram(bins, rank);
  const possible = [...bins.keys()].filter((j) => j === estimate || !isRuledOut(j));
  return [possible[0]!, possible.at(-1)!];
};

/** Adds the ranges to a result that was made from these sums. Suppressed cells get none. */
export const withQuantileRanges = (result: TaskResult, plan: Plan, sums: readonly bigint[]): TaskResult => {
  if (plan.kind !== 'query') return result;
  const variance = varianceOfSum(histogramVariance(plan), result);
  const parts = outputParts(plan).filter(({ measure }) => measure);
  const quantileRanges = result.cells.map(({ count }, cell) =>
    parts.map(({ measure, offset, width }) => {
      if (count === undefined || measure?.kind !== 'quantile') return null;
      const rank = { numerator: BigInt(measure.rank.numerator), denominator: BigInt(measure.rank.denominator) };
      return quantileRange(sums.slice(offset + cell * width, offset + (cell + 1) * width), rank, variance);
    }),
  );
  return { ...result, quantileRanges };
};
