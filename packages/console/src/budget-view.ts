/** The privacy budget that a submitter has left, and the time of its return (rules B2, B4). */
import { usages, type Usage } from '@scs/protocol/governance';
import { replenishmentTime, vaultLimit } from '@scs/protocol/rules';
import { tablesOf } from '@scs/protocol/sql';
import { estimateBudget, tightestOdometers } from '@scs/client/tasks';
import type { OwnBudget } from './api.ts';
import type { ConsoleGroupView } from './in-force.ts';

export const returnOf = ({ genesis: { policy }, epoch }: ConsoleGroupView): string | undefined => {
  const time = epoch && replenishmentTime({ number: epoch.number, start: Date.parse(epoch.start) }, policy);
  return time === undefined ? undefined : new Date(time).toISOString();
};

type VaultBudget = OwnBudget['usages'][number]['vaults'][number];

/**
 * Returns the percentage left in each Vault, least first, as a quote computes it. A Vault with
 * several tables counts with the tightest.
 */
const vaultsFor = (usage: Usage, { genesis, domains }: ConsoleGroupView, submitter: string): VaultBudget[] => {
  const { policy, catalogue } = genesis;
  const perTable = tablesOf(catalogue).flatMap(({ name, overlapBound }) => {
    const limit = vaultLimit(policy, usage, overlapBound);
    const share = (limit * BigInt(policy.privacy.actorShareBasisPoints)) / 10_000n;
    const published = domains.find(({ spec }) => spec.name === name)?.status.odometers ?? [];
    const odometers = tightestOdometers([published], usage, { limit, share }, submitter);
    return estimateBudget(odometers, { usage, microRho: 1n }, 1, submitter).vaults.map(
      ({ vault, left, replenishEvery }) => ({
        vault,
        percent: share > 0n ? Number((100n * left) / share) : 0,
        replenishEvery,
      }),
    );
  });
  const ascending = perTable.toSorted((a, b) => a.percent - b.percent);
  return [...Map.groupBy(ascending, ({ vault }) => vault).values()].flatMap((ofVault) => ofVault.slice(0, 1));
};

export const budgetView = (group: ConsoleGroupView, submitter: string): OwnBudget => ({
  usages: usages
    .map((usage) => ({ usage, vaults: vaultsFor(usage, group, submitter) }))
    .filter(({ vaults }) => vaults.length > 0),
  returnsAt: returnOf(group),
});
