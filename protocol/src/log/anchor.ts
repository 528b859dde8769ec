/**
 * The statements that masters sign for the register, which orders their log (rule N2). The register
 * takes one block for each height: the first that two masters have signed. Submitting a block to it
 * is called anchoring. This file mirrors `contracts/order/sources/order.move`.
 *
 * These signatures have other tags than the votes that decide a block, so a master may sign several
 * blocks at one height.
 */
import { concat, fromHex, utf8 } from '../core/encoding/bytes.ts';
import { sign, verifySignature } from '../core/keys.ts';
import { MASTERS, QUORUM } from '../core/certificate.ts';

/** Digests are 32 bytes in hex, and `register` is an address in long form. */
export interface AnchorStatement {
  readonly register: string;
  readonly genesis: string;
  readonly generation: bigint;
  readonly height: bigint;
  /** The digest of the previous block. It is empty in a `begin` statement. */
  readonly parent: string;
  readonly block: string;
  /** The chain time in seconds after which the register rejects it. It is 0 for `begin`. */
  readonly expires: bigint;
}
export interface AnchorSignature {
  readonly master: number;
  readonly signature: string;
}
/**
 * A `begin` statement marks the block at which a generation starts ordering. A generation is the
 * set of masters between two changes of their keys.
 */
export type AnchorKind = 'anchor' | 'begin';

const u64 = (value: bigint): Uint8Array => {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, value, true);
  return bytes;
};
/** Encodes a vector of fewer than 128 bytes in BCS. */
const encodeShortVector = (digits: string): Uint8Array => {
  const bytes = fromHex(digits);
  return concat(Uint8Array.of(bytes.length), bytes);
};

export const anchorMessage = (kind: AnchorKind, s: AnchorStatement): Uint8Array =>
  concat(
    utf8(`SCS::${kind}::v1`),
    fromHex(s.register.slice(2)),
    encodeShortVector(s.genesis),
    u64(s.generation),
    u64(s.height),
    encodeShortVector(s.parent),
    encodeShortVector(s.block),
    u64(s.expires),
  );

export const signAnchor = (
  seed: string,
  master: number,
  kind: AnchorKind,
  statement: AnchorStatement,
): AnchorSignature => ({
  master,
  signature: sign(seed, anchorMessage(kind, statement)),
});

export const verifyAnchorSignature = (
  keys: readonly string[],
  kind: AnchorKind,
  statement: AnchorStatement,
  { master, signature }: AnchorSignature,
): boolean => {
  const key = keys[master];
  return key !== undefined && verifySignature(key, anchorMessage(kind, statement), signature);
};

/**
 * Checks that at least two masters signed, in ascending order and each once, as the register
 * requires.
 */
export const isAnchored = (
  keys: readonly string[],
  kind: AnchorKind,
  statement: AnchorStatement,
  signatures: readonly AnchorSignature[],
): boolean =>
  signatures.length >= QUORUM &&
  signatures.length <= MASTERS &&
  signatures.every(
    (signed, i) =>
      (i === 0 || signed.master > signatures[i - 1]!.master) && verifyAnchorSignature(keys, kind, statement, signed),
  );
