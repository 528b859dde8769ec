/**
 * Sums subjects' outputs, each clipped to a Euclidean norm (rules B7, X3). A longer output is
 * scaled by bound / ceil(norm) and truncated towards zero. Every intermediate value is an integer
 * below 2^53, for up to 2^16 values of 32 bits and a bound below 2^30.
 */
import type { SubjectOutput } from './sandbox.ts';

/** Returns the Euclidean norm, rounded up. */
export const euclideanNorm = (values: Int32Array): number => {
  // Each value is split into halves of 16 bits, so that the sums of their products stay exact.
  let high = 0;
  let middle = 0;
  let low = 0;
  for (let i = 0; i < values.length; i++) {
    const upper = Math.abs(values[i]!) >>> 16;
    const lower = Math.abs(values[i]!) & 0xffff;
    high += upper * upper;
    middle += upper * lower;
    low += lower * lower;
  }
  // (upper 2^16 + lower)^2 = upper^2 2^32 + upper lower 2^17 + lower^2.
  const approximateSquare = high * 2 ** 32 + middle * 2 ** 17 + low;
  if (approximateSquare < 2 ** 52) return Math.ceil(Math.sqrt(approximateSquare));
  // The floating-point root is inexact, so it only starts the search.
  const square = (BigInt(high) << 32n) + (BigInt(middle) << 17n) + BigInt(low);
  let root = BigInt(Math.floor(Math.sqrt(approximateSquare)) - 1);
  while (root * root < square) root++;
  return Number(root);
};

/** Computes value * bound / norm by long division, over three 10-bit digits of the bound. */
const scaled = (value: number, bound: number, norm: number): number => {
  let quotient = 0;
  let remainder = 0;
  for (let shift = 20; shift >= 0; shift -= 10) {
    const part = remainder * 1024 + value * ((bound >> shift) & 1023);
    const digit = Math.trunc(part / norm);
    quotient = quotient * 1024 + digit;
    remainder = part - digit * norm;
  }
  return quotient;
};

/** The sum of this many clipped values stays below 2^53. */
const ROWS_PER_FLUSH = 2 ** 16;

export class ClippedSum {
  readonly #bound: number;
  readonly #recent: Float64Array;
  #earlier: readonly bigint[] = [];
  #rows = 0;
  constructor(length: number, bound: number) {
    if (length > 2 ** 16 || bound < 1 || bound >= 2 ** 30)
      throw new RangeError('the length or the bound of a vector is out of range');
    this.#bound = bound;
    this.#recent = new Float64Array(length);
  }
  /** In a sparse output, `places` has the index of each value. */
  add({ values, places }: SubjectOutput): void {
    const norm = Math.max(this.#bound, euclideanNorm(values));
    for (let i = 0; i < values.length; i++)
      this.#recent[places ? places[i]! : i]! += scaled(values[i]!, this.#bound, norm);
    if (++this.#rows % ROWS_PER_FLUSH !== 0) return;
    this.#earlier = this.total();
    this.#recent.fill(0);
  }
  total(): bigint[] {
    return Array.from(this.#recent, (sum, i) => BigInt(sum) + (this.#earlier[i] ?? 0n));
  }
}

/** Writes the output into a row of zeros that begins at `at`. */
export const writeRow = ({ values, places }: SubjectOutput, into: Int32Array, at = 0): void => {
  for (let i = 0; i < values.length; i++) into[at + (places ? places[i]! : i)] = values[i]!;
};
