/**
 * Finds the weights under which a dominant cell would not drown the others (ADR 0099). A cell's
 * weight is the root of how many times less a person adds to it than to the largest cell. That
 * gives the least squared error over all cells where people are in all of them. A cell that is
 * small because few people are in it keeps the weight 1, since a larger one would scale them down.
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

/** A plan can look up texts only, and writes numbers and dates as texts too. */
export const isListed = ({ value, cells }: Dimension): boolean =>
  value.op === 'column' &&
  cells.some((cell) => typeof cell === 'string' && Number.isNaN(Number(cell)) && parseDay(cell) === undefined);

export const partsAlong = (
  dimensions: readonly Dimension[],
  dimension: number,
  { sums, weights }: AggregateAnswer,
  index: number,
): Part[] => {
  const { values, deviation } = sums[index]!;
  const { cells } = dimensions[dimension]!;
  const { stride } = weightsAlong(dimensions, dimension, []);
  const shown = [...values.keys()].filter((cell) => values[cell] !== null);
  const byValue = Map.groupBy(shown, (cell) => Math.floor(cell / stride) % cells.length);
  return cells.map((value, i) => {
    const own = byValue.get(i) ?? [];
    return {
      value,
      amount: Math.abs(total(own.map((cell) => values[cell]! / weightAt(weights?.[index], cell)))),
      deviation: Math.hypot(...own.map((cell) => deviation / weightAt(weights?.[index], cell))),
      people: total(own.map((cell) => sums[0]!.values[cell]!)),
    };
  });
};

const largestOf = (parts: readonly Part[]): Part => parts.reduce((a, b) => (b.amount > a.amount ? b : a));

/** One for each part. Undefined where weights would gain little. */
export const factorsFor = (parts: readonly Part[]): number[] | undefined => {
  const shown = parts.filter(({ people }) => people > 0);
  if (shown.length < 2) return undefined;
  // Noise may hide a part's amount, so it is taken to be on the large side.
  const perPerson = ({ amount, deviation, people }: Part): number => (amount + deviation) / people;
  const largest = perPerson(largestOf(shown));
  const factorOf = (part: Part): number =>
    Math.min(CELL_WEIGHTS.most, Math.max(1, Math.round(Math.sqrt(largest / perPerson(part)))));
  const middle = shown.map(factorOf).toSorted((a, b) => a - b)[shown.length >> 1]!;
  const norm = (factor: (part: Part) => number): number =>
    Math.hypot(...shown.map((part) => factor(part) * part.amount));
  const boundGrowth = norm(factorOf) / norm(() => 1);
  if (!(middle / boundGrowth >= CELL_WEIGHTS.worthwhile)) return undefined;
  return parts.map((part) => (part.people > 0 ? factorOf(part) : middle));
};

type Sums = Pick<PrintableAggregate, 'sums' | 'factors' | 'dimensions'>;

/** A limit in the statement, or a bound that other sums follow, is about the sum as it is. */
export const mayHaveWeights = ({ sums, factors }: Sums, index: number): boolean =>
  takesWeights(sums[index]!.of) &&
  sums[index]!.maxNorm === Infinity &&
  factors[index] === undefined &&
  sums.every(({ squaresOf }) => squaresOf === undefined);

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
    .find((own) => isDrowned(own) && factorsFor(own));
  return parts && largestOf(parts);
};
