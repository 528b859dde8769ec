/** The value and the interval of one measure in one cell, from the cell's noised sums. */
import type { Estimate } from '@scs/protocol/sql';
import type { PrintableMeasure, Statistic } from './printable.ts';
import { intervalOfDraws, seededNormal, SIMULATIONS, Z95, type Interval, type Normal } from './gaussian.ts';
import { quantileEstimate, quantileInterval } from './quantile.ts';

/** A measure in a cell. NaN stands for NULL. */
export interface NoisedValue {
  readonly value: number;
  readonly interval: () => Interval;
  /** A value that the truth could have been, given the noise and, for a sample's mean, chance. */
  readonly draw: (normal: Normal) => number;
}

/** The sums come in the order of `PrintableMeasure.sums`. */
const compute = (
  statistic: Exclude<Statistic, { kind: 'quantile' }>,
  [n = 0, y = 0, x = 0, xy = 0, xx = 0, yy = 0]: readonly number[],
): number => {
  if (statistic.kind === 'count' || statistic.kind === 'sum') return n;
  const divisor = 'sample' in statistic && statistic.sample ? n - 1 : n;
  if (!(divisor > 0)) return Number.NaN;
  const [spreadX, spreadY, together] = [xx - (x * x) / n, yy - (y * y) / n, xy - (x * y) / n];
  const slope = spreadX > 0 ? together / spreadX : Number.NaN;
  switch (statistic.kind) {
    case 'mean':
    case 'sampleMean':
      return y / n;
    case 'variance':
    case 'deviation': {
      // The third sum is that of the squares.
      const variance = Math.max(0, x - (y * y) / n) / divisor;
      return statistic.kind === 'variance' ? variance : Math.sqrt(variance);
    }
    case 'covariance':
      return together / divisor;
    case 'correlation':
      return spreadX > 0 && spreadY > 0
        ? Math.max(-1, Math.min(1, together / Math.sqrt(spreadX * spreadY)))
        : Number.NaN;
    case 'slope':
      return slope;
    case 'intercept':
      return (y - slope * x) / n;
  }
};

/** The standard error of a sample's mean. Values of zero and one need no sum of their squares. */
const standardError = ([n = 0, sum = 0, squares = sum]: readonly number[]): number =>
  compute({ kind: 'deviation', sample: true }, [n, sum, squares]) / Math.sqrt(n);

/** The values that a statistic can have at all. */
export const rangeOf = ({ kind }: Statistic): Interval => {
  if (kind === 'correlation') return { low: -1, high: 1 };
  return { low: kind === 'count' || kind === 'variance' || kind === 'deviation' ? 0 : -Infinity, high: Infinity };
};

/** `sums` are those of the measure's grouping. The cell must not be suppressed. */
export const noisedValue = (
  { statistic, sums: indices }: PrintableMeasure,
  sums: readonly Estimate[],
  cell: number,
): NoisedValue => {
  const inputs = indices.map((index) => sums[index]!);
  if (statistic.kind === 'quantile') {
    const { values, deviation } = inputs[0]!;
    const bins = statistic.edges.length - 1;
    const counts = values.slice(cell * bins, (cell + 1) * bins).map(Number);
    const interval = quantileInterval(statistic, counts, deviation);
    const value = Math.min(interval.high, Math.max(interval.low, quantileEstimate(statistic, counts, deviation)));
    // Nothing is known about the inside of a bin, so a draw is one of the two ends.
    return { value, interval: () => interval, draw: (normal) => (normal() < 0 ? interval.low : interval.high) };
  }
  const values = inputs.map((input) => input.values[cell]!);
  const value = compute(statistic, values);
  const draw = (normal: Normal): number => {
    const drawn = values.map((sum, i) => sum + inputs[i]!.deviation * normal());
    return compute(statistic, drawn) + (statistic.kind === 'sampleMean' ? standardError(drawn) * normal() : 0);
  };
  const interval = (): Interval => {
    const halfWidth = Z95 * inputs[0]!.deviation;
    if (inputs.length === 1) return { low: value - halfWidth, high: value + halfWidth };
    const normal = seededNormal(cell);
    return intervalOfDraws(Array.from({ length: SIMULATIONS }, () => draw(normal)));
  };
  return { value, interval, draw };
};
