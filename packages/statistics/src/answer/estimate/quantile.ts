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
 * Gives for each inner edge -1 if the percentile `p` is surely above it, 1 if surely below, else 0.
 *
 * The percentile lies below an edge exactly if (1 - p) * below - p * above is positive. That is a
 * sum of Gaussians, so each edge can be tested. The slack of one row covers interpolation.
 * In a sample, the count below the true percentile is binomial, which adds its variance.
 */
const edgeVerdicts = ({ statistic, counts, deviation }: NoisedBins, p: number, z: number): number[] => {
  const rowCount = total(counts);
  const sampling = statistic.sample ? Math.sqrt(Math.max(0, rowCount) * p * (1 - p)) : 0;
  let below = 0;
  return counts.slice(0, -1).map((count, i) => {
    below += count;
    const noise = deviation * Math.sqrt((1 - p) ** 2 * (i + 1) + p ** 2 * (counts.length - i - 1));
    const margin = z * Math.hypot(noise, sampling) + 1;
    const excess = below - p * rowCount;
    if (deviation === 0 && (below === 0 || below === rowCount)) return below === 0 ? -1 : 1;
    return Math.sign(excess) * Number(Math.abs(excess) >= margin);
  });
};

/** Spans the bins that the verdicts on their edges leave for the percentile `p`. */
const intervalAt = (bins: NoisedBins, p: number, z: number): Interval => {
  const { statistic } = bins;
  const verdicts = edgeVerdicts(bins, p, z);
  const first = verdicts.findIndex((verdict) => verdict >= 0);
  const lowestBin = first < 0 ? verdicts.length : first;
  const highestBin = verdicts.findLastIndex((verdict) => verdict <= 0) + 1;
  return {
    low: binRange(statistic, Math.min(lowestBin, highestBin)).low,
    high: binRange(statistic, Math.max(lowestBin, highestBin)).high,
  };
};

/**
 * The confidence interval of a percentile. `lostShare` is the weight that clipping took from heavy
 * people's rows, over the weight that it left. Their rows may lie mostly on one side, which moves
 * the percentile to another fraction. The interval reaches `z` standard errors to each side.
 */
export const quantileInterval = (bins: NoisedBins, lostShare: number, z = Z95): Interval => {
  const p = bins.statistic.fraction;
  const intervalWith = (odds: number): Interval => {
    // `lostBelow` is the share of the lost rows below the percentile, if their odds of lying there
    // are `odds` times the usual ones. The fraction q among the kept rows then solves q + lostShare
    // * lostBelow = p * (1 + lostShare).
    const lostBelow = (odds * p) / (odds * p + 1 - p);
    return intervalAt(bins, Math.min(1, Math.max(0, p + lostShare * (p - lostBelow))), z);
  };
  return { low: intervalWith(LOSS.unlikeOdds).low, high: intervalWith(1 / LOSS.unlikeOdds).high };
};

/** A bin clearly holds rows above so many deviations, and so many bins beside it are kept too. */
const OCCUPIED = { deviations: 3.5, marginBins: 8 };

/** Bins far from all rows hold noise alone. Stored results up to release 6 leave them out. */
const occupiedBins = (counts: readonly number[], deviation: number): { first: number; end: number } => {
  const margin = deviation === 0 ? 0 : OCCUPIED.marginBins;
  const isClear = (count: number): boolean => count > OCCUPIED.deviations * deviation;
  if (!counts.some(isClear)) return { first: 0, end: counts.length };
  return { first: Math.max(0, counts.findIndex(isClear) - margin), end: counts.findLastIndex(isClear) + margin + 1 };
};

/** The bins that an estimate is read from, and the index of their first. */
const keptBins = ({ statistic, counts, deviation }: NoisedBins): { first: number; kept: readonly number[] } => {
  if (statistic.damped)
    return { first: 0, kept: binWeights(counts, deviation).map((weight, i) => weight * counts[i]!) };
  const { first, end } = occupiedBins(counts, deviation);
  return { first, kept: counts.slice(first, end) };
};

/** Interpolates the percentile within its bin. NaN if the histogram holds no rows. */
export const quantileEstimate = (bins: NoisedBins): number => {
  const { statistic } = bins;
  const { first, kept } = keptBins(bins);
  const rank = statistic.fraction * total(kept);
  if (!(rank > 0)) return Number.NaN;
  const cumulative: number[] = [];
  for (const count of kept) cumulative.push((cumulative.at(-1) ?? 0) + count);
  // Noise lets the running total cross the rank several times. The middle crossing is taken.
  const crossings = [...kept.keys()].filter((i) => cumulative[i]! >= rank && cumulative[i]! - kept[i]! < rank);
  const bin = crossings[Math.floor(crossings.length / 2)] ?? kept.length - 1;
  const { low, high } = binRange(statistic, first + bin);
  if (!Number.isFinite(high - low)) return Number.isFinite(low) ? low : high;
  return high - ((cumulative[bin]! - rank) / kept[bin]!) * (high - low);
};

/** A bin is coarse if it is wider than this part of the estimate in it. */
const COARSE_WIDTH = 1 / 3;

/**
 * Whether less noise would hardly help: the estimate lies in a coarse bin, which holds more rows
 * than noise leaves in doubt around the percentile's rank.
 */
export const isLimitedByBins = ({ statistic, counts, deviation }: NoisedBins, estimate: number): boolean => {
  const p = statistic.fraction;
  return counts.some((count, bin) => {
    const { low, high } = binRange(statistic, bin);
    const noise = deviation * Math.sqrt((1 - p) ** 2 * (bin + 1) + p ** 2 * (counts.length - bin));
    const isCoarse = high - low > COARSE_WIDTH * Math.abs(estimate);
    return low <= estimate && estimate <= high && isCoarse && count > 2 * Z95 * noise;
  });
};
