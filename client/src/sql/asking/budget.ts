/** Splits one privacy budget among the sums of a report, and builds the plans of its Tasks. */
import { boundOnGrid } from '@scs/protocol/rules';
import { binCount, cellCount, MAX_WEIGHT, type ReportPlan } from '@scs/protocol/sql';
import { Z95 } from '../answer/gaussian.ts';
import { chooseBound, expectedHalfWidth, type BoundChoice } from '../answer/scaling/choose-bound.ts';
import { boundText, histogramEdges, total, type NormHistogram } from '../answer/scaling/histogram.ts';
import { weighted, type CellWeights } from '../cell-weights.ts';
import {
  distinctAggregates,
  hasKnownBound,
  isMeasured,
  sizedAs,
  sumsStatement,
} from '../planner/assemble/sums-statements.ts';
import { assemble, type Over } from '../planner/assemble/assemble.ts';
import type { PlannedStatement, PrivateAggregate, PrivateSum } from '../planner/model.ts';
import { peopleBound } from './people-bound.ts';

/** The part of a budget that finds bounds, where some are missing. */
export const BOUNDS_SHARE = 0.2;
/** The parts of an aggregate's budget that count people: all, those scaled down, those clipped. */
const SUPPRESSION_SHARE = 0.1;
/** Where most cells may be empty, the count must tell the others from them more surely. */
const LARGE_TABLE = { cells: 100, suppressionShare: 0.3 };
const SCALED_DOWN_SHARE = 0.03;
const CLIPPED_SHARE = 0.03;
/** With squares, that count is the best sign of outliers which the histogram hides. */
const SCALED_DOWN_SHARE_WITH_SQUARES = 0.15;
/** A sample's squares only widen an interval, so they get this part of another sum's budget. */
const SQUARES_SHARE = 0.3;
/** An empty cell should lie this many deviations below the threshold of suppression. */
const SUPPRESSION_MARGIN = 2.5;
/** A histogram for the count that suppresses need only show the usual norm, so it gets less. */
const HISTOGRAM_WEIGHTS = { sum: 10, people: 1 };
/** From nine cells on, the bound 1 could count a person as a third or less. */
const MANY_CELLS_NORM = 3;
const MAX_BOUND = 1e18;

/** Both maps go by the key of a sum. */
export interface KnownBounds {
  readonly histograms: ReadonlyMap<string, NormHistogram>;
  /** The bounds that the user gave. */
  readonly given: ReadonlyMap<string, number>;
}

export interface Setting {
  /** The noise equals that of this many Vaults, each with its whole. Shared noise lowers it. */
  readonly draws: number;
  /** Cells with fewer people than this are suppressed. */
  readonly threshold: number;
  /** An approval takes no weights of cells, and counts people only above the bounds of its grid. */
  readonly needsApproval?: boolean;
}

export interface SumBudget {
  readonly sum: PrivateSum;
  /** The rho that it costs a person in each Vault. */
  readonly rho: number;
  readonly bound: number;
  /** An `unknown` bound is not found yet, and is a placeholder for the quote. */
  readonly source: 'statement' | 'given' | 'found' | 'unknown' | 'squared' | 'perRow';
  /** Set if the bound was found: what the histogram says about the answer under it. */
  readonly choice?: BoundChoice | undefined;
  /** The weights of the histogram that the bound was found in. */
  readonly weights?: CellWeights | undefined;
}

export interface AggregateBudget {
  readonly aggregate: PrivateAggregate;
  readonly sums: readonly SumBudget[];
  /** The rho for counting who is scaled down. Zero if nobody can be. */
  readonly scaledDown: number;
  /** The rho for counting who has more events than a join's row carries. Zero if nobody can. */
  readonly clipped: number;
}

export const cellsIn = ({ dimensions }: PrivateAggregate): number => cellCount({ dimensions: [...dimensions] });
export const rhoOf = (budgets: readonly AggregateBudget[]): number =>
  total(budgets.flatMap(({ sums, scaledDown, clipped }) => [scaledDown, clipped, ...sums.map(({ rho }) => rho)]));

