/**
 * Under a schedule, a policy's limits are those of a whole year, and odometers run from January (rules B1, B2). These
 * functions say how much of that year's budget may be spent by now. The schedule `atOnce` opens all of it in January,
 * and `carryOver` adds a fourth each quarter.
 *
 * If an older group votes for `carryOver` in May, its first quarter has lapsed. So one fourth is
 * open until June, and three fourths from October.
 */
import { usages, type Policy } from '../../governance/policy.ts';
import type { PolicyRecord } from '../../governance/proposal.ts';
import { quarterOf, QUARTERS_A_YEAR, quartersBefore, yearOf } from '../../governance/quarters.ts';
import { policyInForce, type GroupState } from '../common/context.ts';
import type { ReadableState } from '../common/draft.ts';

export const hasSchedule = ({ privacy }: Policy): boolean => privacy.yearlyLimit?.schedule !== undefined;

/** The quarters of this year that count as spent, because they passed before the schedule began. */
const lapsedThisYear = (state: ReadableState): number => {
  const { policyVersion, epochStart } = state.must('meta');
  const record = state.get('policy', String(policyVersion));
  if (!record || yearOf(record.time) !== yearOf(epochStart)) return 0;
  return record.lapsedQuarters ?? 0;
};

/**
 * Returns `lapsedQuarters` for the record of `next`, as that policy comes into force. The odometers
 * have forgotten the quarters before a schedule, so those count as spent.
 */
export const lapsedBefore = (group: GroupState, next: Policy): Pick<PolicyRecord, 'lapsedQuarters'> => {
  if (!hasSchedule(next)) return {};
  const { state, genesis } = group;
  if (hasSchedule(policyInForce(group))) return { lapsedQuarters: lapsedThisYear(state) };
  const { epochStart } = state.must('meta');
  const quartersSinceGenesis = quarterOf(epochStart) - quarterOf(genesis.time);
  return { lapsedQuarters: Math.min(quartersBefore(epochStart), quartersSinceGenesis) };
};

/** Returns the policy with the part of its limits that may be spent by now. */
export const withOpenLimits = (state: ReadableState, policy: Policy): Policy => {
  const { yearlyLimit, subjectLimitMicroRho } = policy.privacy;
  if (!yearlyLimit?.schedule) return policy;
  const releasedQuarters =
    yearlyLimit.schedule === 'atOnce' ? QUARTERS_A_YEAR : quartersBefore(state.must('meta').epochStart) + 1;
  const openQuarters = BigInt(releasedQuarters - lapsedThisYear(state));
  const limits = { ...subjectLimitMicroRho };
  for (const usage of usages) limits[usage] = (limits[usage] * openQuarters) / BigInt(QUARTERS_A_YEAR);
  return { ...policy, privacy: { ...policy.privacy, subjectLimitMicroRho: limits } };
};

/**
 * Refuses to remove a schedule before the last quarter. The year may be spent already, so no
 * further quarter of it may bring budgets back.
 */
export const scheduleProblem = (group: GroupState, next: Policy): string | undefined => {
  const isRemoved = hasSchedule(policyInForce(group)) && next.privacy.yearlyLimit && !hasSchedule(next);
  if (!isRemoved) return undefined;
  const isBeforeLastQuarter = quartersBefore(group.state.must('meta').epochStart) < QUARTERS_A_YEAR - 1;
  if (!isBeforeLastQuarter) return undefined;
  return 'privacy.yearlyLimit.schedule can be removed only from October to December, because later quarters would hand out this year again. Until then, set it to carryOver';
};
