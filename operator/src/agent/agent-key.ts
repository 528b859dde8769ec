/**
 * Loads the agent's signing key (docs/design/governance.md, "The agent's key"). Normally this is `agent.key`, which the
 * enterprise appoints. The agent's Secret may hold the enterprise's own `actor.key` instead. That key also works, but
 * anyone who steals it from the pod can spend the enterprise's money.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { addressOf, publicKeyOf } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import { readRecord, type MastersPort } from '@scs/proto';
import { errorCode } from '@scs/runtime';
import type { Requeue } from '../kube/work-queue.ts';

export interface AgentKey {
  readonly seed: string;
  /** The address of the enterprise. */
  readonly address: string;
  /** Whether the pod holds the key that moves the enterprise's money. */
  readonly spends: boolean;
}
interface KeyLocation {
  readonly keysFolder: string;
  readonly namespace: string;
}

const readSeed = async (folder: string, file: string): Promise<string | undefined> => {
  try {
    return (await readFile(join(folder, file), 'utf8')).trim();
  } catch (cause) {
    if (errorCode(cause) === 'ENOENT') return undefined;
    throw cause;
  }
};

/** Throws an Error that says what to change. */
const addressOfEnterprise = ({ actors }: Genesis, seed: string, { keysFolder, namespace }: KeyLocation): string => {
  const address = addressOf(publicKeyOf(seed));
  const actor = actors.find((a) => a.address === address);
  if (actor?.role !== 'enterprise')
    throw new Error(
      `${address} (key ${keysFolder}/actor.key) is no enterprise of this genesis. Use the key that was registered; an enterprise that joined later gives its agent agent.key.`,
    );
  if (actor.enterprise?.namespace !== namespace)
    throw new Error(
      `Enterprise ${actor.name} is registered for namespace ${actor.enterprise?.namespace}, the agent runs in ${namespace}. Install it there.`,
    );
  return address;
};

/**
 * `certified` is the enterprise of the pod's TLS certificate, which may have joined after the
 * genesis. Throws an Error that says what to change.
 */
export const readAgentKey = async (genesis: Genesis, location: KeyLocation, certified?: string): Promise<AgentKey> => {
  const { keysFolder, namespace } = location;
  const [agentSeed, enterpriseSeed] = await Promise.all([
    readSeed(keysFolder, 'agent.key'),
    readSeed(keysFolder, 'actor.key'),
  ]);
  const spends = enterpriseSeed !== undefined;
  if (agentSeed === undefined) {
    if (!spends)
      throw new Error(
        `${keysFolder} has no agent.key. Make Secret scs-agent-keys with kubectl symphony keygen secrets.`,
      );
    return { seed: enterpriseSeed, address: addressOfEnterprise(genesis, enterpriseSeed, location), spends };
  }
  const enterprise = genesis.actors.find((a) => a.enterprise?.namespace === namespace);
  const address = enterprise?.address ?? certified;
  if (address === undefined)
    throw new Error(
      `This genesis has no enterprise in namespace ${namespace}. Install the agent where its enterprise is registered.`,
    );
  return { seed: agentSeed, address, spends };
};

/** The warning for a pod that holds the enterprise's own key. */
export const ENTERPRISE_KEY_WARNING =
  'Secret scs-agent-keys holds actor.key, which moves the money of the enterprise. Give the agent a key of its own: docs/operate/operations.md, "The agent\'s key".';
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
  if (addressOf(key) === address) return {};
  // Before their first block, the masters cannot prove any entry, even one from the genesis.
  if (!(await masters.getLeaf('meta/', { signal }))) return { requeueAfterMs: SOON_MS };
  if ((await readRecord(masters, 'agent', address, { signal }))?.key !== key)
    warn(
      `The masters refuse what this agent signs: its enterprise appointed another key than ${key}, or none. Run kubectl symphony group appoint-agent.`,
    );
  return { requeueAfterMs: RECHECK_MS };
};
