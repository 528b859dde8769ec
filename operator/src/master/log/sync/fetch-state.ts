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

/** Rejects if the peer is unreachable, has dropped that state or sends a wrong part. */
export const fetchState = async (
  peer: Pick<Peer, 'part'>,
  { height, stateRoot }: WantedState,
  localMap: MerkleMap,
  finishedRecords: FinishedRecords,
): Promise<MerkleMap> => {
  const wanted = [{ prefix: '', hash: stateRoot }];
  let map = localMap;
  const fetchNext = async ({ prefix, hash }: { prefix: string; hash: string }): Promise<void> => {
    const part = await peer.part(height, prefix);
    if (!part) throw new Error(`the state after block ${height} is no longer there`);
    if (!isPartOf(hash, prefix, part)) throw new Error(`what came is no part of the state after block ${height}`);
    if (part.kind === 'entries') {
      map = withPart(map, prefix, part.entries);
      finishedRecords.evictFetched(map, part.entries);
    } else wanted.push({ prefix: `${prefix}1`, hash: part.right }, { prefix: `${prefix}0`, hash: part.left });
  };
  while (wanted.length > 0) {
    const batch = wanted.splice(-PARALLEL_PARTS);
    for (const { prefix, hash } of batch) if (hash === EMPTY_PART) map = withPart(map, prefix, []);
    await Promise.all(
      batch.filter(({ prefix, hash }) => hash !== EMPTY_PART && hex(map.hashAt(prefix)) !== hash).map(fetchNext),
    );
  }
  return map;
};
