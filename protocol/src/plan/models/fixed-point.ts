/**
 * Fixed-point arithmetic in units of 1/4096 (rule X3). Every value is an integer below 2^53, and
 * every quotient is rounded immediately.
 */
import { integerSqrt } from '../../privacy/gaussian.ts';

export const ONE = 4096;
export const BIG_ONE = 4096n;
/** The square root of 2. */
export const ROOT_TWO = 5793;
const LN_TWO = 2839;
const LOG2_E = 5909;

export const range = (length: number): number[] => Array.from({ length }, (_, i) => i);
export const total = (values: readonly bigint[]): bigint => values.reduce((a, b) => a + b, 0n);
export const dot = (a: readonly bigint[], b: readonly bigint[]): bigint => total(a.map((value, i) => value * b[i]!));
export const atLeast = (value: bigint, least: bigint): bigint => (value < least ? least : value);
export const clampToNumber = (value: bigint, low: number, high: number): number =>
  Math.min(Math.max(Number(value), low), high);
export const ceilSqrt = (square: number): number => (square <= 0 ? 0 : Number(integerSqrt(BigInt(square) - 1n)) + 1);

const MANTISSA = 2 ** 25;
/** Returns log2 of a positive integer in 65536ths. Each squaring of the mantissa yields one bit. */
export const log2 = (n: number): number => {
  const high = Math.floor(n / 2 ** 32);
  let logarithm = high > 0 ? 63 - Math.clz32(high) : 31 - Math.clz32(n);
  let mantissa = logarithm > 25 ? Math.floor(n / (1 << (logarithm - 25))) : n << (25 - logarithm);
  for (let bit = 0; bit < 16; bit++) {
    const square = Math.floor((mantissa * mantissa) / MANTISSA);
    const carry = square >> 26;
    mantissa = square >> carry;
    logarithm = 2 * logarithm + carry;
  }
  return logarithm;
};

/** Returns ln(yes / no) for positive integers. */
export const logOdds = (yes: number, no: number): number => (((log2(yes) - log2(no)) * LN_TWO) / 65_536) | 0;

/** Returns 1 / (1 + exp(-score)) within 2/4096. A cubic approximates 2^-f between 0 and 1. */
export const sigmoid = (score: number): number => {
  const exponent = (Math.min(Math.abs(score), 16 * ONE) * LOG2_E) >> 12;
  const f = exponent & (ONE - 1);
  const power = (ONE - ((f * (2833 - ((f * (947 - ((f * 162) >> 12))) >> 12))) >> 12)) >> (exponent >> 12);
  const less = Math.round((power * ONE) / (ONE + power));
  return score > 0 ? ONE - less : less;
};
