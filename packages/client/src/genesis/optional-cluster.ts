/** Helpers for commands that work without a cluster, but show more if one is reachable. */
import { devNull } from 'node:os';
import type { Genesis } from '@scs/protocol/governance';
import { rememberedGroup } from '../remembered-group.ts';
import { genesisFileOf, type Settings } from '../settings.ts';
import { ScsError } from '../errors.ts';
import { ServerFailure } from '../kube-errors.ts';
import { findGenesis } from './find-genesis.ts';
import { connect, type KubeAccess } from '../kube/client.ts';
import { isOutage } from '../kube/outage.ts';

const SHORT_TIMEOUT_MS = 5_000;
/** These errors mean that the cluster answered, but that its Vaults don't fit the question. */
const ABOUT_VAULTS = /^(ChoiceFitsNoVault|QuorumUnreachable|MatchingNotOffered|PartnerNotPermitted|Usage)$/;

export const hasClusterOption = (settings: Settings): boolean =>
  (settings.text('namespace') ?? settings.text('context') ?? settings.text('kubeconfig')) !== undefined ||
  (settings.variable('KUBECONFIG') ?? devNull) !== devNull ||
  rememberedGroup(settings).kubeconfig !== undefined;
export const hasGenesisOption = (settings: Settings): boolean => genesisFileOf(settings) !== undefined;
/** `--genesis` without a named cluster means offline. $SCS_GENESIS only pins the group. */
export const isOffline = (settings: Settings): boolean =>
  settings.text('genesis') !== undefined &&
  !hasClusterOption(settings) &&
  !settings.flag('budget') &&
  !settings.flag('dry-run');

/** For requests whose answer is optional. */
export const withShortTimeout = (settings: Settings): Settings => ({
  ...settings,
  signal: AbortSignal.any([settings.signal, AbortSignal.timeout(SHORT_TIMEOUT_MS)]),
});

/** Whether a command can go on without the answer. */
const isDispensable = (cause: unknown, { signal }: Settings): cause is ScsError =>
  cause instanceof ScsError && !ABOUT_VAULTS.test(cause.code) && !signal.aborted;

/**
 * Returns undefined if the cluster is absent or rejects the request. A cluster that is slow or fails
 * gives undefined with a warning, so that nobody takes it for one that has nothing to show.
 */
export const tryCluster = async <T>(
  settings: Settings,
  ask: (kube: KubeAccess) => Promise<T>,
): Promise<T | undefined> => {
  try {
    return await ask(connect(withShortTimeout(settings)));
  } catch (cause) {
    if (!isDispensable(cause, settings)) throw cause;
    const isSlow = cause.code === 'Interrupted';
    if (isSlow || cause instanceof ServerFailure)
      settings.err(
        `Warning: the API server ${isSlow ? 'did not answer in time' : 'failed'}, so this goes on without it.`,
      );
    return undefined;
  }
};

/**
 * For answers that decide what is signed. A cluster that has shown the rules in force is there, so
 * this waits for it, and throws its outage.
 */
export const askCluster = async <T>(
  settings: Settings,
  { hasCluster }: { readonly hasCluster?: boolean },
  ask: (kube: KubeAccess) => Promise<T>,
): Promise<T | undefined> => {
  if (!hasCluster) return tryCluster(settings, ask);
  try {
    return await ask(connect(settings));
  } catch (cause) {
    if (!isDispensable(cause, settings) || isOutage(cause)) throw cause;
    return undefined;
  }
};

/** Throws ScsError only if a file is named and is not a genesis. */
export const tryFindGenesis = async (settings: Settings): Promise<Genesis | undefined> => {
  if (hasGenesisOption(settings)) return (await findGenesis(settings, () => connect(settings))).genesis;
  return (await tryCluster(settings, (kube) => findGenesis(settings, () => kube)))?.genesis;
};
