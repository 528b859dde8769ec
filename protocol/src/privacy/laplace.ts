/**
 * Discrete Laplace noise for counts (rules B6, B7). An integer x has the probability (1-p)/(1+p) * p^|x|, where
 * p = exp(-1/b) and the scale b = sensitivity / epsilon is rational. The sampler uses only integers and is keyed. Its
 * amount of work depends only on the public scale. "The discrete Laplace sampler" in docs/design/noise.md has the proof
 * and the bounds.
 *
 * A geometric variable has independent bits: P(bit i = 1) = r/(1+r) with r = exp(-2^i/b). Drawing
 * one therefore takes one comparison per bit, and the difference of two is discrete Laplace. The
 * only errors are the rounding of the thresholds (2^-383 per bit) and the truncation at 2^n >= 256
 * b (a mass below 2^-368).
 *
 * For confidence intervals, the variance is 2p / (1-p)^2. The Vaults' noises are independent, so
 * their variances add.
 */
import {
  checkKey,
  DRAW_BYTES,
  isBelow,
  memoizeByName,
  keyedBytes,
  thresholdBytes,
  thresholdOf,
} from './keyed-random.ts';
import { bitLength, ceilDivide, expOfMinus, ONE, PRECISION } from './interval-arithmetic.ts';

/** b = numerator / denominator, both positive. */
export interface Scale {
  readonly numerator: bigint;
  readonly denominator: bigint;
}

/** The number of bits above log2(b), which puts the truncation at 256 b or beyond. */
const TAIL_BITS = 8;
/** The scale b is at most 2^40, which bounds the work. */
const MAX_SCALE_BITS = 40;

/**
 * Returns the number of bits in a geometric draw. Throws RangeError if the scale is not positive or
 * exceeds 2^40.
 */
export const digitsOf = ({ numerator, denominator }: Scale): number => {
  if (numerator <= 0n || denominator <= 0n) throw new RangeError('the scale must be positive');
  const bits = bitLength(ceilDivide(numerator, denominator));
  if (bits > MAX_SCALE_BITS) throw new RangeError(`the scale must be below 2^${MAX_SCALE_BITS}`);
  return bits + TAIL_BITS;
};

/**
 * Returns the thresholds T[i], lowest bit first. Bit i is 1 if a uniform integer below 2^384 is
 * below T[i]. Interval arithmetic proves on each call that |T[i] / 2^384 - r/(1+r)| < 2^-383 for r
 * = exp(-2^i / b).
 */
export const digitThresholds = (scale: Scale): readonly bigint[] =>
  Array.from({ length: digitsOf(scale) }, (_, i) => {
    const r = expOfMinus(scale.denominator << BigInt(i), scale.numerator);
    return thresholdOf({
      low: (r.low << PRECISION) / (ONE + r.low),
      high: ceilDivide(r.high << PRECISION, ONE + r.high),
    });
  });

const nameOf = ({ numerator, denominator }: Scale): string => `${numerator}/${denominator}`;
const scaleOf = (name: string): Scale => {
  const [numerator, denominator] = name.split('/');
  return { numerator: BigInt(numerator!), denominator: BigInt(denominator!) };
};
/** Caches the thresholds as bytes, by scale. */
const tableOf = memoizeByName((name) => digitThresholds(scaleOf(name)).map(thresholdBytes));

/** Returns the number of draws that `laplaceFrom` reads at this scale. */
export const laplaceDraws = (scale: Scale): number => 2 * tableOf(nameOf(scale)).length;

/**
 * Returns the difference of two geometric numbers, using `laplaceDraws` uniform draws from byte
 * `offset` of the stream.
 */
export const laplaceFrom = (stream: Uint8Array, offset: number, scale: Scale): bigint => {
  const table = tableOf(nameOf(scale));
  const geometric = (draw: number): bigint =>
    table.reduce(
      (n, threshold, i) =>
        n | (BigInt(isBelow(stream, offset + (draw * table.length + i) * DRAW_BYTES, threshold)) << BigInt(i)),
      0n,
    );
  return geometric(0) - geometric(1);
};

/**
 * Draws one integer. The same seed (32 secret bytes), index and scale always give the same integer
 * (B6), and different indices are independent. Throws RangeError if the seed, index or scale is
 * invalid.
 */
export const discreteLaplace = (seed: Uint8Array, index: number, scale: Scale): bigint => {
  checkKey(seed, index);
  const stream = keyedBytes('SCS::noise::v1|', seed, `|${index}|${nameOf(scale)}`, laplaceDraws(scale) * DRAW_BYTES);
  const noise = laplaceFrom(stream, 0, scale);
  stream.fill(0);
  return noise;
};

/** Returns the scale k / epsilon of a query's noise (S8, B7). `epsilon` is in millionths. */
export const queryScale = (cellsPerSubject: number, epsilon: bigint): Scale => ({
  numerator: BigInt(cellsPerSubject) * 1_000_000n,
  denominator: epsilon,
});

/**
 * Returns the noise scale for a sum with sensitivity `bound`, at a pure `epsilon` in millionths.
 */
export const sumScale = (bound: bigint, epsilon: bigint): Scale => ({
  numerator: bound * 1_000_000n,
  denominator: epsilon,
});
