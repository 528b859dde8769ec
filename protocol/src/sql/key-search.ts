/**
 * The sums that find the common values of a free text (docs/design/plans.md, "Free text").
 *
 * The output consists of runs, each with one number per bit, highest bit first. Each of a person's
 * distinct texts adds the same amount to all numbers of one run: plus for a bit that is set, and
 * minus for a bit that is not. Summed over people, the signs thus show the bits of a common text.
 * One text's contribution has the norm 1, and the person's vector is then bounded like any other.
 *
 *   sketch     finds common fingerprints: a text adds its fingerprint's bits to the run with the
 *              index `fingerprint % buckets`
 *   spelling   finds their texts: a text with a listed fingerprint adds the bits of its bytes to
 *              that fingerprint's run
 */
import { md5Prefix } from '../core/encoding/hash.ts';
import type { Contribution, Statement } from './plan.ts';

export type KeyBits = Extract<Contribution, { fn: 'sketch' | 'spelling' }>;

export const FINGERPRINT_BYTES = 5;

export const isKeyBits = (of: Contribution): of is KeyBits => of.fn === 'sketch' || of.fn === 'spelling';

export const searchesKeys = (statement: Statement): boolean =>
  statement.kind === 'sums' && statement.sums.some(({ of }) => isKeyBits(of));

/**
 * Returns a text's fingerprint: four bytes of a digest, and one byte with the length. The length is
 * XORed with the digest's last byte, so that equal lengths do not give equal bits. MD5 only guards
 * against noise here, and privacy does not rest on it.
 */
export const fingerprintOf = (bytes: Uint8Array): number => {
  const digest = md5Prefix(bytes);
  return 256 * digest + (Math.min(255, bytes.length) ^ (digest % 256));
};

export const lengthInFingerprint = (fingerprint: number): number =>
  (fingerprint % 256) ^ (Math.floor(fingerprint / 256) % 256);

/** The length of each run, in bytes. */
export const runsOf = (of: KeyBits): readonly number[] =>
  of.fn === 'sketch'
    ? Array.from({ length: of.buckets }, () => FINGERPRINT_BYTES)
    : of.fingerprints.map(lengthInFingerprint);

export const bitCount = (of: KeyBits): number => 8 * runsOf(of).reduce((sum, bytes) => sum + bytes, 0);
