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

interface Column {
  /** Its index in a row. Each round has two sums for it, at twice this index and the next. */
  readonly at: number;
  /** Its greatest value, which is 1 for an indicator. */
  readonly most: number;
  /** The number of indicators that encode the same categorical column. It is 1 for a number. */
  readonly levels: number;
  /** The factor on its sums. A greater one means less noise. */
  readonly weight: number;
}

/**
 * Describes the features and the label. A Cox model's time and a yes-or-no label have the weight 0,
 * because the life table and the counts describe them.
 */
const columnsOf = (training: PlanTraining): Column[] => {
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
 * Sums two numbers for each column, from which `firstScales` finds its centre. A value v from 0 to
 * 1 becomes the point (2v - 1, 2 sqrt(v (1 - v))) on a half circle. Its height tells small values
 * apart at no further cost: 0.0001 has the height 0.02. Where a categorical column has several
 * indicators, at most one of them is 1, so those stay as they are.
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

/** A fraction of a column's range. It is ten times the smallest difference that a row can hold. */
const LEAST_SCALE = 0.000_01;

/** A centre keeps one deviation of noise from the ends of its range, but no more than this. */
const MAX_MARGIN = 0.25;

/** The value from 0 to 1 whose point on the half circle lies in this direction. */
const valueInDirection = (across: number, height: number): number =>
  (1 + across / Math.sqrt(across * across + height * height)) / 2;

/**
 * Combines two estimates of a centre: the noised mean, and the value in the direction of the mean
 * point on the half circle. The latter lies between the true mean and the nearer end of the range.
 * So the noised mean moves one deviation towards that end, but not beyond the circle's estimate.
 */
const combinedCentre = (mean: number, circleEstimate: number, noiseStdDev: number): number => {
  if (circleEstimate < 0.5) return clamp(mean - noiseStdDev, circleEstimate, 0.5);
  return clamp(mean + noiseStdDev, 0.5, circleEstimate);
};

const awayFromEnds = (centre: number, margin: number): number => clamp(centre, margin, 1 - margin);

/** Estimates a column's centre from the sums of `centreSegment`. */
const centreOf = ({ at, most, levels, weight }: Column, people: number, sums: Measured): number => {
  const perPerson = (sum: number): number => sum / weight / people;
  const isCategorical = levels > 1;
  const across = perPerson(sums.values[2 * at]!);
  const mean = isCategorical ? across : (1 + across) / 2;
  const noiseOfMean = isCategorical ? perPerson(sums.noise) : perPerson(sums.noise) / 2;
  const noiseStdDev = clamp(noiseOfMean, LEAST_SCALE, MAX_MARGIN);
  // An indicator's points have no height.
  if (most === 1) return awayFromEnds(mean, noiseStdDev);
  const height = Math.max(perPerson(sums.values[2 * at + 1]!), 0) + 2 * noiseStdDev;
  return awayFromEnds(combinedCentre(mean, valueInDirection(across, height), noiseStdDev), LEAST_SCALE);
};

/**
 * The scales are the greatest standard deviations that the centres allow, by the inequality of
 * Bhatia and Davis (2000). `yes` counts the true labels.
 */
export const firstScales = (training: PlanTraining, people: number, yes: number, sums: Measured): ColumnScales => {
  const centres = columnsOf(training).map((column) =>
    column.weight === 0 ? awayFromEnds(yes / people, LEAST_SCALE) : centreOf(column, people, sums),
  );
  return { centres, scales: centres.map((centre) => Math.sqrt(centre * (1 - centre))) };
};

const numericColumnsOf = (training: PlanTraining): Column[] =>
  columnsOf(training).filter(({ most, weight }) => most > 1 && weight > 0);

/** A numeric column's deviation seldom exceeds this fraction of its scale from `firstScales`. */
const USUAL_SPREAD = 0.5;
/** The clipping norm has room for this many columns more than there are. */
const SPARE_COLUMNS = 2;

/** Sums each numeric column's distances above its centre, and separately those below it. */
export const spreadSegment = (training: PlanTraining, share: number): RealSegment => {
  const numericColumns = numericColumnsOf(training);
  return realSegment(2 * (training.features.length + 1), share, (parameters) => {
    const { centres, scales } = decodeModel(training, parameters);
    return {
      norm: USUAL_SPREAD * Math.sqrt(numericColumns.reduce((sum, { weight }) => sum + weight * weight, SPARE_COLUMNS)),
      write: (row, into) => {
        for (const { at, most, weight } of numericColumns) {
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
    // The centre moves at most halfway to an end, and the noise sets a floor for the spread.
    centres[at] = clamp(centre + unit * (above - below), centre / 2, (1 + centre) / 2);
    scales[at] = clamp(DEVIATION_RATIO * unit * Math.max(above + below, 2 * sums.noise), LEAST_SCALE, MAX_SCALE);
  }
  return { centres, scales };
};
