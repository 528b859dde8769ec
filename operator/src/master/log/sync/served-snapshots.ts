/** Keeps the snapshot of the state that each peer last requested, while it fetches the parts. */
import { partAt, type MerkleMap, type MerklePart } from '@scs/protocol/core';
import { monotonic, type Clock } from '@scs/runtime';

/** The maximum size of one part of a state snapshot. */
const PART_BYTES = 256 * 1024;
/** A snapshot is dropped once its peer has asked for no part for this long. */
const SNAPSHOT_IDLE_MS = 30_000;

export class ServedSnapshots {
  readonly #byPeer = new Map<number, { readonly height: bigint; readonly map: MerkleMap; usedAt: number }>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  keep(peer: number, height: bigint, map: MerkleMap): void {
    this.#byPeer.set(peer, { height, map, usedAt: monotonic(this.#clock) });
  }
  /** Returns undefined unless the peer's snapshot is of that height. */
  part(peer: number, height: bigint, prefix: string): MerklePart | undefined {
    const snapshot = this.#byPeer.get(peer);
    if (snapshot?.height !== height) return undefined;
    snapshot.usedAt = monotonic(this.#clock);
    return partAt(snapshot.map, prefix, PART_BYTES);
  }
  /** Frees memory, because a snapshot holds every value that later blocks forget. */
  dropIdle(): void {
    for (const [peer, { usedAt }] of this.#byPeer)
      if (monotonic(this.#clock) - usedAt > SNAPSHOT_IDLE_MS) this.#byPeer.delete(peer);
  }
}
