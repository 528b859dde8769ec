/** The open epoch closes when its time is up, when it is full, or by a vote (rule G2). */
import type { Policy } from '../governance/policy.ts';
import type { Change } from '../governance/proposal.ts';
import { nextQuarterStart } from '../governance/quarters.ts';
import type { EpochRecord } from '../log/state.ts';
import { policyInForce, type GroupState } from './common/context.ts';
import { proposalsIn } from './governance/proposals.ts';

/** Returns how many more tasks the open epoch can take. */
export const epochRoom = (group: GroupState): number =>
  (policyInForce(group).epoch.maxTasks ?? Infinity) -
  group.state.must('epoch', String(group.state.must('meta').epoch)).tasks;

const closesEpoch = (change: Change): boolean => change.kind === 'closeEpoch' || 'closeEpoch' in change;
export const closesEarly = (group: GroupState): EpochRecord['closedBy'] => {
  if (proposalsIn(group.state, 'accepted').some(({ proposal }) => closesEpoch(proposal.change))) return 'governance';
  return epochRoom(group) > 0 ? undefined : 'capacity';
};

/** Under a yearly limit, an epoch also ends with its quarter, so that budgets come back on time. */
export const plannedEnd = (start: number, { epoch, privacy }: Policy): number =>
  Math.min(start + epoch.lengthMs, privacy.yearlyLimit ? nextQuarterStart(start) : Infinity);

/** Returns the log time, in milliseconds, at which the open epoch ends. */
export const epochEnd = (group: GroupState): number => {
  const { epochStart, time } = group.state.must('meta');
  return closesEarly(group) ? time : plannedEnd(epochStart, policyInForce(group));
};
