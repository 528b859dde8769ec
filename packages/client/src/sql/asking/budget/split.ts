/**
 * Splits one privacy budget among the sums of a report, and builds the plan that answers it.
 * Budgets are in rho (zCDP), so the parts add up. Most goes to the sums that a statement shows.
 * Small shares pay for the count of people that suppresses cells, and for measuring the clipping.
 */
import { MAX_WEIGHT, type ReportPlan } from '@scs/protocol/sql';
import { total, Z95 } from '@scs/statistics/numbers';
import { boundText, isScaledWith } from '@scs/statistics/answer';
import {
  assemble,
  distinctAggregates,
  isMeasured,
  isRowPart,
  sumsStatement,
  withCentredParts,
  type Over,
  type PlannedStatement,
  type PrivateAggregate,
  type PrivateSum,
} from '@scs/planner';
import { BORROWING, BUDGET_SPLIT } from '@scs/statistics/tuning';
import { boundOf, possibleCellsIn, type KnownBounds, type Setting, type SumBudget } from '../bounds/sum-bound.ts';
import { sumsWithLosses } from './cell-losses.ts';
import { centredBudgets } from './centred-parts.ts';

/** A person in nine cells has the norm 3, and the bound 1 would count them as a third in each. */
const MANY_CELLS_NORM = 3;

/** The bounds of a budget are chosen from these. */
export interface Basis {
  readonly known: KnownBounds;
  readonly setting: Setting;
}

export interface AggregateBudget {
  readonly aggregate: PrivateAggregate;
  /** The rho of its sums and counts together. */
  readonly rho: number;
  readonly sums: readonly SumBudget[];
  /**
   * The rho for counting the people whom a contribution bound clips. Zero if it can clip nobody.
   */
  readonly scaledDown: number;
  /**
   * The rho for counting the people with more events than a join's row carries. Zero if nobody can
   * have more. Despite its name, this is not about contribution bounds.
   */
  readonly clipped: number;
  /** The rho for measuring what clipping takes from each cell, by the index of the sum. */
  readonly losses: readonly { readonly sum: number; readonly rho: number }[];
}

export const rhoOf = (budgets: readonly AggregateBudget[]): number =>
  total(
    budgets.flatMap(({ sums, scaledDown, clipped, losses }) => [
      scaledDown,
      clipped,
      ...[...sums, ...losses].map(({ rho }) => rho),
    ]),
  );

/**
 * The indices of the sums whose bound may clip people. Centred squares clip the same people as
 * their values.
 */
export const scaledSums = ({ sums }: Pick<AggregateBudget, 'sums'>): number[] =>
  sums.flatMap(({ source, sum }, i) => (source === 'statement' || (source === 'squared' && sum.isCentred) ? [] : [i]));

/**
 * Plans up to two counts of clipped people, which share the rho `scaledDown`. The first covers all
 * sums that may clip. If only some of their bounds came from histograms, a second covers just those
 * sums. It shows whether the data have outgrown the histograms.
 */
const scaledDownCounts = ({
  aggregate: { factors },
  sums,
  scaledDown,
}: AggregateBudget): { sums: number[]; rho: number }[] => {
  const hasHistogram = (index: number): boolean => sums[sums[index]!.leader ?? index]!.source === 'found';
  const clipping = scaledSums({ sums });
  const withHistogram = clipping.filter((index) =>
    [...sums.keys()].every((other) => !isScaledWith(factors, index, other) || hasHistogram(other)),
  );
  const counts: number[][] = [];
  if (clipping.length > 0) counts.push(clipping);
  if (withHistogram.length > 0 && withHistogram.length < clipping.length) counts.push(withHistogram);
  return counts.map((indices) => ({ sums: indices, rho: scaledDown / counts.length }));
};

/** The least rho that one noised vector gets. */
export const leastPart = (budget: AggregateBudget): number => {
  const rhos = [...budget.sums, ...budget.losses, ...scaledDownCounts(budget)].map(({ rho }) => rho);
  if (budget.clipped) rhos.push(budget.clipped);
  return Math.min(...rhos);
};

