/**
 * Plans the one statement that compares the risks, rates or means of a cohort's groups.
 *
 * The sums are centred: they add up each value's distance from the `middle` of its range. One
 * person then adds at most `reach`, half of the range's width, and the noise grows with `reach`. A
 * mean may also be winsorised, which clamps its values to a narrower range (`winsorising.ts`).
 */
import type { RowColumn } from '@scs/planner';
import { centringOf } from '@scs/planner/formats';
import type { Comparison, ComparisonSpec } from '@scs/statistics/cohort';
import { clamp, formatRoughly, total, Z95, type Interval } from '@scs/statistics/numbers';
import { unitNoise } from '../sql/asking/bounds/sum-bound.ts';
import type { CohortAnalysis, ExpectedSetting } from './analysis.ts';
import {
  columnNamed,
  groupedSql,
  groupedSqlWithLeftOut,
  groupsOf,
  isBinary,
  rangedColumn,
  SpecError,
  type Cohort,
} from './columns.ts';
import {
  expectedMoments,
  expectedShares,
  groupsNeed,
  outcomeNeed,
  weakestPair,
  type Expectations,
} from './expected.ts';
import { meanOf, rateOf, riskOf, type Measure } from './measures.ts';
import { readComparison, type ComparisonDesign } from './read-comparison.ts';
import type { Summand } from './sums.ts';
import { winsorisingOf } from './winsorising.ts';

/** A rate counts the events in so many units of time, as in "per 1,000 days". */
const DEFAULT_PER = 1000;
/** A forecast assumes so many people in each group, where nothing tells their number. */
const ASSUMED_GROUP_SIZE = 1000;
/** A comparison of risks has a count and one sum, and its weight is 1. */
const SUMS_OF_RISK = 2;

/**
 * A mean's sums share its budget in proportion to these weights. The squares get little, because
 * they only set the interval's width. A winsorised mean also releases a sum and squares over the
 * whole range, as a check and a fallback.
 * docs/reference/evaluations.md has the widths and the coverage under these weights.
 */
const MEAN_WEIGHTS = { sum: 1, leastCount: 0.2, squares: 0.2, fallbackSum: 0.15, fallbackSquares: 0.03 };

const checkNotNegative = (field: 'outcome' | 'time', { name, values }: RowColumn): void => {
  if (values.low < 0)
    throw new SpecError(
      [field],
      `${name} may be negative, which a rate does not allow. Add ${name} >= 0 to the cohort.`,
    );
};

const checkedColumns = (spec: ComparisonSpec, cohort: Cohort): Pick<ComparisonDesign, 'by' | 'outcome' | 'time'> => {
  const by = columnNamed(cohort, spec.by, ['by']);
  const outcome = rangedColumn(cohort, spec.outcome, ['outcome']);
  const time = spec.time === undefined ? undefined : rangedColumn(cohort, spec.time, ['time']);
  if (outcome.definition === by.definition || outcome.definition === time?.definition)
    throw new SpecError(['outcome'], `${outcome.name} is also the group or the time. Choose another column.`);
  if (spec.per !== undefined && !(time && spec.per > 0 && spec.per < Infinity))
    throw new SpecError(['per'], 'per is a positive number, and goes with time.');
  if (time) {
    checkNotNegative('outcome', outcome);
    checkNotNegative('time', time);
  }
  return { by, outcome, time };
};

const chooseMeasure = (outcome: Summand, time: RowColumn | undefined, per: number): Measure => {
  if (time) return rateOf(outcome, time, per);
  return isBinary(outcome) ? riskOf(outcome) : meanOf(outcome);
};

const designOf = (
  spec: ComparisonSpec,
  cohort: Cohort,
  expected: Expectations,
  { mayCountLeftOut = true } = {},
): ComparisonDesign => {
  const { by, outcome: column, time } = checkedColumns(spec, cohort);
  const countsLeftOut = mayCountLeftOut && [by, column, time].some((one) => one?.values.nullable);
  const outcome = { ...column, keepsNulls: countsLeftOut };
  const per = time ? (spec.per ?? DEFAULT_PER) : 1;
  const measure = chooseMeasure(outcome, time, per);
  return {
    by,
    outcome,
    time,
    per,
    groups: groupsOf(by, spec.reference),
    measure,
    winsorising: measure.measure === 'mean' ? winsorisingOf(outcome, expected) : undefined,
    countsLeftOut,
    isExpected: expectedMoments(outcome, expected) !== undefined,
  };
};

const rangeOf = ({ winsorising, outcome }: ComparisonDesign): Interval => (winsorising?.limited ?? outcome).values;

const groupShares = ({ by, groups }: ComparisonDesign, expected: Expectations): number[] =>
  expectedShares(
    by,
    groups.map(({ value }) => value),
    expected,
  );

/**
 * Returns the budget weight of each sum of a mean, in the statement's order.
 *
 * A mean is middle + centredSum / count, so the count's noise matters in proportion to the mean's
 * distance from the middle. The count's weight is that distance over `reach` (Neyman allocation).
 * An unknown mean is taken to be the point of the range that is nearest to zero.
 */
