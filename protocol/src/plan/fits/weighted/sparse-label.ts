/**
 * A label that is mostly zero, such as the spend after a campaign. Its mean absolute deviation is
 * tiny, and a limit by that would clip every buyer. So the other values alone set its limit.
 */
import { range } from '../../models/fixed-point.ts';
import type { PlanTraining } from '../../models/plan.ts';
import { completeness, realSegment, type Measured, type RealSegment } from '../estimator.ts';
import { inner, type Vector } from '../symmetric.ts';
import type { ColumnScales } from './design.ts';
import { SPARSE_LABEL } from './tuning.ts';

/**
 * The bins begin at 4^-10, 4^-9 and so on up to 1/4 of the label's range. The first edge is about
 * a millionth, which is the smallest step that a row can hold.
 */
const BINS = 10;
const LOWER_EDGES = range(BINS).map((bin) => 1 / (1 << (2 * (BINS - bin))));
const GEOMETRIC_MIDDLES = LOWER_EDGES.map((edge) => 2 * edge);

/** Counts the people whose label is zero, and the others by their label's absolute value. */
export const magnitudeSegment = (training: PlanTraining, share: number): RealSegment => {
  const { features, label, weighted } = training;
  const zero = weighted!.labelZero ?? 0;
  // The plan and the row may have rounded a zero within the range in different directions.
  const tolerance = zero > 0 ? 1 : 0;
  return realSegment(1 + BINS, share, () => ({
    norm: 1,
    write: (row, into) => {
      const magnitude = (Math.abs(row[features.length]! - zero) - tolerance) / label!.most;
      let bin = 0;
      for (const edge of LOWER_EDGES) bin += Number(magnitude > edge);
      into[bin] = completeness(training, row);
    },
  }));
};

/** The labels that are not zero. Their sizes are parts of the range. */
export interface NonzeroLabels {
  readonly count: number;
  readonly mean: number;
  readonly rootMeanSquare: number;
}

const momentsOf = (bins: Vector): NonzeroLabels => {
  const count = bins.reduce((sum, inBin) => sum + inBin, 0);
  const squares = GEOMETRIC_MIDDLES.map((middle) => middle * middle);
  return {
    count,
    mean: inner(bins, GEOMETRIC_MIDDLES) / count,
    rootMeanSquare: Math.sqrt(inner(bins, squares) / count),
  };
};

/** Small counts are mostly zero too, but a Poisson model's ordinary limit allows for them. */
const areRareEvents = ({ kind, label }: PlanTraining, bins: Vector): boolean =>
  kind === 'poisson' && momentsOf(bins).rootMeanSquare * label!.most < SPARSE_LABEL.leastCount;

/** Returns undefined unless the label is mostly zero. `histogram` is from `magnitudeSegment`. */
export const nonzeroLabelsOf = (
  training: PlanTraining,
  people: number,
  histogram: Measured,
): NonzeroLabels | undefined => {
  const { leastZeros, clearDeviations, limitRatio } = SPARSE_LABEL;
  const [zeros = 0, ...bins] = histogram.values;
  // A count stands out if it is clearly above its noise, and rounds to at least one person.
  const threshold = Math.max(clearDeviations * histogram.noise, 0.5);
  if (zeros < Math.max(leastZeros * people, threshold)) return undefined;
  const aboveNoise = bins.map((count) => (count > threshold ? count : 0));
  const highestBin = aboveNoise.findLastIndex((count) => count > 0);
  // Where noise hides every bin, only the whole range is a safe limit.
  if (highestBin < 0) return { count: threshold, mean: 1 / limitRatio, rootMeanSquare: 1 / limitRatio };
  if (areRareEvents(training, aboveNoise)) return undefined;
  // The next bin can hold much of the total without standing out, so it counts generously.
  const nextBin = highestBin + 1;
  if (nextBin === bins.length) return momentsOf(aboveNoise);
  const generousCount = Math.max(bins[nextBin]!, 0) + histogram.noise;
  return momentsOf(aboveNoise.with(nextBin, generousCount));
};

/**
 * Corrects a sparse label's scale and mean, which are the last of their lists. The second round
 * clips the label, and so understates both.
 */
export const withSparseLabel = (
  { kind }: PlanTraining,
  { centres, scales }: ColumnScales,
  people: number,
  { count, mean, rootMeanSquare }: NonzeroLabels,
): ColumnScales => {
  const share = Math.min(count / people, 1);
  return {
    // A linear model reaches its intercept in one step from any centre.
    centres: kind === 'poisson' ? centres.with(-1, share * mean) : centres,
    scales: scales.with(-1, Math.sqrt(share) * rootMeanSquare),
  };
};
