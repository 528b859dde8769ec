/**
 * The manifest's quotas (rule C5) limit what an actor may request from this Vault, in addition to
 * the privacy budget. They depend only on the requests in the masters' log, which is public (B4),
 * and never on eligible subjects or their remaining budget.
 */
import { DAY_MS, percentText } from '@scs/protocol/core';
import type { Quota } from '@scs/protocol/resources';

export interface QuotaRequest {
  readonly task: string;
  readonly submitter: string;
  readonly usage: string;
  readonly ask: bigint;
  /** The task's admission time in the masters' log, in milliseconds. */
  readonly time: number;
}
/** The addresses whose use counts as the submitter's: its own, and those of its former keys. */
export interface Counted {
  readonly addresses: readonly string[];
}
/** An SQL condition on a reservation `r`. `$addresses` has commas between the addresses. */
export const IS_AMONG_ADDRESSES = "list_contains(string_split($addresses, ','), r.submitter)";

/** Returns the quotas that name the actor or, if there are none, those that name no actor. */
export const quotasFor = (quotas: readonly Quota[], submitter: string, usage: string): readonly Quota[] => {
  const own = quotas.filter(({ actor }) => actor === submitter);
  const fitting = own.length > 0 ? own : quotas.filter(({ actor }) => actor === undefined);
  return fitting.filter((quota) => quota.usage === undefined || quota.usage === usage);
};

/** An earlier request and the state of its reservation. */
export interface QuotaUse extends QuotaRequest {
  readonly state: 'reserved' | 'committed' | 'released';
}

const dailyBudgetProblem = (
  microRhoPerDay: string,
  usesOfDay: readonly QuotaUse[],
  ask: bigint,
): string | undefined => {
  // Limits round down (B5).
  const limit = BigInt(microRhoPerDay.split('.')[0]!);
  const charged = usesOfDay.filter(({ state }) => state !== 'released');
  const taken = charged.reduce((sum, use) => sum + use.ask, 0n);
  if (taken + ask <= limit) return undefined;
  const left = limit > taken ? limit - taken : 0n;
  return `the task takes ${percentText(ask, limit)} of the budget that this actor may reserve in 24 hours here, and ${percentText(left, limit)} is left: try later, or ask for a smaller epsilon`;
};

const singleQuotaProblem = (quota: Quota, before: readonly QuotaUse[], request: QuotaRequest): string | undefined => {
  const { openTasks, tasksPerDay, microRhoPerDay } = quota;
  const uses = before.filter(({ usage }) => quota.usage === undefined || usage === quota.usage);
  if (openTasks !== undefined && uses.filter(({ state }) => state === 'reserved').length >= openTasks)
    return `this actor may hold ${openTasks} reservations at a time here: wait until a task has ended`;

  const usesOfDay = uses.filter(({ time }) => time > request.time - DAY_MS);
  if (tasksPerDay !== undefined && usesOfDay.length >= tasksPerDay)
    return `this actor may reserve for ${tasksPerDay} tasks in 24 hours here: try later`;
  return microRhoPerDay === undefined ? undefined : dailyBudgetProblem(microRhoPerDay, usesOfDay, request.ask);
};

/**
 * Returns a sentence that names the exceeded quota, or undefined if there is none. `before` holds
 * the actor's earlier uses.
 */
export const quotaProblem = (
  quotas: readonly Quota[],
  request: QuotaRequest,
  before: readonly QuotaUse[],
): string | undefined => {
  for (const quota of quotasFor(quotas, request.submitter, request.usage)) {
    const problem = singleQuotaProblem(quota, before, request);
    if (problem !== undefined) return quota.usage === undefined ? problem : `${quota.usage}: ${problem}`;
  }
  return undefined;
};
