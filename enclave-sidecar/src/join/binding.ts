/**
 * Binds a join's noise to its inputs (rule J6). The slices compute the binding from the rows that they send, each Vault
 * accepts one binding for a task, and the joiner computes it again from the rows that it has read.
 */
import { createHash, type Hash } from 'node:crypto';
import { digest, encodeCanonical, fromHex } from '@scs/protocol/core';
import { encodePlan } from '@scs/protocol/plan';
import type { JoinSideSize, SliceOutput, TaskRecord } from '@scs/protocol/task';

/**
 * Begins the hash of a side's padded rows. The partners' slices see it and have the pseudonyms'
 * key, so the output's secret nonce keeps them from testing guesses.
 */
export const sideHash = (output: SliceOutput, size: JoinSideSize): Hash =>
  createHash('sha256').update(digest('join-side', encodeCanonical({ output, size })));

/** Passes the ranges on, and adds each to the hash. */
export function* hashedInto(hash: Hash, ranges: Iterable<Uint8Array>): Generator<Uint8Array, void> {
  for (const range of ranges) {
    hash.update(range);
    yield range;
  }
}

/** Covers all that a result follows from. `sides` are the members' hashes, in their order. */
export const bindingOf = ({ envelope, plan }: TaskRecord, sides: readonly Uint8Array[]): string =>
  digest('join-binding', fromHex(envelope!), ...sides, encodePlan(plan!));
