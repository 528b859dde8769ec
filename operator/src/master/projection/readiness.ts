/**
 * Computes the conditions by which Helm and Flux judge a Task. Their library kstatus takes
 * Reconciling for progress and Stalled for failure. Exactly one of the three is true.
 */
import type { Condition, TaskState, TaskStatus } from '@scs/protocol/resources';
import { coverageOf, coverageWarning, type TaskRecord } from '@scs/protocol/task';
import { rfc3339 } from '../../kube/conditions.ts';
import { cutUtf8 } from '../../kube/text.ts';
import { failureReason, unadmittedCondition, waitingReason, type ConditionReason } from './conditions.ts';

export const READINESS_TYPES = ['Ready', 'Reconciling', 'Stalled'] as const;

const TRUE_IN_STATE: Readonly<Record<TaskState, (typeof READINESS_TYPES)[number]>> = {
  accepted: 'Reconciling',
  resolving: 'Reconciling',
  dispatched: 'Reconciling',
  verifying: 'Reconciling',
  challenged: 'Reconciling',
  awaiting_settlement: 'Ready',
  completed: 'Ready',
  rejected: 'Stalled',
  timed_out: 'Stalled',
};

const readyReason = (record: TaskRecord): ConditionReason => {
  const standing = record.state === 'completed' ? 'The result is final.' : waitingReason(record).message;
  const sentences = [coverageWarning(coverageOf(record)) ?? [], 'kubectl symphony result opens the result.', standing];
  return { reason: 'Verified', message: sentences.flat().join(' ') };
};

export const readinessConditions = (record: TaskRecord): Condition[] => {
  const { state, history } = record;
  const { reason, message } =
    failureReason(record) ?? (TRUE_IN_STATE[state] === 'Ready' ? readyReason(record) : waitingReason(record));
  return READINESS_TYPES.map((type) => {
    const isTrue = TRUE_IN_STATE[state] === type;
    const lastOther = history.findLastIndex((entry) => (TRUE_IN_STATE[entry.state] === type) !== isTrue);
    return {
      type,
      observedGeneration: 1,
      status: isTrue ? 'True' : 'False',
      reason,
      message: isTrue || type === 'Ready' ? cutUtf8(message, 2048) : '',
      lastTransitionTime: rfc3339((history[lastOther + 1] ?? history.at(-1)!).time),
    };
  });
};

/** Returns the status of a Task that is not in the log. Only an invalid spec never gets there. */
export const unadmittedStatus = (why: ConditionReason, createdAt: string | undefined): TaskStatus => {
  const accepted = unadmittedCondition(why, createdAt);
  const trueType = why.reason === 'SpecInvalid' ? 'Stalled' : 'Reconciling';
  const readiness = READINESS_TYPES.map((type): Condition => ({
    ...accepted,
    type,
    status: type === trueType ? 'True' : 'False',
  }));
  return { observedGeneration: 1, reason: why.reason, conditions: [...readiness, accepted] };
};

export const READ_ONLY: ConditionReason = {
  reason: 'MastersReadOnly',
  message:
    "The group is read-only: its masters can't decide, so this Task waits. Ask the group's operator to run kubectl symphony masters.",
};

/** Adds a reason for a Task's wait that lies outside the log. */
export const withObstacle = (status: TaskStatus, why: ConditionReason): TaskStatus => ({
  ...status,
  ...why,
  conditions: status.conditions?.map((condition) =>
    READINESS_TYPES.some((type) => type === condition.type)
      ? { ...condition, ...why, status: condition.type === 'Reconciling' ? 'True' : 'False' }
      : condition,
  ),
});
