/** A study outlasts its analyst's key, but each result stays sealed to the key that asked. */
import * as z from 'zod';
import { GROUP, VERSION, type Task } from '@scs/protocol/resources';
import { ignoring, ScsError } from '../errors.ts';
import { readPublicFile } from '../keys/key-folder.ts';
import { requestClusterObject } from '../kube/client.ts';
import type { Settings } from '../settings.ts';

export interface KeyFolders {
  /** The submitter's key folder. */
  readonly keys: string;
  /** The folders of its earlier keys, which only open results. */
  readonly oldKeys?: readonly string[] | undefined;
}

/** Returns the folder that opens the Task's result, if one does. Throws ScsError. */
export const folderFor = async ({ spec }: Task, { keys, oldKeys = [] }: KeyFolders): Promise<string | undefined> => {
  for (const folder of [keys, ...oldKeys])
    if ((await readPublicFile(folder)).resultKey === spec.resultKey) return folder;
  return undefined;
};

/** Throws ScsError if no folder opens the Task's result. */
export const requireFolderFor = async (task: Task, folders: KeyFolders): Promise<string> => {
  const folder = await folderFor(task, folders);
  if (folder !== undefined) return folder;
  throw new ScsError(
    'ResultKeyWrong',
    `Results of this study are sealed to the key of ${task.spec.submitter}. Add its folder with --old-keys FOLDER. If it is lost, run the study under another name and into a new folder, which pays for every step again.`,
  );
};

const Actors = z.object({
  items: z.array(
    z.object({
      spec: z.object({ address: z.string() }),
      status: z.object({ successor: z.string().optional() }).optional(),
    }),
  ),
});

/** The addresses that `submitter` has replaced, as the masters show them. Throws ScsError. */
export const formerAddresses = async (settings: Settings, submitter: string): Promise<string[]> => {
  const actors = await requestClusterObject(settings, 'the actors', Actors, (api) =>
    api.listClusterCustomObject({ group: GROUP, version: VERSION, plural: 'actors' }),
  ).catch(ignoring('Forbidden'));
  const addresses = new Set([submitter]);
  // The loop also visits the addresses that it adds.
  for (const address of addresses)
    for (const { spec, status } of actors?.items ?? []) if (status?.successor === address) addresses.add(spec.address);
  return [...addresses].slice(1);
};
