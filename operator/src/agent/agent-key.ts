/**
 * Loads the agent's signing key, which its enterprise appoints (docs/design/governance.md, "The agent's key"). The
 * enterprise's own key moves its money, so it is never read in a pod.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { publicKeyOf } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import { readRecord, type MastersPort } from '@scs/proto';
import { errorCode } from '@scs/runtime';
import type { Requeue } from '../kube/work-queue.ts';

export interface AgentKey {
  readonly seed: string;
  /** The address of the enterprise. */
  readonly address: string;
}
interface KeyLocation {
  readonly keysFolder: string;
  readonly namespace: string;
}

const readSeed = async (folder: string): Promise<string> => {
  try {
    return (await readFile(join(folder, 'agent.key'), 'utf8')).trim();
  } catch (cause) {
    if (errorCode(cause) !== 'ENOENT') throw cause;
    throw new Error(
      `Secret scs-agent-keys has no agent.key. Give the agent a key of its own: docs/reference/operations.md, "Rotate the agent's key".`,
      { cause },
    );
  }
};

/**
 * `certified` is the enterprise of the pod's TLS certificate, which may have joined after the
 * genesis. Throws an Error that says what to change.
 */
export const readAgentKey = async (genesis: Genesis, location: KeyLocation, certified?: string): Promise<AgentKey> => {
  const { keysFolder, namespace } = location;
  const seed = await readSeed(keysFolder);
  const enterprise = genesis.actors.find((a) => a.enterprise?.namespace === namespace);
  const address = enterprise?.address ?? certified;
  if (address === undefined)
    throw new Error(
      `This genesis has no enterprise in namespace ${namespace}. Install the agent where its enterprise is registered.`,
    );
  return { seed, address };
};

const RECHECK_MS = 10 * 60_000;
const SOON_MS = 10_000;

/** Warns if the enterprise has appointed another key, or none. Throws MastersUnavailable. */
export const checkAgentKey = async (
  { seed, address }: AgentKey,
  masters: Pick<MastersPort, 'getLeaf'>,
  warn: (message: string) => void,
  signal: AbortSignal,
): Promise<Requeue> => {
  const key = publicKeyOf(seed);
  // Before their first block, the masters cannot prove any entry, even one from the genesis.
  if (!(await masters.getLeaf('meta/', { signal }))) return { requeueAfterMs: SOON_MS };
  if ((await readRecord(masters, 'agent', address, { signal }))?.key !== key)
    warn(
      `The masters refuse what this agent signs: its enterprise appointed another key than ${key}, or none. Run kubectl symphony group appoint-agent.`,
    );
  return { requeueAfterMs: RECHECK_MS };
};
