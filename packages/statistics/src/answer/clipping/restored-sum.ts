/**
 * Estimates the true sum of each cell from the clipped and noised one: it adds back what clipping took, and widens the
 * interval by the doubt about that.
 *
 * It is a ratio estimator: each cell grows by the share that the whole table lost. The interval
 * adds three errors in quadrature, for each side apart (MOVER, Zou and Donner 2008): the noise, the
 * doubt about that share, and the cell's departure from it.
 *
 * A person's norm is the L2 norm of all that they add to the cells. Heavy people have a norm above
 * the bound, and are clipped to it. Each `Loss` is one simulated outcome, with the totals of the
 * norms that were `lost` and `kept` (loss.ts).
 */
import { deviationAt, type Estimate } from '@scs/protocol/sql';
import { remembered } from '@scs/protocol/core';
import { LOSS } from '../../tuning.ts';
import {
  clamp,
  stratifiedNormals,
  seededNormal,
  shuffled,
  SIMULATIONS,
  Z95,
  type Interval,
  type Normal,
} from '../../numbers/gaussian.ts';
import { total } from '../../numbers/total.ts';
import type { Loss } from './loss.ts';

export interface TrueSum {
  readonly value: (cell: number) => number;
  readonly interval: (cell: number) => Interval;
  /**
   * `SIMULATIONS` values that the truth could be. Index i is the same simulated run in all sums.
   */
  readonly draws: (cell: number) => readonly number[];
}

/** Seeds for the draws. Sums that share a factor have the same `group`. */
export interface Seeds {
  readonly sum: number;
  readonly group: number;
}

/** A number has a known sign if it lies so many deviations from zero. */
const CLEAR_DEVIATIONS = 2;

/** Mixes two numbers into one seed. The multipliers are arbitrary odd numbers. */
const seedOf = (seed: number, cell: number): number => Math.imul(seed, 0x2c1b3c6d) ^ Math.imul(cell + 1, 0x297a2d39);
export const normalsOf = (seed: number, cell: number): Normal => seededNormal(~seedOf(seed, cell));

/** The empirical quantile function, at the nearest of the ranks p (n + 1). */
export const quantilesOf = <Item>(
  items: readonly Item[],
  read: (item: Item) => number,
): ((fraction: number) => number) => {
  const sorted = new Float64Array(items.map(read)).sort();
  return (fraction) => sorted[clamp(Math.round(fraction * (sorted.length + 1)), { low: 1, high: sorted.length }) - 1]!;
};

/** A sum with nothing added back. Its interval and its draws cover only the noise. */
export const noisedSum = (noised: Estimate, seed: number): TrueSum => {
  const at = (cell: number, deviations: number): number =>
    noised.values[cell]! + deviations * deviationAt(noised, cell);
  return {
    value: (cell) => noised.values[cell]!,
    interval: (cell) => ({ low: at(cell, -Z95), high: at(cell, Z95) }),
    draws: (cell) => stratifiedNormals(seedOf(seed, cell)).map((noise) => at(cell, noise)),
  };
};

/**
 * Applies one formula to the values of some sums, to their intervals' ends and to their draws.
 *
 * For example, `combined((read) => read(a) + read(b))` is the sum of a and b.
 */
export const combined = (formula: (read: (sum: TrueSum) => number, cell: number) => number): TrueSum => ({
  value: (cell) => formula((sum) => sum.value(cell), cell),
  interval: (cell) => {
    const intervalOf = remembered((sum: TrueSum) => sum.interval(cell));
    const ends = (['low', 'high'] as const).map((end) => formula((sum) => intervalOf(sum)[end], cell));
    return { low: Math.min(...ends), high: Math.max(...ends) };
  },
  draws: (cell) => {
    const drawsOf = remembered((sum: TrueSum) => sum.draws(cell));
    return Array.from({ length: SIMULATIONS }, (_, run) => formula((sum) => drawsOf(sum)[run]!, cell));
  },
});

/** The size of all cells together. It is a divisor, so it is never zero. */
export const amountOf = ({ values }: Estimate): number => total(values.map((value) => Math.abs(value ?? 0))) || 1;

/**
 * From 0 to 1, how far people's amounts cancel each other. Where all have one sign, the cells add
 * up to at least the people's norms.
 */
export const cancellation = ({ values, deviation }: Estimate, losses: readonly Loss[]): number => {
  const amount =
    total(values.map((value) => Math.abs(value ?? 0))) + CLEAR_DEVIATIONS * deviation * Math.sqrt(values.length);
  const kept = quantilesOf(losses, (loss) => loss.kept)(LOSS.lowQuantile);
  const shortfall = 1 - amount / (LOSS.normTolerance * kept);
  // Amounts count as cancelling fully once half of them is missing.
  return clamp(2 * shortfall, { low: 0, high: 1 });
};

/**
 * The quantile of the losses that is added back: the median of those without outliers, which lie at
 * the top. Nobody knows how far out outliers are, so they only widen the interval.
 */
export const estimateFraction = (losses: readonly Loss[]): number =>
  Math.max(LOSS.lowQuantile, losses.filter(({ hasOutliers }) => !hasOutliers).length / losses.length / 2);

