/** Several operators collect their public keys in a folder beside the group's file. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { ScsError } from '@scs/client/core';
import { isSeatFile } from '../keys/seat-file.ts';

/** This seat's operator also makes the keys that a group needs only once. */
export const PUBLISHER_SEAT = '0';
export const SHARED_FOLDER = 'public';

export const seatFileName = (seat: string): string => `seat-${seat}.json`;

/**
 * Finds the shared file with an identity's key, such as that of `recovery-1`. It is the seat's file,
 * or else a copy of the identity's own public.json. Throws ScsError unless exactly one is there.
 */
export const sharedKeyFile = (groupFile: string, identity: string): string => {
  const seat = /-(\d)$/.exec(identity)?.[1] ?? PUBLISHER_SEAT;
  const folder = resolve(dirname(groupFile), SHARED_FOLDER);
  const ofSeat = join(folder, seatFileName(seat));
  const ofIdentity = join(folder, `${identity}.json`);
  const [found, second] = [ofSeat, ofIdentity].filter((path) => existsSync(path));
  // The output of `masters replace propose` is also saved under a seat's name.
  if (second !== undefined && !isSeatFile(readFileSync(ofSeat, 'utf8'))) return second;
  if (found === undefined)
    throw new ScsError(
      'FileMissing',
      `There is no ${ofSeat}. Get it from the operator of seat ${seat}, who makes it with: kubectl symphony group keygen NAME --seat ${seat}`,
    );
  if (second === undefined) return found;
  throw new ScsError('GroupInvalid', `Both ${found} and ${second} give the key of ${identity}. Remove the older file.`);
};
