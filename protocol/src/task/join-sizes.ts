/**
 * The public sizes of a Vault's rows in a join (docs/design/joins.md, "The oblivious joiner"). The joiner's accesses,
 * time and messages follow from these and from the plan.
 */
import { integerSqrt } from '../privacy/gaussian.ts';
import { MAX_JOIN_BLOB_BYTES, MAX_JOIN_CHUNKS } from './join.ts';

/** A row is an identifier's digest or its pseudonym, and then a double for each field. */
export const JOIN_KEY_BYTES = 16;
export const joinRowBytes = (fields: number): number => JOIN_KEY_BYTES + Float64Array.BYTES_PER_ELEMENT * fields;

/** Each sealed part ends with the tag of AES-GCM. */
export const JOIN_TAG_BYTES = 16;
export const MASTERS_PART_BYTES = MAX_JOIN_BLOB_BYTES - JOIN_TAG_BYTES;
export const BUCKET_PART_BYTES = 4 * 1024 * 1024;
/** A slice holds all its rows in memory. */
export const MAX_JOIN_SIDE_BYTES = 1024 ** 3;
export const MAX_BUCKET_PARTS = MAX_JOIN_SIDE_BYTES / BUCKET_PART_BYTES;

const SMALLEST_CLASS = 1024;
/** Rounds a number of eligible subjects up. From 8,192 on, that adds an eighth at most. */
export const joinSizeClass = (subjects: number): number => {
  let step = SMALLEST_CLASS;
  while (step * 16 <= subjects) step *= 2;
  return Math.max(1, Math.ceil(subjects / step)) * step;
};

/** Smaller ranges would need more padding, and larger ones would not fit a processor's cache. */
const ROWS_PER_RANGE = 8192;
/** All Vaults cut the pseudonyms into so many equal ranges. It is a power of two. */
export const pseudonymRanges = (subjectsOfLargestBand: number): number => {
  let ranges = 1;
  while (ranges * ROWS_PER_RANGE < subjectsOfLargestBand) ranges *= 2;
  return ranges;
};

export interface JoinSideSize {
  readonly sizeClass: number;
  readonly ranges: number;
  readonly fields: number;
}

/**
 * The rows to which each range is padded. Pseudonyms fall into ranges at random, so by Bernstein's
 * inequality a range has more with a probability below e^-42, which is 2^-60.
 */
export const rangeCapacity = ({ sizeClass, ranges }: Omit<JoinSideSize, 'fields'>): number => {
  const mean = Math.ceil(sizeClass / ranges);
  // Bernstein's bound for t rows above the mean is exp(-t^2 / (2 (mean + t / 3))). It equals e^-42
  // at t = 14 + sqrt(196 + 84 mean). Adding 15 makes up for the root being rounded down.
  return Math.min(sizeClass, mean + 15 + Number(integerSqrt(BigInt(196 + 84 * mean))));
};

export const joinSideBytes = (size: JoinSideSize): number =>
  size.ranges * rangeCapacity(size) * joinRowBytes(size.fields);

/**
 * Whether a side is small enough for the masters to relay. A larger one needs its Vault's bucket.
 */
export const passesThroughMasters = (size: JoinSideSize): boolean =>
  joinSideBytes(size) <= MAX_JOIN_CHUNKS * MASTERS_PART_BYTES;
