/**
 * Gives each sum its contribution bound, the most that one person may add to it. The bound comes
 * from the statement, the user or a histogram. `boundOf` is the entry point.
 *
 * Values with a declared range may be centred: ages of 0 to 100 are added up as -50 to 50. Their
 * bound is then the range's `reach`, which is half its width.
 */
import type { Note } from '@scs/protocol/core';
import { boundOnGrid } from '@scs/protocol/rules';
import { type JoinMember, binCount, cellCount, type Contribution } from '@scs/protocol/sql';
import {
  boundText,
  isAdditive,
  isScaledWith,
  limitUnder,
  populationOf,
  quantilesOf,
  type NormHistogram,
} from '@scs/statistics/answer';
import { total, Z95 } from '@scs/statistics/numbers';
import {
  centringOf,
  factorOf,
  momentsAt,
  rangeWithin,
  recentred,
  weighted,
  withoutFactor,
  withParentheses,
  type Moments,
  type ValueRange,
} from '@scs/planner/formats';
import {
  hasKnownBound,
  isMeasured,
  isRowPart,
  sizedAs,
  WIDE_RANGE,
  type PlannedStatement,
  type PrivateAggregate,
  type PrivateSum,
  type Report,
} from '@scs/planner';
import { BOUND_CHOICE, DEFAULT_LIMIT, RANGE_CHOICE, ROW_LIMIT, TARGET_ERROR } from '@scs/statistics/tuning';
import { UsageError } from '../../../errors.ts';
import type { PostProcessor } from '../post-processor.ts';
import {
  choiceNear,
  chooseBound,
  chooseUpperLimit,
  expectedHalfWidth,
  losslessChoice,
  peopleBound,
  type BoundChoice,
} from './choose-bound.ts';

const MAX_BOUND = 1e18;

/** All maps go by the key of a sum. */
export interface KnownBounds {
  readonly histograms: ReadonlyMap<string, NormHistogram>;
  /** The bounds that the user gave. */
  readonly given: ReadonlyMap<string, number>;
  /** The most rho of each sum, unless the user wants an accuracy for as little as possible. */
  readonly spendable?: ReadonlyMap<string, number>;
  /** An earlier period's bounds of the counts that only suppress. */
  readonly peopleBounds?: ReadonlyMap<string, number>;
}

export interface Setting {
  /** The warnings of the stored answers that its subqueries took. */
  readonly outdated?: readonly Note[];
  /** Set for a report with GROUP BY vault. */
  readonly sites?: Sites | undefined;
  /** The Vaults of a join, once they are chosen. */
  readonly joined?: readonly JoinMember[] | undefined;
  /** The total noise equals this many full draws: one per Vault, or fewer with shared noise. */
  readonly draws: number;
  /** Cells with fewer people than this are suppressed. */
  readonly threshold: number;
  /**
   * Set if owners must approve the question. Cells then get no weights, and bounds are moved onto
   * the fixed grid of values that approvals allow.
   */
  readonly needsApproval?: boolean;
  /** Set where no first Task may run, so that declared ranges are the bounds. */
  readonly keepsRanges?: boolean;
  /** Set if the maximum fee has no room for a first Task that only saves budget, or for a limit that has grown. */
  readonly savesFees?: boolean;
  /** Set if the question may buy what clipping took from each cell. */
  readonly hasCellLosses?: boolean;
  /** With `needsApproval`, set if the owners' approvals cover those losses too. */
  readonly approvesLosses?: boolean;
  /** Set for a large plan, which buys no loss for `sample_avg`. */
  readonly measuresNoSamples?: boolean;
  /** Set by a server, which computes in other threads, and has called `checkLimits` there. */
  readonly postProcess?: PostProcessor | undefined;
}