/** The deviation of a sum's noise for each unit of its bound. */
export const unitNoise = (rho: number, draws: number): number => Math.sqrt(draws / (2 * rho));

/** The half width of a typical cell's interval. `noise` is for each unit of the bound. */
export const halfWidthAt = ({ bound, choice }: Pick<SumBudget, 'bound' | 'choice'>, noise: number): number =>
  choice ? expectedHalfWidth(choice, noise) : Z95 * noise * bound;

const isScaledWith = (factors: PrivateAggregate['factors'], index: number, other: number): boolean =>
  other === index || (factors[index] !== undefined && factors[other] === factors[index]);

/**
 * Whether the statement limits each person's value, as with least(total, 50000), in this sum and in
 * all that share its factor. The limit is then the bound, and nobody is scaled down.
 */
const isLimited = ({ sums, factors }: PrivateAggregate, index: number): boolean =>
  sums
    .filter((_, other) => isScaledWith(factors, index, other))
    .every(({ of, maxNorm, hasWideRange }) => of.fn === 'sum' && !hasWideRange && maxNorm <= MAX_BOUND);

/** The index of the sum from whose bound this one's follows, if there is one. */
export const leaderOf = ({ squaresOf, perRow }: PrivateSum): number | undefined => squaresOf ?? perRow?.count;

/** The indices of the sums whose bound may scale people down. */
export const scaledSums = ({ sums }: Pick<AggregateBudget, 'sums'>): number[] =>
  [...sums.keys()].filter((index) => sums[index]!.source !== 'statement');

/**
 * The counts of people who are scaled down. The first is over all sums. Beside a bound without a
 * histogram, a second is over the sums with one, and shows whether the data have outgrown that.
 */
const scaledDownCounts = ({ aggregate: { factors }, sums, scaledDown }: AggregateBudget) => {
  const hasHistogram = (index: number): boolean => sums[leaderOf(sums[index]!.sum) ?? index]!.source === 'found';
  const all = scaledSums({ sums });
  const found = all.filter((index) =>
    [...sums.keys()].every((other) => !isScaledWith(factors, index, other) || hasHistogram(other)),
  );
  const counts = [all, ...(found.length < all.length ? [found] : [])].filter(({ length }) => length > 0);
  return counts.map((indices) => ({ sums: indices, rho: scaledDown / counts.length }));
};

/** The least rho that one noised vector gets. */
export const leastPart = (budget: AggregateBudget): number =>
  Math.min(...[...budget.sums, ...scaledDownCounts(budget)].map(({ rho }) => rho), budget.clipped || Infinity);

/** A quote needs a plan before the bounds are found. No Task runs with these. */
const PLACEHOLDERS = { count: 16, integer: 10_000, decimal: 1000, square: 1e8 };

