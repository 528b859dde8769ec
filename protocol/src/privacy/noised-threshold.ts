/**
 * Selects about the best share of subjects by a noised threshold (rules B6, B7, T1;
 * docs/design/models.md, "Selecting the top scores").
 *
 * The threshold is drawn by the exponential mechanism (McSherry and Talwar 2007; for quantiles,
 * Smith 2011). A threshold that misses the wanted number of subjects by d has the weight
 * exp(-epsilon d). One subject changes d by at most 1, so the draw is 2 epsilon-bounded-range and
 * costs rho = epsilon^2 / 2 (Cesar and Rogers 2021). A subject's selection then depends on its own
 * score and the threshold alone, which is joint differential privacy.
 */
import { fromHex } from '../core/encoding/bytes.ts';
import { taggedHash } from '../core/encoding/hash.ts';
import { checkKey, DRAW_BITS, DRAW_BYTES, memoizeByName, keyedBytes, keyedByteStream } from './keyed-random.ts';
import { ceilDivide, expOfMinus, ONE } from './interval-arithmetic.ts';

/** Each array has an entry for every eligible subject. */
export interface Candidates {
  /** 1 for a subject who takes part, and else 0. */
  readonly parts: Uint8Array;
  readonly scores: Int32Array;
  /** Numbers of `TIE_BITS` bits that order subjects with equal scores. */
  readonly tieBreakers: Int32Array;
}

export const TIE_BITS = 20;
const WEIGHT_BITS = 192n;

/**
 * Subjects and thresholds have positions on one line of integers. Each side of `MIDDLE` has 32
 * octaves of equal width, for the scores 0, 1 to 2, 3 to 6, 7 to 14 and so on. The negative scores
 * mirror these. An octave has 2^OCTAVE_BITS positions.
 */
const OCTAVE_BITS = 31 + TIE_BITS;
const MIDDLE = 1n + (32n << BigInt(OCTAVE_BITS));
/** Thresholds range from 1 to this value, which is above every subject. */
const TOP = 2n * MIDDLE;

/** Derives the threshold's seed, which reveals nothing about the noise of the released numbers. */
export const selectionSeed = (noiseSeed: string): Uint8Array => taggedHash('SCS::selection-seed', fromHex(noiseSeed));

/** Draws a tie-breaker for each of `subjects` eligible subjects, in ascending order of ID. */
export const tieBreakersOf = (seed: Uint8Array, subjects: number): Int32Array => {
  const bytes = keyedByteStream('SCS::tie-breakers::v1|', seed, '', 3 * subjects)();
  const draw = (at: number): number => (bytes[at]! << 16) | (bytes[at + 1]! << 8) | bytes[at + 2]!;
  return new Int32Array(subjects).map((_, i) => draw(3 * i) >>> (24 - TIE_BITS));
};

/**
 * Orders subjects by score and tie-breaker on a logarithmic scale. On a linear one, nearly all
 * thresholds would lie beyond the scores that occur, and would outweigh the good ones.
 */
const positionOf = (score: number, tieBreaker: number): bigint => {
  // `sign` is 0 or -1, so `^ sign` mirrors a negative score without a branch.
  const sign = score >> 31;
  const magnitude = (score ^ sign) + 1;
  const mirroredTieBreaker = (tieBreaker ^ sign) & (2 ** TIE_BITS - 1);
  const octave = 31 - Math.clz32(magnitude);
  const rankInOctave = (magnitude - 2 ** octave) * 2 ** TIE_BITS + mirroredTieBreaker;
  // An octave has 2^octave scores. The spacing spreads them evenly over all its positions.
  const spacing = 2 ** (31 - octave);
  const distance = (BigInt(octave) << BigInt(OCTAVE_BITS)) + BigInt(rankInOctave * spacing);
  return MIDDLE + (distance ^ BigInt(sign));
};

/**
 * Returns a table whose entry d is the weight exp(-epsilon d), in fixed point. It ends where the
 * weights stop falling, and its last entry holds for every larger d. Rounding up keeps the ratio of
 * two neighbouring weights within exp(epsilon). The argument is `<microEpsilon>/<subjects>`.
 */
