/**
 * The privacy budget that a submitter has left, and when it is renewed (rules B2, B4). Each Vault
 * has a limit for each usage, such as analytics, and one submitter may spend only a share of that
 * limit. An odometer is the public count of the budget that a Vault has spent for one usage.
 */
import { budgetName, nextBudgetTime, usages, type Policy, type Usage } from '@scs/protocol/governance';
import type { PublicOdometer } from '../kube/objects.ts';
import { allowanceOf, estimateBudget, tightestOdometers } from '../task/budget-estimate.ts';

export interface TableOdometers {
  readonly overlapBound: number;
  readonly odometers: readonly PublicOdometer[];
}

interface VaultBudget {
  readonly vault: string;
  /** The percentage of the submitter's share, rounded down. */
  readonly percent: number;
  /** Set to n if the Vault takes part in only every nth renewal. */
  readonly replenishEvery?: number | undefined;
}

interface UsageBudget {
  readonly usage: Usage;
  /** The Vault with the least left comes first. */
  readonly vaults: readonly VaultBudget[];
}

const budgetsInTable = (table: TableOdometers, usage: Usage, policy: Policy, submitter: string): VaultBudget[] => {
  const { limit, share } = allowanceOf(policy, usage, table.overlapBound);
  const odometers = tightestOdometers([table.odometers], usage, { limit, share }, submitter);
  // The budget that is left depends on neither the task's cost nor its quorum, so both are 1.
  const { vaults } = estimateBudget(odometers, { usage, microRho: 1n }, 1, submitter);
  return vaults.map(({ vault, left, replenishEvery }) => ({
    vault,
    percent: share > 0n ? Number((100n * left) / share) : 0,
    replenishEvery,
  }));
};

/** A Vault with several tables is listed once, with the table that has the least left. */
export const ownBudgets = (tables: readonly TableOdometers[], policy: Policy, submitter: string): UsageBudget[] =>
  usages.flatMap((usage) => {
    const perTable = tables.flatMap((table) => budgetsInTable(table, usage, policy, submitter));
    const byVault = Map.groupBy(
      perTable.toSorted((a, b) => a.percent - b.percent),
      ({ vault }) => vault,
    );
    return byVault.size > 0 ? [{ usage, vaults: [...byVault.values()].map(([tightest]) => tightest!) }] : [];
  });

const renewalSentence = ({ privacy: { yearlyLimit, replenishEpochs } }: Policy, now: Date): string => {
  if (yearlyLimit) {
    const day = new Date(nextBudgetTime(yearlyLimit, now.getTime())).toISOString().slice(0, 10);
    return yearlyLimit.schedule === 'carryOver' ? `Its next fourth comes on ${day}.` : `It is renewed on ${day}.`;
  }
  if (replenishEpochs === undefined) return 'It is renewed when two masters approve it.';
  return `It is renewed ${replenishEpochs === 1 ? 'with each epoch' : `every ${replenishEpochs} epochs`}.`;
};

const usageText = ({ usage, vaults }: UsageBudget): string => {
  const [least, most] = [vaults[0]!, vaults.at(-1)!];
  const spread = most.percent > least.percent ? ` (in ${least.vault}; up to ${most.percent}% elsewhere)` : '';
  return `${least.percent}% for ${usage}${spread}`;
};

/** Empty if no Vault shows a budget. */
export const ownBudgetLines = (budgets: readonly UsageBudget[], policy: Policy, now: Date): string[] => {
  const granted = budgets.filter(({ usage }) => policy.privacy.subjectLimitMicroRho[usage] > 0n);
  if (granted.length === 0) return [];
  const slower = granted
    .flatMap(({ vaults }) => vaults)
    .filter(({ replenishEvery = 1 }) => replenishEvery > 1)
    .map(({ vault, replenishEvery }) => `${vault} takes part in only one of ${replenishEvery} renewals.`);
  const left = `Left of ${budgetName(policy)}: ${granted.map(usageText).join(', ')}.`;
  return [`${left} ${renewalSentence(policy, now)}`, ...new Set(slower)];
};