const sumBudget = (
  aggregate: PrivateAggregate,
  index: number,
  rho: number,
  known: KnownBounds,
  setting: Setting,
): SumBudget => {
  const { draws, threshold, needsApproval } = setting;
  const sum = aggregate.sums[index]!;
  const allowed = (bound: number): number => (needsApproval ? boundOnGrid(bound, sum.of, cellsIn(aggregate)) : bound);
  const noise = unitNoise(rho, draws) * sum.sensitivity;
  if (hasKnownBound(sum)) return { sum, rho, bound: sum.maxNorm, source: 'statement' };
  if (!isMeasured(aggregate, index)) {
    // A count that only suppresses takes a higher bound as long as its noise lifts no empty cell.
    const norms = known.histograms.get(aggregate.sumKeys[index]!);
    const bound = Math.max((norms && peopleBound(norms)) ?? 1, threshold / (SUPPRESSION_MARGIN * noise));
    return { sum, rho, bound: Math.min(sum.maxNorm, bound), source: 'statement' };
  }
  if (sum.perRow) {
    const rows = Number(boundText(sumBudget(aggregate, sum.perRow.count, rho, known, setting).bound));
    return { sum, rho, bound: allowed(Math.min(rows * sum.perRow.most, MAX_BOUND)), source: 'perRow' };
  }
  const key = aggregate.sumKeys[index]!;
  const [given, histogram] = [known.given.get(key), known.histograms.get(key)];
  if (given !== undefined) return { sum, rho, bound: allowed(given), source: 'given' };
  if (isLimited(aggregate, index)) {
    const bound = aggregate.factors[index] === undefined ? sum.maxNorm : allowed(sum.maxNorm);
    return { sum, rho, bound, source: 'statement' };
  }
  if (sum.squaresOf !== undefined) {
    const { bound } = sumBudget(aggregate, sum.squaresOf, rho / SQUARES_SHARE, known, setting);
    return { sum, rho, bound: Math.min(bound ** 2, MAX_BOUND), source: 'squared' };
  }
  if (!histogram)
    return { sum, rho, bound: allowed(Math.min(sum.maxNorm, PLACEHOLDERS[sum.scale])), source: 'unknown' };
  const choice = chooseBound(histogram, sum, cellsIn(aggregate) * binCount(sum.of), noise);
  return { sum, rho, bound: allowed(choice.bound), source: 'found', choice, weights: histogram.weights };
};

const spreadsPeople = ({ isJoined, sums }: PrivateAggregate): boolean =>
  !isJoined && sums[0]!.maxNorm >= MANY_CELLS_NORM;

const suppressionShare = (aggregate: PrivateAggregate): number =>
  spreadsPeople(aggregate) && cellsIn(aggregate) >= LARGE_TABLE.cells
    ? LARGE_TABLE.suppressionShare
    : SUPPRESSION_SHARE;

