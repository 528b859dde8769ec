/** Plans a manifest's `spec.fit`, with the method that `fit` would choose. */
import type { Genesis } from '@scs/protocol/governance';
import type { FitSpec } from '@scs/protocol/plan';
import { vaultChoiceText, type TaskSpec } from '@scs/protocol/resources';
import { planFit, planRows, type SqlSource } from '@scs/planner';
import { loadPostgres } from '@scs/planner/postgres';
import { isOffline, tryCluster } from '../genesis/optional-cluster.ts';
import { groupHas } from '../governance/policy.ts';
import { quoteInGroup } from '../fit/in-group.ts';
import { keysIfGiven, type Settings } from '../settings.ts';

/** Throws ScsError. */
export const planManifestFit = async (
  settings: Settings,
  source: SqlSource,
  { fit, usage, privacy, coordination, maxFee }: TaskSpec & { readonly fit: FitSpec },
  rules: Pick<Genesis, 'catalogue' | 'policy'> & { readonly genesis: Genesis },
  today: string,
): Promise<ReturnType<typeof planFit>> => {
  const postgres = await loadPostgres();
  // A manifest that was planned before stays the same fit.
  if (fit.columns || fit.kind === 'trees' || fit.kind === 'survival')
    return planFit(source, fit, rules.catalogue, postgres, today);
  const rows = planRows(source, rules.catalogue, postgres, today);
  const vaults = coordination.vaults && vaultChoiceText(coordination.vaults);
  const options = { ...fit, usage, maxFee, vaults, epsilon: privacy.epsilon, fresh: true };
  const quoteWith = async (kube: Parameters<typeof quoteInGroup>[3]['kube']) => {
    // Without a cluster, `groupHas` gets no settings, and goes by the genesis.
    const hasWeightedFits =
      fit.method !== undefined || (await groupHas(kube && settings, rules.genesis, 'weightedFits'));
    const hasRevisedFits =
      fit.revision !== undefined || (await groupHas(kube && settings, rules.genesis, 'revisedFits'));
    const keys = kube && keysIfGiven(settings);
    return quoteInGroup(
      rows,
      options,
      { ...rules, hasWeightedFits, hasRevisedFits },
      { kube, keys, now: settings.now() },
    );
  };
  const clusterQuote = isOffline(settings) ? undefined : await tryCluster(settings, quoteWith);
  return (clusterQuote ?? (await quoteWith(undefined))).planned;
};