const weightsOfMean = (design: ComparisonDesign, expected: Expectations): number[] => {
  const { middle, reach } = centringOf(rangeOf(design));
  const mean = clamp(expectedMoments(design.outcome, expected)?.mean ?? 0, rangeOf(design));
  const count = Math.max(MEAN_WEIGHTS.leastCount, Math.abs(mean - middle) / reach);
  const fallback = design.winsorising ? [MEAN_WEIGHTS.fallbackSum, MEAN_WEIGHTS.fallbackSquares] : [];
  return [count, ...fallback, MEAN_WEIGHTS.sum, MEAN_WEIGHTS.squares];
};

/**
 * The 95 % margin of the noise in one group's total, from both its centred sum and its count.
 * Without an expected mean, it gives the most noise, which a mean has at an end of its range.
 */
const noiseMarginOfTotal = (
  design: ComparisonDesign,
  expected: Expectations,
  weights: readonly number[],
  { rho, draws }: ExpectedSetting,
): number => {
  const moments = expectedMoments(design.outcome, expected);
  const { middle, reach } = centringOf(rangeOf(design));
  const meanFromMiddle = moments ? moments.mean - middle : reach;
  const countWeight = weights[0]!;
  // This is the margin of a sum with weight 1 and bound 1. The centred sum has weight 1 and the
  // bound `reach`. The count's variance is 1 / countWeight times that of such a unit sum.
  const marginPerUnit = Z95 * unitNoise(rho / total(weights), draws);
  return marginPerUnit * Math.sqrt(reach ** 2 + meanFromMiddle ** 2 / countWeight);
};

/** Forecasts the margin of the least precise difference between the reference and another group. */
const precisionText = (
  design: ComparisonDesign,
  expected: Expectations,
  weights: readonly number[],
  setting: ExpectedSetting,
): string => {
  const { measure } = design.measure;
  const noiseOfTotal = noiseMarginOfTotal(design, expected, weights, setting);
  if (measure === 'rate') return `noise of ±${Math.ceil(noiseOfTotal)} events in each group, beside sampling error`;

  const people = setting.people ?? ASSUMED_GROUP_SIZE * design.groups.length;
  const [referenceSize, otherSize] = weakestPair(groupShares(design, expected).map((share) => share * people));
  const distinctSizes = [...new Set([referenceSize, otherSize].map(formatRoughly))];
  const groups = `two groups of ${distinctSizes.join(' and ')}`;
  const marginText = (margin: number): string =>
    measure === 'risk' ? `±${formatRoughly(100 * margin)} points` : `±${formatRoughly(margin)}`;

  const noise = noiseOfTotal * Math.hypot(1 / referenceSize, 1 / otherSize);
  const moments = expectedMoments(design.outcome, expected);
  if (!moments) return `noise of up to ${marginText(noise)} in the difference of ${groups}, beside sampling error`;
  const sampling = Z95 * moments.deviation * Math.sqrt(1 / referenceSize + 1 / otherSize);
  return `difference ${marginText(Math.hypot(noise, sampling))} for ${groups} (${marginText(sampling)} without noise)`;
};

const analysisOf = (
  design: ComparisonDesign,
  cohort: Cohort,
  expected: Expectations,
  sumWeights?: readonly number[],
): CohortAnalysis<Comparison> => {
  const { by, outcome, time, measure, winsorising, countsLeftOut } = design;
  const measures = winsorising ? [measure, meanOf(winsorising.limited)] : [measure];
  const sums = {
    by,
    required: time ? [outcome, time] : [outcome],
    aggregates: measures.flatMap(({ aggregates }) => aggregates),
  };
  // The first weight is that of the count of people.
  const equalWeights = [1, ...measure.aggregates.map(() => 1)];
  return {
    sql: countsLeftOut ? groupedSqlWithLeftOut(cohort, sums) : groupedSql(cohort, sums),
    weight: equalWeights.length / SUMS_OF_RISK,
    need: outcomeNeed(expectedMoments(outcome, expected), rangeOf(design)) * groupsNeed(groupShares(design, expected)),
    sumWeights,
    outputs: [
      `for each value of ${by.name}: the number of people, and ${measures.map(({ output }) => output).join(', and ')}`,
      ...(countsLeftOut ? ['the number of people who lack one of these values'] : []),
    ],
    precision: (setting) => precisionText(design, expected, sumWeights ?? equalWeights, setting),
    read: ({ statements }) => readComparison(design, statements[0]!),
  };
};

/** Throws SpecError. */
export const planComparison = (
  spec: ComparisonSpec,
  cohort: Cohort,
  expected: Expectations = {},
): CohortAnalysis<Comparison> => {
  const design = designOf(spec, cohort, expected);
  const sumWeights = design.measure.measure === 'mean' ? weightsOfMean(design, expected) : undefined;
  return analysisOf(design, cohort, expected, sumWeights);
};

/** Plans the statement of a study's stored run of release 7, which has only two groups. Throws SpecError. */
export const planComparisonWithoutLeftOut = (spec: ComparisonSpec, cohort: Cohort): CohortAnalysis<Comparison> => {
  const design = designOf(spec, cohort, {}, { mayCountLeftOut: false });
  if (design.groups.length !== 2) throw new SpecError(['by'], 'Planner 5 compares only two groups.');
  return analysisOf(design, cohort, {});
};
