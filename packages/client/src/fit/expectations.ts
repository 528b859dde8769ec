/**
 * Reads what the analyst expects of a fit's columns, as in `--expect died=7%` or `age=61+-12`, and
 * says what a forecast assumes of the other columns.
 *
 * A column with `values` is categorical (listed), and a column with `step` is a survival time. The
 * last column is the label, which the model predicts.
 */
import { ifSettable, mention, msg, perTool, type Message } from '@scs/protocol/core';
import { onlyPredicts, type FitColumn } from '@scs/protocol/plan';
import type { FitDesign } from '@scs/planner/formats';
import { sum, termName } from '@scs/statistics/fit';
import { UsageError } from '../errors.ts';
import { givenFor, meanAndDeviation, peopleIn, shareOf, type Expectations } from '../expected-figures.ts';

/** A number's mean and standard deviation, as fractions of its range. */
export interface RelativeMoments {
  readonly mean: number;
  readonly deviation: number;
}

const DEFAULT_MOMENTS: RelativeMoments = { mean: 0.5, deviation: 1 / 6 };
const DEFAULT_RISK = 0.2;

/** The names under which `--expect` knows a column, such as age, or ward[a] and ward[b]. */
const namesOf = ({ name, values }: FitColumn): string[] =>
  values?.map((value) => termName({ column: name, value })) ?? [name];

/** Throws UsageError if an expectation names something that the fit does not have. */
const checkNames = ({ columns, training }: FitDesign, expected: Expectations): void => {
  const isRegression = training.kind !== 'survival' && !onlyPredicts(training.kind);
  const known = ['people', ...columns.filter(({ step }) => isRegression && !step).flatMap(namesOf)];
  const unknown = Object.keys(expected).find((name) => !known.includes(name));
  const shown = known.filter((name) => !name.endsWith('[false]'));
  if (unknown !== undefined)
    throw new UsageError(msg`${mention('expect')} knows no ${unknown}. This fit has ${shown.join(', ')}.`);
};

/** Checks all names, and returns any number of people. Throws UsageError. */
export const expectedPeople = (design: FitDesign, expected: Expectations = {}): number | undefined => {
  checkNames(design, expected);
  return design.columns.some(({ name }) => name === 'people') ? undefined : peopleIn(expected);
};

/** Allows for figures that the analyst has rounded: shares may add up to 103 %. */
const ROUNDED_WHOLE = 1.03;

/** The share of each listed value. The values without a share divide the rest equally. */
export const sharesOf = (column: FitColumn, expected: Expectations): number[] => {
  const given = namesOf(column).map((name) => shareOf(expected, name));
  const statedTotal = sum(given.map((share) => share ?? 0));
  const unstatedCount = given.filter((share) => share === undefined).length;
  const isAboutWhole = Math.max(statedTotal, 1 / statedTotal) <= ROUNDED_WHOLE;
  const isPossible = unstatedCount > 0 ? statedTotal < 1 : isAboutWhole;
  if (!isPossible)
    throw new UsageError(`The expected shares of ${column.name} add up to ${Math.round(100 * statedTotal)}%.`);
  return given.map((share) => share ?? (1 - statedTotal) / unstatedCount);
};

/** Parses MEAN+-DEVIATION. Throws UsageError. */
export const momentsOf = ({ name, low, high }: FitColumn, expected: Expectations): RelativeMoments => {
  const text = givenFor(expected, name);
  if (text === undefined) return DEFAULT_MOMENTS;
  const width = Number(high) - Number(low);
  const { mean: centre = Number.NaN, deviation: spread = Number.NaN } = meanAndDeviation(text) ?? {};
  const mean = (centre - Number(low)) / width;
  const deviation = spread / width;
  // Values from 0 to 1 have a variance of at most mean * (1 - mean).
  const maxVariance = ROUNDED_WHOLE * mean * (1 - mean);
  if (deviation ** 2 <= maxVariance) return { mean, deviation };
  throw new UsageError(
    msg`${mention('expect')} ${name} takes MEAN+-DEVIATION, and both must fit its range from ${low!} to ${high!}.`,
  );
};

const isExpected = (column: FitColumn, expected: Expectations): boolean =>
  namesOf(column).some((name) => Object.hasOwn(expected, name));

/** The shares of no and of yes in a label with two values. Throws UsageError. */
export const labelShares = (label: FitColumn, expected: Expectations): number[] =>
  isExpected(label, expected) ? sharesOf(label, expected) : [1 - DEFAULT_RISK, DEFAULT_RISK];

/** States the defaults that stand for the `guessed` columns. */
const defaultClauses = (guessed: readonly FitColumn[], label: FitColumn): string[] => {
  const numbers = guessed.filter(({ values }) => !values).map(({ name }) => name);
  const lists = guessed.filter((column) => column.values && column !== label).map(({ name }) => name);
  const clauses: string[] = [];
  if (label.values && guessed.includes(label)) clauses.push(`${label.name} is true of a fifth of the people`);
  if (numbers.length > 0) clauses.push(`the deviation is a sixth of the range for ${numbers.join(', ')}`);
  if (lists.length > 0) clauses.push(`values are equally common for ${lists.join(', ')}`);
  return clauses;
};

const expectHint = (example: FitColumn): Message => {
  const figure = example.values ? '7%' : 'MEAN+-DEVIATION';
  return msg`. Give your own figures with ${mention('expect')}, as in ${namesOf(example).at(-1)!}=${figure}`;
};

/** Completes "This assumes that". */
export const assumptionsOf = ({ columns, training }: FitDesign, expected: Expectations): Message => {
  if (training.kind === 'survival')
    return 'groups are of equal size, half of each has the event, and the other half is followed to the end';
  const label = columns.at(-1)!;
  const guessed = columns.filter((column) => !column.step && !isExpected(column, expected));
  const clauses = [
    training.kind === 'ols' ? 'features are unrelated' : 'features are unrelated and explain little',
    ...Object.entries(expected).map(([name, value]) => `${name} is ${value}`),
  ];
  if (training.kind === 'ols') clauses.push(`the deviation of ${label.name} is what the features leave unexplained`);
  clauses.push(...defaultClauses(guessed, label));

  const sentences = [clauses.join('; ')];
  if (!training.weighted) sentences.push('Skewed columns need far more people');
  // The console's field for expectations serves only lifts.
  const hint = guessed.length > 0 ? perTool({ console: '' }, ifSettable(expectHint(guessed.at(-1)!))) : '';
  return msg`${sentences.join('. ')}${hint}`;
};