/** `rhoOfSum` has the rho of each sum that the statement shows. The counts come on top. */
const aggregateBudget = (
  aggregate: PrivateAggregate,
  rhoOfSum: (index: number) => number,
  known: KnownBounds,
  setting: Setting,
): AggregateBudget => {
  const measured = (index: number): number => {
    const { squaresOf } = aggregate.sums[index]!;
    return squaresOf === undefined ? rhoOfSum(index) : SQUARES_SHARE * rhoOfSum(squaresOf);
  };
  const shown = total([...aggregate.sums.keys()].filter((index) => isMeasured(aggregate, index)).map(measured));
  const rhoAt = (index: number): number =>
    isMeasured(aggregate, index) || shown === 0 ? measured(index) : shown * suppressionShare(aggregate);
  const sums = aggregate.sums.map((_, index) => sumBudget(aggregate, index, rhoAt(index), known, setting));
  const hasSquares = aggregate.sums.some((sum) => sum.scale === 'square' && leaderOf(sum) === undefined);
  const scaledDownShare = hasSquares ? SCALED_DOWN_SHARE_WITH_SQUARES : SCALED_DOWN_SHARE;
  return {
    aggregate,
    sums,
    scaledDown: scaledSums({ sums }).length > 0 ? shown * scaledDownShare : 0,
    clipped: aggregate.clipped ? (shown || measured(0)) * CLIPPED_SHARE : 0,
  };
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

/** Splits `rho` equally among the sums that the statement shows. */
export const evenBudget = (
  aggregate: PrivateAggregate,
  rho: number,
  known: KnownBounds,
  setting: Setting,
): AggregateBudget => {
  const atOne = rhoOf([aggregateBudget(aggregate, () => 1, known, setting)]);
  return aggregateBudget(aggregate, () => rho / atOne, known, setting);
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
export const budgetForAccuracy = (
  { aggregate, sums }: AggregateBudget,
  within: number,
  known: KnownBounds,
  setting: Setting,
): AggregateBudget => {
  const needed = (index: number): number => {
    const { rho, bound, sum, choice } = sums[index]!;
    const restored = 1 + (choice?.addedShare ?? 0);
    return isShownDirectly(aggregate, index)
      ? (setting.draws * ((Z95 * bound * restored * sum.sensitivity) / inUnitOf(sum, within)) ** 2) / 2
      : rho;
  };
  const budget = aggregateBudget(aggregate, needed, known, setting);
  return {
    ...budget,
    sums: budget.sums.map((sum, i) => (isMeasured(aggregate, i) ? { ...sums[i]!, rho: sum.rho } : sum)),
  };
};

/** Whole weights in the ratio of the parts. */
const weigher = (parts: readonly number[]): ((part: number) => number) => {
  const largest = Math.max(...parts);
  return (part) => Math.min(MAX_WEIGHT, Math.ceil((part / largest) * MAX_WEIGHT));
};

export const sumsPlan = (over: Over, budgets: readonly AggregateBudget[]): ReportPlan => {
  const weight = weigher(budgets.flatMap(({ sums }) => sums.map(({ rho }) => rho)));
  const drafts = budgets.map((budget) => {
    const { aggregate, sums, clipped } = budget;
    const planned = sums.map(({ sum, weights }) => ({ ...sum, of: weighted(sum.of, aggregate.dimensions, weights) }));
    return sumsStatement(
      { ...aggregate, sums: planned },
      sums.map(({ bound, rho }) => ({ length: boundText(bound), weight: weight(rho) })),
      scaledDownCounts(budget).map((count) => ({ sums: count.sums, weight: weight(count.rho) })),
      weight(clipped),
    );
  });
  return assemble(over, drafts);
};

/** Whether the search for bounds should also find in how many cells people are. */
export const wantsPeopleNorms = ({ aggregate, sums }: AggregateBudget): boolean =>
  !isMeasured(aggregate, 0) && spreadsPeople(aggregate) && sums.some(({ source }) => source === 'unknown');

/**
 * The plan that asks for the norms of the sums of unknown bound, and of those with the keys
 * `alsoOf`. Undefined if there is none. `weights` go by the key of a sum.
 */
export const normsPlan = (
  over: Over,
  budgets: readonly AggregateBudget[],
  alsoOf: ReadonlySet<string> = new Set(),
  weights: ReadonlyMap<string, CellWeights> = new Map(),
  needsApproval = false,
): ReportPlan | undefined => {
  const asked = new Set<string>();
  const shown = new Set(
    budgets.flatMap(({ aggregate }) => aggregate.sumKeys.filter((_, i) => isMeasured(aggregate, i))),
  );
  const drafts = budgets.flatMap((budget) => {
    const { relation, dimensions, sumKeys } = budget.aggregate;
    const isNeeded = (sum: SumBudget): boolean =>
      sum.source === 'unknown' || alsoOf.has(sumKeys[budget.sums.indexOf(sum)]!);
    const isWanted = (sum: SumBudget, i: number): boolean =>
      isNeeded(sum) || (i === 0 && wantsPeopleNorms(budget) && !shown.has(sumKeys[0]!));
    const missing = budget.sums.filter(
      (sum, i) => isWanted(sum, i) && !asked.has(sumKeys[i]!) && asked.add(sumKeys[i]!),
    );
    const edgesOf = ({ of, scale, maxNorm }: ReturnType<typeof sizedAs>): string[] =>
      histogramEdges(scale, needsApproval ? boundOnGrid(maxNorm, of, cellsIn(budget.aggregate)) : maxNorm);
    const histograms = missing.map((one) => ({
      of: weighted(sizedAs(one.sum).of, dimensions, weights.get(sumKeys[budget.sums.indexOf(one)]!)),
      edges: edgesOf(sizedAs(one.sum)),
      weight: isNeeded(one) ? HISTOGRAM_WEIGHTS.sum : HISTOGRAM_WEIGHTS.people,
    }));
    return histograms.length > 0
      ? [{ relation, statement: { kind: 'lengths' as const, dimensions: [...dimensions], histograms } }]
      : [];
  });
  return drafts.length > 0 ? assemble(over, drafts) : undefined;
};
