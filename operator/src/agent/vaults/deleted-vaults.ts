/**
 * Reports deleted Vaults to the masters (rules B1, M4). It compares the masters' registrations with
 * the cluster, so it also finds deletions that happened while no agent ran.
 */
import { signStatement } from '@scs/protocol/core';
import { offeringIndex } from '@scs/protocol/rules';
import type { Cluster } from '../../kube/client.ts';
import { readRecord, type MastersPort } from '@scs/proto';
import * as kinds from '../../kube/kinds.ts';
import type { Requeue } from '../../kube/work-queue.ts';

export interface DeletedVaultsContext {
  readonly cluster: Pick<Cluster, 'get'>;
  readonly masters: Pick<MastersPort, 'getLeaf' | 'submit'>;
  readonly config: { readonly namespace: string };
  /** `seed` is the agent's key, in hex. */
  readonly enterprise: { readonly seed: string };
  readonly genesisDigest: string;
}
/** The periodic check covers missed events. */
const RECHECK_MS = 5 * 60_000;

/** Returns this namespace's registered Vaults. */
const registeredHere = async (context: DeletedVaultsContext, signal: AbortSignal): Promise<readonly string[]> => {
  const meta = await readRecord(context.masters, 'meta', '', { signal });
  if (!meta) return [];
  const catalogue = await readRecord(context.masters, 'catalogue', meta.semanticVersion, { signal });
  const vaultsByDomain = await Promise.all(
    (catalogue?.domains ?? []).map(({ name }) => readRecord(context.masters, 'index', offeringIndex(name), { signal })),
  );
  const vaults = new Set(vaultsByDomain.flatMap((offering) => offering ?? []));
  const prefix = `${context.config.namespace}/`;
  return [...vaults].filter((vault) => vault.startsWith(prefix)).map((vault) => vault.slice(prefix.length));
};

/** Takes a Vault out of its tables, which also closes its payout period. */
export const deregister = async (context: DeletedVaultsContext, name: string, signal: AbortSignal): Promise<void> => {
  const { masters, enterprise, genesisDigest, config } = context;
  const vault = `${config.namespace}/${name}`;
  const known = await readRecord(masters, 'vault', vault, { signal });
  if (!known || known.removedAt !== undefined) return;
  const statement = { vault, revision: known.revision };
  const signature = signStatement(enterprise.seed, 'vault.remove', genesisDigest, statement);
  await masters.submit({ type: 'vault.remove', statement, signature }, { signal });
};

/** Throws MastersUnavailable or ApiError, after which the caller retries. */
export const deregisterDeletedVaults = async (context: DeletedVaultsContext, signal: AbortSignal): Promise<Requeue> => {
  const { cluster, config } = context;
  for (const name of await registeredHere(context, signal)) {
    const object = await cluster.get({ kind: kinds.scpKind('Vault'), namespace: config.namespace, name }, { signal });
    if (object && object.metadata.deletionTimestamp === undefined) continue;
    await deregister(context, name, signal);
  }
  return { requeueAfterMs: RECHECK_MS };
};
