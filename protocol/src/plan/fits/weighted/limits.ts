/**
 * Chooses the limit at which a numeric label's residuals are clipped (Huber 1964). A linear model
 * measures residuals in the label's scale, and a Poisson model in units of its mean.
 */
import type { PlanTraining } from '../../models/plan.ts';
import { clamp, type Measured } from '../estimator.ts';
import { boundMultiplier, type FitSize } from './bounds.ts';
import { hasNumericLabel, type ColumnScales } from './design.ts';
import type { WeightedModel } from './model.ts';
import { DEVIATION_RATIO, EXPOSURE_DEVIATIONS, RESIDUAL_LIMIT, SPARSE_LABEL } from './tuning.ts';

/** The unit of the residuals, as a part of the label's range. */
const residualUnit = ({ kind }: PlanTraining, { centres, scales }: ColumnScales): number =>
  kind === 'poisson' ? centres.at(-1)! : scales.at(-1)!;

/** At twice the label's range, no residual of a sensible model is clipped. */
const widestLimit = (training: PlanTraining, scales: ColumnScales): number => 2 / residualUnit(training, scales);

/** The standard deviation that chance alone gives a residual. */
const leastDeviation = (training: PlanTraining, { centres }: ColumnScales): number => {
  const mean = centres.at(-1)!;
  if (training.kind === 'poisson') return Math.sqrt(1 / mean / training.label!.most);
  if (training.kind === 'ols') return hasNumericLabel(training) ? 0 : 1;
  return Math.sqrt(mean);
};

/**
 * The limits of residuals and exposure before any residual is measured. In `centres` and `scales`,
 * the label is last and the exposure time comes before it.
 */
export const firstLimits = (training: PlanTraining, columnScales: ColumnScales, size: FitSize) => {
  const widest = widestLimit(training, columnScales);
  const residualSize = leastDeviation(training, columnScales);
  if (!hasNumericLabel(training)) return { residualSize, residualLimit: widest, exposureLimit: 1 };
  const { centres, scales } = columnScales;
  const multiplier = boundMultiplier(training, columnScales, size);
  const deviation = scales.at(-1)! / residualUnit(training, columnScales);
  const longestExposure = centres.at(-2)! + multiplier * EXPOSURE_DEVIATIONS * scales.at(-2)!;
  const exposureLimit = training.weighted!.hasTime ? Math.min(longestExposure, 1) : 1;
  if (size.nonzero) {
    const limit = multiplier * SPARSE_LABEL.limitRatio * size.nonzero.rootMeanSquare;
    const residualLimit = limit > SPARSE_LABEL.wholeRangeFrom ? widest : limit / residualUnit(training, columnScales);
    const least = (SPARSE_LABEL.leastResidualSize * size.nonzero.rootMeanSquare) / residualUnit(training, columnScales);
    return { residualSize: Math.max(deviation, least), residualLimit, exposureLimit };
  }
  const residualLimit = Math.min(multiplier * RESIDUAL_LIMIT.leastDeviations * deviation, widest);
  return { residualSize, residualLimit, exposureLimit };
};

/**
 * Adjusts the limit to the residuals that a round has measured. `sums` are those of
 * `residualSegment`, and so in units of the present limit.
 */
export const nextResidualLimit = (training: PlanTraining, model: WeightedModel, size: FitSize, sums: Measured) => {
  const { leastDeviations, oneSidedShare, leastFactor, mostFactor } = RESIDUAL_LIMIT;
  const [within = 0, above = 0, below = 0] = sums.values.map((sum) => Math.max(sum, 0) / size.people);
  const noiseStdDev = sums.noise / size.people;
  if (size.nonzero) {
    // The zeros must not narrow the limit. It doubles while it clearly clips anybody.
    const clips = Math.max(above, below) > SPARSE_LABEL.clearDeviations * noiseStdDev;
    return clips ? { residualLimit: Math.min(2 * model.residualLimit, widestLimit(training, model)) } : {};
  }
  const multiplier = boundMultiplier(training, model, size);
  const deviation = DEVIATION_RATIO * Math.max(within + above + below, noiseStdDev);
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