const weightsOf = memoizeByName((name): readonly bigint[] => {
  const [microEpsilon = 0n, subjects = 0n] = name.split('/').map(BigInt);
  const ratio = expOfMinus(microEpsilon, 1_000_000n).high;
  const weights = [1n << WEIGHT_BITS];
  while (weights.length <= subjects) {
    const next = ceilDivide(weights.at(-1)! * ratio, ONE);
    if (next >= weights.at(-1)!) break;
    weights.push(next);
  }
  return weights;
});

/**
 * Returns the highest threshold that selects `count` subjects. All thresholds between it and the
 * one for `count + 1` select the same subjects. `ascending` has the subjects' positions, which are
 * negative for those who take no part.
 */
const highestThreshold = (ascending: BigInt64Array, count: number): bigint => {
  const position = count <= 0 ? TOP : (ascending[ascending.length - count] ?? 0n);
  return position < 0n ? 0n : position;
};

/**
 * Returns a function that gives the total weight of the thresholds that select fewer than `count`
 * subjects. Only the thresholds near the wanted number weigh more than the least, so only their
 * excess is summed.
 */
const cumulativeWeight = (
  ascending: BigInt64Array,
  wanted: number,
  weights: readonly bigint[],
): ((count: number) => bigint) => {
  const maxMiss = weights.length - 1;
  const leastWeight = weights.at(-1)!;
  // Entry i sums the weight above `leastWeight`, over the counts below wanted - maxMiss + i.
  const excessSums = [0n];
  for (let miss = -maxMiss; miss <= maxMiss; miss++) {
    const thresholdCount = highestThreshold(ascending, wanted + miss) - highestThreshold(ascending, wanted + miss + 1);
    const excessWeight = weights[Math.abs(miss)]! - leastWeight;
    excessSums.push(excessSums.at(-1)! + thresholdCount * excessWeight);
  }
  return (count) => {
    const thresholdCount = TOP - highestThreshold(ascending, count);
    const index = Math.max(0, Math.min(count - wanted + maxMiss, excessSums.length - 1));
    return thresholdCount * leastWeight + excessSums[index]!;
  };
};

const drawUniformBelow = (seed: Uint8Array, limit: bigint): bigint => {
  const hexDigits = Buffer.from(keyedBytes('SCS::threshold::v1|', seed, '', DRAW_BYTES)).toString('hex');
  return (BigInt(`0x${hexDigits}`) * limit) >> BigInt(DRAW_BITS);
};

/** Draws a threshold that selects about `wanted` subjects, by inverse transform sampling. */
const drawThreshold = (seed: Uint8Array, ascending: BigInt64Array, wanted: number, microEpsilon: bigint): bigint => {
  const subjects = ascending.length;
  const weightBelow = cumulativeWeight(ascending, wanted, weightsOf(`${microEpsilon}/${subjects}`));
  const drawn = drawUniformBelow(seed, weightBelow(subjects + 1));
  // A binary search finds the largest count whose weight is within the draw. It always takes all
  // its steps, so that its duration does not reveal the threshold (B4).
  const highestBit = 2 ** (31 - Math.clz32(subjects + 1));
  let count = 0;
  for (let bit = highestBit; bit >= 1; bit /= 2) count += bit * Number(weightBelow(count + bit) <= drawn);
  return highestThreshold(ascending, count);
};

/**
 * Gives 1 for each selected subject, and else 0. The same seed selects the same subjects (B6).
 * Throws RangeError unless the seed has 32 bytes.
 */
export const selectBest = (
  seed: Uint8Array,
  { parts, scores, tieBreakers }: Candidates,
  bestPerMillion: number,
  microEpsilon: bigint,
): Uint8Array => {
  checkKey(seed, 0);
  const positions = new BigInt64Array(parts.length);
  for (let i = 0; i < parts.length; i++) {
    // The sign is -1 for a subject who takes no part, which puts them below every threshold.
    const sign = BigInt(2 * parts[i]! - 1);
    positions[i] = sign * positionOf(scores[i]!, tieBreakers[i]!);
  }
  const participants = parts.reduce((sum, part) => sum + part, 0);
  const wanted = Math.ceil((participants * bestPerMillion) / 1_000_000);
  const threshold = drawThreshold(seed, positions.toSorted(), wanted, microEpsilon);
  return parts.map((_, i) => Number(positions[i]! >= threshold));
};
