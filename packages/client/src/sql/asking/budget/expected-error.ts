/**
 * Predicts the error of an aggregate as a share of its typical cell (docs/design/intervals.md, "The target error"). An
 * error is the half width of the 95 % interval. The typical cell is the root mean square of the cells.
 *
 * A histogram counts people by their norm, the length of what they add to all cells. Its `amount`
 * is the sum of those norms. A centred sum adds up distances from the middle of the values' range.
 */
import { total, Z95 } from '@scs/statistics/numbers';
import {
  centringAt,
  estimatedSums,
  releasedSum,
  typicalNorms,
  visibleBins,
  type EstimatedSum,
  type NormHistogram,
} from '@scs/statistics/answer';
import { centringOf, momentsAt, type Moments } from '@scs/planner/formats';
import { isOfPlainSums, isRowPart, type Measure, type PrivateAggregate, type PrivateSum } from '@scs/planner';
import { CELL_SIZE, LOSS } from '@scs/statistics/tuning';
import { choiceNear, distanceFromMiddle, withoutFarTails } from '../bounds/choose-bound.ts';
import {
  centredShare,
  possibleCellsIn,
  halfWidthAt,
  unitNoise,
  type Setting,
  type SumBudget,
} from '../bounds/sum-bound.ts';
import { typicalCell, type EarlierResult, type EarlierResults } from '../stored/earlier-results.ts';
import type { ReleasedAnswer } from '../stored/reuse.ts';
import { evenBudget, type Basis } from './split.ts';

/** All that is known before an answer is bought. */
export interface Knowledge extends Basis {
  readonly earlier: EarlierResults;
  /** Errors then leave out the intervals' allowance for unlikely tails, which budget hardly narrows. */
  readonly ignoresFarTails?: boolean;
}

/** For each sum of an aggregate. Undefined where nothing is known. */
export type SumErrors = readonly (number | undefined)[];

/** Bins stand out in units of the noise, so its deviation must not be zero. */
const LEAST_DEVIATION = 1e-3;
const NO_BINS = { first: 0, last: -1 };

/** The people whom a histogram shows, and the sum of their norms. */
export const visiblePart = ({ values, edges, deviation }: NormHistogram): { people: number; amount: number } => {
  const counts = values.slice(0, edges.length).map(Number);
  const { first, last } = visibleBins(counts, Math.max(deviation, LEAST_DEVIATION)) ?? NO_BINS;
  const norms = typicalNorms(edges);
  const visible = counts.slice(first, last + 1);
  return { people: total(visible), amount: Math.max(0, total(visible.map((count, i) => count * norms[first + i]!))) };
};

/** Whether an earlier answer has shown how the amount falls on the cells. */
export const knowsCells = ({ sumKeys }: PrivateAggregate, { earlier }: Knowledge): boolean =>
  sumKeys.some((key) => earlier.get(key)?.cellSize !== undefined);

/**
 * How many times larger than expected the cells may well be. The guess from a histogram alone is
 * cautious, which is right for a price and wrong for a refusal. The factor is the ratio of two
 * guesses of a cell: bestAlignment * amount / sqrt(cells) at best, and amount / cells^spread in
 * `cellSizeFrom`.
 */
export const bestCaseFactor = (aggregate: PrivateAggregate, knowledge: Knowledge): number =>
  knowsCells(aggregate, knowledge)
    ? 1
    : Math.max(1, CELL_SIZE.bestAlignment * possibleCellsIn(aggregate) ** (CELL_SIZE.spread - 0.5));

/** How many times smaller than expected the cells are if all are equal, and each person is in one. */
export const worstCaseFactor = (aggregate: PrivateAggregate, knowledge: Knowledge): number =>
  knowsCells(aggregate, knowledge) ? 1 : possibleCellsIn(aggregate) ** (1 - CELL_SIZE.spread);

/**
 * Estimates a sum's typical cell. An earlier result's answer shows how the amount falls on the
 * cells, which no histogram does.
 */
