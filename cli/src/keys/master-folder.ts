/** Reads a master's identity from a key folder of `keygen master`. */
import { readPublicFile, readSeed, ScsError } from '@scs/client/core';

export interface MasterFolder {
  /** The seed of the durable key, in hex. */
  readonly seed: string;
  readonly tlsAuthority: string;
  readonly rewardAddress: string;
}
/** Throws ScsError if the folder is not a master's. */
export const readMasterFolder = async (folder: string): Promise<MasterFolder> => {
  const { kind, tlsAuthority, gasAddress } = await readPublicFile(folder);
  if (kind !== 'master' || !tlsAuthority || !gasAddress)
    throw new ScsError('KeyFolderKind', `${folder} is not the key folder of a master.`);
  return { seed: await readSeed(folder, 'durable.key'), tlsAuthority, rewardAddress: gasAddress };
};
