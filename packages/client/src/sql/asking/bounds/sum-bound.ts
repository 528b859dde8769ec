/** Gives each sum its contribution bound: from the statement, the user or a histogram. */
import { boundOnGrid } from '@scs/protocol/rules';
import { binCount, cellCount, type Contribution } from '@scs/protocol/sql';
import {
  boundText,
  isAdditive,
  isScaledWith,
  limitUnder,
  populationOf,
  quantilesOf,
  type NormHistogram,
} from '@scs/statistics/answer';
import { Z95 } from '@scs/statistics/numbers';
import {
  centringOf,
  momentsAt,
  rangeWithin,
  recentred,
  weighted,
  type Moments,
  type ValueRange,
} from '@scs/planner/formats';
import {
  hasKnownBound,
  isMeasured,
  sizedAs,
  WIDE_RANGE,
  type PrivateAggregate,
  type PrivateSum,
  type Report,
} from '@scs/planner';
import { BOUND_CHOICE, CELL_SIZE, RANGE_CHOICE, ROW_LIMIT } from '@scs/statistics/tuning';
import { UsageError } from '../../../errors.ts';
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
}

export interface Setting {
  /** The noise equals that of this many Vaults, each with its whole. Shared noise lowers it. */
  readonly draws: number;
  /** Cells with fewer people than this are suppressed. */
  readonly threshold: number;
  /** An approval takes no weights of cells, and counts people only above the bounds of its grid. */
  readonly needsApproval?: boolean;
  /** Set where no first Task may run, so that declared ranges are the bounds. */
  readonly keepsRanges?: boolean;
  /** Set if the group's protocol can release what clipping took from each cell. */
  readonly hasCellLosses?: boolean;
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
  /** Set if the plan adds up something else than the statement: weighted, or centred elsewhere. */
  readonly of?: Contribution;
  /** Set for centred values: the range to which they are clipped. */
  readonly range?: ValueRange;
  /** The index of the sum from whose bound this one's follows. */
  readonly leader?: number;
}

export const cellsIn = ({ dimensions }: PrivateAggregate): number => cellCount({ dimensions: [...dimensions] });

/** The deviation of a sum's noise for each unit of its bound. */
export const unitNoise = (rho: number, draws: number): number => Math.sqrt(draws / (2 * rho));

/** The half width of a typical cell's interval. `noise` is for each unit of the bound. */
export const halfWidthAt = ({ bound, choice }: Pick<SumBudget, 'bound' | 'choice'>, noise: number): number =>
  choice ? expectedHalfWidth(choice, noise) : Z95 * noise * bound;

/** Whether a bound is sought within the sum's declared range. A statistic of two keeps both. */
const isWide = ({ sums, block }: PrivateAggregate, index: number): boolean =>
  sums[index]!.hasWideRange === true &&
  block.measures.every((measure) => !measure.sums.includes(index) || measure.sums.length <= 3);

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

/** Gathers what decides one sum's bound. `allowed` moves a bound onto an approval's grid. */
const factsOf = ({ aggregate, rhos, known, setting }: Bounding, index: number) => {
  const sum = aggregate.sums[index]!;
  const key = aggregate.sumKeys[index]!;
  const cells = cellsIn(aggregate);
  return {
    sum,
    cells,
    given: known.given.get(key),
    histogram: known.histograms.get(key),
    noise: unitNoise(rhos[index]!, setting.draws) * sum.sensitivity,
    allowed: (bound: number): number => (setting.needsApproval ? boundOnGrid(bound, sum.of, cells) : bound),
  };
};

/**
 * The bound of a sum of centred values, or of their squares. A mean and a deviation clip their
 * values at one limit. An approval fixes the middle.
 */
const centredBound = (bounding: Bounding, index: number, { values, squares, declared }: Moments): SumBound => {
  const { aggregate, setting } = bounding;
  const boundedSum = aggregate.sums[index]!;
  const { sum: valuesSum, cells, given, histogram, noise } = factsOf(bounding, values);
  const mayClip = isWide(aggregate, values) && isWide(aggregate, squares ?? values);
  if (!mayClip || setting.needsApproval || (setting.keepsRanges && given === undefined))
    return { bound: boundedSum.maxNorm, source: 'statement' };
  const power = squares === undefined || aggregate.sums[squares]!.squaresOf !== undefined ? 1 : 2;
  const limit = given ?? (histogram && chooseUpperLimit(histogram, declared, { cells, noise, power })) ?? Infinity;
  const range = rangeWithin(declared, limit);
  const { reach, middleOfSquares } = centringOf(range);
  if (reach <= 0)
    throw new UsageError(`The bound of ${sizedAs(valuesSum).label} lies below all of its range. Raise it.`);
  const of = reach < valuesSum.maxNorm ? recentred(boundedSum.of, index === squares, declared, range) : boundedSum.of;
  if (index === squares) return { of, bound: middleOfSquares, source: 'squared', leader: values };
  if (given !== undefined || !histogram) return { of, range, bound: reach, source: given ? 'given' : 'unknown' };
  const choice = reach < valuesSum.maxNorm ? choiceNear(limit, histogram, sizedAs(valuesSum), cells) : undefined;
  return { of, range, bound: reach, source: 'found', choice: choice && { ...choice, bound: reach } };
};

/**
 * Whether the row limit is worth its noise beside the `found` bound. This goes by the budget that
 * the question may spend, because pricing would otherwise save by clipping.
 */
