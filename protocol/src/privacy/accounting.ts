/**
 * Converts a zCDP cost in micro-rho to (epsilon, delta), rounding up (rules B5, B7).
 * "Accounting in zCDP" in docs/design/budgets.md explains why one number is enough. The masters' rules derive limits
 * with it, so its results must never change (rule X4).
 *
 * Each Rényi order a > 1 gives a valid bound, and the conversion takes the best one:
 *
 *   epsilon  = a rho + offset
 *   offset   = (ln(1/delta) + constant) / (a-1)
 *   constant = -(a-1) ln(a/(a-1)) - ln(a)
 */
import type { InUnit, MicroLoss } from '../core/amounts.ts';
import { RecentCache } from '../core/recent-cache.ts';
import { bitLength, ceilDivide, lnOf, PRECISION } from './interval-arithmetic.ts';

const MILLION = 1_000_000n;

/** delta = numerator / denominator, between 0 and 1. */
export interface Delta {
  readonly numerator: bigint;
  readonly denominator: bigint;
}

/** The Rényi orders lie on a grid: the whole number g stands for the order a = 1 + g/256. */
const STEPS = 256n;
const MAX_STEP = 1n << 24n;
/** The number of fractional bits in cached values. */
const CACHED_FRACTION_BITS = 128n;
/** Longer series would change no cached value, and each program would wait for them. */
const SERIES_BITS = 160n;
const roundUpToCached = (value: bigint): bigint => ceilDivide(value, 1n << (PRECISION - CACHED_FRACTION_BITS));

/** Yields each order's g. The steps widen as g grows. Exported for its test. */
export function* orders(): Generator<bigint> {
  for (let g = 1n; g <= MAX_STEP; g += 1n + g / 128n) yield g;
}

const constants = new Map<bigint, bigint>();
/** An upper bound on -(a-1) ln(a/(a-1)) - ln(a) at order a, times 2^128. Exported for its test. */
export const constantAt = (g: bigint): bigint => {
  if (!constants.has(g)) {
    const lnRatio = lnOf(STEPS + g, g, SERIES_BITS).low;
    const lnOrder = lnOf(STEPS + g, STEPS, SERIES_BITS).low;
    constants.set(g, roundUpToCached(-((g * lnRatio) / STEPS) - lnOrder));
  }
  return constants.get(g)!;
};

/** Never above `constantAt`, since (a-1) ln(a/(a-1)) < 1 and ln(2) < 0.7. Exported for its test. */
export const roughConstantAt = (g: bigint): bigint => {
  const bitsOfOrder = BigInt(bitLength(1n + g / STEPS));
  const tenths = 10n + 7n * bitsOfOrder;
  return -(tenths << CACHED_FRACTION_BITS) / 10n;
};

/**
 * Returns the least `cost` over all orders. An offset is what the order adds to its multiple of
 * rho, in millionths, and a larger one must not lower the cost. Logarithms are slow, so an order is
 * skipped if it loses even with its rough constant.
 */
const leastOverOrders = ({ numerator, denominator }: Delta, cost: (g: bigint, offset: bigint) => bigint): bigint => {
  if (numerator <= 0n || numerator >= denominator) throw new RangeError('delta must lie between 0 and 1');
  const lnInverseDelta = roundUpToCached(lnOf(denominator, numerator).high);
  const costWith = (g: bigint, constant: bigint): bigint => {
    const offset = ceilDivide((lnInverseDelta + constant) * STEPS * MILLION, g << CACHED_FRACTION_BITS);
    return cost(g, offset);
  };
  const candidates = Array.from(orders(), (g) => ({ g, lowerBound: costWith(g, roughConstantAt(g)) }));
  const likeliest = candidates.reduce((best, next) => (next.lowerBound < best.lowerBound ? next : best));
  const costToBeat = costWith(likeliest.g, constantAt(likeliest.g));
  let least = costToBeat;
  for (const { g, lowerBound } of candidates) {
    if (lowerBound >= costToBeat) continue;
    const exactCost = costWith(g, constantAt(g));
    if (exactCost < least) least = exactCost;
  }
  return least;
};

/** A conversion tries over a thousand orders, and rules and quotes ask for the same few amounts again and again. */
const conversions = new RecentCache<bigint>(1024);
const cachedLeast = (question: string, delta: Delta, cost: (g: bigint, offset: bigint) => bigint): bigint => {
  const key = `${question} at ${delta.numerator}/${delta.denominator}`;
  return conversions.get(key) ?? conversions.keep(key, leastOverOrders(delta, cost));
};

/**
 * Returns the epsilon at `delta` of a composition that costs `microRho`, rounded up. rho-zCDP is
 * (a, a rho)-RDP at each order a > 1, which is (epsilon, delta)-DP by the formula at the top
 * (Canonne, Kamath, Steinke 2020, proposition 12). The result is the minimum over a fixed list of
 * orders. Throws RangeError unless delta is between 0 and 1.
 */
export const epsilonOfRho = (microRho: InUnit<bigint, 'MicroRho'>, delta: Delta): MicroLoss => {
  const epsilon = (g: bigint, offset: bigint): bigint => ceilDivide((STEPS + g) * microRho, STEPS) + offset;
  const least = cachedLeast(`epsilon of ${microRho}`, delta, epsilon);
  return (microRho > 0n && least > 0n ? least : 0n) as MicroLoss;
};

/** Returns the largest micro-rho whose `epsilonOfRho` is at most `microEpsilon`. */
export const largestRhoWithin = (microEpsilon: InUnit<bigint, 'Loss'>, delta: Delta): bigint => {
  // An order allows rho = (epsilon - offset) / a. The least negated rho gives the largest rho.
  const negatedRho = (g: bigint, offset: bigint): bigint => ((offset - microEpsilon) * STEPS) / (STEPS + g);
  const largest = -cachedLeast(`rho within ${microEpsilon}`, delta, negatedRho);
  return largest > 0n ? largest : 0n;
};
