/** Reads the submitter's privacy budget. Only `left` is the word of a single master. */
import type { Quote } from '@scs/client/sql';
import { budgetOf } from '@scs/client/submit';
import { allowanceOf } from '@scs/client/tasks';
import { asMicroRho, DAY_MS } from '@scs/protocol/core';
import { budgetName, nextBudgetTime, periodOf, type Policy } from '@scs/protocol/governance';
import type { Plan } from '@scs/protocol/plan';
import type { TaskSpec } from '@scs/protocol/resources';
import { replenishmentTime } from '@scs/protocol/rules';
import type { Budget } from '../records.ts';
import type { GroupClient } from './group.ts';

const QUARTERS_A_YEAR = 4;

const calendarOf = (
  { privacy, epoch }: Policy,
  whole: number,
  nowMs: number,
): Pick<Budget, 'renewsAtMs' | 'instalments'> => {
  const { yearlyLimit: limit, replenishEpochs } = privacy;
  // Epochs follow no calendar, so this takes their latest renewal. A vote may take a year.
  if (!limit) return { renewsAtMs: nowMs + (replenishEpochs ? replenishEpochs * epoch.lengthMs : 365 * DAY_MS) };
  const instalments: NonNullable<Budget['instalments']> = [];
  let atMs = nextBudgetTime(limit, nowMs);
  for (; periodOf(limit, atMs) === periodOf(limit, nowMs); atMs = nextBudgetTime(limit, atMs))
    instalments.push({ atMs, microRho: Math.floor(whole / QUARTERS_A_YEAR) });
  return { renewsAtMs: atMs, ...(instalments.length > 0 && { instalments }) };
};

export const budgetUnder = (
  policy: Policy,
  amounts: Pick<Budget, 'usage' | 'whole' | 'left'>,
  nowMs: number,
): Budget => ({
  ...amounts,
  leastCharge: Number(policy.privacy.leastMicroRhoPerTask ?? 0n),
  name: budgetName(policy),
  ...calendarOf(policy, amounts.whole, nowMs),
});

/**
 * Budget comes back with the end of an epoch: up to a day after its date, and later after an outage of the masters.
 * Shares that were fixed from what is left in between would stay small for the whole period.
 */
export const withAwaited = async (
  budget: Budget,
  policy: Policy,
  nowMs: number,
  readOpenEpoch: () => Promise<{ readonly number: number; readonly start: number } | undefined>,
): Promise<Budget> => {
  const { yearlyLimit: limit, replenishEpochs } = policy.privacy;
  const epoch = (limit ?? replenishEpochs) ? await readOpenEpoch() : undefined;
  if (!limit) {
    const dueMs = epoch && replenishmentTime(epoch, policy);
    return { ...budget, returnsAtMs: dueMs !== undefined && dueMs > nowMs ? dueMs : null };
  }
  const epochStartMs = epoch?.start ?? nowMs - policy.epoch.lengthMs;
  if (nextBudgetTime(limit, epochStartMs) > nowMs) return budget;
  const { whole, left, instalments = [] } = budget;
  const isSamePeriod = periodOf(limit, epochStartMs) === periodOf(limit, nowMs);
  if (isSamePeriod) return { ...budget, awaited: Math.floor(whole / QUARTERS_A_YEAR) };
  // The rest of the last period lapses.
  const opening = whole - instalments.reduce((sum, { microRho }) => sum + microRho, 0);
  return { ...budget, left: Math.min(left, opening), awaited: Math.max(0, opening - left) };
};

export const budgetOfQuote = ({ quoteContext }: Quote, nowMs: number): Budget => {
  const { policy, terms, epochRho, leftRho } = quoteContext;
  return budgetUnder(policy, { usage: terms.usage, whole: asMicroRho(epochRho), left: asMicroRho(leftRho) }, nowMs);
};

/** `left` is what a quorum of the `asked` Vaults still has. Throws ScsError. */
export const readBudget = async (
  { kube, clock }: GroupClient,
  spec: TaskSpec,
  { plan, policy }: { readonly plan: Plan; readonly policy: Policy },
  asked: readonly { readonly vault: string }[],
): Promise<Budget> => {
  const whole = Number(allowanceOf(policy, plan.usage, plan.overlapBound).share);
  const { vaults } = await budgetOf(kube, spec, { plan, policy });
  const shown = new Map(vaults.map(({ vault, left }) => [vault, Number(left)]));
  const largestFirst = asked.map(({ vault }) => shown.get(vault) ?? whole).toSorted((a, b) => b - a);
  const left = largestFirst[spec.coordination.quorum - 1] ?? 0;
  return budgetUnder(policy, { usage: plan.usage, whole, left }, clock.now());
};