const takesLimit = (bounding: Bounding, index: number, histogram: NormHistogram, found: BoundChoice): boolean => {
  const { aggregate, known, setting } = bounding;
  const { sum, cells } = factsOf(bounding, index);
  const limit = limitUnder(sum, histogram);
  if (!sum.declared || limit > MAX_BOUND) return false;
  // Hardly anybody has all their rows at the end of a wide range.
  const followsRows = sum.declared.norm < WIDE_RANGE * sum.declared.rows;
  if (limit <= found.bound * ROW_LIMIT.near[found.isFaint && followsRows ? 'guessed' : 'found']) return true;
  // A mean loses little when its count and its sum are clipped together.
  const isTotal = aggregate.block.measures.some((measure) => isAdditive(measure) && measure.sums[0] === index);
  const rho = known.spendable?.get(aggregate.sumKeys[index]!);
  if (!followsRows || !isTotal || rho === undefined) return false;
  const amount = quantilesOf(populationOf(histogram, sum).smooth, (draw) => draw.amount)(0.5);
  return (
    Z95 * unitNoise(rho, setting.draws) * sum.sensitivity * limit <=
    (ROW_LIMIT.affordable * amount) / cells ** CELL_SIZE.spread
  );
};

/**
 * Takes the first of these that applies: the user's bound, the statement's limit, the square of
 * another sum's bound, the histogram's choice, or a placeholder.
 */
const ownBound = (bounding: Bounding, index: number): SumBound => {
  const { aggregate, setting } = bounding;
  const { sum, cells, given, histogram, noise, allowed } = factsOf(bounding, index);
  const { of, maxNorm, squaresOf: leader } = sum;
  if (given !== undefined) return { bound: allowed(given), source: 'given' };
  if (isLimited(aggregate, index, setting))
    return { bound: aggregate.factors[index] === undefined ? maxNorm : allowed(maxNorm), source: 'statement' };
  if (leader !== undefined)
    return { bound: Math.min(boundOf(bounding, leader).bound ** 2, MAX_BOUND), source: 'squared', leader };
  if (!histogram) return { bound: allowed(Math.min(maxNorm, PLACEHOLDERS[sum.scale])), source: 'unknown' };
  const found = chooseBound(histogram, sum, cells * binCount(of), noise);
  const choice = takesLimit(bounding, index, histogram, found) ? losslessChoice(limitUnder(sum, histogram)) : found;
  return {
    bound: allowed(choice.bound),
    source: 'found',
    choice,
    of: weighted(of, aggregate.dimensions, histogram.weights),
  };
};

/** Returns the bound of the aggregate's sum at `index`, and where it comes from. */
export const boundOf = (bounding: Bounding, index: number): SumBound => {
  const { aggregate, setting } = bounding;
  const { sum, histogram, noise, allowed } = factsOf(bounding, index);
  const moments = momentsAt(aggregate.block.measures, index);
  if (moments) return centredBound(bounding, index, moments);
  if (hasKnownBound(sum)) return { bound: sum.maxNorm, source: 'statement' };
  if (!isMeasured(aggregate, index)) {
    // A count that only suppresses takes a higher bound as long as its noise lifts no empty cell.
    const harmless = setting.threshold / (BOUND_CHOICE.suppressionMargin * noise);
    const bound = Math.max((histogram && peopleBound(histogram)) ?? 1, harmless);
    return { bound: Math.min(sum.maxNorm, limitUnder(sum), bound), source: 'statement' };
  }
  const own = ownBound(bounding, index);
  if (!sum.perRow || own.source === 'given') return own;
  // The rows' bound times the range's end clips no value, so a found bound must be far lower.
  const { count: leader, most } = sum.perRow;
  const bound = allowed(Math.min(Number(boundText(boundOf(bounding, leader).bound)) * most, MAX_BOUND));
  // A row limit leaves a guessed bound little room to be wrong.
  const isTrusted = !own.choice?.isFaint || sum.limit !== undefined;
  const mayGain = !own.choice || (isTrusted && own.bound * RANGE_CHOICE.leastGainOverRows < bound);
  return mayGain && isWide(aggregate, index) && !setting.keepsRanges ? own : { bound, source: 'perRow', leader };
};

/** Whether `--bound` may name the sum. */
export const takesBound = (aggregate: PrivateAggregate, index: number): boolean => {
  const sum = aggregate.sums[index]!;
  const isFixed = isWide(aggregate, index) ? sum.isCentred && !sum.uncentred : hasKnownBound(sum) || sum.perRow;
  return !isFixed && isMeasured(aggregate, index);
};

/** Resolves the names of `--bound` to the keys of sums. Throws UsageError for an unknown name. */
export const givenBounds = (
  { statements }: Report,
  bounds: ReadonlyMap<string, number> = new Map(),
): Map<string, number> => {
  const normalised = (name: string): string => name.toLowerCase().replaceAll(/\s/g, '');
  const candidates = statements.flatMap(({ aggregates, columns }) =>
    aggregates.flatMap((aggregate) =>
      aggregate.sums.flatMap((sum, i) => {
        if (!takesBound(aggregate, i)) return [];
        const { label } = sizedAs(sum);
        const showing = columns.filter(
          ({ direct, measures }) =>
            direct &&
            measures.some(({ block, measure }) => block === aggregate.block && measure.sums.join() === String(i)),
        );
        const names = [label, ...showing.map(({ name }) => name)].map(normalised);
        return [{ key: aggregate.sumKeys[i]!, label, names }];
      }),
    ),
  );
  return new Map(
    [...bounds].flatMap(([name, bound]) => {
      const named = candidates.filter(({ names }) => names.includes(normalised(name)));
      if (named.length > 0) return named.map(({ key }) => [key, bound] as const);
      const labels = [...new Set(candidates.map(({ label }) => label))];
      throw new UsageError(
        `No sum is named ${name}. ${labels.length > 0 ? `These take a bound: ${labels.join(', ')}.` : 'This report needs no bound.'}`,
      );
    }),
  );
};
