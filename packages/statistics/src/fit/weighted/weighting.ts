/**
 * Says how far a weighted fit departs from the plain, textbook regression. To limit each person's
 * influence, it gives unusual people less weight, and clips residuals at a limit.
 *
 * The label is the predicted column. A model's `centres` and `scales` are parts of each column's
 * range, and their last item is the label's. The sum `residuals` has three values: the size of the
 * residuals within their limit, the people above it, and those below it. The sum or difference of
 * those two counts has sqrt(2) times their noise.
 *
 * The constants are empirical. tools/bench/fits/adjusted.ts lists the models that set them, and
 * measures the coverage on others.
 */
import { advisingNote, ifSettable, mention, MORE_BUDGET, msg, noteOf, perTool, type Note } from '@scs/protocol/core';
import {
  hasUnitWeights,
  fitSizeOf,
  sizeWithLabels,
  SPARE_EVENTS,
  type Measured,
  type WeightedModel,
  type WeightedSums,
} from '@scs/protocol/plan';
import type { ModelTerm } from '@scs/planner/formats';
import type { Estimate, Weighting } from '../../estimates.ts';
import { Z95 } from '../../numbers/gaussian.ts';
import { formatRoughly } from '../../numbers/number-text.ts';
import { around, mapped } from '../estimates.ts';
import type { FitOutcome } from '../findings.ts';
import { extentOf, termsOfColumn } from '../terms.ts';

/** The limit of a usual person's residual, as a part of the label's range. */
const limitOf = ({ training }: FitOutcome, { residualLimit, centres, scales }: WeightedModel): number =>
  training.kind === 'ols'
    ? residualLimit * scales.at(-1)!
    : Math.max(residualLimit * centres.at(-1)!, SPARE_EVENTS / training.label!.most);

/**
 * The limit for a low prediction is half the usual one, so a limit of twice the label's range clips
 * nobody. This is just below 2, because the model is rounded to 32-bit floats.
 */
const WHOLE_RANGE = 1.99;
const clipsNobody = (outcome: FitOutcome, model: WeightedModel): boolean => limitOf(outcome, model) > WHOLE_RANGE;

/** The people who were clipped from above, minus those clipped from below. */
const oneSided = ({ values }: Measured): number => values[1]! - values[2]!;

/** Noise alone gives a sum of so many standard deviations once in 700 times. */
const CLEAR_DEVIATIONS = 3;

/** Whether the label is zero for most people. */
const isSparse = ({ training }: FitOutcome, sums: WeightedSums): boolean =>
  sizeWithLabels(training, sums).nonzero !== undefined;

/**
 * Whether to allow for clipped residuals. A sparse label needs a clear count of clipped people. Its
 * limit is so wide that mere noise in that count would suggest that most of its total was lost.
 */
const mayClip = (outcome: FitOutcome, model: WeightedModel, sums: WeightedSums): boolean => {
  const { residuals } = sums;
  if (!residuals || clipsNobody(outcome, model)) return false;
  return !isSparse(outcome, sums) || Math.abs(oneSided(residuals)) > CLEAR_DEVIATIONS * Math.SQRT2 * residuals.noise;
};

/** A clipped residual is taken to be so many times its limit, as in a Pareto tail of index 2. */
const TAIL_MEAN = 2;
/** An allowance at most doubles or halves a slope. */
const MAX_LOSS = 0.5;

/**
 * If a label's spread grows with its mean, as that of costs does, clipping shrinks each slope by
 * about the clipped residuals' share of the label's total.
 */
const clippedLoss = (outcome: FitOutcome, model: WeightedModel, sums: WeightedSums): number => {
  if (!mayClip(outcome, model, sums)) return 0;
  const share = oneSided(sums.residuals!) / fitSizeOf(sums.counts!).people;
  const mean = share > 0 ? model.centres.at(-1)! : 1 - model.centres.at(-1)!;
  return Math.min((TAIL_MEAN * limitOf(outcome, model) * Math.abs(share)) / mean, MAX_LOSS);
};

/** A plain fit's slope is taken to lie between these multiples of the weighted one. */
export interface Allowance {
  readonly least: number;
  readonly most: number;
}

/** Far values tend to flatten a plain slope, by up to so many times the weight that they lost. */
const FLATTENING = 6;

export const allowanceOf = (
  outcome: FitOutcome,
  model: WeightedModel,
  sums: WeightedSums,
  { removed, skewed }: Weighting,
): ((factors: readonly ModelTerm[]) => Allowance) => {
  const most = 1 / (1 - clippedLoss(outcome, model, sums));
  const least = Math.max(1 - FLATTENING * removed.value, 1 - MAX_LOSS);
  return (factors: readonly ModelTerm[]): Allowance => ({
    least: factors.some(({ column }) => skewed.includes(column)) ? least : 1,
    most: factors.length > 0 ? most : 1,
  });
};

/** A smaller share of the people, or of their weight, is not worth a warning. */
const NOTABLE = 0.005;
/** An exponential distribution has about three times this share in its tail. */
const SKEWED = 0.01;
/** A label whose residuals are below this part of its range has only the rounding of its rows. */
const LEAST_SPREAD = 0.000_02;
/** With more of the people clipped, the rounds have not found the size of the residuals. */
const MOST_CLIPPED = 0.15;

/** A label whose deviation is this part of its mean is about as skewed as an exponential one. */
const SKEWED_SPREAD = 0.8;

