/**
 * Discrete Gaussian noise for vectors (rules B6, B7). An integer x has a probability proportional to exp(-x^2 / (2 s)),
 * where the variance parameter s is rational. The sampler uses only integers, is keyed, and does a fixed amount of
 * work. "The discrete Gaussian sampler" in docs/design/noise.md has the proof and the bounds.
 *
 * It uses rejection sampling from the discrete Laplace (Canonne, Kamath, Steinke 2020, algorithm
 * 3). A candidate y of scale t is accepted with probability exp(-(|y| - s/t)^2 / (2 s)) =
 * exp(-n/d), for integers n and d. This is the product of exp(-2^i/d) over the set bits of n, so it
 * takes one comparison per bit, and all comparisons are always made. With t slightly above sqrt(s),
 * more than 2/3 of the candidates are accepted. A vector has a fixed number of candidates, and
 * which of them are accepted is independent of the accepted values.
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
import { bitLength, ceilDivide, expOfMinus } from './interval-arithmetic.ts';
import { laplaceDraws, laplaceFrom, type Scale } from './laplace.ts';

/** sigma^2 as a rational: numerator / denominator. */
export type Variance = Scale;

/**
 * Returns the variance bound^2 / (2 rho), at which a vector with L2 sensitivity `bound` costs
 * `microRho`.
 */
export const gaussianVariance = (bound: bigint, microRho: bigint): Variance => ({
  numerator: bound * bound * 1_000_000n,
  denominator: 2n * microRho,
});

/** t is a multiple of 1/16. */
const SIXTEENTHS = 16n;
const MAX_NUMERATOR_BITS = 96;
const MAX_DENOMINATOR_BITS = 48;
/** exp(-512) is below every threshold, so a bit of n beyond 512 d rejects without a draw. */
const REJECTING_BITS = 9;
/** With these extra candidates, too few are accepted with probability below 2^-64. */
const SLACK = 64;

/** Returns floor(sqrt(n)), by Newton's method from above. */
export const integerSqrt = (n: bigint): bigint => {
  if (n < 2n) return n;
  let x = 1n << BigInt((bitLength(n) + 1) >> 1);
  for (;;) {
    const next = (x + n / x) >> 1n;
    if (next >= x) return x;
    x = next;
  }
};

interface RejectionSampler {
  /** The scale t of the candidates. */
  readonly scale: Scale;
  /** The exponent is n/d, with n = (|y| factor - offset)^2 and d = divisor. */
  readonly factor: bigint;
  readonly offset: bigint;
  readonly divisor: bigint;
  /** The thresholds of exp(-2^i/d), lowest digit first. */
  readonly thresholds: readonly Uint8Array[];
}

const checkVariance = ({ numerator, denominator }: Variance): void => {
  if (denominator <= 0n || numerator < denominator) throw new RangeError('the variance must be at least 1');
  if (bitLength(numerator) > MAX_NUMERATOR_BITS || bitLength(denominator) > MAX_DENOMINATOR_BITS)
    throw new RangeError(
      `the variance must be below 2^${MAX_NUMERATOR_BITS}, over less than 2^${MAX_DENOMINATOR_BITS}`,
    );
};

/** Returns 16 t for the smallest multiple t of 1/16 with t >= sigma. */
const sixteenthsOf = ({ numerator, denominator }: Variance): bigint => {
  const square = ceilDivide(SIXTEENTHS * SIXTEENTHS * numerator, denominator);
  const root = integerSqrt(square);
  return root * root === square ? root : root + 1n;
};

/** Returns the threshold for each bit of n in exp(-n/d), scaled by 2^384. */
export const acceptanceThresholds = (divisor: bigint): readonly bigint[] =>
  Array.from({ length: bitLength(divisor) + REJECTING_BITS }, (_, i) =>
    thresholdOf(expOfMinus(1n << BigInt(i), divisor)),
  );

/**
 * Returns the candidates' scale and the terms of the acceptance probability exp(-(|y| factor -
 * offset)^2 / divisor). Throws RangeError if the variance is out of bounds.
 */
