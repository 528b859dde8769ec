/**
 * The value and the interval of one measure in one cell, from the cell's estimated sums. A count or
 * a sum reads one of them. Other moments read the first few of these, in this order:
 *
 *   of one value y     n, Σy, Σyy
 *   of y and x         n, Σy, Σx, Σxy, Σxx, Σyy
 *
 * A measure is an aggregate function, such as avg(y), and a cell is one group of GROUP BY. A
 * measure with `ranges` is centred to lower its noise: for y in [0, 100], the sums add up y - 50
 * and (y - 50)² - 1250.
 */
import { deviationAt } from '@scs/protocol/sql';
import { centringOf } from '@scs/planner/formats';
import { once } from '@scs/protocol/core';
import type { PrintableMeasure, Statistic } from '../printable.ts';
import { clamp, intervalOfDraws, SIMULATIONS, type Interval, type Normal } from '../../numbers/gaussian.ts';
import { isLimitedByBins, quantileEstimate, quantileInterval } from './quantile.ts';
import { combined, lostShares, normalsOf, type TrueSum } from '../clipping/restored-sum.ts';
import type { Bias, EstimatedSum } from '../sums.ts';

/** A measure in a cell. NaN stands for NULL. */
export interface NoisedValue {
  readonly value: number;
  readonly interval: () => Interval;
  /** Values that the truth could be, given noise, clipping and, for a sample's mean, chance. */
  readonly draws: () => readonly number[];
  /** The values that it can have in its cell. */
  readonly range?: Interval;
  /** How far a bias without an estimate may have moved the truth. An infinite shift opens its side. */
  readonly biasShifts?: readonly number[];
  readonly bias?: Bias | undefined;
  /** Set for a percentile whose interval is wide because of its bins, and not because of noise. */
  readonly isCoarse?: boolean | undefined;
}

export const exactly = (value: number): NoisedValue => ({
  value,
  interval: () => ({ low: value, high: value }),
  draws: () => Array.from({ length: SIMULATIONS }, () => value),
});

type OfSums = Exclude<Statistic, { kind: 'quantile' | 'distinct' }>;

/** The place of the sum of squares in a statistic of one value, after the count and the sum. */
const SQUARES = 2;

/** Applies Bessel's correction to a sample. */
const degreesOfFreedom = (statistic: OfSums, n: number): number =>
  'sample' in statistic && statistic.sample ? n - 1 : n;

/** The sums of squares and products around the means, for a statistic of y and x. */
const centredMoments = ([n = 0, y = 0, x = 0, xy = 0, xx = 0, yy = 0]: readonly number[]) => ({
  sxx: xx - (x * x) / n,
  syy: yy - (y * y) / n,
  sxy: xy - (x * y) / n,
});

const slopeOf = (sums: readonly number[]): number => {
  const { sxx, sxy } = centredMoments(sums);
  return sxx > 0 ? sxy / sxx : Number.NaN;
};

/** The plug-in estimate. The sums come in the order of `PrintableMeasure.sums`. */
const compute = (statistic: OfSums, sums: readonly number[]): number => {
  if (statistic.kind === 'count' || statistic.kind === 'sum') return sums[0] ?? 0;
  const [n = 0, sum = 0] = sums;
  const divisor = degreesOfFreedom(statistic, n);
  if (!(divisor > 0)) return Number.NaN;
  switch (statistic.kind) {
    case 'mean':
    case 'sampleMean':
      return sum / n;
    case 'variance':
    case 'deviation': {
      const variance = Math.max(0, (sums[SQUARES] ?? 0) - (sum * sum) / n) / divisor;
      return statistic.kind === 'variance' ? variance : Math.sqrt(variance);
    }
    case 'covariance':
      return centredMoments(sums).sxy / divisor;
    case 'correlation': {
      const { sxx, syy, sxy } = centredMoments(sums);
      return sxx > 0 && syy > 0 ? clamp(sxy / Math.sqrt(sxx * syy), { low: -1, high: 1 }) : Number.NaN;
    }
    case 'slope':
      return slopeOf(sums);
    case 'intercept': {
      const [, y = 0, x = 0] = sums;
      return (y - slopeOf(sums) * x) / n;
    }
  }
};

