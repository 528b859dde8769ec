/**
 * A baseline table shows a column by its shares, its median or its mean. Each of these kinds of
 * variable writes its SQL aggregates, and turns their noised sums into estimates. `deltaMethod`
 * applies a formula to noised numbers, and carries their noise into the result.
 */
import { quoteIdentifier } from '@scs/protocol/core';
import { mapped } from '@scs/statistics/fit';
import { clamp, total } from '@scs/statistics/numbers';
import { binWeights, quantileEstimate, quantileInterval } from '@scs/statistics/answer';
import { coarseEdges, decimalText, type RowColumn } from '@scs/planner';
import {
  deltaMethod,
  countOf,
  differenceOfLevels,
  differenceOfMeans,
  differenceOfShares,
  estimateOf,
  projectedEstimate,
  Histogram,
  rankMoments,
  SHARES,
  sharesOf,
  standardised,
  standsOut,
  valuesOf,
  type BaselineVariable,
  type ByGroup,
  type Estimate,
  type Moments,
  type Noised,
  type Proportion,
  type ReleasedSum,
  type VariableSummary,
} from '@scs/statistics/cohort';
import { isKnownSql, levelSql, rangeText } from './columns.ts';
import { centredSumSql, uncentredSum, sumOfSquaredDeviations, squaresSql } from './sums.ts';

/**
 * A variable's aggregates in one group. `size` estimates the group's number of people from other
 * sums than the variable's own, so its noise is independent.
 */
export interface VariableSums {
  readonly sums: readonly ReleasedSum[];
  readonly size: Noised;
}

export interface Variable {
  readonly kind: VariableSummary['kind'];
  readonly column: RowColumn;
  readonly aggregates: readonly string[];
  /** Says in plain words what is released. */
  readonly output: string;
  /** `isCoarse` is set if wide bins or noise make the quartiles or the deviation unreliable. */
  readonly read: (groups: ByGroup<VariableSums>) => BaselineVariable & { readonly isCoarse?: boolean };
}

/** Maps each group's item, and keeps the null of a suppressed group. */
export const mapGroups = <Item, Result>(groups: ByGroup<Item>, read: (item: Item) => Result | null): ByGroup<Result> =>
  groups.map((item) => (item === null ? null : read(item)));

/** Compares each group with the first one, whose own entry is null. */
const differencesFromFirst = <Item>(
  [first, ...others]: ByGroup<Item>,
  difference: (a: Item, b: Item) => Estimate | null,
): ByGroup<Estimate> => [null, ...mapGroups(others, (other) => (first ? difference(first, other) : null))];

type CommonFields = Pick<BaselineVariable, 'name' | 'unit' | 'hasMissing' | 'missing'>;
type NoisedProportion = Record<keyof Proportion, Noised>;

const commonFields = ({ name, unit, values }: RowColumn, missing: ByGroup<NoisedProportion>): CommonFields => {
  if (!values.nullable) return { name, unit, hasMissing: false };
  return {
    name,
    unit,
    hasMissing: missing.some((group) => group !== null && standsOut(group.people)),
    missing: mapGroups(missing, ({ people, share }) => ({ people: countOf(people), share: estimateOf(share, SHARES) })),
  };
};

/** A percentile is the aggregate that releases a histogram, whatever its fraction. */
const histogramSql = (value: string): string => `percentile_disc(0.5) WITHIN GROUP (ORDER BY ${value})`;

/**
 * Reads each group's histogram, which is null if noise hides its people with a value. A bin that
 * begins below `nullBelow` counts the NULLs.
 */
const histogramsOf = (
  column: RowColumn,
  groups: ByGroup<VariableSums>,
  nullBelow: number,
): { common: CommonFields; histograms: ByGroup<Histogram> } => {
  const unfiltered = mapGroups(groups, ({ sums, size }) => new Histogram(sums[0]!, size, nullBelow));
  const missing = mapGroups(unfiltered, (one) => one.missing());
  const histograms = mapGroups(unfiltered, (one) => (standsOut(one.ofKnown(total)) ? one : null));
  return { common: commonFields(column, missing), histograms };
};

