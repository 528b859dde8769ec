/** Finds the seats that an operator runs, and checks its keys in the shared files (rule G7). */
import { existsSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { readPublicFile, ScsError } from '@scs/client/core';
import { readPublicKey } from '../keys/seat-file.ts';
import { SEATS, taskNamespacesOf, type GroupFile } from './group-file.ts';
import type { GroupFolder } from './group-folder.ts';
import { sharedKeyFile } from './shared-keys.ts';

/** The masters of one cluster, and the submitters' namespaces there. */
export interface OwnHome {
  readonly masters: readonly number[];
  readonly namespaces: readonly string[];
}

/** The whole file must match, because it also names a master's TLS authority and reward address. */
const checkSharedKey = async (folder: GroupFolder, groupFile: string, identity: string): Promise<void> => {
  const own = folder.at('keys', identity, 'public.json');
  const shared = sharedKeyFile(groupFile, identity);
  const key = await readPublicFile(own);
  if (isDeepStrictEqual(key, await readPublicKey(shared, key.kind))) return;
  throw new ScsError(
    'WrongKey',
    `The key in ${shared} is not your ${own}. Delete the former, run kubectl symphony group keygen again, and send the new file to the other operators.`,
  );
};

/** An operator's home is the one whose masters' keys are in its folder. Throws ScsError. */
export const ownHome = async (folder: GroupFolder, group: GroupFile, groupFile: string): Promise<OwnHome> => {
  const seats = SEATS.map(Number);
  if (!group.homes) return { masters: seats, namespaces: taskNamespacesOf(group) };
  const keys = folder.at('keys');
  const isHere = (identity: string): boolean => existsSync(folder.at('keys', identity));
  const held = seats.filter((seat) => isHere(`master-${seat}`));
  if (held.length === 0)
    throw new ScsError(
      'KeysMissing',
      `${keys} has no master's key. Make yours with kubectl symphony group keygen (docs/operate/seats.md), or give --out with your folder.`,
    );
  const home = group.homes.find(({ masters }) => isDeepStrictEqual(new Set(masters), new Set(held)));
  if (!home)
    throw new ScsError(
      'GroupInvalid',
      `${keys} has keys of master ${held.join(' and ')}, but no home in ${groupFile} has exactly these. Keep the keys of your own home there, and no others.`,
    );
  const ofSeats = held.flatMap((seat) => [`master-${seat}`, `recovery-${seat}`]);
  const ofGroup = ['publisher', ...(group.profile === 'hardware' ? [] : ['simulated-root'])];
  for (const identity of [...ofSeats, ...ofGroup.filter(isHere)]) await checkSharedKey(folder, groupFile, identity);
  return home;
};
