/**
 * A sieve sorts whole numbers into public bins, whose people a preliminary Task counts. A number stays a candidate for
 * a cell if its bin stands out from the noise.
 */
import type { Dimension, Expression } from '@scs/protocol/sql';
import { call, integer } from '../algebra/value.ts';

/** Both ends are included. */
export type Span = readonly [low: number, high: number];

export interface Sieve {
  readonly dimension: Dimension;
  readonly spanOf: (bin: number) => Span;
}

/** Clamps each row to a bin, because later answers may be added up from a stored table. */
const bins = (bin: Expression, first: number, last: number): Dimension => ({
  value: call('least', call('greatest', bin, integer(first)), integer(last)),
  cells: Array.from({ length: last - first + 1 }, (_, i) => String(first + i)),
});

const NOTHING: Span = [Infinity, -Infinity];

/** Bins of equal width over the span, and one more on each side for the numbers outside. */
export const evenSieve = (number: Expression, [low, high]: Span, width: number): Sieve => {
  const count = Math.ceil((high - low + 1) / width);
  return {
    dimension: bins(call('divide', call('subtract', number, integer(low - width)), integer(width)), 0, count + 1),
    spanOf: (bin) => (bin < 1 || bin > count ? NOTHING : [low + (bin - 1) * width, low + bin * width - 1]),
  };
};

/** The last bin lies above 2^32, and is too wide to be searched. */
const DOUBLINGS = 30;

/** The bin of `doublingSieve` without a logarithm, which the joiner lacks. Beyond 2^20 it takes the last bin. */
const doublingsByComparing = (number: Expression): Expression => {
  const starts = Array.from({ length: 17 }, (_, i) => 16 * 2 ** i);
  const negative = starts.flatMap((start, i) => [call('gt', number, integer(-start)), integer(-1 - i)]);
  const positive = starts.flatMap((start, i) => [call('lt', number, integer(start)), integer(i)]);
  const ofNegative = call('case', ...negative, integer(-1 - DOUBLINGS));
  return call('case', call('lt', number, integer(0)), ofNegative, call('case', ...positive, integer(DOUBLINGS)));
};

/** The bins 0 to 15, 16 to 31, 32 to 63 and so on, and their mirror images. */
export const doublingSieve = (number: Expression, isJoined = false): Sieve => {
  // The bin is floor(log2(|n| / 8)), and at least 0. So 40 is in bin 2, which spans 32 to 63. A
  // negative number takes -1 minus that bin, so -40 is in bin -3.
  const eighths = call('greatest', call('divide', call('abs', number), integer(8)), integer(1));
  const size = call('floor', call('log', integer(2), eighths));
  const signed = isJoined
    ? doublingsByComparing(number)
    : call('case', call('lt', number, integer(0)), call('subtract', integer(-1), size), size);
  const spanOf = (bin: number): Span => {
    if (bin >= 0) return [bin === 0 ? 0 : 8 * 2 ** bin, 16 * 2 ** bin - 1];
    const [low, high] = spanOf(-1 - bin);
    return [-high, -low];
  };
  return { dimension: bins(signed, -1 - DOUBLINGS, DOUBLINGS), spanOf };
};

export const hullOf = (spans: readonly Span[]): Span => [
  Math.min(...spans.map(([low]) => low)),
  Math.max(...spans.map(([, high]) => high)),
];

/** Half a bin more on each side, since noise hides the thin ends of a distribution. */
export const widened = ([low, high]: Span): Span => {
  const margin = Math.floor((high - low + 1) / 2);
  return [low === 0 ? 0 : low - margin, high + margin];
};

export function* numbersIn(spans: readonly Span[]): Generator<number> {
  for (const [low, high] of spans) for (let number = low; number <= high; number++) yield number;
}

/** The moduli of `remainderSieves`. Their bins fit into one Task together. */
const PRIMES = [1999, 1997, 1993, 1987] as const;

/**
 * Sorts numbers by their remainders, with one dimension for each prime. This finds a few codes that
 * are scattered over a wide span. As in a Bloom filter, a number stays a candidate only if its bin
 * stands out in every dimension.
 */
export const remainderSieves = (number: Expression, [low, high]: Span): Dimension[] =>
  PRIMES.slice(0, high - low < 2 ** 20 ? 3 : 4).map((prime) =>
    bins(call('modulo', call('subtract', number, integer(low)), integer(prime)), -1, prime - 1),
  );

/**
 * Yields the numbers of the span whose remainders were all found. `found` has the bins that stood
 * out in each of `remainderSieves`.
 */
export function* withRemainders([low, high]: Span, found: readonly (readonly number[])[]): Generator<number> {
  const [first = [], ...others] = found.map((remainders) => new Set(remainders.filter((bin) => bin >= 0)));
  for (const remainder of first)
    for (let offset = remainder; offset <= high - low; offset += PRIMES[0])
      if (others.every((remainders, i) => remainders.has(offset % PRIMES[i + 1]!))) yield low + offset;
}
