/**
 * The chain's record of governance (rules G1, G2, X4). Each closed epoch has a leaf
 * `governance/<number>` with the versions in force after it. This mirrors `scs::governance`.
 */
import { bcs } from '@mysten/bcs';
import { Bytes32, U64 } from '../core/encoding/bcs.ts';

export interface GovernanceLeaf {
  /** Numbers start at 1, which is the leaf of epoch 0. */
  readonly number: bigint;
  /** The digest of the closed epoch's record. */
  readonly digest: string;
  /** The version in force after the epoch. It never decreases. */
  readonly policyVersion: bigint;
  /** The digest of that policy. One version always has the same digest. */
  readonly policy: string;
  readonly protocolVersion: bigint;
}

const Leaf = bcs.struct('GovernanceLeaf', {
  number: U64,
  digest: Bytes32,
  policyVersion: U64,
  policy: Bytes32,
  protocolVersion: U64,
});

export const governanceKey = (number: bigint): string => `governance/${number}`;
export const encodeGovernanceLeaf = (leaf: GovernanceLeaf): Uint8Array => Leaf.serialize(leaf).toBytes();
