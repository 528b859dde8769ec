/**
 * A percentile from a noised histogram. Its interval holds both the noise and the width of the
 * bins.
 */
import { LOSS } from '../../tuning.ts';
import type { Statistic } from '../printable.ts';
import { Z95, type Interval } from '../../numbers/gaussian.ts';
import { total } from '../../numbers/total.ts';
import { binWeights } from './damped-bins.ts';

type Quantile = Extract<Statistic, { kind: 'quantile' }>;

interface NoisedBins {
  readonly statistic: Quantile;
  readonly counts: readonly number[];
  readonly deviation: number;
}

/** The least and the greatest value in a bin. */
const binRange = ({ edges, whole }: Quantile, bin: number): Interval => ({
  low: edges[bin]!,
  high: edges[bin + 1]! - Number(whole),
});

/**
 * The percentile lies below an edge exactly if (1 - p) * below - p * above is positive. That is a
 * sum of Gaussians, so each edge can be tested. The slack of one row covers interpolation.
 * In a sample, the count below the true percentile is binomial, which adds its variance.
 */
const intervalAt = ({ statistic, counts, deviation }: NoisedBins, p: number, z: number): Interval => {
  const rowCount = total(counts);
  const sampling = statistic.sample ? Math.sqrt(Math.max(0, rowCount) * p * (1 - p)) : 0;
  let below = 0;
  // For each edge: -1 if the percentile is surely above it, 1 if surely below, and else 0.
  const verdicts = counts.slice(0, -1).map((count, i) => {
    below += count;
    const noise = deviation * Math.sqrt((1 - p) ** 2 * (i + 1) + p ** 2 * (counts.length - i - 1));
    const margin = z * Math.hypot(noise, sampling) + 1;
    const excess = below - p * rowCount;
    if (deviation === 0 && (below === 0 || below === rowCount)) return below === 0 ? -1 : 1;
    return Math.sign(excess) * Number(Math.abs(excess) >= margin);
  });
  const first = verdicts.findIndex((verdict) => verdict >= 0);
  const from = first < 0 ? verdicts.length : first;
  const to = verdicts.findLastIndex((verdict) => verdict <= 0) + 1;
  return { low: binRange(statistic, Math.min(from, to)).low, high: binRange(statistic, Math.max(from, to)).high };
};

/**
 * The confidence interval of a percentile. `lostShare` is the weight that clipping took from heavy
 * people's rows, over the weight that it left. Their rows may lie mostly on one side, which moves
 * the percentile to another fraction. The interval reaches `z` standard errors to each side.
 */
export const quantileInterval = (bins: NoisedBins, lostShare: number, z = Z95): Interval => {
  const p = bins.statistic.fraction;
  const intervalWith = (odds: number): Interval => {
    const lostBelow = (odds * p) / (odds * p + 1 - p);
    return intervalAt(bins, Math.min(1, Math.max(0, p + lostShare * (p - lostBelow))), z);
  };
  return { low: intervalWith(LOSS.unlikeOdds).low, high: intervalWith(1 / LOSS.unlikeOdds).high };
};

/** Bins far from all rows hold noise alone. Results up to release 6 leave them out. */
const occupied = (counts: readonly number[], deviation: number): readonly [from: number, to: number] => {
  const margin = deviation === 0 ? 0 : 8;
  const isClear = (count: number): boolean => count > 3.5 * deviation;
  if (!counts.some(isClear)) return [0, counts.length];
  return [Math.max(0, counts.findIndex(isClear) - margin), counts.findLastIndex(isClear) + margin + 1];
};

/** The bins that an estimate is read from, and the index of their first. */
const keptBins = ({ statistic, counts, deviation }: NoisedBins): { first: number; kept: readonly number[] } => {
  if (statistic.damped)
    return { first: 0, kept: binWeights(counts, deviation).map((weight, i) => weight * counts[i]!) };
  const [first, end] = occupied(counts, deviation);
  return { first, kept: counts.slice(first, end) };
};

/** Interpolates the percentile within its bin. NaN if the histogram holds no rows. */
export const quantileEstimate = (bins: NoisedBins): number => {
  const { statistic } = bins;
  const { first, kept } = keptBins(bins);
  const rank = statistic.fraction * total(kept);
  if (!(rank > 0)) return Number.NaN;
  let below = 0;
  const cumulative = kept.map((count) => (below += count));
  // Noise lets the running total cross the rank several times. The middle crossing is taken.
  const crossings = [...kept.keys()].filter((i) => cumulative[i]! >= rank && cumulative[i]! - kept[i]! < rank);
  const bin = crossings[crossings.length >> 1] ?? kept.length - 1;
  const { low, high } = binRange(statistic, first + bin);
  if (!Number.isFinite(high - low)) return Number.isFinite(low) ? low : high;
  return high - ((cumulative[bin]! - rank) / kept[bin]!) * (high - low);
};
