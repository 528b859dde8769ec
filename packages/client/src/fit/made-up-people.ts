/**
 * Made-up people for a forecast, who have the shares and deviations that the analyst expects. Each
 * is a row of integers, encoded as a Vault would encode a real person:
 *
 *   regression   features..., label, complete
 *   cox          features..., time, event, complete
 *   survival     time, group (if any), event, complete
 */
import { range, STEP_PARTS, stepsOf, RANGE_PARTS, type FitColumn } from '@scs/protocol/plan';
import { stratifiedNormals, shuffled, SIMULATIONS } from '@scs/statistics/numbers';
import type { FitDesign } from '@scs/planner/formats';
import type { Expectations } from '../expected-figures.ts';
import { labelShares, momentsOf, sharesOf, type RelativeMoments } from './expectations.ts';

/** These rows together stand for this share of the people. */
export interface Stratum {
  readonly share: number;
  readonly rows: readonly number[][];
}

/** An encoded label, and the share of the people who have it. */
interface LabelShare {
  readonly label: number;
  readonly share: number;
}

/** A row ends with this flag if none of its columns is NULL. */
const COMPLETE = 1;
const EVENT = 1;
const NO_EVENT = 0;

/** Converts a fraction of a range into an integer from 0 to `most`. */
const encodeFraction = (value: number, most = RANGE_PARTS): number =>
  Math.round(most * Math.min(Math.max(value, 0), 1));

/** Encoded times begin at 1, because 0 stands for a negative time. */
const encodeTime = (steps: number): number => 1 + steps * STEP_PARTS;

/**
 * Draws `SIMULATIONS` rows of a categorical column, as indicators of all values but the first. Of
 * three values, the first is [0, 0] and the third is [0, 1]. Each value gets at least one row, and
 * the commonest value gets the rows that are left.
 */
const drawIndicators = (shares: readonly number[], seed: number): number[][] => {
  const commonest = shares.indexOf(Math.max(...shares));
  const rarerValues = shares.flatMap((share, value) => {
    const rowCount = Math.max(Math.round(share * SIMULATIONS), 1);
    return value === commonest ? [] : range(rowCount).fill(value);
  });
  return shuffled(range(SIMULATIONS), seed).map((draw) => {
    const drawn = rarerValues[draw] ?? commonest;
    const indicators = shares.map((_, value) => Number(value === drawn));
    return indicators.slice(1);
  });
};

const drawNumbers = ({ mean, deviation }: RelativeMoments, seed: number): number[][] => {
  // The centre moves two deviations away from the range's ends, at most to its middle. Nearer to an
  // end, many normal draws would be clamped, and their deviation would come out too small.
  const margin = Math.min(2 * deviation, 0.5);
  const centre = Math.min(Math.max(mean, margin), 1 - margin);
  return stratifiedNormals(seed).map((draw) => [encodeFraction(centre + deviation * draw)]);
};

/** Each column's index is its seed, so that the features are unrelated. */
const featureRows = (columns: readonly FitColumn[], expected: Expectations): number[][] => {
  const drawsByColumn = columns.map((column, seed) =>
    column.values ? drawIndicators(sharesOf(column, expected), seed) : drawNumbers(momentsOf(column, expected), seed),
  );
  return range(SIMULATIONS).map((row) => drawsByColumn.flatMap((draws) => draws[row]!));
};

/**
 * Four equally likely values that approximate a standard normal distribution in its mean, its
 * variance and its mean absolute value.
 */
const NORMAL_QUARTERS = [-1.39, -0.26, 0.26, 1.39];

const normalLabels = ({ mean, deviation }: RelativeMoments, most: number): LabelShare[] =>
  NORMAL_QUARTERS.map((z) => ({ label: encodeFraction(mean + deviation * z, most), share: 0.25 }));

/** Bands of the standard normal distribution, each with its mean `z`. The upper tail is finest. */
const NORMAL_BANDS = [
  { z: -0.8, share: 0.5 },
  { z: 0.4, share: 0.3 },
  { z: 1.18, share: 0.15 },
  { z: 1.85, share: 0.035 },
  { z: 2.36, share: 0.011 },
  { z: 2.96, share: 0.004 },
];

const logNormalLabels = ({ mean, deviation }: RelativeMoments, most: number): LabelShare[] => {
  const logDeviation = Math.sqrt(Math.log(1 + (deviation / mean) ** 2));
  return NORMAL_BANDS.map(({ z, share }) => {
    const value = mean * Math.exp(logDeviation * z - logDeviation ** 2 / 2);
    return { label: encodeFraction(value, most), share };
  });
};

/** A label that is either 0 or one high value, with about this mean and deviation. */
const mostlyZeroLabels = ({ mean, deviation }: RelativeMoments, most: number): LabelShare[] => {
  // This solves share * high = mean and share * high^2 = mean^2 + deviation^2.
  const high = Math.max(encodeFraction(mean + deviation ** 2 / mean, most), 1);
  const share = Math.min((mean * most) / high, 1);
  return [
    { label: 0, share: 1 - share },
    { label: high, share },
  ];
};

/** Approximates the label's distribution by a few integers from 0 to `most`. */
const labelDistribution = (column: FitColumn, most: number, expected: Expectations): LabelShare[] => {
  if (column.values) return labelShares(column, expected).map((share, label) => ({ label, share }));
  const moments = momentsOf(column, expected);
  const lowestNormalValue = moments.mean + NORMAL_QUARTERS[0]! * moments.deviation;
  if (lowestNormalValue >= 0) return normalLabels(moments, most);
  // A normal label would fall below its range here. Rounding would lose a log-normal mean below 1.
  const encodedMean = moments.mean * most;
  return encodedMean >= 1 ? logNormalLabels(moments, most) : mostlyZeroLabels(moments, most);
};

/** In each group, half have the event, evenly over the steps, and half are followed to the end. */
const survivalRows = (columns: readonly FitColumn[]): number[][] => {
  const steps = stepsOf(columns[0]!);
  const rowsOfGroup = (groupField: readonly number[]): number[][] =>
    range(steps).flatMap((step) => [
      [encodeTime(step + 1), ...groupField, EVENT, COMPLETE],
      [encodeTime(steps), ...groupField, NO_EVENT, COMPLETE],
    ]);
  const hasGroups = columns.length > 2;
  return hasGroups ? columns[1]!.values!.flatMap((_, group) => rowsOfGroup([group])) : rowsOfGroup([]);
};

/** Events spread evenly over the steps, and people without one are followed to the end. */
const coxRows = (features: readonly number[][], time: FitColumn, event: number): number[][] => {
  const steps = stepsOf(time);
  return features.map((row, i) => {
    const stepsFollowed = event ? 1 + (i % steps) : steps;
    return [...row, encodeTime(stepsFollowed), event, COMPLETE];
  });
};

/**
 * Returns the rows that a forecast fits. No feature has an effect on the label. Throws UsageError.
 */
export const madeUpPeople = ({ columns, training }: FitDesign, expected: Expectations): Stratum[] => {
  if (training.kind === 'survival') return [{ share: 1, rows: survivalRows(columns) }];
  const isCox = training.kind === 'cox';
  const features = featureRows(columns.slice(0, isCox ? -2 : -1), expected);
  return labelDistribution(columns.at(-1)!, training.label!.most, expected).map(({ label, share }) => ({
    share,
    rows: isCox ? coxRows(features, columns.at(-2)!, label) : features.map((row) => [...row, label, COMPLETE]),
  }));
};
