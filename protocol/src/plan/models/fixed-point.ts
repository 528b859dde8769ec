/**
 * Fixed-point arithmetic in units of 1/4096 (rule X3). Every value is an integer below 2^53, and
 * every quotient is rounded immediately.
 */
import { integerSqrt } from '../../privacy/gaussian.ts';

export const ONE = 4096;
export const BIG_ONE = 4096n;
/** sqrt(2) and ln(2), each times `ONE`. */
export const ROOT_TWO = 5793;
const LN_TWO = 2839;

export const range = (length: number): number[] => Array.from({ length }, (_, i) => i);
export const total = (values: readonly bigint[]): bigint => values.reduce((a, b) => a + b, 0n);
export const dot = (a: readonly bigint[], b: readonly bigint[]): bigint => total(a.map((value, i) => value * b[i]!));
export const atLeast = (value: bigint, least: bigint): bigint => (value < least ? least : value);
export const clampToNumber = (value: bigint, low: number, high: number): number =>
  Math.min(Math.max(Number(value), low), high);
export const ceilSqrt = (square: number): number => (square <= 0 ? 0 : Number(integerSqrt(BigInt(square) - 1n)) + 1);

/** The fractional bits of a logarithm, and of the mantissa from which it is computed. */
const LOG_BITS = 16;
const MANTISSA_BITS = 25;
const LOG_ONE = 1 << LOG_BITS;
const MANTISSA_ONE = 1 << MANTISSA_BITS;

/** Returns log2 of a positive integer in 65536ths. */
export const log2 = (n: number): number => {
  // Write n as mantissa * 2^exponent, with a mantissa from 1 to below 2.
  const highWord = Math.floor(n / 2 ** 32);
  const exponent = highWord > 0 ? 63 - Math.clz32(highWord) : 31 - Math.clz32(n);
  let mantissa =
    exponent > MANTISSA_BITS ? Math.floor(n / (1 << (exponent - MANTISSA_BITS))) : n << (MANTISSA_BITS - exponent);
  // Squaring the mantissa doubles its logarithm. So the next bit is 1 if the square reaches 2.
  let logarithm = exponent;
  for (let i = 0; i < LOG_BITS; i++) {
    const square = Math.floor((mantissa * mantissa) / MANTISSA_ONE);
    const nextBit = square >> (MANTISSA_BITS + 1);
    mantissa = square >> nextBit;
    logarithm = 2 * logarithm + nextBit;
  }
  return logarithm;
};

/** Returns ln(yes / no) for positive integers, truncated towards zero. */
export const logOdds = (yes: number, no: number): number => (((log2(yes) - log2(no)) * LN_TWO) / LOG_ONE) | 0;
