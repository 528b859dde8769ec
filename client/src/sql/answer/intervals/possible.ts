/** Keeps numbers among their possible values. This is the only rule for a negative count. */
import { clamp, Z95, type Interval } from '../gaussian.ts';

export const NOT_NEGATIVE: Interval = { low: 0, high: Infinity };

export const plusOrMinus = (value: number, halfWidth: number): Interval => ({
  low: value - halfWidth,
  high: value + halfWidth,
});

/** Moves each end outward by the largest shift to its side. */
export const widened = ({ low, high }: Interval, shifts: readonly number[]): Interval => ({
  low: low + Math.min(0, ...shifts),
  high: high + Math.max(0, ...shifts),
});

/** The interval follows a value that is moved. Otherwise a count of -250 ±196 would get 0 to 0. */
export const nearestPossible = (noised: number, interval: Interval, range = NOT_NEGATIVE) => {
  const value = clamp(noised, range);
  const { low, high } = widened(interval, [value - noised]);
  return { value, low: clamp(low, range), high: clamp(high, range) };
};

export const noisedCount = (noised: number, deviation: number) => {
  const { value, low, high } = nearestPossible(noised, plusOrMinus(noised, Z95 * deviation));
  return { value: Math.round(value), low: Math.round(low), high: Math.round(high) };
};