const cellSizeFrom = (cells: number, histogram?: NormHistogram, result: EarlierResult = {}): number | undefined => {
  const amountNow = histogram && visiblePart(histogram).amount;
  const amountBefore = result.histogram && visiblePart(result.histogram).amount;
  if (result.cellSize !== undefined) {
    // Amounts under weights can't be compared.
    const hasWeights = Boolean(histogram?.weights ?? result.histogram?.weights);
    if (amountNow === undefined || !amountBefore || hasWeights) return result.cellSize;
    return result.cellSize * (amountNow / amountBefore);
  }
  const amount = amountNow ?? amountBefore;
  return amount === undefined ? undefined : amount / cells ** CELL_SIZE.spread;
};

/** The typical cell of each sum. Undefined where nothing is known. */
export const expectedSizes = (aggregate: PrivateAggregate, { known, earlier }: Knowledge): (number | undefined)[] =>
  aggregate.sumKeys.map((key) => cellSizeFrom(possibleCellsIn(aggregate), known.histograms.get(key), earlier.get(key)));

export const halfWidthOf = (budget: SumBudget, { draws }: Setting): number =>
  halfWidthAt(budget, unitNoise(budget.rho, draws) * budget.sum.sensitivity * (budget.centredNoise ?? 1));

/**
 * The mean that the sum at `index` belongs to, if it is centred. The size of a centred sum says
 * nothing, so its error is held against the values' own sum.
 */
const centredMeanAt = ({ block }: PrivateAggregate, index: number): Moments | undefined =>
  momentsAt(block.measures.filter(isOfPlainSums), index);

/** By the key of a sum. An earlier result's histogram stands in for a missing one. */
export const histogramsOf = (aggregate: PrivateAggregate, knowledge: Knowledge): Map<string, NormHistogram> => {
  const histogramOf = (key: string): NormHistogram | undefined =>
    knowledge.known.histograms.get(key) ?? knowledge.earlier.get(key)?.histogram;
  return new Map(aggregate.sumKeys.filter(histogramOf).map((key) => [key, histogramOf(key)!]));
};

/** Sums that are scaled together, as those of a mean, may lose more than their histograms show. */
const sharedScalingError = ({ factors }: PrivateAggregate, index: number, { choice }: SumBudget): number => {
  const factor = factors[index];
  const isShared = factor !== undefined && factors.filter((other) => other === factor).length > 1;
  return isShared ? Z95 * LOSS.mismatched * (choice?.addedShare ?? 0) : 0;
};

/** An aggregate with the budget and the typical cell of each of its sums. */
interface SizedAggregate {
  readonly aggregate: PrivateAggregate;
  readonly budgets: readonly SumBudget[];
  readonly sizes: readonly (number | undefined)[];
}

const expectedSumError = (
  { aggregate, budgets, sizes }: SizedAggregate,
  index: number,
  setting: Setting,
): number | undefined => {
  const budget = budgets[index]!;
  const { sum, source, choice } = budget;
  // A faint histogram has no bin that stands out from the noise.
  if (choice?.isFaint) return Infinity;
  const size = sizes[index];
  if (size === undefined || source === 'unknown' || source === 'squared' || sum.of.fn === 'histogram') return undefined;
  const halfWidth = halfWidthOf(budget, setting);
  const mean = centredMeanAt(aggregate, index);
  if (mean) {
    const people = sizes[mean.count];
    if (people === undefined) return undefined;
    const meanValue = size / Math.max(1, people);
    const distance = distanceFromMiddle(budget.range ?? mean.declared, meanValue);
    const halfWidthFromCount = distance * halfWidthOf(budgets[mean.count]!, setting);
    return Math.hypot(halfWidth, halfWidthFromCount) / size;
  }
  if (sum.isCentred) return undefined;
  return Math.hypot(halfWidth / size, sharedScalingError(aggregate, index, budget));
};

/** The errors of an answer of this rho. */
export const expectedErrors = (aggregate: PrivateAggregate, rho: number, knowledge: Knowledge): SumErrors => {
  const { known, setting } = knowledge;
  const histograms = histogramsOf(aggregate, knowledge);
  const { sums } = evenBudget(aggregate, rho, { known: { ...known, histograms }, setting });
  const budgets = sums.map((sum) =>
    sum.choice && knowledge.ignoresFarTails ? { ...sum, choice: withoutFarTails(sum.choice) } : sum,
  );
  const sized = { aggregate, budgets, sizes: expectedSizes(aggregate, knowledge) };
  return budgets.map((_, index) => expectedSumError(sized, index, setting));
};

