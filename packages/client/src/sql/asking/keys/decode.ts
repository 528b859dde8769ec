/**
 * Reads fingerprints and texts from the noised sums of their bits (docs/design/plans.md, "Free text"). Each person adds
 * to the sum of a set bit, and subtracts from that of a clear one. So the signs of the sums spell the commonest value:
 * 41, -38, 2, 40 reads 1011, and its third bit is weak.
 *
 * A fingerprint is a short hash of a text that also gives its length. A sketch spreads the texts
 * over buckets by their fingerprints, and adds up the fingerprints' bits in each bucket.
 */
import { isUtf8 } from 'node:buffer';
import {
  FINGERPRINT_BYTES,
  fingerprintOf,
  lengthInFingerprint,
  MAX_TEXT_CHARACTERS,
  type Estimate,
} from '@scs/protocol/sql';

const BITS = 8 * FINGERPRINT_BYTES;
/** A fingerprint is taken if each of its bits stands out by so many deviations on average. */
const LEAST_STRENGTH = 1.5;
/** This many of the weakest bits are also tried flipped, in every combination. */
const DOUBTED = { fingerprint: 3, text: 8 };
const MAX_PASSES = 12;

/** Bits are counted from the highest bit of the first byte. */
const HIGHEST_BIT = 0b1000_0000;

const flip = (bytes: Buffer, bit: number): void => {
  bytes[bit >> 3]! ^= HIGHEST_BIT >> (bit & 7);
};

/** The bytes that the numbers' signs spell, then those with some of the weakest bits flipped. */
function* readings(numbers: readonly number[], doubted: number): Generator<Buffer, void> {
  const likeliest = Buffer.alloc(numbers.length / 8);
  for (const [bit, number] of numbers.entries()) if (number > 0) flip(likeliest, bit);
  const weakest = [...numbers.keys()]
    .toSorted((a, b) => Math.abs(numbers[a]!) - Math.abs(numbers[b]!))
    .slice(0, doubted);
  for (let flipMask = 0; flipMask < 2 ** weakest.length; flipMask++) {
    const bytes = Buffer.from(likeliest);
    for (const [i, bit] of weakest.entries()) if (flipMask & (1 << i)) flip(bytes, bit);
    yield bytes;
  }
}

/** Gives 1 for each set bit and -1 for each clear one, with a byte's highest bit first. */
const signsOf = (bytes: Uint8Array): number[] =>
  [...bytes].flatMap((byte) => Array.from({ length: 8 }, (_, bit) => (byte & (HIGHEST_BIT >> bit) ? 1 : -1)));

/** The amount that a text with these signs adds to each number. */
const amountIn = (numbers: readonly number[], signs: readonly number[]): number =>
  signs.reduce((sum, sign, bit) => sum + sign * numbers[bit]!, 0) / signs.length;

interface Candidate {
  readonly signs: readonly number[];
  /** Its bucket in each sketch. */
  readonly buckets: readonly number[][];
  amount: number;
}

/** Subtracts the candidate's remaining amount from its buckets, and adds that to `amount`. */
const takeOut = (candidate: Candidate): void => {
  const { signs, buckets } = candidate;
  const left = buckets.reduce((sum, bucket) => sum + amountIn(bucket, signs), 0) / buckets.length;
  for (const bucket of buckets) for (const [bit, sign] of signs.entries()) bucket[bit]! -= sign * left;
  candidate.amount += left;
};

/** A sketch's buckets, each with one number for each bit of a fingerprint. */
type Sketch = readonly number[][];

const bucketsOf = ({ values }: Estimate): Sketch =>
  Array.from({ length: values.length / BITS }, (_, i) => values.slice(i * BITS, (i + 1) * BITS).map(Number));

interface Decoding {
  readonly sketches: readonly Sketch[];
  readonly leastAmount: number;
  /** The fingerprints that are taken out so far. */
  readonly candidates: Map<number, Candidate>;
}

/** Takes out the first new reading that belongs in this bucket, and that all sketches confirm. */
const decodeBucket = (bucket: number[], { sketches, leastAmount, candidates }: Decoding): void => {
  for (const bytes of readings(bucket, DOUBTED.fingerprint)) {
    const fingerprint = bytes.readUIntBE(0, FINGERPRINT_BYTES);
    const buckets = sketches.map((sketch) => sketch[fingerprint % sketch.length]!);
    if (!buckets.includes(bucket) || candidates.has(fingerprint)) continue;
    const signs = signsOf(bytes);
    const amount = amountIn(bucket, signs);
    if (amount < leastAmount) continue;
    const isUnconfirmed = buckets.some((other) => amountIn(other, signs) < amount / 2);
    if (isUnconfirmed) continue;
    const candidate = { signs, buckets, amount: 0 };
    candidates.set(fingerprint, candidate);
    takeOut(candidate);
    return;
  }
};

const REMEASUREMENTS = 2;

/**
 * The fingerprints of the common texts, with the commonest first. A bucket spells the fingerprint
 * of its commonest text. Taking that out of both sketches lays the next ones bare, also where two
 * equally common texts share a bucket. Texts of fewer than `threshold` people are left out.
 */
export const commonFingerprints = (estimates: readonly Estimate[], threshold: number): number[] => {
  const sketches = estimates.map(bucketsOf);
  // A person's norm of 1 is spread over all bits.
  const amountAtThreshold = threshold / Math.sqrt(BITS);
  const leastAmount = Math.max(amountAtThreshold, ...estimates.map(({ deviation }) => LEAST_STRENGTH * deviation));
  const candidates = new Map<number, Candidate>();
  const decoding = { sketches, leastAmount, candidates };
  for (let pass = 0; pass < MAX_PASSES; pass++) {
    const foundBefore = candidates.size;
    for (const bucket of sketches.flat()) decodeBucket(bucket, decoding);
    // An amount was measured beside texts that are out by now, so it is measured again.
    for (let round = 0; round < REMEASUREMENTS; round++) {
      for (const candidate of candidates.values()) takeOut(candidate);
    }
    if (candidates.size === foundBefore) break;
  }
  return [...candidates]
    .filter(([, { amount }]) => amount >= leastAmount)
    .toSorted(([, a], [, b]) => b.amount - a.amount)
    .map(([fingerprint]) => fingerprint);
};

/** Whether the bytes are a text that both a plan's constants and PostgreSQL can hold. */
const isUsable = (bytes: Buffer): boolean =>
  isUtf8(bytes) && !bytes.includes(0) && bytes.toString().length <= MAX_TEXT_CHARACTERS;

/**
 * The texts that have these fingerprints, with the commonest first. A reading counts only if it has
 * its fingerprint, so noise makes up a text about once in 2^24 fingerprints.
 */
export const spelledTexts = (fingerprints: readonly number[], { values }: Estimate): string[] => {
  if (values.includes(null)) return [];
  const unread = values.map(Number);
  const spelled = fingerprints.flatMap((fingerprint) => {
    const numbers = unread.splice(0, 8 * lengthInFingerprint(fingerprint));
    const bytes = readings(numbers, DOUBTED.text).find((reading) => fingerprintOf(reading) === fingerprint);
    if (!bytes || !isUsable(bytes)) return [];
    // The empty text has no bits, so its amount is NaN.
    const people = amountIn(numbers, signsOf(bytes)) * Math.sqrt(numbers.length) || 0;
    return [{ text: bytes.toString(), people }];
  });
  return spelled.toSorted((a, b) => b.people - a.people).map(({ text }) => text);
};
