/**
 * A faster form of the discrete Gaussian in `gaussian.ts`, for long vectors (rules B6, B7; ADR
 * 0011). It uses the same thresholds, but generates only the first 32 bits of each draw. These
 * decide the comparison unless they equal the threshold's, and only then are the other bits drawn.
 */
import { digitThresholds } from './laplace.ts';
import { checkKey, DRAW_BITS, DRAW_BYTES, keyedByteStream, memoizeByName, keyedBytes } from './keyed-random.ts';
import { acceptanceThresholds, candidateFrom, candidatesFor, rejectionParameters, type Variance } from './gaussian.ts';

const HEAD_BYTES = 4;
const CANDIDATES_PER_BATCH = 64;

/** The first 32 bits of each threshold. */
const headsOf = (thresholds: readonly bigint[]): Uint32Array =>
  Uint32Array.from(thresholds, (of) => Number(of >> BigInt(DRAW_BITS - 32)));

/** Returns a sampler of candidates for a variance written as `numerator/denominator`. */
export const fastCandidates = memoizeByName((name) => {
  const [numerator, denominator] = name.split('/').map(BigInt);
  const variance = { numerator: numerator!, denominator: denominator! };
  const { scale, factor, offset, divisor } = rejectionParameters(variance);
  const digits = headsOf(digitThresholds(scale));
  const acceptance = headsOf(acceptanceThresholds(divisor));
  const draws = 2 * digits.length + acceptance.length;
  // `below` sets this to 1 when a draw's head equals a threshold's, and so decides nothing.
  let tied = 0;

  /** Returns a bit for each of up to 48 thresholds, set where the draw is below it. */
  const below = (heads: DataView, at: number, thresholds: Uint32Array): number => {
    let bits = 0;
    let equal = 0;
    for (let i = thresholds.length - 1; i >= 0; i--) {
      const head = heads.getUint32(at + HEAD_BYTES * i);
      bits = 2 * bits + Number(head < thresholds[i]!);
      equal |= Number(head === thresholds[i]!);
    }
    tied |= equal;
    return bits;
  };
  // A double holds 48 bits exactly, so the thresholds are compared in groups of that size.
  const words = Array.from({ length: Math.ceil(acceptance.length / 48) }, (_, i) =>
    acceptance.subarray(48 * i, 48 * (i + 1)),
  );

  /**
   * Equals `candidateFrom` on draws whose first 32 bits are the heads at `at`, and whose other bits
   * come from `rest`.
   */
  const candidate = (heads: DataView, at: number, rest: (bytes: number) => Uint8Array): bigint | undefined => {
    tied = 0;
    const value = below(heads, at, digits) - below(heads, at + HEAD_BYTES * digits.length, digits);
    let passed = 0n;
    for (let i = words.length - 1; i >= 0; i--)
      passed = (passed << 48n) | BigInt(below(heads, at + HEAD_BYTES * (2 * digits.length + 48 * i), words[i]!));
    const distance = BigInt(Math.abs(value)) * factor - offset;
    // The candidate is accepted if every set bit of the exponent has passed its comparison.
    if (tied === 0) return ((distance * distance) | passed) === passed ? BigInt(value) : undefined;
    const whole = rest(draws * DRAW_BYTES);
    const view = new DataView(whole.buffer, whole.byteOffset);
    for (let i = 0; i < draws; i++) view.setUint32(i * DRAW_BYTES, heads.getUint32(at + i * HEAD_BYTES));
    return candidateFrom(whole, variance);
  };
  return { draws, candidate };
});

/** Has the same distribution as `discreteGaussian`, but gives other integers for the same key. */
export const fastGaussian = (seed: Uint8Array, index: number, length: number, variance: Variance): bigint[] => {
  checkKey(seed, index);
  const name = `${variance.numerator}/${variance.denominator}`;
  const { draws, candidate } = fastCandidates(name);
  const place = `|${index}|${length}|${name}`;
  const next = keyedByteStream('SCS::gaussian::v2|', seed, place, CANDIDATES_PER_BATCH * draws * HEAD_BYTES);
  const drawn: bigint[] = [];
  for (let first = 0; first < candidatesFor(length); first += CANDIDATES_PER_BATCH) {
    const stream = next();
    const heads = new DataView(stream.buffer, stream.byteOffset);
    for (let i = 0; i < CANDIDATES_PER_BATCH; i++) {
      const value = candidate(heads, i * draws * HEAD_BYTES, (bytes) =>
        keyedBytes('SCS::gaussian::v2-rest|', seed, `${place}|${first + i}`, bytes),
      );
      if (value !== undefined) drawn.push(value);
    }
    stream.fill(0);
  }
  if (drawn.length < length) throw new Error('the candidates ran out');
  return drawn.slice(0, length);
};