export interface SumBudget {
  readonly sum: PrivateSum;
  /** The rho that it costs a person in each Vault. */
  readonly rho: number;
  readonly bound: number;
  /**
   * Where the bound comes from:
   * - `statement`: the statement's own limits, or the rule for a count that only suppresses;
   * - `given`: the user;
   * - `found`: a histogram;
   * - `unknown`: nowhere yet, so it is a placeholder for the quote;
   * - `squared`: the bound of `leader`, whose values this sum squares;
   * - `perRow`: the bound of `leader`, which counts rows, times the most that one row adds.
   */
  readonly source: 'statement' | 'given' | 'found' | 'unknown' | 'squared' | 'perRow';
  /** Set if the bound was found: what the histogram says about the answer under it. */
  readonly choice?: BoundChoice | undefined;
  /** Set if the plan adds up something else than the statement: weighted, or centred elsewhere. */
  readonly of?: Contribution;
  /** Set for centred values: the range to which they are clipped. */
  readonly range?: ValueRange;
  /** The index of the sum from whose bound this one's follows. */
  readonly leader?: number;
  /** Set if the plan centres it as a part: its noise over that of a plain sum with this rho. */
  readonly centredNoise?: number | undefined;
}

export const cellsIn = ({ dimensions }: PrivateAggregate): number => cellCount({ dimensions: [...dimensions] });

/** The cells over which people can spread. Found keys may leave fewer than were planned. */
export const possibleCellsIn = (aggregate: PrivateAggregate): number =>
  Math.min(cellsIn(aggregate), aggregate.possibleCells ?? Infinity);

/** The share of its bound that a part keeps if it is centred. */
export const centredShare = ({ centring, perRow }: PrivateSum): number =>
  centring && perRow ? 1 - Math.abs(centring.middle) / perRow.most : 1 / 2;

/** The deviation of a sum's noise for each unit of its bound. */
export const unitNoise = (rho: number, draws: number): number => Math.sqrt(draws / (2 * rho));

/** The half width of a typical cell's interval. `noise` is for each unit of the bound. */
export const halfWidthAt = ({ bound, choice }: Pick<SumBudget, 'bound' | 'choice'>, noise: number): number =>
  choice ? expectedHalfWidth(choice, noise) : Z95 * noise * bound;

/** A statistic of one value has at most a count, a sum and a sum of squares. */
const SUMS_OF_ONE_VALUE = 3;

/**
 * Whether a bound is sought within the sum's declared range. A statistic of two values, such as a
 * correlation, keeps both of their ranges.
 */
const mayNarrowRange = ({ sums, block }: PrivateAggregate, index: number): boolean =>
  sums[index]!.hasWideRange === true &&
  block.measures.every((measure) => !measure.sums.includes(index) || measure.sums.length <= SUMS_OF_ONE_VALUE);

/**
 * Whether the statement limits each person's value, as with least(total, 50000), in this sum and in
 * all that share its factor. The limit is then the bound, and nobody is clipped.
 */
const isLimited = ({ sums, factors }: PrivateAggregate, index: number, { keepsRanges }: Setting): boolean =>
  sums
    .filter((_, other) => isScaledWith(factors, index, other))
    .every(
      ({ of, maxNorm, hasWideRange }) => of.fn === 'sum' && (keepsRanges || !hasWideRange) && maxNorm <= MAX_BOUND,
    );

/** A quote needs a plan before the bounds are found. No Task runs with these. */
const PLACEHOLDERS = { count: 16, integer: 10_000, decimal: 1000, square: 1e8 };

/** An aggregate, the rho of each of its sums, and what is known about their bounds. */
interface Bounding {
  readonly aggregate: PrivateAggregate;
  readonly rhos: readonly number[];
  readonly known: KnownBounds;
  readonly setting: Setting;
}

type SumBound = Omit<SumBudget, 'sum' | 'rho'>;

/** The facts that decide one sum's bound. */
interface SumFacts {
  readonly sum: PrivateSum;
  readonly cells: number;
  /** The bound that the user gave. */
  readonly given: number | undefined;
  readonly histogram: NormHistogram | undefined;
  /** The deviation of the noise for each unit of the bound. */
  readonly noise: number;
  /** Moves a bound onto the grid that approvals allow, if the question needs an approval. */
  readonly onGrid: (bound: number) => number;
}

