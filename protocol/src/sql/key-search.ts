/**
 * The sums that find the common values of a free text (ADR 0115). Each of a person's distinct
 * texts adds the same amount to a run of numbers: plus for a bit that is set, and minus for one
 * that is not. The run has the norm 1, and the person's vector is then bounded like any other.
 *
 *   sketch     the run is the bucket `fingerprint % buckets`, and has the fingerprint's bits
 *   spelling   each listed fingerprint has a run, with the bits of the text's bytes
 *
 * Bits stand with the highest first.
 */
import { md5Prefix } from '../core/encoding/hash.ts';
import type { Contribution, Statement } from './plan.ts';

export type KeyBits = Extract<Contribution, { fn: 'sketch' | 'spelling' }>;

export const FINGERPRINT_BYTES = 5;

export const isKeyBits = (of: Contribution): of is KeyBits => of.fn === 'sketch' || of.fn === 'spelling';

export const searchesKeys = (statement: Statement): boolean =>
  statement.kind === 'sums' && statement.sums.some(({ of }) => isKeyBits(of));

/**
 * A text's fingerprint: four bytes of a digest, and one with the length. The digest masks the
 * length, so that texts of one length agree in no bit. MD5 only guards against noise here, and
 * privacy does not rest on it.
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