/** Whether one person can be in many cells, outside a join. */
export const spreadsPeople = ({ isJoined, sums }: PrivateAggregate): boolean =>
  !isJoined && sums[0]!.maxNorm >= MANY_CELLS_NORM;

const suppressionShare = (aggregate: PrivateAggregate): number =>
  spreadsPeople(aggregate) && possibleCellsIn(aggregate) >= BUDGET_SPLIT.largeTable.cells
    ? BUDGET_SPLIT.largeTable.suppression
    : BUDGET_SPLIT.suppression;

/** With squares, the count of clipped people is the best sign of outliers, so it gets more. */
const scaledDownShare = ({ sums, sumKeys }: PrivateAggregate, { histograms }: KnownBounds): number => {
  const hasOwnSquares = sums.some(
    ({ scale, squaresOf, perRow }) => scale === 'square' && squaresOf === undefined && perRow === undefined,
  );
  if (hasOwnSquares) return BUDGET_SPLIT.clippedPeopleWithSquares;
  const borrows = sumKeys.some((key) => histograms.get(key)?.borrowed);
  return borrows ? BORROWING.clippedPeople : BUDGET_SPLIT.clippedPeople;
};

/**
 * Returns the rho of each sum, and the total of those that the statement shows. A sum that is not
 * shown (`isMeasured`) is the count of people that suppresses cells.
 */
const rhosOfSums = (aggregate: PrivateAggregate, wanted: readonly number[]): { rhos: number[]; shownRho: number } => {
  // A sample's squares only widen an interval, so they get a share of their values' rho.
  const ownRhos = aggregate.sums.map(({ squaresOf }, index) =>
    squaresOf === undefined ? wanted[index]! : BUDGET_SPLIT.sampleSquares * wanted[squaresOf]!,
  );
  const shownRho = total(ownRhos.filter((_, index) => isMeasured(aggregate, index)));
  if (shownRho === 0) return { rhos: ownRhos, shownRho };
  const rhos = ownRhos.map((rho, index) =>
    isMeasured(aggregate, index) ? rho : shownRho * suppressionShare(aggregate),
  );
  return { rhos, shownRho };
};

/** `wanted` has the rho of each sum that the statement shows. The counts come on top. */
const aggregateBudget = (aggregate: PrivateAggregate, wanted: readonly number[], basis: Basis): AggregateBudget => {
  const { rhos, shownRho } = rhosOfSums(aggregate, wanted);
  const sums = aggregate.sums.map((sum, i) => ({ sum, rho: rhos[i]!, ...boundOf({ ...basis, aggregate, rhos }, i) }));
  const scaledDown = scaledSums({ sums }).length > 0 ? shownRho * scaledDownShare(aggregate, basis.known) : 0;
  // A statement that shows no sum has only the count of people, which comes first.
  const mainRho = shownRho || rhos[0]!;
  const clipped = aggregate.clipped ? mainRho * BUDGET_SPLIT.clippedPeople : 0;
  const losses = sumsWithLosses(aggregate, sums, basis.setting).map((sum) => ({
    sum,
    rho: BUDGET_SPLIT.cellLosses * rhos[sum]!,
  }));
  const rho = total([scaledDown, clipped, ...rhos, ...losses.map((loss) => loss.rho)]);
  return { aggregate, sums: centredBudgets(aggregate, sums, basis.setting), scaledDown, clipped, losses, rho };
};

/** Each statement gets an equal share of the budget, and within it each aggregate. */
export const sharesOf = (statements: readonly PlannedStatement[]): { aggregate: PrivateAggregate; share: number }[] => {
  const asking = statements.filter(({ aggregates }) => aggregates.length > 0);
  return distinctAggregates(asking).map((aggregate) => {
    const parts = asking.map(
      ({ aggregates }) => aggregates.filter(({ key }) => key === aggregate.key).length / aggregates.length,
    );
    return { aggregate, share: total(parts) / asking.length };
  });
};

/** Splits `rho` among the sums that the statement shows, equally unless they have `weights`. */
export const evenBudget = (
  aggregate: PrivateAggregate,
  rho: number,
  basis: Basis,
  weights: readonly number[] = [],
): AggregateBudget => {
  const rhosAt = (part: number): number[] => aggregate.sums.map((_, i) => part * (weights[i] ?? 1));
  // A first pass with a part of 1 shows what the sums and their extra counts cost together.
  const costPerPart = aggregateBudget(aggregate, rhosAt(1), basis).rho;
  return aggregateBudget(aggregate, rhosAt(rho / costPerPart), basis);
};