/** The quantiles of the loss as a share of what was kept. */
export const lostShares = (losses: readonly Loss[]): ((fraction: number) => number) =>
  quantilesOf(losses, ({ lost, kept }) => lost / kept);

/**
 * For each cell, its part of the loss if heavy people keep to the cells in which a person adds
 * most, as they do in a table by income. `people` has each cell's count of people.
 */
const partsOfHeavyCells = ({ values }: Estimate, people: Estimate): number[] => {
  const sizes = values.map((value) => Math.abs(value ?? 0));
  const counts = people.values.map((count) => (count === null ? 0 : Math.max(0, count) + people.deviation));
  const usual = total(sizes) / total(counts);
  const { most, power } = LOSS.heavyCell;
  const weights = sizes.map((size, cell) =>
    size === 0 ? 0 : size * Math.min(most, size / counts[cell]! / usual) ** power,
  );
  const totalWeight = total(weights);
  return weights.map((weight) => (totalWeight > 0 ? weight / totalWeight : 0));
};

/**
 * Measures how widely people spread over the cells, as the cells' total divided by the norms'
 * total. It is 1 where each person is in one cell, and sqrt(n) where each adds equally to n cells.
 */
export const spreadOf = (noised: Estimate, losses: readonly Loss[]): number =>
  amountOf(noised) / quantilesOf(losses, ({ kept }) => kept)(0.5);

/**
 * Each cell's part of the loss if heavy people spread evenly, over more cells than others do, as
 * loyal customers do over months.
 */
export const partOfEvenSpread = (noised: Estimate, losses: readonly Loss[]): number => {
  const spread = spreadOf(noised, losses);
  const cells = noised.values.length;
  const timesWider = Math.min(Math.sqrt(cells) / spread, spread ** LOSS.spreadPower);
  const alreadyAllowed = losses.at(-1)!.widerSpread ?? 1;
  return timesWider / cells / alreadyAllowed;
};

/**
 * Estimates how many times as widely heavy people spread as the average person. This matters
 * because losses are norms, and a norm stands for more of the total the more cells its person is
 * in.
 *
 * Heavy people spread at least like the average person and at most like the whole table, so this
 * takes the geometric middle. It is 1 where each person is in one cell, or each in all.
 */
export const widerSpreadOf = (noised: Estimate, losses: readonly Loss[]): number => {
  const ofPeople = spreadOf(noised, losses);
  const ofTable = amountOf(noised) / Math.sqrt(total(noised.values.map((value) => Number(value) ** 2)));
  return Math.sqrt(Math.max(1, Math.min(ofTable / ofPeople, ofPeople)));
};

/**
 * Multiplies the losses by up to `factor`. Losses come in order of size. The least stays, since
 * heavy people may spread like all others.
 */
export const withWiderSpread = (losses: readonly Loss[], factor: number): Loss[] =>
  losses.map((loss, rank) => {
    const widerSpread = factor ** Math.min(1, (2 * rank) / losses.length);
    return { ...loss, lost: loss.lost * widerSpread, widerSpread };
  });

export interface ScaledSum {
  readonly noised: Estimate;
  /** The count of people in each cell. */
  readonly people: Estimate;
  readonly losses: readonly Loss[];
  /** Whether other sums have the same factor. */
  readonly isShared: boolean;
}

/** One plausible loss of the whole table, in the form in which it applies to a cell. */
interface Outcome {
  /** Each cell grows by this share of what it kept. */
  readonly share: number;
  /** The sum of the squares of what each person lost. */
  readonly squares: number;
  /** Nobody knows the sign of this part of a cell's loss, so it only widens the interval. */
  readonly unsigned: number;
}

/** Stands for the cell in the seed of draws that belong to no cell. */
const NO_CELL = -2;

const drawOutcomes = ({ noised, losses, isShared }: ScaledSum, cancelled: number, seeds: Seeds): Outcome[] => {
  const normal = normalsOf(seeds.sum, NO_CELL);
  // Losses come in order of size, but those of unrelated sums must not rise together.
  return shuffled(losses, seeds.group).map(({ lost, kept, squares }) => {
    const mismatch = isShared ? Math.exp(LOSS.mismatched * normal()) : 1;
    return {
      share: (1 - cancelled) * (lost / kept) * mismatch,
      squares,
      unsigned: (cancelled * lost) / Math.sqrt(noised.values.length),
    };
  });
};

/** The outcomes for the estimate and for its interval's ends. Each field is ranked on its own. */
type OutcomeRange = Readonly<Record<'least' | 'middle' | 'most', Outcome>>;

const outcomeRange = (outcomes: readonly Outcome[], middleFraction: number): OutcomeRange => {
  const shareAt = quantilesOf(outcomes, ({ share }) => share);
  const squaresAt = quantilesOf(outcomes, ({ squares }) => squares);
  const unsignedAt = quantilesOf(outcomes, ({ unsigned }) => unsigned);
  const outcomeAt = (at: number): Outcome => ({ share: shareAt(at), squares: squaresAt(at), unsigned: unsignedAt(at) });
  return { least: outcomeAt(LOSS.ends.low), middle: outcomeAt(middleFraction), most: outcomeAt(LOSS.ends.high) };
};