const missingValuesText = ({ values }: RowColumn): string => (values.nullable ? ', and without a value' : '');

/**
 * A variable that is shown as the share of each level. The levels are numbered from 1, and 0 stands
 * for NULL.
 */
export const sharesVariable = (column: RowColumn, levels: readonly string[]): Variable => {
  const cases = levels.map((level, i) => `WHEN ${levelSql(column, level)} THEN ${i + 1}`).join(' ');
  const nullCase = column.values.nullable ? ' ELSE 0' : '';
  const sharesIn = (histogram: Histogram): Noised[] => levels.map((_, i) => histogram.shareAt(i + 1));
  return {
    kind: 'shares',
    column,
    aggregates: [histogramSql(`CASE ${quoteIdentifier(column.name)} ${cases}${nullCase} END`)],
    output: `${column.name}: the number of people with each of its ${levels.length} values${missingValuesText(column)}`,
    read: (groups) => {
      const { common, histograms } = histogramsOf(column, groups, 1);
      const proportions = levels.map((value, i) => ({
        value,
        groups: mapGroups(histograms, (one) => one.proportionAt(i + 1)),
      }));
      return {
        kind: 'shares',
        ...common,
        // A boolean shows only the share of true.
        levels: column.type === 'boolean' ? proportions.slice(1) : proportions,
        differences: differencesFromFirst(mapGroups(histograms, sharesIn), (a, b) =>
          levels.length === 2 ? differenceOfShares(a[1]!, b[1]!) : differenceOfLevels(a, b),
        ),
      };
    },
  };
};

type Quartiles = Record<'median' | 'lowerQuartile' | 'upperQuartile', Estimate>;

/**
 * Estimates the quartiles from damped counts, in which bins that seem to hold only noise are
 * shrunk. The confidence intervals come from the counts as they were released.
 */
const quartilesOf = ({ values: { type, points } }: RowColumn, histogram: Histogram): Quartiles => {
  const { numbers, edges } = histogram.released;
  const damped = histogram.damped();
  const downToListedValue = (number: number): number =>
    Number(points?.findLast((point) => Number(point) <= number) ?? number);
  const quantileAt = (fraction: number): Estimate => {
    const statistic = { kind: 'quantile', fraction, edges, whole: type === 'integer' } as const;
    const interval = quantileInterval({ statistic, counts: valuesOf(numbers), deviation: numbers[0]!.deviation }, 0);
    const value = quantileEstimate({ statistic, counts: damped, deviation: 0 });
    return { value: clamp(downToListedValue(value), interval), ...interval };
  };
  return { median: quantileAt(0.5), lowerQuartile: quantileAt(0.25), upperQuartile: quantileAt(0.75) };
};

/** The standardised difference of two groups, computed from the ranks of their bins. */
const differenceOfRanks = (first: Histogram, second: Histogram): Estimate | null => {
  // Both groups get the same weights, so that damping makes no difference of its own.
  const pooled = first.released.numbers.map((count, i) => deltaMethod([count, second.released.numbers[i]!], total));
  const weights = binWeights(valuesOf(pooled), pooled[0]!.deviation);
  const inputs = [...first.inputs, ...second.inputs];
  const startOfSecond = first.inputs.length;
  const moment = (name: keyof Moments): Noised =>
    deltaMethod(inputs, (values) => {
      const firstShares = sharesOf(first.weighted(weights, values.slice(0, startOfSecond)));
      const secondShares = sharesOf(second.weighted(weights, values.slice(startOfSecond)));
      return rankMoments(firstShares, secondShares)[name];
    });
  return projectedEstimate(moment('mean'), moment('variance'), standardised);
};

/** Tables show three digits, so a bin of a thousandth of the range is as good as one value. */
const SHOWN_STEPS = 1000;

/** Whether most people are in one bin of many values, so that their quartiles are a guess. */
const isCoarse = ({ values: { type, points, low, high } }: RowColumn, histogram: Histogram): boolean => {
  const { edges } = histogram.released;
  const bin = sharesOf(histogram.damped()).findIndex((share) => share > 0.5);
  const hasBinForEachValue = points !== undefined && edges.length > points.length;
  if (bin < 0 || hasBinForEachValue) return false;
  const widthOfOneValue = type === 'integer' ? 1 : (high - low) / SHOWN_STEPS;
  return edges[bin + 1]! - edges[bin]! > widthOfOneValue;
};

