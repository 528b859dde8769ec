/** Made-up people for a forecast, who have the shares and deviations that the analyst expects. */
import { range, STEP_PARTS, stepsOf, RANGE_PARTS, type FitColumn } from '@scs/protocol/plan';
import { stratifiedNormals, shuffled, SIMULATIONS } from '@scs/statistics/numbers';
import type { FitDesign } from '@scs/planner/formats';
import { sum, termName } from '@scs/statistics/fit';
import type { FitOptions } from '../api/options.ts';
import { UsageError } from '../errors.ts';

export type Expectations = NonNullable<FitOptions['expect']>;

/** These rows together stand for this share of the people. */
export interface Stratum {
  readonly share: number;
  readonly rows: readonly number[][];
}

const namesOf = ({ name, values }: FitColumn): string[] =>
  values?.map((value) => termName({ column: name, value })) ?? [name];

/** Throws UsageError if an expectation names something that the fit does not have. */
const checkNames = ({ columns, training }: FitDesign, expected: Expectations): void => {
  const isRegression = training.kind !== 'survival' && training.kind !== 'trees';
  const known = ['people', ...columns.filter(({ step }) => isRegression && !step).flatMap(namesOf)];
  const unknown = Object.keys(expected).find((name) => !known.includes(name));
  const shown = known.filter((name) => !name.endsWith('[false]'));
  if (unknown !== undefined) throw new UsageError(`--expect knows no ${unknown}. This fit has ${shown.join(', ')}.`);
};

/** Checks all names, and returns any number of people. Throws UsageError. */
export const expectedPeople = (design: FitDesign, expected: Expectations = {}): number | undefined => {
  checkNames(design, expected);
  if (expected['people'] === undefined || design.columns.some(({ name }) => name === 'people')) return undefined;
  const people = Number(expected['people']);
  if (Number.isInteger(people) && people > 0 && people <= 1e9) return people;
  throw new UsageError('--expect people takes a whole number, as in people=5000.');
};

const givenFor = (expected: Expectations, name: string): string | undefined =>
  Object.hasOwn(expected, name) ? String(expected[name]).trim() : undefined;

const shareOf = (expected: Expectations, name: string): number | undefined => {
  const text = givenFor(expected, name);
  if (text === undefined) return undefined;
  const share = text.endsWith('%') ? Number(text.slice(0, -1)) / 100 : Number(text);
  if (share > 0 && share < 1) return share;
  throw new UsageError(`--expect ${name} takes a share between 0 and 100%, as in ${name}=7%.`);
};

/** Shares that were rounded may add up to this. */
const ROUNDED_WHOLE = 1.03;

/** The share of each listed value. The values without a share divide the rest equally. */
const sharesOf = (column: FitColumn, expected: Expectations): number[] => {
  const given = namesOf(column).map((name) => shareOf(expected, name));
  const statedTotal = sum(given.map((share) => share ?? 0));
  const unstatedCount = given.filter((share) => share === undefined).length;
  if (unstatedCount > 0 ? statedTotal >= 1 : Math.max(statedTotal, 1 / statedTotal) > ROUNDED_WHOLE)
    throw new UsageError(`The expected shares of ${column.name} add up to ${Math.round(100 * statedTotal)}%.`);
  return given.map((share) => share ?? (1 - statedTotal) / unstatedCount);
};

/** A column's expected mean and deviation, as fractions of its range. Throws UsageError. */
const momentsOf = ({ name, low, high }: FitColumn, expected: Expectations) => {
  const text = givenFor(expected, name);
  if (text === undefined) return { mean: 0.5, deviation: 1 / 6 };
  const width = Number(high) - Number(low);
  const [centre = Number.NaN, spread = Number.NaN, ...more] = text.split(/\+-|±/).map(Number);
  const mean = (centre - Number(low)) / width;
  const deviation = spread / width;
  if (more.length === 0 && deviation > 0 && deviation ** 2 <= ROUNDED_WHOLE * mean * (1 - mean))
    return { mean, deviation };
  throw new UsageError(`--expect ${name} takes MEAN+-DEVIATION, and both must fit its range from ${low} to ${high}.`);
};

/** Converts a fraction of a range into an integer from 0 to `most`. */
const partsOf = (value: number, most = RANGE_PARTS): number => Math.round(most * Math.min(Math.max(value, 0), 1));

/**
 * Draws a listed column as indicators of all values but the first. Each listed value gets at least
 * one row, and the commonest gets those that are left.
 */
const indicatorRows = (shares: readonly number[], seed: number): number[][] => {
  const commonest = shares.indexOf(Math.max(...shares));
  const others = shares.flatMap((share, i) =>
    i === commonest ? [] : range(Math.max(Math.round(share * SIMULATIONS), 1)).fill(i),
  );
  return shuffled(range(SIMULATIONS), seed).map((draw) =>
    shares.slice(1).map((_, i) => Number((others[draw] ?? commonest) === i + 1)),
  );
};