/** Adds back the constant that centring took from each square. Values stay centred. */
const withSquares = (ranges: readonly Interval[], sums: readonly TrueSum[]): TrueSum[] => {
  const [ofY = 0, ofX] = ranges.map((range) => centringOf(range).middleOfSquares);
  // The offsets follow the order in this file's header. `sums[0]` is the count n.
  const offsets = ofX === undefined ? [0, 0, ofY] : [0, 0, 0, 0, ofX, ofY];
  return sums.map((sum, i) => (offsets[i] ? combined((read) => read(sum) + offsets[i]! * read(sums[0]!)) : sum));
};

/**
 * Moves a statistic of centred values back. Only a mean and an intercept depend on where the values
 * are counted from.
 */
const uncentred = ({ kind }: OfSums, ranges: readonly Interval[], value: number, sums: readonly number[]): number => {
  const [y, x] = ranges;
  if (!y) return value;
  const { middle } = centringOf(y);
  if (kind === 'mean' || kind === 'sampleMean') return value + middle;
  if (x && kind === 'intercept') return value + middle - compute({ kind: 'slope' }, sums) * centringOf(x).middle;
  return value;
};

/**
 * How much the sum of squares lacks for a variance of zero. Noise can make a spread negative. Draws
 * around that would all be zero, and seem certain.
 */
const missingSpread = ({ kind }: OfSums, [n = 0, sum = 0, squares = 0]: readonly number[]): number =>
  (kind === 'variance' || kind === 'deviation') && n > 0 ? Math.max(0, sum ** 2 / n - squares) : 0;

/**
 * The standard error of a sample's mean. A share has no sum of squares. It counts two more people
 * of each kind, as Agresti and Coull (1998) do, so that a share without cases does not seem
 * certain.
 */
const standardError = ([n = 0, sum = 0, squares]: readonly number[]): number => {
  if (squares !== undefined) return compute({ kind: 'deviation', sample: true }, [n, sum, squares]) / Math.sqrt(n);
  const share = (Math.min(n, Math.max(0, sum)) + 2) / (n + 4);
  return Math.sqrt((share * (1 - share)) / (n - 1));
};

export const isAdditive = ({ statistic: { kind } }: PrintableMeasure): boolean => kind === 'count' || kind === 'sum';

export const isMean = ({ statistic: { kind } }: PrintableMeasure): boolean => kind === 'mean' || kind === 'sampleMean';

/** The values that a statistic can have at all. */
export const rangeOf = ({
  statistic: { kind },
  possible,
  ranges,
}: Pick<PrintableMeasure, 'statistic' | 'possible' | 'ranges'>): Interval => {
  if (possible) return possible;
  if (ranges?.[0] && (kind === 'mean' || kind === 'sampleMean')) return ranges[0];
  if (kind === 'correlation') return { low: -1, high: 1 };
  return { low: kind === 'count' || kind === 'variance' || kind === 'deviation' ? 0 : -Infinity, high: Infinity };
};

const quantileValue = (
  statistic: Extract<Statistic, { kind: 'quantile' }>,
  { noised: histogram, losses }: EstimatedSum,
  cell: number,
  normal: Normal,
): NoisedValue => {
  const bins = statistic.edges.length - 1;
  const counts = histogram.values.slice(cell * bins, (cell + 1) * bins).map(Number);
  const noised = { statistic, deviation: deviationAt(histogram, cell * bins), counts };
  const lostShare = losses ? lostShares(losses)(0.5) : 0;
  const interval = quantileInterval(noised, lostShare);
  const value = clamp(quantileEstimate(noised), interval);
  // Nothing is known about the inside of a bin, so a draw is one of the two ends.
  const draw = (z: number): number => {
    const ends = statistic.sample ? quantileInterval(noised, lostShare, Math.abs(z)) : interval;
    return z < 0 ? ends.low : ends.high;
  };
  const draws = once(() => Array.from({ length: SIMULATIONS }, () => draw(normal())));
  return { value, interval: () => interval, draws, isCoarse: isLimitedByBins(noised, value) };
};

