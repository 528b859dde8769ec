/**
 * The privacy budget that a submitter has left, and when it is replenished (rules B2, B4). Each
 * Vault has a limit for each usage, such as analytics, and one submitter may spend only a share of
 * that limit. An odometer is the public count of the budget that a Vault has spent for one usage.
 */
import { usages, type Usage } from '@scs/protocol/governance';
import { replenishmentTime } from '@scs/protocol/rules';
import { tablesOf } from '@scs/protocol/sql';
import { allowanceOf, estimateBudget, tightestOdometers } from '@scs/client/tasks';
import type { OwnBudget } from './api.ts';
import type { ConsoleGroupView } from './in-force.ts';

/** Returns the time at which budgets are next replenished, if it is known. */
export const returnOf = ({ genesis: { policy }, epoch }: ConsoleGroupView): string | undefined => {
  const time = epoch && replenishmentTime({ number: epoch.number, start: Date.parse(epoch.start) }, policy);
  return time === undefined ? undefined : new Date(time).toISOString();
};

type VaultBudget = OwnBudget['usages'][number]['vaults'][number];

/** Returns the percentage of the submitter's share that each Vault has left, as a quote does. */
const budgetsInTable = (
  { name, overlapBound }: { readonly name: string; readonly overlapBound: number },
  usage: Usage,
  { genesis: { policy }, domains }: ConsoleGroupView,
  submitter: string,
): VaultBudget[] => {
  const { limit, share } = allowanceOf(policy, usage, overlapBound);
  const published = domains.find(({ spec }) => spec.name === name)?.status.odometers ?? [];
  const odometers = tightestOdometers([published], usage, { limit, share }, submitter);
  // The budget that is left depends on neither the task's cost nor its quorum, so both are 1.
  const { vaults } = estimateBudget(odometers, { usage, microRho: 1n }, 1, submitter);
  return vaults.map(({ vault, left, replenishEvery }) => ({
    vault,
    percent: share > 0n ? Number((100n * left) / share) : 0,
    replenishEvery,
  }));
};

/**
 * Lists each Vault once, least budget first. A Vault with several tables is listed with the table
 * that has the least left.
 */
const vaultsFor = (usage: Usage, group: ConsoleGroupView, submitter: string): VaultBudget[] => {
  const perTable = tablesOf(group.genesis.catalogue).flatMap((table) => budgetsInTable(table, usage, group, submitter));
  const ascending = perTable.toSorted((a, b) => a.percent - b.percent);
  const byVault = Map.groupBy(ascending, ({ vault }) => vault);
  return [...byVault.values()].map(([tightest]) => tightest!);
};

export const budgetView = (group: ConsoleGroupView, submitter: string): OwnBudget => ({
  usages: usages
    .map((usage) => ({ usage, vaults: vaultsFor(usage, group, submitter) }))
    .filter(({ vaults }) => vaults.length > 0),
  returnsAt: returnOf(group),
});