/** The deviation of a cell's loss around its even part. A single cell has all of the loss. */
type Unevenness = (cell: number, outcome: Outcome) => number;

const unevennessOf = ({ noised, people, losses }: ScaledSum): Unevenness => {
  const { values } = noised;
  const shown = values.filter((value) => value !== null);
  const amount = amountOf(noised);
  const rootMeanSquare = Math.sqrt(total(shown.map((value) => value ** 2)) / shown.length);
  const heavyParts = partsOfHeavyCells(noised, people);
  const evenPart = partOfEvenSpread(noised, losses);
  return (cell, { share, squares }) => {
    const size = Math.abs(values[cell]!);
    const part = size / amount;
    // Heavy people may favour a small cell, so no cell counts as smaller than a typical one.
    const favoured = LOSS.uneven * share * Math.max(size, rootMeanSquare);
    const heavy = (Math.max(0, heavyParts[cell]! - part, evenPart - part) * share * amount) / Z95;
    // Each clipped person falls into the cell with the chance `part`, which gives a binomial
    // variance.
    return Math.sqrt((favoured * favoured + squares * part) * (1 - part) + heavy * heavy);
  };
};

/** The facts about a table's loss from which each cell's value, interval and draws follow. */
interface TableLoss extends OutcomeRange {
  readonly noised: Estimate;
  /** The sign of all cells' total. It stands in where noise hides a cell's own. */
  readonly usualSign: number;
  /** As `cancellation` gives it. */
  readonly cancelled: number;
  /** One for each simulation. */
  readonly outcomes: readonly Outcome[];
  readonly unevenness: Unevenness;
}

const signOf = ({ noised, usualSign }: TableLoss, value: number): number =>
  Math.abs(value) > CLEAR_DEVIATIONS * noised.deviation ? Math.sign(value) : usualSign;

const restoredValue = ({ noised, middle }: TableLoss, cell: number): number =>
  noised.values[cell]! * (1 + middle.share);

const restoredInterval = (table: TableLoss, cell: number): Interval => {
  const { noised, least, middle, most, unevenness } = table;
  const noisedValue = noised.values[cell]!;
  const size = Math.abs(noisedValue);
  const bothSides = Math.hypot(Z95 * deviationAt(noised, cell) * (1 + middle.share), most.unsigned);
  const ifMoreLost = Math.hypot(size * (most.share - middle.share), Z95 * unevenness(cell, middle));
  const ifLessLost = Math.hypot(size * (middle.share - least.share), Z95 * unevenness(cell, middle));

  const awayFromZero = Math.hypot(bothSides, ifMoreLost);
  const added = size * middle.share;
  // A cell can't have lost less than nothing. If it may have lost nothing, noise starts there.
  const mayLoseNothing = least.share < middle.share / LOSS.negligible;
  const towardZero = mayLoseNothing ? bothSides + added : Math.hypot(bothSides, Math.min(ifLessLost, added));

  const value = restoredValue(table, cell);
  if (signOf(table, noisedValue) > 0) return { low: value - towardZero, high: value + awayFromZero };
  return { low: value - awayFromZero, high: value + towardZero };
};

const restoredDraws = (table: TableLoss, cell: number, seeds: Seeds): number[] => {
  const { outcomes, cancelled, unevenness } = table;
  const deviation = deviationAt(table.noised, cell);
  const noisedValue = table.noised.values[cell]!;
  const sign = signOf(table, noisedValue);
  const noise = stratifiedNormals(seedOf(seeds.sum, cell));
  const ownNormal = normalsOf(seeds.sum, cell);
  const groupNormal = normalsOf(~seeds.group, cell);
  return outcomes.map((outcome, run) => {
    const scaled = noisedValue + deviation * noise[run]!;
    // A one-factor model correlates the sums that lose the same people.
    const departure = Math.sqrt(LOSS.alike) * groupNormal() + Math.sqrt(1 - LOSS.alike) * ownNormal();
    const lost = Math.max(0, sign * scaled * outcome.share + unevenness(cell, outcome) * departure);
    // This lies between -1 and 1, and mostly near one of them.
    const direction = cancelled > 0 ? Math.tanh(2 * ownNormal()) : 0;
    return scaled + sign * lost + outcome.unsigned * direction;
  });
};

/** Adds back to each cell of a sum its part of what clipping took. */
export const restoredSum = (sum: ScaledSum, seeds: Seeds): TrueSum => {
  const { noised, losses } = sum;
  const cancelled = cancellation(noised, losses);
  const outcomes = drawOutcomes(sum, cancelled, seeds);
  const table: TableLoss = {
    noised,
    usualSign: total(noised.values.filter((value) => value !== null)) < 0 ? -1 : 1,
    cancelled,
    outcomes,
    unevenness: unevennessOf(sum),
    ...outcomeRange(outcomes, estimateFraction(losses)),
  };
  return {
    value: (cell) => restoredValue(table, cell),
    interval: (cell) => restoredInterval(table, cell),
    draws: (cell) => restoredDraws(table, cell, seeds),
  };
};