/** Where noise hides how many people were clipped, the label's own shape decides. */
const hasLongTail = (outcome: FitOutcome, model: WeightedModel, residuals: Measured, people: number): boolean => {
  const noiseMargin = 2 * Math.SQRT2 * residuals.noise;
  if (Math.abs(oneSided(residuals)) > Math.max(NOTABLE * people, noiseMargin)) return true;
  const mean = model.centres.at(-1)!;
  const isRareCount = mean * outcome.training.label!.most < 1;
  const isSkewed = !isRareCount && model.scales.at(-1)! > SKEWED_SPREAD * mean;
  return isSkewed && limitOf(outcome, model) < 1 - mean && oneSided(residuals) + noiseMargin > NOTABLE * people;
};

/** Whether clipping may have removed more of the label than any allowance makes up for. */
export const isMostlyClipped = (outcome: FitOutcome, model: WeightedModel, sums: WeightedSums): boolean => {
  const { residuals } = sums;
  if (!residuals || Math.abs(oneSided(residuals)) < Z95 * Math.SQRT2 * residuals.noise) return false;
  return clippedLoss(outcome, model, sums) === MAX_LOSS;
};

/** Measures the weight that people lost, the skewed features, and the limits that applied. */
const measuredWeighting = (outcome: FitOutcome, model: WeightedModel, sums: WeightedSums): Weighting => {
  const { counts, residuals, tails } = sums;
  const { people } = fitSizeOf(counts!);
  const shareOf = (count: number, noise: number): Estimate => ({
    ...mapped(around(count, noise), (value) => Math.min(Math.max(value / people, 0), 1)),
    noiseOnly: true,
  });
  const inputs = outcome.columns.flatMap(termsOfColumn);
  const label = inputs.at(-1)!;
  const removed = hasUnitWeights(outcome.training, model)
    ? shareOf(0, 0)
    : shareOf(sums.removed!.values[0]!, sums.removed!.noise);
  // For each numeric feature, `tails` counts the people far above its centre minus those far below.
  const leastSkewedTail = SKEWED * people + 2 * tails!.noise;
  const skewed = tails!.values.flatMap((count, i) => {
    const input = inputs[i]!;
    return 'range' in input && Math.abs(count) > leastSkewedTail ? input.column : [];
  });
  const clipping = residuals && {
    limit: limitOf(outcome, model) * extentOf(label).width,
    clipped: clipsNobody(outcome, model)
      ? shareOf(0, 0)
      : shareOf(residuals.values[1]! + residuals.values[2]!, Math.SQRT2 * residuals.noise),
  };
  return {
    removed,
    skewed,
    ...(clipping && { residuals: clipping }),
    ...(model.exposureLimit < 1 && { longestExposure: model.exposureLimit * extentOf(inputs.at(-2)!).width }),
  };
};

const isLabelConstant = (outcome: FitOutcome, model: WeightedModel, sums: WeightedSums): boolean => {
  const residuals = sums.residuals!;
  // Nearly all residuals of a sparse label are tiny beside its limit.
  const leastResiduals = isSparse(outcome, sums) ? 0 : CLEAR_DEVIATIONS * residuals.noise;
  return residuals.values[0]! <= leastResiduals || model.scales.at(-1)! < LEAST_SPREAD;
};

const skewedFeatureNote = (skewed: readonly string[]): Note =>
  noteOf(
    'skewed-feature',
    `Skewed: ${skewed.join(', ')}. Far values get less weight, so such a slope is that among usual values. It can differ from a plain fit's, and so can the terms that it confounds. A logarithm or bands would be safer.`,
    { terms: skewed },
  );

const longTailNote = (label: string, limit: number, { training }: FitOutcome): Note => {
  const isLinear = training.kind === 'ols';
  const alternative = isLinear ? 'fit poisson, or a logarithm of the label,' : 'A larger budget';
  return advisingNote(
    'long-tailed-label',
    {
      fault: `${label} has a long tail, and residuals were clipped at ${formatRoughly(limit)}. The intervals are for the clipped label, and effects on its mean can lie outside them.`,
      remedies: `${alternative} would be safer.`,
      remedy: isLinear ? 'Fit its logarithm.' : MORE_BUDGET,
    },
    { columns: [label] },
  );
};

const manyClippedNote = (label: string): Note => {
  const moreRounds = msg`${perTool({ study: 'Raise' }, 'Give more')} ${mention('rounds')}`;
  const remedies = ifSettable(msg`${moreRounds}, or fit its logarithm.`, 'Fit its logarithm.');
  return noteOf('many-residuals-clipped', msg`Many residuals of ${label} were clipped. ${remedies}`, {
    columns: [label],
  });
};

const constantLabelNote = (label: string): Note =>
  noteOf(
    'constant-label',
    `${label} varies no more than the noise does, or the features determine it. Check the columns, or raise the budget.`,
    { columns: [label] },
  );

/** The fit's weighting, with the notes that it calls for. Only a problem makes a fit untrusted. */
export const weightingOf = (
  outcome: FitOutcome,
  model: WeightedModel,
  sums: WeightedSums,
): { weighting: Weighting; cautions: Note[]; problems: Note[] } => {
  const weighting = measuredWeighting(outcome, model, sums);
  const { removed, skewed, residuals: clipping } = weighting;
  const { people } = fitSizeOf(sums.counts!);
  const cautions: Note[] = [];
  const problems: Note[] = [];
  // A few far people can carry a plain slope, however many others there are.
  if (skewed.length > 0 && removed.high * people > 1) cautions.push(skewedFeatureNote(skewed));
  if (!sums.residuals || !clipping) return { weighting, cautions, problems };

  const label = outcome.columns.flatMap(termsOfColumn).at(-1)!.column;
  if (mayClip(outcome, model, sums) && hasLongTail(outcome, model, sums.residuals, people))
    cautions.push(longTailNote(label, clipping.limit, outcome));
  if (clipping.clipped.low > MOST_CLIPPED) problems.push(manyClippedNote(label));
  if (isLabelConstant(outcome, model, sums)) problems.push(constantLabelNote(label));
  return { weighting, cautions, problems };
};
