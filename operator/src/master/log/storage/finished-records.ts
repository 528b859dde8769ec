/**
 * Evicts finished records from a master's memory (T7). The state keeps each one's digest, so the root and all paths are
 * unchanged. The bytes are read from disk on demand and checked against the digest.
 *
 * The lists of receipts' marks are never finished, but they grow with the number of people. So they
 * are evicted too, each time that a block has written them.
 *
 * A wide task, which asks many Vaults, is stored as a head under `task/` and further pieces under
 * `piece/`. Only the head says whether the task is finished.
 */
import { hex, RecentCache, sha3, type EvictedValueLoader, type MerkleEntry, type MerkleMap } from '@scs/protocol/core';
import { State } from '@scs/protocol/log';
import { isFinished } from '@scs/protocol/rules';
import { isListOfMarks } from '@scs/protocol/task';
import { DiskError, type Disk } from './disk.ts';

/** Caches a few batches of tasks, whose status and result are written just after they end. */
const RECENT_BYTES = 2 * 1024 * 1024;

/** Returns whether the rules are done with an entry. This affects only memory and speed. */
const isDone = (map: MerkleMap, key: string): boolean => {
  if (isListOfMarks(key)) return true;
  const [kind, name] = key.split('/');
  if (kind === 'settlement') return new State(map).get(kind, name)?.state === 'finalized';
  if (kind !== 'task') return kind === 'envelope' || kind === 'batch';
  const task = new State(map).head(name ?? '');
  return task !== undefined && isFinished(task);
};
/**
 * Whether to evict an entry while a state is being loaded or fetched. A piece may arrive before its
 * task's head, so all pieces are evicted. A running task's pieces are read back from the disk.
 */
const isEvictedOnArrival = (map: MerkleMap, key: string): boolean => key.startsWith('piece/') || isDone(map, key);

export class FinishedRecords {
  readonly #disk: Disk;
  readonly #recent = new RecentCache<Uint8Array>(RECENT_BYTES, (value) => value.length);
  constructor(disk: Disk) {
    this.#disk = disk;
  }

  /** Evicts an entry that is on disk, if it is finished. A wide task's pieces go with it. */
  evictIfFinished(map: MerkleMap, key: string): void {
    if (map.isEvicted(key) || !isDone(map, key)) return;
    const pieces = key.startsWith('task/') ? new State(map).pieceKeys(key.slice('task/'.length)) : [];
    for (const one of [key, ...pieces]) map.evict(one, this.#read);
  }
  /** Does the same for a state that is being read from the disk. */
  evictLoaded(map: MerkleMap, key: string): void {
    if (isEvictedOnArrival(map, key)) map.evict(key, this.#read);
  }
  /** Stages and evicts the finished entries of a state that is being fetched. */
  evictFetched(map: MerkleMap, entries: readonly MerkleEntry[]): void {
    const finished = entries.filter(([key]) => isEvictedOnArrival(map, key));
    this.#disk.keepFetched(finished);
    for (const [key] of finished) map.evict(key, this.#read);
  }

  readonly #read: EvictedValueLoader = (key, digest) => {
    const known = this.#recent.get(digest);
    if (known) return known;
    const value = this.#disk.valuesOf(key).find((bytes) => hex(sha3(bytes)) === digest);
    if (!value) throw new DiskError('DiskCorrupt', `the stored entry ${key} is not the certified one`);
    return this.#recent.keep(digest, value);
  };
}
