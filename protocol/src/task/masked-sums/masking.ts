/**
 * Masks a slice's output before the aggregator sees it (rule M3; docs/design/lifecycle.md, "Secure aggregation"). The
 * scheme follows Bonawitz et al., "Practical Secure Aggregation" (CCS 2017), with commitments added.
 *
 *   pair masks   one with each other member; one of the two adds it and the other subtracts it
 *   own mask     used while the set may still lose members; a majority of them can remove it
 *
 * A set is the group of enclaves, its members, that mask their outputs together. A set is closed
 * once the aggregator holds all outputs. It is itemized if an earlier set's masks did not cancel:
 * its members then commit to each pair mask, so that the aggregator can find who disagrees.
 */
import * as z from 'zod';
import { fromHex, hex, utf8 } from '../../core/encoding/bytes.ts';
import { digest, taggedHash } from '../../core/encoding/hash.ts';
import { Hex32 } from '../../core/schemas.ts';
import { keyedBytes } from '../../privacy/keyed-random.ts';
import { commitTo, negateBlinded, addBlinded, zeros, type BlindedVector } from './curve.ts';
import { drawScalar, packIntegers, scalarBytes, scalarHex, unpackIntegers } from './scalars.ts';
import { dealShares } from './shares.ts';

/** A masked number is written in two 64-bit words. */
export const NUMBER_WORDS = 2;
export const NUMBER_BYTES = 8 * NUMBER_WORDS;
/**
 * Masks are integers of this many bits, so that the sum of a thousand fits in 128 bits. A masked
 * number of b bits can be distinguished from the bare mask with probability 2^(b - 116).
 */
const MASK_BITS = 116n;
export const MAX_MEMBERS = 1000;

/** Lists have one entry for each member, in the order of the set. All fields have fixed widths. */
export const Masked = z.strictObject({
  /** The output with all its masks, at 16 bytes per number. */
  numbers: z.string().regex(/^[0-9a-f]+$/),
  blinding: Hex32,
  /** The commitment to the sum of the pair masks. */
  masks: Hex32,
  /** The commitments to the individual pair masks, if the set is itemized. */
  pairs: z.array(Hex32).max(MAX_MEMBERS).exactOptional(),
  /**
   * The own mask's commitment, and the shares of its seed. Each share is encrypted with a key that
   * its holder can reveal.
   */
  own: z
    .strictObject({
      commitment: Hex32,
      shares: z.array(z.strictObject({ locked: Hex32, digest: Hex32 })).max(MAX_MEMBERS),
    })
    .exactOptional(),
});
export type Masked = z.infer<typeof Masked>;

/** One member's view of a set. */
export interface MaskSetMember {
  /** The digest of the set. No two sets share a mask. */
  readonly set: string;
  readonly index: number;
  /** The secret shared with each member. The entry at its own index is known to nobody else. */
  readonly secrets: readonly Uint8Array[];
}
/** The extras that a set requires of its members, in addition to the pair masks. */
export interface MaskTerms {
  readonly own: boolean;
  readonly itemized: boolean;
}

const maskFrom = (seed: Uint8Array, length: number): BlindedVector => {
  const random = unpackIntegers(keyedBytes('SCS::mask', seed, '', NUMBER_BYTES * length), NUMBER_WORDS);
  const spareBits = BigInt(8 * NUMBER_BYTES) - MASK_BITS;
  return { numbers: random.map((n) => n >> spareBits), blinding: drawScalar('blinding of a mask', seed) };
};
export const ownMask = (secret: bigint, length: number): BlindedVector => maskFrom(scalarBytes(secret), length);
export const shareDigest = (share: bigint): string => digest('share', scalarBytes(share));

/**
 * Returns the seed of the mask between this member and another. The seed includes both indices,
 * because a compromised enclave can present another's key as its own. Without the indices, a member
 * whose index lies between those two would add and subtract the same mask.
 */
const seedWith = ({ set, index, secrets }: MaskSetMember, other: number): Uint8Array =>
  taggedHash('SCS::pair', fromHex(set), secrets[other]!, utf8(`${Math.min(index, other)} ${Math.max(index, other)}`));

const pairMask = (member: MaskSetMember, other: number, length: number): BlindedVector => {
  if (other === member.index) return zeros(length);
  const pair = maskFrom(seedWith(member, other), length);
  return member.index < other ? pair : negateBlinded(pair);
};

const shareKey = (seed: Uint8Array, dealer: number): bigint => drawScalar(`key to the share from ${dealer}`, seed);
/**
 * Returns the keys to this member's share of each own mask. A member sends them only for a closed
 * set.
 */
export const shareKeys = (member: MaskSetMember): string[] =>
  member.secrets.map((_, dealer) => scalarHex(shareKey(seedWith(member, dealer), dealer)));

const encodeBlinded = ({ numbers, blinding }: BlindedVector): Pick<Masked, 'numbers' | 'blinding'> => ({
  numbers: hex(packIntegers(numbers, NUMBER_WORDS)),
  blinding: scalarHex(blinding),
});

/** Draws the member's own mask, and locks a share of its seed for each member. */
const dealOwnMask = (
  member: MaskSetMember,
  length: number,
): { mask: BlindedVector; own: NonNullable<Masked['own']> } => {
  const dealt = dealShares(seedWith(member, member.index), member.secrets.length);
  const mask = ownMask(dealt.secret, length);
  const shares = dealt.shares.map((share, holder) => ({
    locked: scalarHex(share + shareKey(seedWith(member, holder), member.index)),
    digest: shareDigest(share),
  }));
  return { mask, own: { commitment: commitTo(mask), shares } };
};

/**
 * Adds the member's masks to its output. The result is deterministic for a given member and set.
 */
export const maskOutput = (output: BlindedVector, member: MaskSetMember, terms: MaskTerms): Masked => {
  const { length } = output.numbers;
  const partners = [...member.secrets.keys()];
  let pairMasks = zeros(length);
  for (const other of partners) pairMasks = addBlinded(pairMasks, pairMask(member, other, length));
  const commitments: Pick<Masked, 'masks' | 'pairs'> = { masks: commitTo(pairMasks) };
  if (terms.itemized) commitments.pairs = partners.map((other) => commitTo(pairMask(member, other, length)));

  const withPairMasks = addBlinded(output, pairMasks);
  if (!terms.own) return { ...encodeBlinded(withPairMasks), ...commitments };
  const { mask, own } = dealOwnMask(member, length);
  return { ...encodeBlinded(addBlinded(withPairMasks, mask)), ...commitments, own };
};
