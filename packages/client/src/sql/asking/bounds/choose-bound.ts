/**
 * Chooses the bound to which people are clipped. A higher bound means more noise, and a lower
 * one more doubt about what must be added back.
 *
 * A person's norm is the length of what they add to all cells. A noised histogram of the norms
 * gives a `Population`: many draws of what the true histogram may be. Each bin edge is a candidate
 * bound, and the draws show how much clipping there would lose, and how uncertain that loss is.
 */
import { total, Z95 } from '@scs/statistics/numbers';
import {
  lossesWithMinority,
  lostShares,
  populationOf,
  quantilesOf,
  roughLosses,
  squaredPopulation,
  typicalNorms,
  visibleBins,
  type Loss,
  type NormHistogram,
  type Population,
  type SumLimits,
} from '@scs/statistics/answer';
import { centringOf, noiseKept, rangeWithin, type ValueRange } from '@scs/planner/formats';
import { BOUND_CHOICE, LOSS, RANGE_CHOICE } from '@scs/statistics/tuning';

/** A bound, and what the histogram says about the answer under it. */
export interface BoundChoice {
  readonly bound: number;
  /** Whether no bin of the histogram stands out from the noise. */
  readonly isFaint: boolean;
  /** The share of the clipped sum that will be added back. */
  readonly addedShare: number;
  /** A typical cell's noise over that of the sums in the plan. */
  readonly noiseFactor: number;
  /** The deviation of a typical cell that no budget removes under this bound. */
  readonly doubt: number;
  /** The part of a typical cell's half width that no budget removes. It has the far tails too. */
  readonly doubtHalfWidth: number;
}

/**
 * The middle 60 % of a normal distribution span this many deviations. A wider span would buy much
 * noise against tails that seldom exist.
 */
const SPAN_60 = 1.68;

/** The quantiles of the lost share at the ends of its middle 60 %, and of a cell's interval. */
const MIDDLE_60 = { low: 0.2, high: 0.8 };
const INTERVAL_ENDS = { low: 0.02, high: 0.98 };
const MEDIAN = 0.5;

interface TableShape {
  readonly cells: number;
  /** The share of the noise that remains in a typical cell once its weight is divided out. */
  readonly noiseShare: number;
  /** Whether the cells are periods, over which heavy people spread more widely than others. */
  readonly maySpread: boolean;
}

/** Estimates what clipping at `bound` takes from the population, and how uncertain that is. */
const choiceAt = (population: Population, bound: number, { cells, noiseShare, maySpread }: TableShape): BoundChoice => {
  const losses = roughLosses({ population, bound });
  const medianOf = (read: (loss: Loss) => number): number => quantilesOf(losses, read)(MEDIAN);
  const lostShareAt = lostShares(losses);
  const addedShare = lostShareAt(MEDIAN);
  // This estimates a typical cell after clipping. `kept` adds up people's clipped norms, and
  // `alignment` turns that into the norm of the whole table. It is 1 if all add to the same cells.
  const alignment = cells === 1 ? 1 : BOUND_CHOICE.alignment;
  const clippedCell = (alignment * medianOf(({ kept }) => kept)) / Math.sqrt(cells);

  // The first doubt is about the share that the whole table loses.
  const shareDeviation = (lostShareAt(MIDDLE_60.high) - lostShareAt(MIDDLE_60.low)) / SPAN_60;
  const mayHideMinority = population.withMinority.length > 0;
  const farShareAt = mayHideMinority ? lostShares(lossesWithMinority({ population, bound })) : lostShareAt;
  const shareHalfWidth = (farShareAt(INTERVAL_ENDS.high) - lostShareAt(INTERVAL_ENDS.low)) / 2;

  // The second is about how unevenly that loss falls on the cells.
  const unevenVariance = (LOSS.uneven * addedShare * clippedCell) ** 2 + medianOf(({ squares }) => squares) / cells;
  const spreadFactor = maySpread ? BOUND_CHOICE.widerSpread : 1;
  return {
    bound,
    isFaint: population.isFaint === true,
    addedShare,
    noiseFactor: (1 + addedShare) * noiseShare,
    doubt: spreadFactor * Math.sqrt((shareDeviation * clippedCell) ** 2 + unevenVariance),
    doubtHalfWidth: Math.hypot(shareHalfWidth * clippedCell, Z95 * Math.sqrt(unevenVariance)),
  };
};