const factsOf = ({ aggregate, rhos, known, setting }: Bounding, index: number): SumFacts => {
  const sum = aggregate.sums[index]!;
  const key = aggregate.sumKeys[index]!;
  const cells = cellsIn(aggregate);
  return {
    sum,
    cells: possibleCellsIn(aggregate),
    given: known.given.get(key),
    histogram: known.histograms.get(key),
    noise: unitNoise(rhos[index]!, setting.draws) * sum.sensitivity,
    onGrid: (bound: number): number => (setting.needsApproval ? boundOnGrid(bound, sum.of, cells) : bound),
  };
};

/** The size at which centred values are clipped. Infinite while nothing is known about them. */
const clippingLimit = ({ sums }: PrivateAggregate, { squares, declared }: Moments, facts: SumFacts): number => {
  const { given, histogram, cells, noise } = facts;
  if (given !== undefined) return given;
  if (!histogram) return Infinity;
  // Squares with `squaresOf` only widen a sample's interval, so the limit is that of a mean.
  const showsSquares = squares !== undefined && sums[squares]!.squaresOf === undefined;
  return chooseUpperLimit(histogram, declared, { cells, noise, power: showsSquares ? 2 : 1 });
};

/**
 * Returns the bound of a sum of centred values, or of their squares. Both sums clip the values at
 * the same limit. An approval fixes the range's middle, so the declared range then stays.
 */
const centredBound = (bounding: Bounding, index: number, moments: Moments): SumBound => {
  const { aggregate, setting } = bounding;
  const { values: valuesIndex, squares: squaresIndex, declared } = moments;
  const boundedSum = aggregate.sums[index]!;
  const facts = factsOf(bounding, valuesIndex);
  const { sum: valuesSum, cells, given, histogram } = facts;
  const mayClip = mayNarrowRange(aggregate, valuesIndex) && mayNarrowRange(aggregate, squaresIndex ?? valuesIndex);
  const keepsDeclared = !mayClip || setting.needsApproval || (setting.keepsRanges && given === undefined);
  if (keepsDeclared) return { bound: boundedSum.maxNorm, source: 'statement' };

  const limit = clippingLimit(aggregate, moments, facts);
  const range = rangeWithin(declared, limit);
  const { reach, middleOfSquares } = centringOf(range);
  if (reach <= 0)
    throw new UsageError(`The bound of ${sizedAs(valuesSum).label} lies below all of its range. Raise it.`);

  const isSquares = index === squaresIndex;
  const isNarrowed = reach < valuesSum.maxNorm;
  const of = isNarrowed ? recentred(boundedSum.of, isSquares, declared, range) : boundedSum.of;
  if (isSquares) return { of, bound: middleOfSquares, source: 'squared', leader: valuesIndex };
  if (given !== undefined || !histogram) return { of, range, bound: reach, source: given ? 'given' : 'unknown' };
  const choice = isNarrowed ? choiceNear(limit, histogram, sizedAs(valuesSum), cells) : undefined;
  return { of, range, bound: reach, source: 'found', choice: choice && { ...choice, bound: reach } };
};

/**
 * Whether to prefer the bound that the table's declared row limit implies to the one `found` in the
 * histogram. The row limit clips nobody who keeps to it, but may mean more noise. The noise is
 * judged at the most that the question may spend, because pricing would otherwise save by clipping.
 */
const prefersRowLimit = (bounding: Bounding, index: number, histogram: NormHistogram, found: BoundChoice): boolean => {
  const { aggregate, known, setting } = bounding;
  const { sum, cells } = factsOf(bounding, index);
  const limit = limitUnder(sum, histogram);
  if (!sum.declared || limit > MAX_BOUND) return false;
  // Hardly anybody has all their rows at the end of a wide range.
  const followsRows = sum.declared.norm < WIDE_RANGE * sum.declared.rows;
  const nearFactor = found.isFaint && followsRows ? ROW_LIMIT.near.guessed : ROW_LIMIT.near.found;
  if (limit <= found.bound * nearFactor) return true;
  // A mean loses little when its count and its sum are clipped together.
  const isTotal = aggregate.block.measures.some((measure) => isAdditive(measure) && measure.sums[0] === index);
  const rho = known.spendable?.get(aggregate.sumKeys[index]!);
  if (!followsRows || !isTotal || rho === undefined) return false;
  const { smooth } = populationOf(histogram, sum);
  const halfWidthAtLimit = Z95 * unitNoise(rho, setting.draws) * sum.sensitivity * limit;
  // No typical cell is smaller. A guess would let the limit's noise spoil a table of many equal cells.
  const leastCell = quantilesOf(smooth, ({ amount }) => amount)(0.5) / cells;
  const isSmallGroup = quantilesOf(smooth, ({ counts }) => total(counts))(0.5) <= DEFAULT_LIMIT.smallGroup;
  return halfWidthAtLimit <= leastCell * (isSmallGroup ? ROW_LIMIT.inSmallGroup : TARGET_ERROR.byDefault);
};

