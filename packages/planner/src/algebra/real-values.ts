/**
 * Finds the range of the results of exp, ln, log, sqrt and power. Each range is widened a little,
 * because the executor's last digits may differ from JavaScript's.
 */
import type { RealFunction } from '@scs/protocol/sql';
import { anyOf, type ValueSet } from './value-set.ts';

/** No column has a larger number, and no decimal is closer to zero. */
const LARGEST = 1e19;
const SMALLEST = 1e-9;
const LARGEST_IN_PLAN = 1e18;

/** A bound this close to a whole number counts as whole. */
const WHOLE_TOLERANCE = 1e-13;
const EXACT_WHOLES_BELOW = 1e9;
const RELATIVE_MARGIN = 1e-11;
const RELATIVE_MARGIN_IN_MILLIONTHS = 1e-5;
const MILLION = 1e6;

/**
 * Moves a bound outward: down for `direction` -1, and up for 1. A small whole bound stays, because
 * the executor gives such a result exactly. Widening it could add a needless group to a GROUP BY.
 */
const widened = (bound: number, direction: -1 | 1): number => {
  const whole = Math.round(bound);
  if (Math.abs(bound - whole) < WHOLE_TOLERANCE) {
    if (Math.abs(whole) < EXACT_WHOLES_BELOW) return whole;
    return whole + direction * Math.abs(whole) * RELATIVE_MARGIN;
  }
  // The bound is rounded to millionths, and one more of them makes up for that.
  const marginInMillionths = 1 + Math.abs(bound) * RELATIVE_MARGIN_IN_MILLIONTHS;
  return Math.round(bound * MILLION + direction * marginInMillionths) / MILLION;
};

/** The interval around these results. From 10^18, a plan's largest number, it has no upper end. */
const spanning = (results: readonly number[], nullable: boolean): ValueSet => {
  if (results.some(Number.isNaN)) return anyOf('decimal', true);
  const low = Math.min(...results, LARGEST_IN_PLAN);
  const high = Math.max(...results);
  return {
    type: 'decimal',
    nullable,
    low: Math.max(widened(low, -1), low >= 0 ? 0 : -Infinity),
    high: high >= LARGEST_IN_PLAN ? Infinity : widened(high, 1),
  };
};

/** The set's bounds, moved to where a logarithm is finite. */
const positiveEnds = ({ type, low, high }: ValueSet): readonly number[] => {
  const least = type === 'integer' ? 1 : SMALLEST;
  return [low, high].map((end) => Math.min(Math.max(end, least), LARGEST));
};

/** Each function is monotonic in each argument, within the limits that are tested here. */
export const realValues = (op: RealFunction, a: ValueSet, b: ValueSet): ValueSet => {
  const nullable = a.nullable || b.nullable;
  switch (op) {
    case 'exp':
      return spanning([a.low, a.high].map(Math.exp), nullable);
    case 'sqrt':
      return spanning(
        [a.low, a.high].map((x) => Math.sqrt(Math.max(x, 0))),
        nullable || a.low < 0,
      );
    case 'ln':
      return spanning(positiveEnds(a).map(Math.log), nullable || a.low <= 0);
    case 'log': {
      // In log(a, b), `a` is the base.
      if (a.low < 2) return anyOf('decimal', true);
      const results = positiveEnds(a).flatMap((base) => positiveEnds(b).map((x) => Math.log(x) / Math.log(base)));
      return spanning(results, nullable || b.low <= 0);
    }
    case 'power':
      if (a.low < 0 || (a.low === 0 && b.low < 0)) return anyOf('decimal', true);
      return spanning(
        [a.low, a.high].flatMap((base) => [b.low, b.high].map((exponent) => base ** exponent)),
        nullable,
      );
  }
};
