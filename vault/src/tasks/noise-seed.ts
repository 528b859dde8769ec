/**
 * Derives noise from the Vault's noise key, the envelope, the slice, the snapshot and the list of
 * eligible subjects. A replay produces the same bytes, and two outputs that differ by a subject who
 * revoked share no noise (rule B6).
 */
import { concat, fromHex, hex, taggedHash, utf8 } from '@scs/protocol/core';
import type { TaskSpec } from '@scs/protocol/resources';

export interface NoiseSeedInput {
  /** Hex digests. */
  readonly envelope: string;
  readonly snapshotCommitment: string;
  /**
   * The digest of the eligible subjects. It is undefined for a stored reservation of release 3 or earlier, whose
   * snapshot itself depends on the eligible subjects.
   */
  readonly list: string | undefined;
  readonly vault: string;
}
/** The seed of a stored reservation without `list` includes round 0. Another seed would give its task new noise. */
const FIRST_ROUND = new Uint8Array(4);
/**
 * Returns 32 bytes in hex. The name comes after all fixed-length parts, so the encoding is
 * unambiguous.
 */
export const noiseSeed = (noiseKey: string, { envelope, snapshotCommitment, list, vault }: NoiseSeedInput): string => {
  const common = concat(fromHex(noiseKey), fromHex(envelope), fromHex(snapshotCommitment));
  return hex(
    list === undefined
      ? taggedHash('SCS::noise-seed', common, FIRST_ROUND, utf8(vault))
      : taggedHash('SCS::noise-seed-of-list', common, fromHex(list), utf8(vault)),
  );
};

/**
 * Derives the key that seals a training's model for this Vault (I2). All rounds under one signature
 * share the key.
 */
export const modelKeyOf = (
  noiseKey: string,
  { round, authorization }: TaskSpec,
): { readonly modelKey: string } | undefined =>
  round &&
  authorization && { modelKey: hex(taggedHash('SCS::model-key', fromHex(noiseKey), fromHex(authorization.signature))) };