const featureRows = (columns: readonly FitColumn[], expected: Expectations): number[][] => {
  const parts = columns.map((column, seed) => {
    if (column.values) return indicatorRows(sharesOf(column, expected), seed);
    const { mean, deviation } = momentsOf(column, expected);
    // A bell around a skewed column's mean would be cut off, and lose its deviation.
    const margin = Math.min(2 * deviation, 0.5);
    const centre = Math.min(Math.max(mean, margin), 1 - margin);
    return stratifiedNormals(seed).map((draw) => [partsOf(centre + deviation * draw)]);
  });
  return range(SIMULATIONS).map((row) => parts.flatMap((part) => part[row]!));
};

const USUAL_RISK = 0.2;
/** Four equally likely values with mean 0, variance 1, and about a normal draw's mean size. */
const QUARTERS = [-1.39, -0.26, 0.26, 1.39];
/** Bands of a normal distribution, each with its mean and share, for a log-normal label. */
const BANDS = [
  [-0.8, 0.5],
  [0.4, 0.3],
  [1.18, 0.15],
  [1.85, 0.035],
  [2.36, 0.011],
  [2.96, 0.004],
] as const;

const isExpected = (column: FitColumn, expected: Expectations): boolean =>
  namesOf(column).some((name) => Object.hasOwn(expected, name));

/** Approximates the label's distribution by a few values, encoded as a row holds them. */
const labelsOf = (
  column: FitColumn,
  most: number,
  expected: Expectations,
): (readonly [value: number, share: number])[] => {
  if (column.values)
    return [...(isExpected(column, expected) ? sharesOf(column, expected) : [1 - USUAL_RISK, USUAL_RISK]).entries()];
  const { mean, deviation } = momentsOf(column, expected);
  if (mean + QUARTERS[0]! * deviation >= 0)
    return QUARTERS.map((draw) => [partsOf(mean + deviation * draw, most), 0.25]);
  // A normal label would fall below its range here, so it is taken as log-normal.
  if (mean * most >= 1) {
    const spread = Math.sqrt(Math.log(1 + (deviation / mean) ** 2));
    return BANDS.map(([draw, share]) => [partsOf(mean * Math.exp(spread * draw - spread ** 2 / 2), most), share]);
  }
  // A mean below one part needs a label that is either 0 or one high value.
  const high = Math.max(partsOf(mean + deviation ** 2 / mean, most), 1);
  const share = Math.min((mean * most) / high, 1);
  return [
    [0, 1 - share],
    [high, share],
  ];
};

/** In each group, half have the event, evenly over the steps, and half are followed to the end. */
const survivalRows = (columns: readonly FitColumn[]): number[][] => {
  const steps = stepsOf(columns[0]!);
  const groups = columns.length > 2 ? columns[1]!.values!.map((_, i) => [i]) : [[]];
  return groups.flatMap((group) =>
    range(steps).flatMap((step) => [
      [1 + (step + 1) * STEP_PARTS, ...group, 1, 1],
      [1 + steps * STEP_PARTS, ...group, 0, 1],
    ]),
  );
};

/**
 * Returns the rows that a forecast fits. No feature has an effect on the label. Throws UsageError.
 */
export const madeUpPeople = ({ columns, training }: FitDesign, expected: Expectations): Stratum[] => {
  if (training.kind === 'survival') return [{ share: 1, rows: survivalRows(columns) }];
  const isTimed = training.kind === 'cox';
  const features = featureRows(columns.slice(0, isTimed ? -2 : -1), expected);
  const steps = stepsOf(columns.at(-2)!);
  const timeOf = (event: number, i: number): number[] =>
    isTimed ? [1 + (event ? 1 + (i % steps) : steps) * STEP_PARTS] : [];
  return labelsOf(columns.at(-1)!, training.label!.most, expected).map(([label, share]) => ({
    share,
    rows: features.map((row, i) => [...row, ...timeOf(label, i), label, 1]),
  }));
};

/** Completes "This assumes that". */
export const assumptionsOf = ({ columns, training }: FitDesign, expected: Expectations): string => {
  if (training.kind === 'survival')
    return 'groups are of equal size, half of each has the event, and the other half is followed to the end';
  const label = columns.at(-1)!;
  const guessed = columns.filter((column) => !column.step && !isExpected(column, expected));
  const numbers = guessed.filter(({ values }) => !values).map(({ name }) => name);
  const lists = guessed.filter((column) => column.values && column !== label).map(({ name }) => name);
  const parts = [
    training.kind === 'ols' ? 'features are unrelated' : 'features are unrelated and explain little',
    ...Object.entries(expected).map(([name, value]) => `${name} is ${value}`),
    ...(training.kind === 'ols' ? [`the deviation of ${label.name} is what the features leave unexplained`] : []),
    ...(label.values && guessed.includes(label) ? [`${label.name} is true of a fifth of the people`] : []),
    ...(numbers.length > 0 ? [`the deviation is a sixth of the range for ${numbers.join(', ')}`] : []),
    ...(lists.length > 0 ? [`values are equally common for ${lists.join(', ')}`] : []),
  ];
  const example = guessed.at(-1);
  const form = example && `${namesOf(example).at(-1)}=${example.values ? '7%' : 'MEAN+-DEVIATION'}`;
  const ofRanges = training.weighted ? '' : '. Skewed columns need far more people';
  return `${parts.join('; ')}${ofRanges}${form ? `. Give your own figures with --expect, as in ${form}` : ''}`;
};