/** The cells of a sum that are shown. */
interface ShownCells {
  readonly values: readonly number[];
  readonly halfWidths: readonly number[];
}

/** The half width of a cell's interval. Far tails lengthen only one of its sides. */
const halfWidthIn = ({ value, interval }: EstimatedSum, cell: number, ignoresFarTails: boolean): number => {
  const { low, high } = interval(cell);
  return ignoresFarTails ? Math.min(value(cell) - low, high - value(cell)) : (high - low) / 2;
};

/**
 * The values and half widths of a sum's unsuppressed cells. A centred sum gives the sums of its
 * values, with the count's part of their mean's error.
 */
export const shownCells = (
  aggregate: PrivateAggregate,
  sums: readonly EstimatedSum[],
  index: number,
  ignoresFarTails = false,
): ShownCells => {
  const { noised, value, plain } = sums[index]!;
  const halfWidth = (cell: number, sum = index): number => halfWidthIn(sums[sum]!, cell, ignoresFarTails);
  const shown = [...noised.values.keys()].filter((cell) => noised.values[cell] !== null);
  const mean = centredMeanAt(aggregate, index);
  if (!mean) return { values: shown.map(value), halfWidths: shown.map((cell) => halfWidth(cell)) };
  const count = sums[mean.count]!;
  const { middle, reach } = centringOf(plain?.range ?? mean.declared);
  const distance = (cell: number): number => Math.min(reach, Math.abs(value(cell)) / Math.max(1, count.value(cell)));
  return {
    values: shown.map((cell) => value(cell) + middle * count.value(cell)),
    halfWidths: shown.map((cell) => Math.hypot(halfWidth(cell), distance(cell) * halfWidth(cell, mean.count))),
  };
};

const SEED = 0;

/** The answer's sums, with what clipping took added back. */
export const estimatesIn = (aggregate: PrivateAggregate, answer: ReleasedAnswer): EstimatedSum[] => {
  const factors = answer.planned.sums.map(({ sharedFactor }) => sharedFactor);
  return estimatedSums({ ...aggregate, factors }, answer, SEED);
};

const rootMeanSquare = (numbers: readonly number[]): number => Math.hypot(...numbers) / Math.sqrt(numbers.length);

/** The typical cell and half width of a sum that is centred, or derived from a finer table. */
const derivedSum = (
  aggregate: PrivateAggregate,
  index: number,
  answer: ReleasedAnswer,
  ignoresFarTails: boolean,
): { size: number; halfWidth: number } => {
  const { values, halfWidths } = shownCells(aggregate, estimatesIn(aggregate, answer), index, ignoresFarTails);
  return { size: rootMeanSquare(values), halfWidth: rootMeanSquare(halfWidths) };
};

/** The half width of a stored sum's intervals, with the doubt about what was added back. */
export const storedHalfWidth = (
  aggregate: PrivateAggregate,
  index: number,
  answer: ReleasedAnswer,
  ignoresFarTails = false,
): number => {
  if (answer.rollUp) return derivedSum(aggregate, index, answer, ignoresFarTails).halfWidth;
  const bound = answer.bounds[index]!;
  const histogram = answer.histograms?.[index];
  const sum = aggregate.sums[index]!;
  const choice =
    histogram && !sum.isCentred ? choiceNear(bound, histogram, sum, possibleCellsIn(aggregate)) : undefined;
  const judged = choice && ignoresFarTails ? withoutFarTails(choice) : choice;
  return halfWidthAt({ bound, choice: judged }, releasedSum(answer, index).deviation / bound);
};

/**
 * Returns the errors of a stored answer. `earlier` has the results from which its budget
 * was chosen. If it is given, a sum that turned out smaller than expected has its error measured
 * against the expected size.
 */