/** Nothing is added back under a declared limit, so only the noise is in doubt. */
export const losslessChoice = (bound: number): BoundChoice => ({
  bound,
  isFaint: false,
  addedShare: 0,
  noiseFactor: 1,
  doubt: 0,
  doubtHalfWidth: 0,
});

/** Pricing asks for the same choices many times. */
const knownChoices = new WeakMap<NormHistogram, Map<string, BoundChoice[]>>();

/** The candidate bounds, lowest first. With `power` 2, they are bounds of the squares. */
export const boundChoices = (
  histogram: NormHistogram,
  sum: SumLimits,
  cells: number,
  power: 1 | 2 = 1,
): BoundChoice[] => {
  const cache = knownChoices.get(histogram) ?? new Map<string, BoundChoice[]>();
  const maySpread = sum.isOverPeriods === true && sum.maxNorm === Infinity;
  const key = `${cells} ${power} ${sum.limit} ${maySpread}`;
  if (cache.has(key)) return cache.get(key)!;
  const ofNorms = populationOf(histogram, sum);
  const population = power === 2 ? squaredPopulation(ofNorms) : ofNorms;
  const binsAbove = BOUND_CHOICE.binsAbove[sum.scale === 'square' ? 'square' : 'linear'];
  const shape = { cells, noiseShare: noiseKept(histogram.weights), maySpread };
  // The candidates run from the fullest bin to just above the last that stands out from the noise.
  const choices = histogram.edges
    .slice(population.mode, population.last + binsAbove + 1)
    .map((edge) => choiceAt(population, edge ** power, shape));
  cache.set(key, choices);
  knownChoices.set(histogram, cache);
  return choices;
};

/**
 * The deviation of a typical cell from its true value, in the sum's unit. `noise` is the deviation
 * of the noise for each unit of the bound.
 */
const expectedError = ({ bound, noiseFactor, doubt }: BoundChoice, noise: number): number =>
  Math.hypot(noise * bound * noiseFactor, doubt);

/** Half the width of a typical cell's interval. Long tails take it above two expected errors. */
export const expectedHalfWidth = ({ bound, noiseFactor, doubtHalfWidth }: BoundChoice, noise: number): number =>
  Math.hypot(Z95 * noise * bound * noiseFactor, doubtHalfWidth);

/** Under this choice, `expectedHalfWidth` is that of the expected error. */
export const withoutFarTails = (choice: BoundChoice): BoundChoice => ({
  ...choice,
  doubtHalfWidth: Z95 * choice.doubt,
});

/** The choice with the least expected error. */
export const chooseBound = (histogram: NormHistogram, sum: SumLimits, cells: number, noise: number): BoundChoice =>
  boundChoices(histogram, sum, cells).toSorted((a, b) => expectedError(a, noise) - expectedError(b, noise))[0]!;

/** A plan's numbers have six decimal places, too few for the squares in a narrower range. */
const NARROWEST_RANGE = 0.1;

interface RangeUse {
  readonly cells: number;
  /** The deviation of the noise for each unit of the bound. */
  readonly noise: number;
  /** It is 1 for a mean, and 2 for a variance or a regression. */
  readonly power: 1 | 2;
}

/**
 * How far a mean of the absolute value `size` can lie from the middle of its range. The count's
 * noise matters in proportion to that distance.
 */
export const distanceFromMiddle = (range: ValueRange, size: number): number => {
  const { middle, reach } = centringOf(range);
  const hasOneSign = range.low >= 0 || range.high <= 0;
  return Math.min(reach, hasOneSign ? Math.abs(size - Math.abs(middle)) : size + Math.abs(middle));
};

