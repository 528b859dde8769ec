/** The bounds of exp, ln, log, sqrt and power. They allow for the executor's last digits. */
import type { RealFunction } from '@scs/protocol/sql';
import { anyOf, type ValueSet } from './value-set.ts';

/** No column has a larger number, and no decimal is closer to zero. */
const LARGEST = 1e19;
const SMALLEST = 1e-9;

/**
 * Moves a bound outward: down for `direction` -1, and up for 1. The executor gives a small whole
 * result exactly, so such a bound adds no cell.
 */
const widened = (bound: number, direction: number): number => {
  const whole = Math.round(bound);
  if (Math.abs(bound - whole) < 1e-13)
    return Math.abs(whole) < 1e9 ? whole : whole + direction * Math.abs(whole) * 1e-11;
  return Math.round(bound * 1e6 + direction * (1 + Math.abs(bound) * 1e-5)) / 1e6;
};

/** The interval around these results. From 10^18, a plan's largest number, it has no upper end. */
const spanning = (results: readonly number[], nullable: boolean): ValueSet => {
  if (results.some(Number.isNaN)) return anyOf('decimal', true);
  const low = Math.min(...results, 1e18);
  const high = Math.max(...results);
  return {
    type: 'decimal',
    nullable,
    low: Math.max(widened(low, -1), low >= 0 ? 0 : -Infinity),
    high: high >= 1e18 ? Infinity : widened(high, 1),
  };
};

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
