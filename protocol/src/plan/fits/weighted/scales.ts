/**
 * The first two rounds of a weighted fit find each column's centre and then its spread. Later
 * rounds correct both, so the right size is enough, even if a column fills little of its range.
 */
import type { PlanTraining } from '../../models/plan.ts';
import { clamp, completeness, realSegment, type Measured, type RealSegment } from '../estimator.ts';
import { hasNumericLabel, type ColumnScales } from './design.ts';
import { decodeModel } from './model.ts';
import { DEVIATION_RATIO } from './tuning.ts';

/** The limit of the residuals rests on the label's figures, so they get less noise. */
const LABEL_WEIGHT = 1.5;

/**
 * Describes the features and the label. A Cox model's time and a yes-or-no label have the weight 0,
 * because the life table and the counts describe them.
 */
const columnsOf = (training: PlanTraining) => {
  const { kind, features, label } = training;
  const inputs = features.map(({ name, most }, at) => ({
    at,
    most,
    levels: features.filter((other) => other.name === name).length,
    weight: kind === 'cox' && at === features.length - 1 ? 0 : 1,
  }));
  const weight = hasNumericLabel(training) ? LABEL_WEIGHT : 0;
  return [...inputs, { at: features.length, most: label!.most, levels: 1, weight }];
};

/**
 * Sums two numbers for each column, from which `firstScales` finds its centre. A value from 0 to 1
 * becomes a point on a half circle, whose height tells small values apart at no further cost. At
 * most one indicator of a longer list is 1, so those stay as they are.
 */
export const centreSegment = (training: PlanTraining, share: number): RealSegment => {
  const columns = columnsOf(training);
  return realSegment(2 * columns.length, share, () => ({
    norm: Math.sqrt(columns.reduce((sum, { weight, levels }) => sum + (weight * weight) / levels, 0)),
    write: (row, into) => {
      for (const { at, most, levels, weight } of columns) {
        const value = row[at]! / most;
        const factor = weight * completeness(training, row);
        into[2 * at] = factor * (levels > 1 ? value : 2 * value - 1);
        into[2 * at + 1] = factor * 2 * Math.sqrt(value * (1 - value));
      }
    },
  }));
};

/** A row tells values apart down to a tenth of this. */
const LEAST_SCALE = 0.000_01;

/** A centre keeps one deviation of noise from the ends of its range, but no more than this. */
const MAX_MARGIN = 0.25;

/**
 * The scales are the greatest standard deviations that the centres allow, by the inequality of
 * Bhatia and Davis (2000). `yes` counts the true labels.
 */
export const firstScales = (training: PlanTraining, people: number, yes: number, sums: Measured): ColumnScales => {
  const centres = columnsOf(training).map(({ at, most, levels, weight }) => {
    if (weight === 0) return clamp(yes / people, LEAST_SCALE, 1 - LEAST_SCALE);
    const across = sums.values[2 * at]! / weight / people;
    const mean = levels > 1 ? across : (1 + across) / 2;
    const noiseStdDev = clamp(sums.noise / weight / people / (levels > 1 ? 1 : 2), LEAST_SCALE, MAX_MARGIN);
    if (most === 1) return clamp(mean, noiseStdDev, 1 - noiseStdDev);
    const height = Math.max(sums.values[2 * at + 1]! / weight / people, 0) + 2 * noiseStdDev;
    const onCircle = (1 + across / Math.sqrt(across * across + height * height)) / 2;
    // The circle's centre lies between the mean and the nearer end of the range.
    const centre = onCircle < 0.5 ? clamp(mean - noiseStdDev, onCircle, 0.5) : clamp(mean + noiseStdDev, 0.5, onCircle);
    return clamp(centre, LEAST_SCALE, 1 - LEAST_SCALE);
  });
  return { centres, scales: centres.map((centre) => Math.sqrt(centre * (1 - centre))) };
};

const numericColumnsOf = (training: PlanTraining) =>
  columnsOf(training).filter(({ most, weight }) => most > 1 && weight > 0);

/** A number seldom has more than this part of the greatest deviation. */
const USUAL_SPREAD = 0.5;

/** Sums each number's distance above its centre, and below it. */
export const spreadSegment = (training: PlanTraining, share: number): RealSegment => {
  const numbers = numericColumnsOf(training);
  return realSegment(2 * (training.features.length + 1), share, (parameters) => {
    const { centres, scales } = decodeModel(training, parameters);
    return {
      norm: USUAL_SPREAD * Math.sqrt(numbers.reduce((sum, { weight }) => sum + weight * weight, 2)),
      write: (row, into) => {
        for (const { at, most, weight } of numbers) {
          const distance = (weight * completeness(training, row) * (row[at]! / most - centres[at]!)) / scales[at]!;
          into[2 * at] = Math.max(distance, 0);
          into[2 * at + 1] = Math.max(-distance, 0);
        }
      },
    };
  });
};

/** No number from 0 to 1 has a greater standard deviation. */
const MAX_SCALE = 0.5;

/** Corrects each number's centre, and takes its scale from its mean absolute deviation. */
export const secondScales = (
  training: PlanTraining,
  first: ColumnScales,
  people: number,
  sums: Measured,
): ColumnScales => {
  const centres = [...first.centres];
  const scales = [...first.scales];
  for (const { at, weight } of numericColumnsOf(training)) {
    const unit = first.scales[at]! / weight / people;
    const above = sums.values[2 * at]!;
    const below = sums.values[2 * at + 1]!;
    const centre = first.centres[at]!;
    centres[at] = clamp(centre + unit * (above - below), centre / 2, (1 + centre) / 2);
    scales[at] = clamp(DEVIATION_RATIO * unit * Math.max(above + below, 2 * sums.noise), LEAST_SCALE, MAX_SCALE);
  }
  return { centres, scales };
};