/**
 * Takes the first of these that applies: the user's bound, the statement's limit, the square of
 * another sum's bound, the histogram's choice, or a placeholder.
 */
const ownBound = (bounding: Bounding, index: number): SumBound => {
  const { aggregate, setting } = bounding;
  const { sum, cells, given, histogram, noise, onGrid } = factsOf(bounding, index);
  const { of, maxNorm, squaresOf: leader } = sum;
  if (given !== undefined) return { bound: onGrid(given), source: 'given' };
  if (isLimited(aggregate, index, setting))
    return { bound: aggregate.factors[index] === undefined ? maxNorm : onGrid(maxNorm), source: 'statement' };
  if (leader !== undefined)
    return { bound: Math.min(boundOf(bounding, leader).bound ** 2, MAX_BOUND), source: 'squared', leader };
  if (!histogram) return { bound: onGrid(Math.min(maxNorm, PLACEHOLDERS[sum.scale])), source: 'unknown' };
  const found = chooseBound(histogram, sum, cells * binCount(of), noise);
  const choice = prefersRowLimit(bounding, index, histogram, found)
    ? losslessChoice(limitUnder(sum, histogram))
    : found;
  return {
    bound: onGrid(choice.bound),
    source: 'found',
    choice,
    of: weighted(of, aggregate.dimensions, histogram.weights),
  };
};

/**
 * Bounds a count of people that is not shown, and only decides which cells are suppressed. The
 * bound is raised as long as its noise is unlikely to lift an empty cell above the threshold.
 */
const suppressionBound = ({ sum, histogram, noise }: SumFacts, { threshold }: Setting, borrowed = 1): SumBound => {
  const harmless = threshold / (BOUND_CHOICE.suppressionMargin * noise);
  const byHistogram = histogram && peopleBound(histogram);
  const bound = Math.max(byHistogram ?? borrowed, harmless);
  return { bound: Math.min(sum.maxNorm, limitUnder(sum), bound), source: 'statement' };
};

/**
 * For a sum with `perRow`: the bound of its rows times the most that a row adds. This clips no
 * value, so the sum keeps its `own` found bound only if that is far lower.
 */
const perRowBound = (bounding: Bounding, index: number, own: SumBound, { sum, onGrid }: SumFacts): SumBound => {
  const { aggregate, setting } = bounding;
  const { count: leader, most: mostPerRow } = sum.perRow!;
  const plannedRows = Number(boundText(boundOf(bounding, leader).bound));
  const bound = onGrid(Math.min(plannedRows * mostPerRow, MAX_BOUND));
  // A row limit leaves a guessed bound little room to be wrong.
  const isTrusted = !own.choice?.isFaint || sum.limit !== undefined;
  const inPlan = isRowPart(aggregate, index) && !setting.needsApproval ? centredShare(sum) * bound : bound;
  const mayGain = !own.choice || (isTrusted && own.bound * RANGE_CHOICE.leastGainOverRows < inPlan);
  if (mayGain && mayNarrowRange(aggregate, index) && !setting.keepsRanges) return own;
  return { bound, source: 'perRow', leader };
};