export const rejectionParameters = (variance: Variance): Omit<RejectionSampler, 'thresholds'> => {
  checkVariance(variance);
  // With s = a/b and t = t16/16, (|y| - s/t)^2 / (2 s) = (|y| b t16 - 16 a)^2 / (2 a b t16^2).
  const { numerator: a, denominator: b } = variance;
  const t16 = sixteenthsOf(variance);
  return {
    scale: { numerator: t16, denominator: SIXTEENTHS },
    factor: b * t16,
    offset: SIXTEENTHS * a,
    divisor: 2n * a * b * t16 * t16,
  };
};

const rejectionSamplerOf = memoizeByName((name): RejectionSampler => {
  const [numerator, denominator] = name.split('/');
  const rejection = rejectionParameters({ numerator: BigInt(numerator!), denominator: BigInt(denominator!) });
  return { ...rejection, thresholds: acceptanceThresholds(rejection.divisor).map(thresholdBytes) };
});

/** Returns 1 if the candidate is accepted. All draws are compared, so the time is constant. */
const acceptsCandidate = (stream: Uint8Array, offset: number, candidate: bigint, sampler: RejectionSampler): number => {
  const distance = (candidate < 0n ? -candidate : candidate) * sampler.factor - sampler.offset;
  const exponent = distance * distance;
  let kept = Number(exponent >> BigInt(sampler.thresholds.length) === 0n);
  sampler.thresholds.forEach((threshold, i) => {
    const digit = Number((exponent >> BigInt(i)) & 1n);
    kept &= (1 - digit) | isBelow(stream, offset + i * DRAW_BYTES, threshold);
  });
  return kept;
};

/** Returns the candidate of these draws, or undefined if it is rejected. */
export const candidateFrom = (stream: Uint8Array, { numerator, denominator }: Variance): bigint | undefined => {
  const sampler = rejectionSamplerOf(`${numerator}/${denominator}`);
  const candidate = laplaceFrom(stream, 0, sampler.scale);
  return acceptsCandidate(stream, laplaceDraws(sampler.scale) * DRAW_BYTES, candidate, sampler) ? candidate : undefined;
};

/** Returns the number of candidates for a vector of this length. The number is public. */
export const candidatesFor = (length: number): number => SLACK + 2 * length;

/**
 * Draws `length` integers. The same seed (32 secret bytes), index, length and variance always give
 * the same integers (B6), and different indices are independent. Throws RangeError if the seed,
 * index or variance is out of bounds; the variance must be at least 1. Throws Error if too few
 * candidates are accepted, which has probability below 2^-64 and does not depend on any data.
 */
export const discreteGaussian = (seed: Uint8Array, index: number, length: number, variance: Variance): bigint[] => {
  checkKey(seed, index);
  checkVariance(variance);
  const name = `${variance.numerator}/${variance.denominator}`;
  const sampler = rejectionSamplerOf(name);
  const draws = laplaceDraws(sampler.scale);
  const bytes = (draws + sampler.thresholds.length) * DRAW_BYTES;
  const drawn: bigint[] = [];
  for (let i = 0; i < candidatesFor(length); i++) {
    const stream = keyedBytes('SCS::gaussian::v1|', seed, `|${index}|${length}|${i}|${name}`, bytes);
    const candidate = candidateFrom(stream, variance);
    if (candidate !== undefined) drawn.push(candidate);
    stream.fill(0);
  }
  if (drawn.length < length) throw new Error('the candidates ran out');
  return drawn.slice(0, length);
};

/** Adds noise to a vector (B7). `variance` is `gaussianVariance` of the vector's L2 bound. */
export const noiseVector = (
  seed: Uint8Array,
  index: number,
  values: readonly bigint[],
  variance: Variance,
): bigint[] => {
  const noise = discreteGaussian(seed, index, values.length, variance);
  return values.map((value, i) => value + noise[i]!);
};
