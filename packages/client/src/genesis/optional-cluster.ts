/** Helpers for commands that work without a cluster, but show more if one is reachable. */
import { devNull } from 'node:os';
import type { Genesis } from '@scs/protocol/governance';
import { rememberedGroup } from '../remembered-group.ts';
import { genesisFileOf, type Settings } from '../settings.ts';
import { ScsError } from '../errors.ts';
import { findGenesis } from './find-genesis.ts';
import { connect, type KubeAccess } from '../kube/client.ts';

const SHORT_TIMEOUT_MS = 5_000;
/**
 * These errors mean that the cluster answered, but that its Vaults don't fit the question.
 * `tryCluster` rethrows them.
 */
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

/** Returns undefined if the cluster is absent or slow, or rejects the request. */
export const tryCluster = async <T>(
  settings: Settings,
  ask: (kube: KubeAccess) => Promise<T>,
): Promise<T | undefined> => {
  try {
    return await ask(connect(withShortTimeout(settings)));
  } catch (cause) {
    if (cause instanceof ScsError && !ABOUT_VAULTS.test(cause.code) && !settings.signal.aborted) return undefined;
    throw cause;
  }
};

/** Throws ScsError only if a file is named and is not a genesis. */
export const tryFindGenesis = async (settings: Settings): Promise<Genesis | undefined> => {
  if (hasGenesisOption(settings)) return (await findGenesis(settings, () => connect(settings))).genesis;
  return (await tryCluster(settings, (kube) => findGenesis(settings, () => kube)))?.genesis;
};
