/**
 * Generates keyed uniform draws and compares them with thresholds (rules B6, B7). All bytes are
 * generated at once, and their number depends only on the public scale.
 */
import { createCipheriv, createHash } from 'node:crypto';
import { concat, utf8 } from '../core/encoding/bytes.ts';
import { PRECISION, type Interval } from './interval-arithmetic.ts';

/** The number of bits in a uniform draw and in a threshold. */
export const DRAW_BITS = 384;
export const DRAW_BYTES = DRAW_BITS / 8;
const SHIFT = PRECISION - BigInt(DRAW_BITS);

/**
 * Converts a probability to a threshold scaled by 2^384, with an error below 2^-383. The event
 * occurs if a draw is below the threshold. Throws RangeError if the interval is too wide for that
 * accuracy.
 */
export const thresholdOf = ({ low, high }: Interval): bigint => {
  if (high - low > 1n << (SHIFT - 1n)) throw new RangeError('the enclosure of a threshold is too wide');
  return low < 0n ? 0n : low >> SHIFT;
};
export const thresholdBytes = (threshold: bigint): Uint8Array =>
  Uint8Array.from(Buffer.from(threshold.toString(16).padStart(2 * DRAW_BYTES, '0'), 'hex'));

/**
 * Returns 1 if the big-endian draw is below the threshold, and otherwise 0. It takes the final
 * borrow of a subtraction over all bytes, so its time is constant.
 */
export const isBelow = (stream: Uint8Array, offset: number, threshold: Uint8Array): number => {
  let borrow = 0;
  for (let i = DRAW_BYTES - 1; i >= 0; i--) borrow = (stream[offset + i]! - threshold[i]! - borrow) >>> 31;
  return borrow;
};

/**
 * Returns SHAKE256(tag || seed || context). The mechanism, the index and the public parameters
 * determine `tag` and `context`.
 */
export const keyedBytes = (tag: string, seed: Uint8Array, context: string, length: number): Uint8Array =>
  createHash('shake256', { outputLength: length })
    .update(concat(utf8(tag), seed, utf8(context)))
    .digest();

/** Gives the next `length` bytes of AES-256-CTR, under a key that `keyedBytes` derives. */
export const keyedByteStream = (tag: string, seed: Uint8Array, context: string, length: number): (() => Uint8Array) => {
  const cipher = createCipheriv('aes-256-ctr', keyedBytes(tag, seed, context, 32), new Uint8Array(16));
  const zeros = new Uint8Array(length);
  return () => cipher.update(zeros);
};

/** Throws RangeError on an invalid seed or index. */
export const checkKey = (seed: Uint8Array, index: number): void => {
  if (seed.length !== 32) throw new RangeError('the noise seed must have 32 bytes');
  if (!Number.isSafeInteger(index) || index < 0) throw new RangeError('the index must be a non-negative integer');
};

const MAX_TABLES = 64;
/** Caches threshold tables by their public parameters. Only a few are in use at a time. */
export const memoizeByName = <T>(make: (name: string) => T): ((name: string) => T) => {
  const known = new Map<string, T>();
  return (name) => {
    const found = known.get(name);
    if (found !== undefined) return found;
    const made = make(name);
    if (known.size >= MAX_TABLES) known.clear();
    known.set(name, made);
    return made;
  };
};
