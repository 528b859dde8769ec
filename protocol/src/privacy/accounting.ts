/**
 * Converts a zCDP cost in micro-rho to (epsilon, delta), rounding up (rules B5, B7).
 * ADR 0013 explains why one number is enough. The masters' rules derive
 * limits with it, so its results must never change (rule X4).
 */
import type { MicroEpsilon } from '../core/amounts.ts';
import { ceilDivide, lnOf, PRECISION } from './interval-arithmetic.ts';

const MILLION = 1_000_000n;

/** delta = numerator / denominator, between 0 and 1. */
export interface Delta {
  readonly numerator: bigint;
  readonly denominator: bigint;
}

/** The Rényi orders have the form 1 + g/256. */
const STEPS = 256n;
const MAX_STEP = 1n << 24n;
/** The number of fractional bits in cached values. */
const CACHED_FRACTION_BITS = 128n;
/** Longer series would change no cached value, and each program would wait for them. */
const SERIES_BITS = 160n;
const roundUpToCached = (value: bigint): bigint => ceilDivide(value, 1n << (PRECISION - CACHED_FRACTION_BITS));

interface Order {
  readonly g: bigint;
  /** An upper bound on -(a-1) ln(a/(a-1)) - ln(a) at order a, scaled by 2^128. */
  readonly constant: bigint;
}
let known: readonly Order[] | undefined;
/** Exported for its test. */
export const orders = (): readonly Order[] => {
  if (known) return known;
  const list: Order[] = [];
  for (let g = 1n; g <= MAX_STEP; g += 1n + g / 128n) {
    const share = (g * lnOf(STEPS + g, g, SERIES_BITS).low) / STEPS;
    list.push({ g, constant: roundUpToCached(-share - lnOf(STEPS + g, STEPS, SERIES_BITS).low) });
  }
  return (known = list);
};

/** Returns what each order adds to its multiple of rho, in millionths. */
const offsetsAt = ({ numerator, denominator }: Delta): readonly { readonly g: bigint; readonly offset: bigint }[] => {
  if (numerator <= 0n || numerator >= denominator) throw new RangeError('delta must lie between 0 and 1');
  const logarithm = roundUpToCached(lnOf(denominator, numerator).high);
  return orders().map(({ g, constant }) => ({
    g,
    offset: ceilDivide((logarithm + constant) * STEPS * MILLION, g << CACHED_FRACTION_BITS),
  }));
};

/**
 * Returns the epsilon at `delta` of a composition that costs `microRho`, rounded up. rho-zCDP is
 * (a, a rho)-RDP at each order a > 1, which is (epsilon, delta)-DP with
 *
 *   epsilon = a rho + (ln(1/delta) + (a-1) ln(1-1/a) - ln(a)) / (a-1)
 *
 * (Canonne, Kamath, Steinke 2020, proposition 12). The result is the minimum over a fixed list of
 * orders. Throws RangeError unless delta is between 0 and 1.
 */
export const epsilonOfRho = (microRho: bigint, delta: Delta): MicroEpsilon => {
  const epsilons = offsetsAt(delta).map(({ g, offset }) => ceilDivide((STEPS + g) * microRho, STEPS) + offset);
  const least = epsilons.reduce((a, b) => (b < a ? b : a));
  return (microRho > 0n && least > 0n ? least : 0n) as MicroEpsilon;
};

/** Returns the largest micro-rho whose `epsilonOfRho` is at most `microEpsilon`. */
export const largestRhoWithin = (microEpsilon: bigint, delta: Delta): bigint =>
  offsetsAt(delta)
    .map(({ g, offset }) => ((microEpsilon - offset) * STEPS) / (STEPS + g))
    .reduce((a, b) => (b > a ? b : a), 0n);
