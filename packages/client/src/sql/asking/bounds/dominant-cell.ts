/**
 * Finds the weights under which a dominant cell would not drown the others
 * (docs/design/intervals.md, "Weighting cells"). All cells of a sum get the same noise. So a small cell is multiplied
 * by a weight before the noise is added, and divided by it afterwards.
 *
 * If a person adds n times less to a cell than to the largest, its weight is sqrt(n). This gives
 * the least squared error over all cells where people are in all of them. A cell that is small
 * because few people are in it keeps the weight 1, since a larger weight would get them clipped.
 */
import { isJoin, parseDay, type Constant, type Dimension, type ReportPlan } from '@scs/protocol/sql';
import { CELL_WEIGHTS } from '@scs/statistics/tuning';
import { takesWeights, weightAt, weightsAlong } from '@scs/planner/formats';
import type { AggregateAnswer, DerivableAnswer, PrintableAggregate } from '@scs/statistics/answer';
import { total } from '@scs/statistics/numbers';

/** A noised sum for one value of a dimension, over all values of the others. */
export interface Part {
  readonly value: Constant;
  readonly amount: number;
  readonly deviation: number;
  /** Zero if all its cells are suppressed. */
  readonly people: number;
}

/**
 * Whether the dimension is a text column, so that its cells can have weights. A plan can look up
 * weights only by text. It writes numbers and dates as strings too, so these are ruled out here.
 */
export const isListed = ({ value, cells }: Dimension): boolean =>
  value.op === 'column' &&
  cells.some((cell) => typeof cell === 'string' && Number.isNaN(Number(cell)) && parseDay(cell) === undefined);

/** Totals the sum at `index` for each value of one dimension, with any weights undone. */
export const partsAlong = (
  dimensions: readonly Dimension[],
  dimension: number,
  { sums, weights }: AggregateAnswer,
  index: number,
): Part[] => {
  const { values, deviation } = sums[index]!;
  const { cells } = dimensions[dimension]!;
  // The cells form one flat list, in which this dimension's value changes every `stride` cells.
  const { stride } = weightsAlong(dimensions, dimension, []);
  const shownCells = [...values.keys()].filter((cell) => values[cell] !== null);
  const byValue = Map.groupBy(shownCells, (cell) => Math.floor(cell / stride) % cells.length);
  return cells.map((value, i) => {
    const cellsOfValue = byValue.get(i) ?? [];
    return {
      value,
      amount: Math.abs(total(cellsOfValue.map((cell) => values[cell]! / weightAt(weights?.[index], cell)))),
      deviation: Math.hypot(...cellsOfValue.map((cell) => deviation / weightAt(weights?.[index], cell))),
      people: total(cellsOfValue.map((cell) => sums[0]!.values[cell]!)),
    };
  });
};

const largestOf = (parts: readonly Part[]): Part => parts.reduce((a, b) => (b.amount > a.amount ? b : a));

/** Returns each part's weight, or undefined where weights would gain little. */
export const factorsFor = (parts: readonly Part[]): number[] | undefined => {
  const shown = parts.filter(({ people }) => people > 0);
  if (shown.length < 2) return undefined;
  // Noise may hide a part's amount, so it is taken to be on the large side.
  const perPerson = ({ amount, deviation, people }: Part): number => (amount + deviation) / people;
  const largest = perPerson(largestOf(shown));
  const factorOf = (part: Part): number =>
    Math.min(CELL_WEIGHTS.most, Math.max(1, Math.round(Math.sqrt(largest / perPerson(part)))));
  const medianFactor = shown.map(factorOf).toSorted((a, b) => a - b)[shown.length >> 1]!;
  const norm = (factor: (part: Part) => number): number =>
    Math.hypot(...shown.map((part) => factor(part) * part.amount));
  // Weights raise the bound, and so the noise. The median cell must gain clearly more than that.
  const boundGrowth = norm(factorOf) / norm(() => 1);
  if (!(medianFactor / boundGrowth >= CELL_WEIGHTS.worthwhile)) return undefined;
  return parts.map((part) => (part.people > 0 ? factorOf(part) : medianFactor));
};

type Sums = Pick<PrintableAggregate, 'sums' | 'factors' | 'dimensions'>;

/**
 * Whether the sum's cells may be weighted. They may not if the statement limits the sum, or if
 * other sums follow its bound, because both refer to the unweighted sum.
 */
export const mayHaveWeights = ({ sums, factors }: Sums, index: number): boolean =>
  takesWeights(sums[index]!.of) &&
  sums[index]!.maxNorm === Infinity &&
  factors[index] === undefined &&
  sums.every(({ squaresOf }) => squaresOf === undefined);

/** Whether too many of the shown parts lie within two deviations of zero. */
const isDrowned = (parts: readonly Part[]): boolean => {
  const shown = parts.filter(({ people }) => people > 0);
  return (
    shown.filter(({ amount, deviation }) => amount < 2 * deviation).length >= CELL_WEIGHTS.drownedShare * shown.length
  );
};

/** The part that drowns the others, where asking again would give them weights. */
export const dominantPart = (aggregate: Sums, answer: DerivableAnswer, plan: ReportPlan): Part | undefined => {
  const { planned, rollUp, weights, histograms } = answer;
  if (!planned || rollUp || isJoin(plan)) return undefined;
  const top = plan.relations[planned.input]!;
  if ((top.op === 'filter' ? plan.relations[top.input]! : top).op !== 'scan') return undefined;
  const { dimensions } = aggregate;
  const parts = [...aggregate.sums.keys()]
    .filter((index) => histograms?.[index] && !weights?.[index] && mayHaveWeights(aggregate, index))
    .flatMap((index) =>
      dimensions.flatMap((one, i) => (isListed(one) ? [partsAlong(dimensions, i, answer, index)] : [])),
    )
    .find((ofDimension) => isDrowned(ofDimension) && factorsFor(ofDimension));
  return parts && largestOf(parts);
};