/**
 * Returns the bound of a plain sum that has as much noise as the centred sums have together. Each
 * term is one sum's bound times that sum's effect on the statistic. A mean has terms for the values
 * and the count. A variance has terms for the squares, the values and the count. `reach`, half the
 * range's width, bounds the values, and `middleOfSquares` bounds the squares.
 */
const equivalentBound = (range: ValueRange, mean: number, power: 1 | 2): number => {
  const { reach, middleOfSquares } = centringOf(range);
  const distance = distanceFromMiddle(range, mean);
  if (power === 1) return Math.hypot(reach, distance);
  return Math.hypot(middleOfSquares, 2 * distance * reach, middleOfSquares + distance ** 2);
};

/**
 * Chooses a bound for values that are added up around the middle of their range. Their noise grows
 * with half its width. Returns the size at which to clip them, or the `declared` range's end.
 */
export const chooseUpperLimit = (
  histogram: NormHistogram,
  declared: ValueRange,
  { cells, noise, power }: RangeUse,
): number => {
  const end = Math.max(-declared.low, declared.high);
  const sum = { scale: 'decimal', rowLimit: end < Infinity ? end : undefined } as const;
  const { smooth } = populationOf(histogram, sum);
  const mean = quantilesOf(smooth, ({ amount, counts }) => amount / total(counts))(MEDIAN);
  const boundAt = (limit: number): number => equivalentBound(rangeWithin(declared, limit), mean, power);
  const [best] = boundChoices(histogram, sum, cells, power)
    .map((choice) => ({ ...choice, limit: Number((choice.bound ** (1 / power)).toPrecision(3)) }))
    .filter(({ limit }) => 2 * centringOf(rangeWithin(declared, limit)).reach >= NARROWEST_RANGE)
    .map((choice) => ({ ...choice, bound: boundAt(choice.limit) }))
    .toSorted((a, b) => expectedError(a, noise) - expectedError(b, noise));
  if (!best) return end;
  if (end === Infinity) return best.limit;
  // The whole range's interval rests on no model, so clipping must narrow it clearly.
  const unclippedHalfWidth = Z95 * noise * boundAt(end);
  const isWorthClipping = RANGE_CHOICE.leastGain * expectedHalfWidth(best, noise) < unclippedHalfWidth;
  return isWorthClipping ? best.limit : end;
};

/** Rounding moves a bound by less than this share. */
const ROUNDING_TOLERANCE = 0.01;

/** The choice behind a bound that came from this histogram, and was then rounded. */
export const choiceNear = (
  bound: number,
  histogram: NormHistogram,
  sum: SumLimits,
  cells: number,
): BoundChoice | undefined =>
  boundChoices(histogram, sum, cells).find((choice) => Math.abs(choice.bound / bound - 1) < ROUNDING_TOLERANCE);

/**
 * Chooses the bound for the count of people that decides which cells are suppressed. A person in 16
 * cells has the norm 4, and counts a quarter in each under the bound 1. Returns undefined if noise
 * hides everybody.
 */
export const peopleBound = ({ values, deviation, edges }: NormHistogram): number | undefined => {
  const counts = values.map(Number);
  const visible = visibleBins(counts, deviation);
  if (!visible) return undefined;
  // A person has an entry in norm^2 cells. This factor magnifies the bin's noise too, so one
  // standard deviation is taken off the bin's count first.
  const bins = typicalNorms(edges)
    .map((norm, bin) => ({ norm, entries: Math.max(0, counts[bin]! - deviation) * norm ** 2 }))
    .slice(visible.first, visible.last + 1);
  const totalEntries = total(bins.map(({ entries }) => entries));
  if (totalEntries === 0) return undefined;
  const countedShare = (bound: number): number =>
    total(bins.map(({ norm, entries }) => entries * Math.min(1, bound / norm))) / totalEntries;
  // Take a cell with `wantedCell` times the minimum of people. The margin is how far its clipped
  // count lies above that minimum, relative to the noise, which grows with the bound.
  const margin = (bound: number): number => (BOUND_CHOICE.wantedCell * countedShare(bound) - 1) / bound;
  return edges.toSorted((a, b) => margin(b) - margin(a))[0];
};