/** Returns the bound of the aggregate's sum at `index`, and where it comes from. */
export const boundOf = (bounding: Bounding, index: number): SumBound => {
  const { aggregate, known, setting } = bounding;
  const facts = factsOf(bounding, index);
  const { sum } = facts;
  const moments = momentsAt(aggregate.block.measures, index);
  if (moments) return centredBound(bounding, index, moments);
  if (hasKnownBound(sum)) return { bound: sum.maxNorm, source: 'statement' };
  if (!isMeasured(aggregate, index))
    return suppressionBound(facts, setting, known.peopleBounds?.get(aggregate.sumKeys[index]!));
  const own = ownBound(bounding, index);
  if (!sum.perRow || own.source === 'given') return own;
  return perRowBound(bounding, index, own, facts);
};

/** Whether `--bound` may name the sum. */
export const takesBound = (aggregate: PrivateAggregate, index: number): boolean => {
  const sum = aggregate.sums[index]!;
  // A centred sum without `uncentred` adds up squares, whose bound follows from their values'.
  const isFixed = mayNarrowRange(aggregate, index) ? sum.isCentred && !sum.uncentred : hasKnownBound(sum) || sum.perRow;
  return !isFixed && isMeasured(aggregate, index);
};

const normalised = (name: string): string => name.toLowerCase().replaceAll(/\s/g, '');

interface NameableSum {
  readonly key: string;
  readonly label: string;
  /** Its label, and the names of the columns that show it unchanged. All are normalised. */
  readonly names: readonly string[];
  /** A bound under one of these names is multiplied by this. */
  readonly factor: number;
}

const nameableSums = (aggregate: PrivateAggregate, columns: PlannedStatement['columns']): NameableSum[] =>
  aggregate.sums.flatMap((sum, index) => {
    if (!takesBound(aggregate, index)) return [];
    const { label, scale } = sizedAs(sum);
    const isOnlyThisSum = (sums: readonly number[]): boolean => sums.length === 1 && sums[0] === index;
    const showing = columns.filter(
      ({ direct, measures }) =>
        direct && measures.some(({ block, measure }) => block === aggregate.block && isOnlyThisSum(measure.sums)),
    );
    const names = [label, ...showing.map(({ name }) => name)].map(normalised);
    const key = aggregate.sumKeys[index]!;
    // In a join, sum(price)=9.5 stands for sum(price * 100)=950.
    const factor = factorOf(aggregate.block.measures, index, scale);
    const written = withoutFactor(label, factor);
    const asPlanned = { key, label: written, names, factor: 1 };
    const shown = withParentheses(written, scale);
    const asShown = { key, label: written, names: [written, shown].map(normalised), factor };
    return shown === label ? [asPlanned] : [asPlanned, asShown];
  });

const unknownSumError = (name: string, candidates: readonly NameableSum[]): UsageError => {
  const labels = [...new Set(candidates.map(({ label }) => label))];
  const hint = labels.length > 0 ? `These take a bound: ${labels.join(', ')}.` : 'This report needs no bound.';
  return new UsageError(`No sum is named ${name}. ${hint}`);
};

/** Resolves the names of `--bound` to the keys of sums. Throws UsageError for an unknown name. */
export const givenBounds = (
  { statements }: Report,
  bounds: ReadonlyMap<string, number> = new Map(),
): Map<string, number> => {
  const candidates = statements.flatMap(({ aggregates, columns }) =>
    aggregates.flatMap((aggregate) => nameableSums(aggregate, columns)),
  );
  const byKey = new Map<string, number>();
  for (const [name, bound] of bounds) {
    const named = candidates.filter(({ names }) => names.includes(normalised(name)));
    if (named.length === 0) throw unknownSumError(name, candidates);
    for (const { key, factor } of named) byKey.set(key, bound * factor);
  }
  return byKey;
};

/** The Vaults that GROUP BY vault asks one by one. */
export interface Sites {
  /** Each with the people that its size band allows. */
  readonly asked: readonly {
    readonly vault: string;
    readonly people?: { readonly fewest: number; readonly most: number } | undefined;
  }[];
  /** So many of them must answer. */
  readonly quorum: number;
  /** The chosen Vaults that are not asked. */
  readonly missing: readonly { readonly vault: string; readonly reason: string }[];
}
