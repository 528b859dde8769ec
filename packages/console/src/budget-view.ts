/** The privacy budget that a submitter has left, and when it is replenished (rules B2, B4). */
import { budgetName } from '@scs/protocol/governance';
import { replenishmentTime } from '@scs/protocol/rules';
import { tablesOf } from '@scs/protocol/sql';
import { ownBudgets } from '@scs/client/status';
import type { OwnBudget } from './api.ts';
import type { ConsoleGroupView } from './in-force.ts';

/** Returns the time at which budgets are next replenished, if it is known. */
export const returnOf = ({ genesis: { policy }, epoch }: ConsoleGroupView): string | undefined => {
  const time = epoch && replenishmentTime({ number: epoch.number, start: Date.parse(epoch.start) }, policy);
  return time === undefined ? undefined : new Date(time).toISOString();
};

export const budgetView = (group: ConsoleGroupView, submitter: string): OwnBudget => {
  const { catalogue, policy } = group.genesis;
  const tables = tablesOf(catalogue).map(({ name, overlapBound }) => ({
    overlapBound,
    odometers: group.domains.find(({ spec }) => spec.name === name)?.status.odometers ?? [],
  }));
  return { of: budgetName(policy), usages: ownBudgets(tables, policy, submitter), returnsAt: returnOf(group) };
};
