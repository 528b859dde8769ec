/**
 * Chooses the limit at which a numeric label's residuals are clipped (Huber 1964). A linear model
 * measures residuals in the label's scale, and a Poisson model in units of its mean.
 *
 * The label is the outcome to predict. `labelCentre` and `labelScale` are its mean and standard
 * deviation, as fractions of its range. A label is sparse if it is mostly zero, and otherwise
 * dense. `multiplier` is at least 1, and widens the limits where the noise allows it (bounds.ts).
 */
import type { PlanTraining } from '../../models/plan.ts';
import { clamp, type Measured } from '../estimator.ts';
import { boundMultiplier, type FitSize } from './bounds.ts';
import {
  exposureCentre,
  exposureScale,
  hasNumericLabel,
  labelCentre,
  labelScale,
  type ColumnScales,
} from './design.ts';
import type { WeightedModel } from './model.ts';
import type { NonzeroLabels } from './sparse-label.ts';
import { DEVIATION_RATIO, EXPOSURE_DEVIATIONS, RESIDUAL_LIMIT, SPARSE_LABEL } from './tuning.ts';

/** The size of a typical residual, and the size at which residuals are clipped. */
type ResidualLimits = Pick<WeightedModel, 'residualSize' | 'residualLimit'>;

/** The unit of the residuals, as a part of the label's range. */
const residualUnit = ({ kind }: PlanTraining, scales: ColumnScales): number =>
  kind === 'poisson' ? labelCentre(scales) : labelScale(scales);

/** At twice the label's range, no residual of a sensible model is clipped. */
const widestLimit = (training: PlanTraining, scales: ColumnScales): number => 2 / residualUnit(training, scales);

/** The standard deviation that chance alone gives a residual. */
const leastDeviation = (training: PlanTraining, scales: ColumnScales): number => {
  const mean = labelCentre(scales);
  // A Poisson count with the mean m = mean * most deviates by sqrt(m), or 1 / sqrt(m) of its mean.
  if (training.kind === 'poisson') return Math.sqrt(1 / mean / training.label!.most);
  if (training.kind === 'ols') return hasNumericLabel(training) ? 0 : 1;
  return Math.sqrt(mean);
};

/** Without a fitted model, the residuals have the label's own standard deviation. */
const labelDeviation = (training: PlanTraining, scales: ColumnScales): number =>
  labelScale(scales) / residualUnit(training, scales);

const firstDenseLimits = (training: PlanTraining, scales: ColumnScales, multiplier: number): ResidualLimits => {
  const limit = multiplier * RESIDUAL_LIMIT.leastDeviations * labelDeviation(training, scales);
  return {
    residualSize: leastDeviation(training, scales),
    residualLimit: Math.min(limit, widestLimit(training, scales)),
  };
};

/** For a label that is mostly zero, the other values alone set the limit. */
const firstSparseLimits = (
  training: PlanTraining,
  scales: ColumnScales,
  multiplier: number,
  { rootMeanSquare }: NonzeroLabels,
): ResidualLimits => {
  const unit = residualUnit(training, scales);
  const partOfRange = multiplier * SPARSE_LABEL.limitRatio * rootMeanSquare;
  const leastSize = (SPARSE_LABEL.leastResidualSize * rootMeanSquare) / unit;
  return {
    residualSize: Math.max(labelDeviation(training, scales), leastSize),
    residualLimit: partOfRange > SPARSE_LABEL.wholeRangeFrom ? widestLimit(training, scales) : partOfRange / unit,
  };
};

/** The longest exposure time that counts in full, as a part of its range. */
const exposureLimitOf = (training: PlanTraining, scales: ColumnScales, multiplier: number): number => {
  if (!training.weighted!.hasTime) return 1;
  return Math.min(exposureCentre(scales) + multiplier * EXPOSURE_DEVIATIONS * exposureScale(scales), 1);
};

/** The limits of residuals and exposure before any residual is measured. */
export const firstLimits = (
  training: PlanTraining,
  scales: ColumnScales,
  size: FitSize,
): ResidualLimits & Pick<WeightedModel, 'exposureLimit'> => {
  if (!hasNumericLabel(training))
    return {
      residualSize: leastDeviation(training, scales),
      residualLimit: widestLimit(training, scales),
      exposureLimit: 1,
    };
  const multiplier = boundMultiplier(training, scales, size);
  const limits = size.nonzero
    ? firstSparseLimits(training, scales, multiplier, size.nonzero)
    : firstDenseLimits(training, scales, multiplier);
  return { ...limits, exposureLimit: exposureLimitOf(training, scales, multiplier) };
};

/** The sums of `residualSegment`, divided by the number of people. */
interface ResidualMeans {
  /** The absolute residuals that were not clipped, in units of the present limit. */
  readonly within: number;
  /** The shares of the people who were clipped on each side. */
  readonly above: number;
  readonly below: number;
  readonly noiseStdDev: number;
}

const residualMeansOf = ({ values, noise }: Measured, people: number): ResidualMeans => {
  const [within = 0, above = 0, below = 0] = values.map((sum) => Math.max(sum, 0) / people);
  return { within, above, below, noiseStdDev: noise / people };
};

/**
 * Doubles a sparse label's limit if the share of clipped people stands out from the noise. The
 * limit never shrinks, because the many zeros would pull it below the other values.
 */
const nextSparseLimit = (
  training: PlanTraining,
  model: WeightedModel,
  { above, below, noiseStdDev }: ResidualMeans,
): Partial<ResidualLimits> => {
  const clipsAnybody = Math.max(above, below) > SPARSE_LABEL.clearDeviations * noiseStdDev;
  if (!clipsAnybody) return {};
  return { residualLimit: Math.min(2 * model.residualLimit, widestLimit(training, model)) };
};

/** The limit follows the residuals' spread, or a one-sided tail if that asks for more. */
const nextDenseLimits = (
  training: PlanTraining,
  model: WeightedModel,
  { within, above, below, noiseStdDev }: ResidualMeans,
  multiplier: number,
): ResidualLimits => {
  const { leastDeviations, oneSidedShare, leastFactor, mostFactor } = RESIDUAL_LIMIT;
  const meanAbsoluteResidual = within + above + below;
  const deviation = DEVIATION_RATIO * Math.max(meanAbsoluteResidual, noiseStdDev);
  const factorForSpread = multiplier * leastDeviations * deviation;
  const oneSided = Math.max(Math.abs(above - below) - noiseStdDev, 0);
  // The fourth root would reach the wanted share at once in a Pareto tail of index 4.
  const factorForTail = multiplier * Math.sqrt(Math.sqrt(oneSided / oneSidedShare));
  const factor = clamp(Math.max(factorForSpread, factorForTail), leastFactor, mostFactor);
  return {
    residualSize: Math.max(model.residualLimit * deviation, leastDeviation(training, model)),
    residualLimit: Math.min(model.residualLimit * factor, widestLimit(training, model)),
  };
};

/** Adjusts the limit to the residuals that a round has measured. Returns the changed fields. */
export const nextResidualLimit = (
  training: PlanTraining,
  model: WeightedModel,
  size: FitSize,
  sums: Measured,
): Partial<ResidualLimits> => {
  const means = residualMeansOf(sums, size.people);
  if (size.nonzero) return nextSparseLimit(training, model, means);
  return nextDenseLimits(training, model, means, boundMultiplier(training, model, size));
};