/**
 * A variable that is shown by its median and quartiles. A number below the range stands for NULL.
 */
export const medianVariable = (column: RowColumn, bins: number, isFiner = true): Variable => {
  const { low, nullable } = column.values;
  const name = quoteIdentifier(column.name);
  const edges = coarseEdges(column.values, bins, isFiner);
  // Stored approvals and runs hold `x + 0` where the bins get finer toward zero.
  const mark = edges.join() === coarseEdges(column.values, bins, false).join() ? '' : ' + 0';
  const nullCode = low - 1;
  const betweenNullAndRange = low - 0.5;
  const value = nullable ? `coalesce(${name}, ${decimalText(nullCode)})` : name;
  return {
    kind: 'median',
    column,
    aggregates: [histogramSql(`binned(${value}${mark}, ${[low, ...edges].map(decimalText).join(', ')})`)],
    output: `${column.name}: the number of people in each of ${edges.length + 1} bands ${rangeText(column)}${missingValuesText(column)}`,
    read: (groups) => {
      const { common, histograms } = histogramsOf(column, groups, betweenNullAndRange);
      return {
        kind: 'median',
        ...common,
        groups: mapGroups(histograms, (one) => quartilesOf(column, one)),
        differences: differencesFromFirst(histograms, differenceOfRanks),
        isCoarse: histograms.some((one) => one && isCoarse(column, one)),
      };
    },
  };
};

/** The people with a value. Only a column that can be NULL has a count of its own. */
const knownPeople = ({ sums: [_centredSum, _squares, count], size }: VariableSums): Noised => count?.numbers[0] ?? size;

const missingPeople = (group: VariableSums): NoisedProportion => {
  const counts = [group.size, knownPeople(group)];
  return {
    people: deltaMethod(counts, ([all, known]) => all! - known!),
    share: deltaMethod(counts, ([all, known]) => 1 - known! / all!),
  };
};

/** Within two deviations of its noise, a variance's 95 % interval reaches zero. */
const isMostlyNoise = ({ value, deviation }: Noised): boolean => value < 2 * deviation;

const momentsOf = (column: RowColumn, group: VariableSums): Moments | null => {
  const people = knownPeople(group);
  if (!standsOut(people) || people.value < 2) return null;
  const inputs = [people, ...group.sums.slice(0, 2).flatMap(({ numbers }) => numbers)];
  return {
    mean: deltaMethod(inputs, ([n, centredSum]) => uncentredSum(column, n!, centredSum!) / n!),
    variance: deltaMethod(
      inputs,
      ([n, centredSum, squares]) => sumOfSquaredDeviations(column, n!, centredSum!, squares!) / (n! - 1),
    ),
  };
};

export const meanVariable = (column: RowColumn): Variable => {
  const { low, high, nullable } = column.values;
  // Two people at opposite ends of the range have the largest sample variance.
  const maxVariance = (high - low) ** 2 / 2;
  const sums = [centredSumSql(column), squaresSql(column)];
  return {
    kind: 'mean',
    column,
    aggregates: nullable ? [...sums, 'count(*)'].map((sum) => `${sum} FILTER (WHERE ${isKnownSql(column)})`) : sums,
    output: `${column.name}: the number of its values ${rangeText(column)}, their sum and the sum of their squares`,
    read: (groups) => {
      const moments = mapGroups(groups, (group) => momentsOf(column, group));
      const missing = mapGroups(groups, missingPeople);
      return {
        kind: 'mean',
        ...commonFields(column, missing),
        groups: mapGroups(moments, ({ mean, variance }) => ({
          mean: estimateOf(mean, { low, high }),
          deviation: mapped(estimateOf(variance, { low: 0, high: maxVariance }), Math.sqrt),
        })),
        differences: differencesFromFirst(moments, differenceOfMeans),
        isCoarse: moments.some((one) => one && isMostlyNoise(one.variance)),
      };
    },
  };
};
