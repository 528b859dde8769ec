/** Reads the stored state, and keeps only the digests of finished records. */
import { setImmediate as turn } from 'node:timers/promises';
import { MerkleMap } from '@scs/protocol/core';
import { State } from '@scs/protocol/log';
import type { Disk } from './disk.ts';
import { FinishedRecords } from './finished-records.ts';

const ENTRIES_PER_STEP = 500;

/** Builds the state, and yields between steps. Returns undefined if an entry can't be decoded. */
function* loading(disk: Disk): Generator<void, State | undefined> {
  const finishedRecords = new FinishedRecords(disk);
  let map = MerkleMap.empty;
  let entries = 0;
  for (const [key, value] of disk.entries()) {
    map = map.set(key, value);
    try {
      finishedRecords.evictLoaded(map, key);
    } catch {
      return undefined;
    }
    if (++entries % ENTRIES_PER_STEP === 0) yield;
  }
  return new State(map);
}

export const loadState = (disk: Disk): State | undefined => {
  const steps = loading(disk);
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
};

/** Gives the event loop a turn after each step, so that the health port answers meanwhile. */
export const loadStateInTurns = async (disk: Disk): Promise<State | undefined> => {
  const steps = loading(disk);
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
    await turn();
  }
};