/**
 * Counts the values whose bins stand out from the noise. No answer can rule out that one person has
 * a value, so the interval reaches up to all values.
 */
const distinctValue = (
  { bins, most }: Extract<Statistic, { kind: 'distinct' }>,
  histograms: readonly EstimatedSum[],
  cell: number,
  normal: Normal,
): NoisedValue => {
  // By the union bound, noise lifts any empty bin so far in fewer than 3 of 100 cells.
  const deviations = Math.sqrt(2 * Math.log(5 * (most + 1)));
  const present = histograms.flatMap(({ noised }, i) =>
    noised.values
      .slice(cell * bins[i]!, (cell + 1) * bins[i]!)
      .filter((people) => Number(people) > deviations * deviationAt(noised, cell * bins[i]!)),
  );
  const low = Math.min(most, present.length);
  const high = histograms[0]!.noised.deviation > 0 ? most : low;
  // A sum of such counts is extreme if all are at one end, and a ratio if they are at different
  // ends. So a quarter of the runs take each end in all cells, and the others choose at random.
  const draw = (run: number): number => {
    if (run % 4 === 0) return low;
    if (run % 4 === 1) return high;
    return normal() < 0 ? low : high;
  };
  const draws = once(() => Array.from({ length: SIMULATIONS }, (_, run) => draw(run)));
  return { value: low, interval: () => ({ low, high }), draws };
};

/** A statistic that is a formula of its `inputs`. Its draws apply that formula to theirs. */
const momentValue = (
  statistic: OfSums,
  { ranges: declared = [], divisor = 1, possible }: PrintableMeasure,
  inputs: readonly EstimatedSum[],
  cell: number,
  normal: Normal,
): NoisedValue => {
  // Each argument's sum follows the count, and may be centred within a part of its declared range.
  const ranges = declared.map((range, i) => inputs[i + 1]!.plain?.range ?? range);
  const moments = withSquares(ranges, inputs);
  const values = moments.map((moment) => moment.value(cell));
  const value = uncentred(statistic, ranges, compute(statistic, values), values) / divisor;
  const missing = possible || ranges.length > 0 ? missingSpread(statistic, values) : 0;
  const draws = once(() => {
    const ofInputs = moments.map((moment) => moment.draws(cell));
    return ofInputs[0]!.map((_, run) => {
      const drawn = ofInputs.map((ofInput, i) => ofInput[run]! + (i === SQUARES ? missing : 0));
      const samplingError = statistic.kind === 'sampleMean' ? standardError(drawn) * normal() : 0;
      return uncentred(statistic, ranges, compute(statistic, drawn) + samplingError, drawn) / divisor;
    });
  });
  const interval = (): Interval => {
    if (inputs.length === 1) return combined((read) => read(inputs[0]!) / divisor).interval(cell);
    const { low, high } = intervalOfDraws(draws());
    return Number.isNaN(value) ? { low, high } : { low: Math.min(low, value), high: Math.max(high, value) };
  };
  return { value, interval, draws };
};

/**
 * Computes a measure in one cell. `sums` are those of the measure's grouping. The cell must not be
 * suppressed.
 */
export const noisedValue = (
  measure: PrintableMeasure,
  sums: readonly EstimatedSum[],
  cell: number,
  seed: number,
): NoisedValue => {
  const { statistic } = measure;
  const inputs = measure.sums.map((index) => sums[index]!);
  const normal = normalsOf(seed, cell);
  if (statistic.kind === 'quantile') return quantileValue(statistic, inputs[0]!, cell, normal);
  if (statistic.kind === 'distinct') return distinctValue(statistic, inputs, cell, normal);
  return momentValue(statistic, measure, inputs, cell, normal);
};