export const storedErrors = (
  aggregate: PrivateAggregate,
  answer: ReleasedAnswer,
  { earlier, ignoresFarTails = false }: Partial<Knowledge> = {},
): SumErrors =>
  aggregate.sums.map(({ of, isCentred }, index) => {
    const mean = centredMeanAt(aggregate, index);
    if (of.fn === 'histogram' || (isCentred && !mean)) return undefined;
    const histogram = answer.histograms?.[index] ?? undefined;
    const expected =
      earlier && cellSizeFrom(possibleCellsIn(aggregate), histogram, earlier.get(aggregate.sumKeys[index]!));
    const { size, halfWidth } =
      answer.rollUp || mean
        ? derivedSum(aggregate, index, answer, ignoresFarTails)
        : { size: typicalCell(answer, index), halfWidth: storedHalfWidth(aggregate, index, answer, ignoresFarTails) };
    return halfWidth / Math.max(size, expected ?? 0);
  });

/** Under equal budgets, a centred part's error has a share from its whole's noise, which partly cancels. */
const rateError = (part: PrivateSum, ofPart = NaN, ofWhole = NaN): number => {
  const share = centredShare(part);
  const perBound = ofPart / Math.hypot(share, 1 - share);
  return Math.hypot(share * perBound, (1 - share) * perBound - ofWhole);
};

/**
 * The largest error of the aggregate's measures and their quotients. A mean has that of its sum and of its count, and
 * the error of a centred sum has both already. `stored` is the answer, if the errors are its own.
 */
export const worstError = (
  aggregate: PrivateAggregate,
  errors: SumErrors,
  stored?: ReleasedAnswer,
): number | undefined => {
  const { measures, quotients } = aggregate.block;
  const errorOf = ({ sums, ranges }: Pick<Measure, 'sums' | 'ranges'>): number => {
    const last = sums.at(-1)!;
    const part = aggregate.sums[last]!;
    // Only its bound decides whether a part of rows is centred, so its price does not count on that.
    const planned = isRowPart(aggregate, last) ? undefined : part.centring;
    const centring = stored ? centringAt(stored, last) : planned;
    if (centring && centring.whole === sums[0]) return rateError(part, errors[last], errors[centring.whole]);
    // A measure with ranges is centred, and its first sum is the count.
    const counted = ranges ? sums.slice(1) : sums;
    return Math.hypot(...counted.map((index) => errors[index] ?? NaN));
  };
  // A quotient of two counts or sums is a mean in other words.
  const errorOfQuotient = (factors: readonly Measure[]): number => {
    const sums = factors.flatMap((one) => one.sums);
    if (sums.length > 2) return Math.hypot(...factors.map(errorOf));
    return Math.min(errorOf({ sums }), errorOf({ sums: sums.toReversed() }));
  };
  const shown = quotients.filter((factors) => factors.every((one) => measures.includes(one)));
  const worst = Math.max(...measures.map(errorOf), ...shown.map(errorOfQuotient));
  return Number.isNaN(worst) ? undefined : worst;
};

/**
 * Returns the smallest possible error, which occurs if each of these people adds the whole bound,
 * spread evenly over all cells.
 */
export const leastError = (aggregate: PrivateAggregate, rho: number, people: number, { draws }: Setting): number =>
  (Z95 * unitNoise(rho, draws) * Math.sqrt(possibleCellsIn(aggregate))) / people;

export const errorAt = (aggregate: PrivateAggregate, rho: number, knowledge: Knowledge): number | undefined =>
  worstError(aggregate, expectedErrors(aggregate, rho, knowledge));

const LEAST_RHO = 1e-6;
/** The bisection ends once its ends differ by no more than this factor. */
const RHO_PRECISION = 1.01;

/** Finds the least rho for this error by bisection. Returns `most` if that does not reach it. */
export const rhoForError = (aggregate: PrivateAggregate, error: number, most: number, knowledge: Knowledge): number => {
  const isEnough = (rho: number): boolean => (errorAt(aggregate, rho, knowledge) ?? Infinity) <= error;
  let low = isEnough(most) ? LEAST_RHO : most;
  let high = most;
  while (high > low * RHO_PRECISION) {
    const middle = Math.sqrt(low * high);
    if (isEnough(middle)) high = middle;
    else low = middle;
  }
  return high;
};
