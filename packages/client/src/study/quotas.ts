/**
 * Foretells whether a Vault's quotas (rule C5) have room for a study's open steps. A fit that meets
 * a quota half-way loses the budget of its earlier rounds.
 */
import { DAY_MS } from '@scs/protocol/core';
import type { Usage } from '@scs/protocol/governance';
import type { Quota, Task } from '@scs/protocol/resources';
import { total } from '@scs/statistics/numbers';
import { ScsError } from '../errors.ts';
import type { OwnRule } from '../permissions/own-rules.ts';
import type { Order } from './quote.ts';
import { ownChargeOf } from './runs.ts';

/** A Vault in one of these states has reserved no budget for the Task. */
const UNRESERVED = new Set(['asked', 'refused', 'absent']);

interface Demand {
  readonly usage: Usage;
  /** The open orders that ask this Vault. */
  readonly orders: readonly Pick<Order, 'tasks' | 'microRho'>[];
  /** All of the submitter's Tasks, also those of no study. */
  readonly earlier: readonly Task[];
  /** The policy's least charge for a Task. */
  readonly least: bigint;
  readonly now: Date;
}

/** Whether the Task reserved budget in the last 24 hours. A training counts by its rounds. */
const reservedLately = ({ spec, status }: Task, vault: string, now: Date): boolean => {
  const isParent = spec.class === 'train' && !spec.round;
  const isRecent = Date.parse(status?.history?.[0]?.time ?? '') > now.getTime() - DAY_MS;
  const parts = status?.vaults ?? [];
  return !isParent && isRecent && parts.some((part) => part.vault === vault && !UNRESERVED.has(part.state));
};

const problemsOf = (quota: Omit<Quota, 'actor'>, vault: string, { orders, earlier, least, now }: Demand): string[] => {
  if (quota.openTasks === 0) return ['allows you no open Task. Ask its owners to raise openTasks.'];
  const counted = earlier
    .filter(({ spec }) => quota.usage === undefined || quota.usage === spec.usage)
    .filter((task) => reservedLately(task, vault, now));
  const demands = [
    { field: 'tasksPerDay', unit: 'Tasks', used: counted.length, needed: total(orders.map(({ tasks }) => tasks)) },
    {
      field: 'microRhoPerDay',
      unit: 'micro-rho',
      used: total(counted.map((task) => ownChargeOf(task, least))),
      needed: total(orders.map(({ microRho }) => microRho)),
    },
  ] as const;
  return demands.flatMap(({ field, unit, used, needed }) => {
    const limit = Math.floor(Number(quota[field] ?? Infinity));
    if (used + needed <= limit) return [];
    const advice = `${needed <= limit ? 'Wait, or ask' : 'Ask'} its owners to raise ${field} to ${used + needed}.`;
    return `allows you ${limit} ${unit} in 24 hours. You have used ${used}, and the study needs ${needed}. ${advice}`;
  });
};

export const hasDailyQuota = ({ quotas = [] }: Pick<OwnRule, 'quotas'>): boolean =>
  quotas.some(({ tasksPerDay, microRhoPerDay }) => tasksPerDay !== undefined || microRhoPerDay !== undefined);

export const quotaObstacles = ({ vault, quotas = [] }: Pick<OwnRule, 'vault' | 'quotas'>, demand: Demand): ScsError[] =>
  quotas
    .filter(({ usage = demand.usage }) => usage === demand.usage && demand.orders.length > 0)
    .flatMap((quota) => problemsOf(quota, vault, demand))
    .map((problem) => new ScsError('QuotaExceeded', `${vault} ${problem}`));
