/**
 * Finds the genesis: in `--genesis FILE`, then in $SCS_GENESIS, then in the remembered group, then
 * in the ConfigMap scs-genesis of the system namespace.
 */
import { readFile } from 'node:fs/promises';
import { ifSettable, mention, msg } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import { decodeGenesisFile } from '@scs/protocol/log';
import { genesisFileOf, type Settings } from '../settings.ts';
import { messageOf, ScsError } from '../errors.ts';
import type { KubeAccess } from '../kube/client.ts';

export interface FoundGenesis {
  readonly genesis: Genesis;
  /**
   * The origin, for display. A genesis from the cluster is only as trustworthy as the API server.
   */
  readonly source: string;
  readonly pinned: boolean;
}

/** Throws ScsError that says what is wrong with the file. */
export const loadGenesis = async (path: string): Promise<Genesis> => {
  const bytes = await readFile(path).catch((cause: unknown) => {
    throw new ScsError('GenesisMissing', `The genesis file ${path} can't be read: ${messageOf(cause)}`);
  });
  return decode(bytes, path);
};

/** Asks the cluster only if no file is named. */
export const findGenesis = async (settings: Settings, kube: () => KubeAccess): Promise<FoundGenesis> => {
  const file = genesisFileOf(settings);
  if (file) return { genesis: await loadGenesis(file), source: file, pinned: true };
  const namespace = settings.text('system-namespace') ?? 'scs';
  const source = `ConfigMap ${namespace}/scs-genesis`;
  const bytes = (await kube().configMap(namespace, 'scs-genesis'))?.['genesis.bin'];
  if (!bytes)
    throw new ScsError(
      'GenesisMissing',
      msg`There is no ${source}.${ifSettable(msg` Give ${mention('genesis', 'FILE')}, or ${mention('system-namespace')}.`)}`,
    );
  return { genesis: decode(bytes, source), source, pinned: false };
};

const decode = (bytes: Uint8Array, from: string): Genesis => {
  try {
    return decodeGenesisFile(bytes);
  } catch (cause) {
    throw new ScsError('GenesisInvalid', `${from} is not a genesis file: ${messageOf(cause).slice(0, 400)}`);
  }
};
