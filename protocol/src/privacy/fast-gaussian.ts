/**
 * A faster form of the discrete Gaussian in `gaussian.ts`, for long vectors (rules B6, B7). It uses the same
 * thresholds, but generates only the first 32 bits of each draw. These decide the comparison unless they equal the
 * threshold's, and only then are the other bits drawn.
 *
 * The method is rejection sampling. A draw is a uniform integer of 384 bits, and gives a biased
 * bit: 1 if it is below its threshold. These bits form a discrete Laplace candidate y. The
 * candidate is accepted with probability exp(-n / divisor), where n = (|y| factor - offset)^2, by
 * one more biased bit for each binary digit of n.
 */
import { digitThresholds } from './laplace.ts';
import { checkKey, DRAW_BITS, DRAW_BYTES, keyedByteStream, memoizeByName, keyedBytes } from './keyed-random.ts';
import { acceptanceThresholds, candidateFrom, candidatesFor, rejectionParameters, type Variance } from './gaussian.ts';

/** The head of a draw or a threshold is its first 32 bits. */
const HEAD_BYTES = 4;
const CANDIDATES_PER_BATCH = 64;
/** A double holds 48 bits exactly, so the thresholds are compared in groups of that size. */
const GROUP_SIZE = 48;
const GROUP_SHIFT = BigInt(GROUP_SIZE);

const headsOf = (thresholds: readonly bigint[]): Uint32Array =>
  Uint32Array.from(thresholds, (threshold) => Number(threshold >> BigInt(DRAW_BITS - 8 * HEAD_BYTES)));

const inGroups = (thresholds: Uint32Array): Uint32Array[] =>
  Array.from({ length: Math.ceil(thresholds.length / GROUP_SIZE) }, (_, i) =>
    thresholds.subarray(GROUP_SIZE * i, GROUP_SIZE * (i + 1)),
  );

/**
 * Samples the candidates of one variance. A candidate's draws are, in order: the digits of a
 * geometric number, the digits of a second one that is subtracted, and the acceptance test.
 */
class CandidateSampler {
  /** The number of draws for one candidate. */
  readonly draws: number;
  readonly #variance: Variance;
  readonly #factor: bigint;
  readonly #offset: bigint;
  readonly #digitHeads: Uint32Array;
  readonly #acceptanceGroups: readonly Uint32Array[];
  /** Becomes 1 if a head equals its threshold's head, so that the candidate needs whole draws. */
  #tied = 0;

  constructor(variance: Variance) {
    const { scale, factor, offset, divisor } = rejectionParameters(variance);
    this.#variance = variance;
    this.#factor = factor;
    this.#offset = offset;
    this.#digitHeads = headsOf(digitThresholds(scale));
    const acceptanceHeads = headsOf(acceptanceThresholds(divisor));
    this.#acceptanceGroups = inGroups(acceptanceHeads);
    this.draws = 2 * this.#digitHeads.length + acceptanceHeads.length;
  }

  /**
   * Equals `candidateFrom` on draws whose first 32 bits are the heads at `at`, and whose other bits
   * come from `rest`.
   */
  readonly candidate = (heads: DataView, at: number, rest: (bytes: number) => Uint8Array): bigint | undefined => {
    this.#tied = 0;
    const digits = this.#digitHeads;
    const groups = this.#acceptanceGroups;
    const secondAt = at + HEAD_BYTES * digits.length;
    const acceptanceAt = secondAt + HEAD_BYTES * digits.length;
    const value = this.#bitsBelow(heads, at, digits) - this.#bitsBelow(heads, secondAt, digits);
    let passed = 0n;
    for (let i = groups.length - 1; i >= 0; i--) {
      const bits = this.#bitsBelow(heads, acceptanceAt + HEAD_BYTES * GROUP_SIZE * i, groups[i]!);
      passed = (passed << GROUP_SHIFT) | BigInt(bits);
    }
    const distance = BigInt(Math.abs(value)) * this.#factor - this.#offset;
    if (this.#tied !== 0) return this.#breakTie(heads, at, rest(this.draws * DRAW_BYTES));
    // The candidate is accepted if every set bit of the exponent has passed its comparison.
    const exponent = distance * distance;
    return (exponent | passed) === passed ? BigInt(value) : undefined;
  };

  /** Returns a bit for each of up to 48 thresholds, set where the draw is below it. Notes ties. */
  #bitsBelow(heads: DataView, at: number, thresholds: Uint32Array): number {
    let bits = 0;
    let equal = 0;
    for (let i = thresholds.length - 1; i >= 0; i--) {
      const head = heads.getUint32(at + HEAD_BYTES * i);
      bits = 2 * bits + Number(head < thresholds[i]!);
      equal |= Number(head === thresholds[i]!);
    }
    this.#tied |= equal;
    return bits;
  }

  /** Writes each head over the start of a whole draw, and compares those in full. */
  #breakTie(heads: DataView, at: number, wholeDraws: Uint8Array): bigint | undefined {
    const view = new DataView(wholeDraws.buffer, wholeDraws.byteOffset);
    for (let i = 0; i < this.draws; i++) view.setUint32(i * DRAW_BYTES, heads.getUint32(at + i * HEAD_BYTES));
    return candidateFrom(wholeDraws, this.#variance);
  }
}

/** Returns a sampler of candidates for a variance written as `numerator/denominator`. */
export const fastCandidates = memoizeByName((name): CandidateSampler => {
  const [numerator, denominator] = name.split('/').map(BigInt);
  return new CandidateSampler({ numerator: numerator!, denominator: denominator! });
});

/** Has the same distribution as `discreteGaussian`, but gives other integers for the same key. */
export const fastGaussian = (seed: Uint8Array, index: number, length: number, variance: Variance): bigint[] => {
  checkKey(seed, index);
  const name = `${variance.numerator}/${variance.denominator}`;
  const { draws, candidate } = fastCandidates(name);
  const context = `|${index}|${length}|${name}`;
  const nextBatch = keyedByteStream('SCS::gaussian::v2|', seed, context, CANDIDATES_PER_BATCH * draws * HEAD_BYTES);
  const drawn: bigint[] = [];
  for (let first = 0; first < candidatesFor(length); first += CANDIDATES_PER_BATCH) {
    const stream = nextBatch();
    const heads = new DataView(stream.buffer, stream.byteOffset);
    for (let i = 0; i < CANDIDATES_PER_BATCH; i++) {
      const value = candidate(heads, i * draws * HEAD_BYTES, (bytes) =>
        keyedBytes('SCS::gaussian::v2-rest|', seed, `${context}|${first + i}`, bytes),
      );
      if (value !== undefined) drawn.push(value);
    }
    stream.fill(0);
  }
  if (drawn.length < length) throw new Error('the candidates ran out');
  return drawn.slice(0, length);
};
