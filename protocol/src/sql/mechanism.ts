/**
 * The Gaussian mechanism of a report (rules B6, B7, S5). A vector that one person moves by at most
 * L, with discrete Gaussian noise of variance L^2 / (2 rho), costs rho in zCDP (Canonne, Kamath and
 * Steinke 2020, theorem 14). The vectors' shares of rho add up to the task's.
 *
 * A person above the record cap moves only the count of such people, and nobody else moves that count. So it takes all
 * of rho once more, by parallel composition (docs/design/side-channels.md, "The kernel").
 */
import { ceilDivide } from '../privacy/interval-arithmetic.ts';
import { fastGaussian } from '../privacy/fast-gaussian.ts';
import { DECIMAL_ONE, parseDecimal } from './constants.ts';
import type { JoinPlan } from './join/plan.ts';
import { noiseFactor } from './join/sensitivity.ts';
import { cellCount, outputVectors, type OutputVector, type ReportLayout } from './layout.ts';
import { searchesKeys } from './key-search.ts';
import type { Variance } from '../privacy/gaussian.ts';

/** A vector's bound is between 2^24 and 2^25 of its units. */
const BOUND_BITS = 24;
/** `unitsOf` first writes the bound with so many bits after the point. */
const FRACTION_BITS = 64;
const MICRO_RHO_PER_RHO = 1_000_000n;

/**
 * The output counts in units of 2^-shift. A power of two keeps whole numbers exact, so a person who
 * is not clipped adds no rounding error, unless the bound is above 2^25.
 */
export interface Units {
  readonly shift: number;
  /** The bound in these units, rounded down. */
  readonly bound: bigint;
}

/** Chooses the units of a vector whose L2 bound is the decimal `length`. */
export const unitsOf = (length: string): Units => {
  const fixedPoint = (parseDecimal(length)! << BigInt(FRACTION_BITS)) / DECIMAL_ONE;
  const highestBit = fixedPoint.toString(2).length - 1;
  const droppedBits = highestBit - BOUND_BITS;
  return { shift: FRACTION_BITS - droppedBits, bound: fixedPoint >> BigInt(droppedBits) };
};

export interface NoisedVector extends OutputVector, Units {
  /** The variance of one Vault's noise on each number, in squared units. */
  readonly variance: bigint;
}

/** A plan, as far as its noise follows from it. A join must keep its `sides`. */
export type NoisedPlan = ReportLayout | Pick<JoinPlan, 'statements' | 'sides'>;

export const noisedVectors = (plan: NoisedPlan, microRho: bigint): readonly NoisedVector[] => {
  const vectors = outputVectors(plan);
  const totalWeight = BigInt(vectors.reduce((sum, { weight }) => sum + weight, 0));
  // A statement's sums come first among its vectors, so they keep their indices.
  const byStatement = Map.groupBy(vectors, ({ statement }) => statement);
  return vectors.map((vector) => {
    const units = unitsOf(vector.length);
    const [times, over] = 'sides' in plan ? noiseFactor(vector, byStatement.get(vector.statement)!) : [1, 1];
    const squaredSensitivity = units.bound ** 2n * BigInt(times);
    const weight = vector.kind === 'capped' ? totalWeight : BigInt(vector.weight);
    // This is L^2 / (2 rho), for the share weight / totalWeight of the task's rho.
    const variance = ceilDivide(
      squaredSensitivity * MICRO_RHO_PER_RHO * totalWeight,
      2n * microRho * weight * BigInt(over),
    );
    return { ...vector, ...units, variance };
  });
};

/** Adds one Vault's noise to its exact output. The same seed gives the same noise (rule B6). */
export const addSqlNoise = (seed: Uint8Array, exact: readonly bigint[], plan: NoisedPlan, microRho: bigint): bigint[] =>
  noisedVectors(plan, microRho).flatMap(({ offset, size, variance }) =>
    fastGaussian(seed, offset, size, { numerator: variance, denominator: 1n }).map(
      (noise, i) => exact[offset + i]! + noise,
    ),
  );

/** Converts a whole number to these units, rounding up. */
const inUnits = (number: bigint, { shift }: Units): bigint =>
  shift >= 0 ? number << BigInt(shift) : ceilDivide(number, 1n << BigInt(-shift));

/** The noise in a report's sums. */
export interface SumNoise {
  readonly microRho: bigint;
  /** The variance of a sum over that of one Vault's whole noise. */
  readonly draws: Variance;
}

/** Noise alone takes an empty cell's sum so many deviations above zero in 1 of 740 cases. */
export const CLEAR_SUM_DEVIATIONS = 3;

/**
 * Whether a noised sum shows that its cell has `threshold` people. Nobody adds more than the bound, so fewer people
 * can't reach it without the noise. The comparison is of squares, to stay in integers.
 */
const isClearSum = (
  sum: bigint,
  { bound, variance, signed }: NoisedVector,
  threshold: bigint,
  draws: Variance,
): boolean => {
  const size = signed && sum < 0n ? -sum : sum;
  const noise = BigInt(CLEAR_SUM_DEVIATIONS ** 2) * variance * draws.numerator;
  return size > threshold * bound && size * size * draws.denominator > noise;
};

/**
 * Hides all numbers of each cell whose noised count of people is below `threshold` (rule S5). With `noise`, a cell
 * that has a clear sum is shown too. That does not hold in a search for keys, whose cells spell out people's texts.
 */
export const suppressCells = (
  plan: NoisedPlan,
  numbers: readonly bigint[],
  threshold: bigint,
  noise?: SumNoise,
): (bigint | null)[] => {
  const vectors = outputVectors(plan);
  const noised = noise ? noisedVectors(plan, noise.microRho) : [];
  const shownByStatement = plan.statements.map((statement, index) => {
    // A statement's first vector counts the people of each cell.
    const people = vectors.find((vector) => vector.statement === index);
    if (statement.kind !== 'sums' || !people) return [];
    const cells = cellCount(statement);
    const fewestPeople = inUnits(threshold, unitsOf(people.length));
    const sums = searchesKeys(statement)
      ? []
      : noised.filter((one) => one.statement === index && one.kind === 'sum' && one.index > 0 && one.size === cells);
    return Array.from(
      { length: cells },
      (_, cell) =>
        numbers[people.offset + cell]! >= fewestPeople ||
        sums.some((sum) => isClearSum(numbers[sum.offset + cell]!, sum, threshold, noise!.draws)),
    );
  });
  return vectors.flatMap(({ kind, statement, offset, size }) => {
    const values = numbers.slice(offset, offset + size);
    if (kind !== 'sum' && kind !== 'loss') return values;
    const isShown = shownByStatement[statement]!;
    const binsPerCell = size / isShown.length;
    return values.map((value, i) => (isShown[Math.floor(i / binsPerCell)] ? value : null));
  });
};
