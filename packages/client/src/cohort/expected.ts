/** Reads what a study's file expects of its columns, and derives a step's need for budget. */
import { isNumber, type RowColumn } from '@scs/planner';
import { centringOf } from '@scs/planner/formats';
import { termName } from '@scs/statistics/fit';
import { total, type Interval } from '@scs/statistics/numbers';
import { isBinary, levelsOf, SpecError, type Cohort } from './columns.ts';

/** Such as { died: '7%', 'ward[lung]': '30%', age: '61+-12', people: 5000 }. */
export type Expectations = Readonly<Record<string, string | number>>;

export interface ExpectedMoments {
  readonly mean: number;
  readonly deviation: number;
}

/** A baseline table shows at most this many values of a column. */
const MAX_LEVELS = 30;

const textOf = (expected: Expectations, name: string): string =>
  Object.hasOwn(expected, name) ? String(expected[name]).trim() : '';

export const statedShare = (expected: Expectations, name: string): number | undefined => {
  const text = textOf(expected, name);
  const share = text.endsWith('%') ? Number(text.slice(0, -1)) / 100 : Number(text);
  return share > 0 && share < 1 ? share : undefined;
};

export const statedMoments = (expected: Expectations, name: string): ExpectedMoments | undefined => {
  const [mean = NaN, deviation = NaN, ...more] = textOf(expected, name).split(/\+-|±/).map(Number);
  return more.length === 0 && Number.isFinite(mean + deviation) && deviation > 0 ? { mean, deviation } : undefined;
};

export const statedPeople = (expected: Expectations): number | undefined => {
  const people = Number(textOf(expected, 'people'));
  return Number.isInteger(people) && people > 0 ? people : undefined;
};

export const expectedMoments = (column: RowColumn, expected: Expectations): ExpectedMoments | undefined => {
  const risk = isBinary(column) ? statedShare(expected, column.name) : undefined;
  if (risk === undefined) return statedMoments(expected, column.name);
  return { mean: risk, deviation: Math.sqrt(risk * (1 - risk)) };
};

const levelNames = (column: RowColumn): string[] =>
  (levelsOf(column, MAX_LEVELS) ?? []).map((value) => termName({ column: column.name, value }));

/** Rounded shares can leave nothing for a rare group, which then counts as this share. */
const LEAST_SHARE = 0.005;

/** Each value's share of the people. The values without a stated share divide the rest equally. */
export const expectedShares = (column: RowColumn, values: readonly string[], expected: Expectations): number[] => {
  const stated = values.map((value) => {
    const shareOfOnes = isBinary(column) && value === '1' ? expectedMoments(column, expected)?.mean : undefined;
    return statedShare(expected, termName({ column: column.name, value })) ?? shareOfOnes;
  });
  const known = stated.filter((share) => share !== undefined);
  const defaultShare = Math.max(LEAST_SHARE, (1 - total(known)) / (values.length - known.length));
  const shares = stated.map((share) => share ?? defaultShare);
  return shares.map((share) => share / total(shares));
};

/** Says what is wrong with the expectation for `name`, if anything is. */
const problemOf = ({ columns }: Cohort, expected: Expectations, name: string): string | undefined => {
  if (columns.flatMap(levelNames).includes(name))
    return statedShare(expected, name) ? undefined : 'Give a share between 0 and 100%, such as 7%.';
  const column = columns.find((one) => one.name === name && isNumber(one.type));
  if (!column && name === 'people') return statedPeople(expected) ? undefined : 'Give a whole number, such as 5000.';
  if (!column)
    return `The cohort has no number, boolean or listed value ${name}. Write a listed value as COLUMN[VALUE].`;
  const { low, high } = column.values;
  const moments = expectedMoments(column, expected);
  if (moments && moments.mean > low && moments.mean < high) return undefined;
  return `Give MEAN+-DEVIATION, with a mean between ${low} and ${high}.`;
};

/** Throws SpecError. */
export const checkExpectations = (cohort: Cohort, expected: Expectations = {}): void => {
  for (const name of Object.keys(expected)) {
    const problem = problemOf(cohort, expected, name);
    if (problem) throw new SpecError(['expect', name], problem);
  }
};

/** Whether the mean is within a deviation of an end of the range, as for mostly zero amounts. */
export const isLongTailed = ({ mean, deviation }: ExpectedMoments, { low, high }: Interval): boolean =>
  deviation > Math.min(mean - low, high - mean);

/**
 * A mean's noise variance divided by its sampling variance, up to a factor that all outcomes share.
 * The sum's noise grows with `reach`, half of the range's width. The count's noise matters by the
 * mean's distance from the `middle` of the range.
 */
const varianceRatio = ({ mean, deviation }: ExpectedMoments, range: Interval): number => {
  const { middle, reach } = centringOf(range);
  return (reach ** 2 + (mean - middle) ** 2) / deviation ** 2;
};

/** The default weights suit a risk of a fifth, which a fit's forecast assumes too. */
const USUAL_RATIO = varianceRatio({ mean: 0.2, deviation: 0.4 }, { low: 0, high: 1 });

/**
 * Returns the multiple of the usual budget at which noise widens this outcome's interval by the
 * same factor as it widens that of a risk of a fifth.
 */
export const outcomeNeed = (moments: ExpectedMoments | undefined, range: Interval): number =>
  moments ? varianceRatio(moments, range) / USUAL_RATIO : 1;

/** The shares of the reference and of the smallest other group, whose contrast is least precise. */
export const weakestPair = ([reference = 1, ...others]: readonly number[]): [number, number] => [
  reference,
  Math.min(...others),
];

/**
 * Returns the budget that groups with these shares need, as a multiple of that for two equal
 * groups. In a group of n people, the noise's variance falls as 1/n^2 and the sampling variance as
 * 1/n. `ratioOf` divides the two for the difference between groups with the shares a and b.
 */
export const groupsNeed = (shares: readonly number[]): number => {
  const ratioOf = (a: number, b: number): number => (1 / a ** 2 + 1 / b ** 2) / (1 / a + 1 / b);
  return ratioOf(...weakestPair(shares)) / ratioOf(0.5, 0.5);
};
