/**
 * Selects about the best share of subjects by a noised threshold (rules B6, B7, T1; ADR 0058).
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
/** Scores with the same sign and bit length share a stretch of this many bits of positions. */
const STRETCH_BITS = 31 + TIE_BITS;
const MIDDLE = 1n + (32n << BigInt(STRETCH_BITS));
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
  const stretch = 31 - Math.clz32(magnitude);
  const step = (magnitude - 2 ** stretch) * 2 ** TIE_BITS + ((tieBreaker ^ sign) & (2 ** TIE_BITS - 1));
  const distance = (BigInt(stretch) << BigInt(STRETCH_BITS)) + BigInt(step * 2 ** (31 - stretch));
  return MIDDLE + (distance ^ BigInt(sign));
};

/**
 * Weights by the number of subjects missed, up to the one from which all are equal. Rounding up
 * keeps the ratio of two neighbouring weights within exp(epsilon).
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
 * Draws a threshold that selects about `wanted` subjects. `ascending` has the subjects' positions,
 * which are negative for those who take no part.
 */
const drawThreshold = (seed: Uint8Array, ascending: BigInt64Array, wanted: number, microEpsilon: bigint): bigint => {
  const subjects = ascending.length;
  const weights = weightsOf(`${microEpsilon}/${subjects}`);
  /** All thresholds above `edge(n + 1)` and up to `edge(n)` select the same n subjects. */
  const edge = (selected: number): bigint => {
    const position = selected <= 0 ? TOP : (ascending[subjects - selected] ?? 0n);
    return position < 0n ? 0n : position;
  };
  // Only the thresholds near the wanted number weigh more than the least, so only they are summed.
  const reach = weights.length - 1;
  const least = weights.at(-1)!;
  const extra = [0n];
  for (let miss = -reach; miss <= reach; miss++)
    extra.push(extra.at(-1)! + (edge(wanted + miss) - edge(wanted + miss + 1)) * (weights[Math.abs(miss)]! - least));
  /** The mass of the thresholds that select fewer subjects. */
  const massBelow = (selected: number): bigint =>
    (TOP - edge(selected)) * least + extra[Math.max(0, Math.min(selected - wanted + reach, extra.length - 1))]!;

  const draw = BigInt(`0x${Buffer.from(keyedBytes('SCS::threshold::v1|', seed, '', DRAW_BYTES)).toString('hex')}`);
  const drawn = (draw * massBelow(subjects + 1)) >> BigInt(DRAW_BITS);
  let chosen = 0;
  // The search always takes all its steps, so that its duration does not reveal the threshold (B4).
  for (let step = 2 ** (31 - Math.clz32(subjects + 1)); step >= 1; step /= 2)
    chosen += step * Number(massBelow(chosen + step) <= drawn);
  return edge(chosen);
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
  for (let i = 0; i < parts.length; i++)
    positions[i] = BigInt(2 * parts[i]! - 1) * positionOf(scores[i]!, tieBreakers[i]!);
  const wanted = Math.ceil((parts.reduce((sum, part) => sum + part, 0) * bestPerMillion) / 1_000_000);
  const threshold = drawThreshold(seed, positions.toSorted(), wanted, microEpsilon);
  return parts.map((_, i) => Number(positions[i]! >= threshold));
};
