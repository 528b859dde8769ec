/**
 * Fixed-point arithmetic in units of 1/4096 (rule X3). Every value is an integer below 2^53, and
 * every quotient is rounded immediately.
 */
import { integerSqrt } from '../../privacy/gaussian.ts';

const FRACTION_BITS = 12;
export const ONE = 4096;
export const BIG_ONE = 4096n;
/** sqrt(2), ln(2) and log2(e), each times `ONE`. */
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

/** For f from 0 to 1, 2^-f is about 1 - f (LINEAR - f (QUADRATIC - f CUBIC)). */
const LINEAR = 2833;
const QUADRATIC = 947;
const CUBIC = 162;
/** The sigmoid is flat long before this score. The cap keeps the products within 32 bits. */
const MAX_SCORE = 16 * ONE;

/** Returns 1 / (1 + exp(-score)) within 2/4096. */
export const sigmoid = (score: number): number => {
  // exp(-|score|) is 2^-exponent. The cubic covers the fraction, and a shift the whole part.
  const exponent = (Math.min(Math.abs(score), MAX_SCORE) * LOG2_E) >> FRACTION_BITS;
  const whole = exponent >> FRACTION_BITS;
  const fraction = exponent & (ONE - 1);
  let polynomial = QUADRATIC - ((fraction * CUBIC) >> FRACTION_BITS);
  polynomial = LINEAR - ((fraction * polynomial) >> FRACTION_BITS);
  polynomial = ONE - ((fraction * polynomial) >> FRACTION_BITS);
  const odds = polynomial >> whole;
  const smallerChance = Math.round((odds * ONE) / (ONE + odds));
  return score > 0 ? ONE - smallerChance : smallerChance;
};