/** Whether the statement shows the sum itself, so that an accuracy in its unit means something. */
export const isShownDirectly = ({ block }: PrivateAggregate, index: number): boolean =>
  block.measures.some(({ statistic: { kind }, sums }) => (kind === 'sum' || kind === 'count') && sums[0] === index);

/** An accuracy of the shown number, in the unit that its sum counts. */
export const inUnitOf = ({ divisor = 1 }: PrivateSum, within: number): number => within * divisor;

/**
 * Gives each count and sum the rho for a 95 % interval of `within` on each side. Other sums, as
 * those of a mean, keep their part of the even budget. The bounds stay as they were chosen for
 * that budget.
 */
export const budgetForAccuracy = (even: AggregateBudget, within: number, basis: Basis): AggregateBudget => {
  const { aggregate } = even;
  const needed = even.sums.map(({ rho, bound, sum, choice }, index) => {
    if (!isShownDirectly(aggregate, index)) return rho;
    const addBackFactor = 1 + (choice?.addedShare ?? 0);
    const widthPerNoise = Z95 * bound * addBackFactor * sum.sensitivity;
    // Solves within = widthPerNoise * sqrt(draws / (2 rho)) for rho.
    return (basis.setting.draws * (widthPerNoise / inUnitOf(sum, within)) ** 2) / 2;
  });
  const budget = aggregateBudget(aggregate, needed, basis);
  const sums = budget.sums.map((one, i) => {
    const kept = even.sums[i]!;
    // A sum that keeps a bound of its own can't be centred on its rows.
    const centredNoise = kept.source === one.source ? one.centredNoise : undefined;
    return isMeasured(aggregate, i) ? { ...kept, sum: one.sum, rho: one.rho, centredNoise } : one;
  });
  return { ...budget, sums };
};

/** The index of the count of rows on which the plan centres this sum, if it does. */
const centringRowsOf = ({ aggregate, sums }: AggregateBudget, index: number): number | undefined =>
  sums[index]!.centredNoise && isRowPart(aggregate, index) ? aggregate.sums[index]!.centring!.whole : undefined;

/** A part of rows takes its count's bound as the plan has it, or the joiner would cut values at the range's ends. */
const plannedBound = (budget: AggregateBudget, index: number): number => {
  const { bound, centredNoise, sum } = budget.sums[index]!;
  const rows = centringRowsOf(budget, index);
  if (rows === undefined) return centredNoise ? bound / 2 : bound;
  return Number(boundText(budget.sums[rows]!.bound)) * (sum.perRow!.most - Math.abs(sum.centring!.middle));
};

/**
 * Builds the plan that answers. Each rho becomes an integer weight, relative to the largest sum's.
 */
export const sumsPlan = (over: Over, budgets: readonly AggregateBudget[]): ReportPlan => {
  const largest = Math.max(...budgets.flatMap(({ sums }) => sums.map(({ rho }) => rho)));
  const weight = (rho: number): number => Math.min(MAX_WEIGHT, Math.ceil((rho / largest) * MAX_WEIGHT));
  const drafts = budgets.map((budget) => {
    const { aggregate, sums, clipped } = budget;
    const planned = sums.map(({ sum, of = sum.of, centredNoise }) => ({
      ...sum,
      of,
      centring: centredNoise ? sum.centring : undefined,
    }));
    return sumsStatement(
      withCentredParts({ ...aggregate, sums: planned }),
      sums.map(({ rho }, i) => ({ length: boundText(plannedBound(budget, i)), weight: weight(rho) })),
      scaledDownCounts(budget).map((count) => ({ sums: count.sums, weight: weight(count.rho) })),
      weight(clipped),
      // A centred sum's loss would not show how much of a cell is lost. Its rows lose the same people.
      budget.losses.map(({ sum, rho }) => ({ sum: centringRowsOf(budget, sum) ?? sum, weight: weight(rho) })),
    );
  });
  return assemble(over, drafts);
};
