/**
 * The claim that two of three offline recovery keys sign to replace a lost committee (rules N9,
 * P5). The chain then waits for a delay, in which anyone may present a certificate of a greater
 * height. This mirrors `scs::recovery`.
 */
import { bcs } from '@mysten/bcs';
import { Bytes32, U64 } from '../core/encoding/bcs.ts';
import { concat, utf8 } from '../core/encoding/bytes.ts';

export interface RecoveryClaim {
  /** The digest of the genesis. */
  readonly genesis: string;
  /** The claim's number on the chain, from 1. `recovery::pending` returns the last one. */
  readonly round: bigint;
  /** The generation that it appoints, which is the current one plus one. */
  readonly generation: bigint;
  /**
   * The last decided height that the key holders know, and its state root. The new committee starts
   * from there.
   */
  readonly height: bigint;
  readonly stateRoot: string;
  /** The public keys of the three masters. */
  readonly keys: readonly string[];
}

const Claim = bcs.struct('RecoveryClaim', {
  genesis: Bytes32,
  round: U64,
  generation: U64,
  height: U64,
  stateRoot: Bytes32,
  keys: bcs.vector(Bytes32),
});
const TAG = utf8('SCS::recover::v1');

export const encodeRecoveryClaim = (claim: RecoveryClaim): Uint8Array => Claim.serialize(claim).toBytes();
/** Returns the bytes that each recovery key signs. */
export const recoveryMessage = (claim: RecoveryClaim): Uint8Array => concat(TAG, encodeRecoveryClaim(claim));
