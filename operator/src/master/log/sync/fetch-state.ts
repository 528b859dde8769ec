/**
 * Fetches a state snapshot from an untrusted peer. Each part is verified against the certified root
 * (see `merkle-parts.ts` in the protocol). Subtrees that this master already has are skipped.
 */
import { EMPTY_PART, hex, isPartOf, withPart, type MerkleMap } from '@scs/protocol/core';
import type { Peer } from '../peers.ts';
import type { FinishedRecords } from '../storage/finished-records.ts';

const PARALLEL_PARTS = 8;

export interface WantedState {
  readonly height: bigint;
  /** The state root, in hex. */
  readonly stateRoot: string;
}

/** A subtree of the state's Merkle tree. */
interface Subtree {
  /** The path from the root, such as '01' for left and then right. */
  readonly prefix: string;
  readonly hash: string;
}

/** Rejects if the peer is unreachable, has dropped that state or sends a wrong part. */
export const fetchState = async (
  peer: Pick<Peer, 'part'>,
  { height, stateRoot }: WantedState,
  localMap: MerkleMap,
  finishedRecords: FinishedRecords,
): Promise<MerkleMap> => {
  const pending: Subtree[] = [{ prefix: '', hash: stateRoot }];
  let map = localMap;
  // The peer answers with the subtree's entries, or with the hashes of its two children.
  const fetchSubtree = async ({ prefix, hash }: Subtree): Promise<void> => {
    const part = await peer.part(height, prefix);
    if (!part) throw new Error(`the state after block ${height} is no longer there`);
    if (!isPartOf(hash, prefix, part)) throw new Error(`what came is no part of the state after block ${height}`);
    if (part.kind === 'entries') {
      map = withPart(map, prefix, part.entries);
      finishedRecords.evictFetched(map, part.entries);
    } else {
      pending.push({ prefix: `${prefix}1`, hash: part.right }, { prefix: `${prefix}0`, hash: part.left });
    }
  };

  while (pending.length > 0) {
    const batch = pending.splice(-PARALLEL_PARTS);
    // An empty subtree needs no request, but local entries under it must go.
    for (const { prefix, hash } of batch) if (hash === EMPTY_PART) map = withPart(map, prefix, []);
    const differing = batch.filter(({ prefix, hash }) => hash !== EMPTY_PART && hex(map.hashAt(prefix)) !== hash);
    await Promise.all(differing.map(fetchSubtree));
  }
  return map;
};
