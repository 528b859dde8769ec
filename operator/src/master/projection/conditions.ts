/**
 * Computes a task's conditions from its certified record alone. Every master therefore writes the
 * same conditions and can repair another master's (rules N6, T6).
 */
import { explain, type Rejection } from '@scs/protocol/core';
import type { Condition, TaskState } from '@scs/protocol/resources';
import { hasStarted, isTerminal } from '@scs/protocol/rules';
import { awaitsOwners, isHeld, isParent, type HistoryEntry, type TaskRecord } from '@scs/protocol/task';
import { cutUtf8 } from '../../kube/text.ts';
import { rfc3339 } from '../../kube/conditions.ts';
import { parentStageMessage, waitingForRounds } from './training.ts';

export interface ConditionReason {
  readonly reason: string;
  readonly message: string;
}
const shortList = (names: readonly string[]): string =>
  names.length > 5 ? `${names.slice(0, 5).join(', ')} and ${names.length - 5} more` : names.join(', ');

const waitingToDispatch = ({ parts }: TaskRecord): ConditionReason => {
  const asked = parts.filter((p) => p.state === 'asked').map((p) => p.vault);
  return {
    reason: 'WaitingForVaults',
    message: `${parts.length - asked.length} of ${parts.length} Vaults have answered${asked.length > 0 ? `; waiting for ${shortList(asked)}` : ''}.`,
  };
};
/** Returns undefined unless a Vault has put the task's statement before its owners. */
export const waitingForOwners = (record: TaskRecord): ConditionReason | undefined => {
  const awaited = isHeld(record) ? record.parts.filter(awaitsOwners).map(({ vault }) => vault) : [];
  if (awaited.length === 0) return undefined;
  return {
    reason: 'WaitingForOwners',
    message: `Waiting for the owners of ${shortList(awaited)} to approve it, until ${rfc3339(record.deadline)}. It holds ${record.chainless ? '' : 'no fee and '}no budget meanwhile.`,
  };
};
const waitingToResolve = (record: TaskRecord): ConditionReason =>
  record.parts.length > 0
    ? (waitingForOwners(record) ?? waitingToDispatch(record))
    : { reason: 'Resolving', message: 'The masters resolve it next.' };
const waitingForEvidence = (record: TaskRecord): ConditionReason => {
  const { parts, survivors, aggregatorEnclave, aggregators, aggregator, standbyAggregators = [] } = record;
  const who = [aggregators?.[aggregator ?? 0] ?? 'the aggregator', ...standbyAggregators].join(' or ');
  if (survivors && aggregatorEnclave && record.plan?.join)
    return {
      reason: 'WaitingForAggregate',
      message: `All Vaults have released; their slices send rows to the joiner at ${who}. If this lasts, see kubectl get slices in its namespace and in theirs.`,
    };
  if (survivors)
    return aggregatorEnclave
      ? {
          reason: 'WaitingForAggregate',
          message: `Output of ${shortList(survivors)} is released; waiting for the aggregate by ${who}.`,
        }
      : { reason: 'WaitingForAggregator', message: `Waiting for an attested aggregator of ${who}.` };
  const starting = parts.filter((p) => p.state === 'reserved').map((p) => p.vault);
  if (starting.length > 0)
    return {
      reason: 'WaitingForEnclaves',
      message: `No attested enclave yet for ${shortList(starting)}: see kubectl get slices in their namespaces.${hasStarted(record) ? '' : ' Nothing is spent until a slice runs.'}`,
    };
  const running = parts.filter((p) => p.state === 'ready').map((p) => p.vault);
  return { reason: 'WaitingForReleases', message: `Slices run; waiting for the output of ${shortList(running)}.` };
};
const waitingForSettlement = (record: TaskRecord): ConditionReason => {
  if (isParent(record)) return waitingForRounds(record);
  const { readyAt, deadline, batch } = record;
  if (readyAt === undefined)
    return { reason: 'ChallengeWindowOpen', message: `The result can be challenged until ${rfc3339(deadline)}.` };
  if (batch === undefined) return { reason: 'WaitingForBatch', message: 'Waiting for its settlement batch to be cut.' };
  return { reason: 'WaitingForChain', message: `Batch ${batch} is certified; waiting for its transaction.` };
};

/** Returns the reason why an unfinished task is waiting. */
export const waitingReason = (record: TaskRecord): ConditionReason => {
  switch (record.state) {
    case 'accepted':
      return waitingToResolve(record);
    case 'resolving':
      return waitingToDispatch(record);
    case 'dispatched':
      return isParent(record) ? waitingForRounds(record) : waitingForEvidence(record);
    case 'verifying':
      return {
        reason: 'Verifying',
        message: 'The masters have verified the evidence; the result is handed over next.',
      };
    case 'awaiting_settlement':
      return waitingForSettlement(record);
    case 'challenged':
      return { reason: 'UnderReview', message: 'A challenge is under review. See kubectl get challenges.' };
    case 'completed':
    case 'rejected':
    case 'timed_out':
      return { reason: 'Ended', message: 'It has ended.' };
  }
};

/** The usual sentences for these codes speak of money. */
const WITHOUT_CHAIN: Partial<Record<Rejection['code'], string>> = {
  AuthorizationMissing: 'The task carries no authorization. Sign it: kubectl symphony sign -f task.yaml.',
  Cancelled: 'The submitter deleted the task before enough Vaults had released output for a result.',
};
/** Returns the reason why a task ended without a result, if it did. */
export const failureReason = ({ rejection, chainless }: TaskRecord): ConditionReason | undefined => {
  if (!rejection) return undefined;
  const sentence = (chainless && WITHOUT_CHAIN[rejection.code]) ?? explain(rejection);
  return { reason: rejection.code, message: cutUtf8(sentence, 2048) };
};

interface Stage {
  readonly type: string;
  readonly state: TaskState;
  readonly done: (record: TaskRecord) => string;
}
/** The stages in lifecycle order. A stage's condition is true once its state was entered. */
const stages: readonly Stage[] = [
  {
    type: 'Accepted',
    state: 'accepted',
    done: ({ hold, chainless }) =>
      chainless
        ? 'Signature and actor fit.'
        : `Signature, actor and escrow fit${hold?.hasWaited ? '' : '; maxFee is locked'}.`,
  },
  {
    type: 'Resolved',
    state: 'resolving',
    done: ({ parts }) => `The query has a plan; ${parts.length} Vaults were asked.`,
  },
  { type: 'Dispatched', state: 'dispatched', done: () => 'The envelope is certified; slices may run.' },
  {
    type: 'Verified',
    state: 'awaiting_settlement',
    done: () => 'Every master checked the evidence; the sealed result is there.',
  },
  {
    type: 'Completed',
    state: 'completed',
    done: ({ batch, transaction, chainless }) =>
      chainless ? 'The result is final.' : `Settled in batch ${batch}, transaction ${transaction?.hash ?? 'unknown'}.`,
  },
];

const entered = (record: TaskRecord, state: TaskState): HistoryEntry | undefined =>
  record.history.find((h) => h.state === state);

/**
 * Detects a task that was rejected at admission, even though its history begins with `accepted`. A
 * rejection during resolution comes in a later block.
 */
export const wasRejectedAtAdmission = ({ history }: TaskRecord): boolean =>
  history.length === 2 && history[1]!.state === 'rejected' && history[1]!.height === history[0]!.height;

const PENDING: ConditionReason = { reason: 'Pending', message: 'The steps before it come first.' };
const SETTLED: ConditionReason = { reason: 'Settled', message: 'The batch is final on the chain.' };

const condition = (type: string, status: 'True' | 'False', why: ConditionReason, since: HistoryEntry): Condition => ({
  type,
  observedGeneration: 1,
  status,
  ...why,
  lastTransitionTime: rfc3339(since.time),
});

const stageCondition = (record: TaskRecord, { type, state, done }: Stage, next: boolean): Condition => {
  const entry = entered(record, state);
  const end = failureReason(record);
  const refused = state === 'accepted' && wasRejectedAtAdmission(record);
  if (entry && !refused)
    return condition(type, 'True', { reason: type, message: parentStageMessage(record, state) ?? done(record) }, entry);
  if (end) return condition(type, 'False', end, record.history.at(-1)!);
  return condition(type, 'False', next ? waitingReason(record) : PENDING, record.history[0]!);
};

/** Unlike the other conditions, AwaitingSettlement is true only while the task is in that state. */
const settlementCondition = (record: TaskRecord): Condition => {
  const type = 'AwaitingSettlement';
  const last = record.history.at(-1)!;
  if (record.state === 'awaiting_settlement')
    return condition(type, 'True', waitingForSettlement(record), entered(record, record.state) ?? last);
  const why = record.state === 'completed' ? SETTLED : (failureReason(record) ?? PENDING);
  return condition(type, 'False', why, isTerminal(record.state) ? last : record.history[0]!);
};

/** Returns the conditions in lifecycle order. */
export const taskConditions = (record: TaskRecord): readonly Condition[] => {
  const next = stages.find(({ state }) => !entered(record, state));
  const conditions = stages.map((stage) => stageCondition(record, stage, stage === next));
  return record.chainless ? conditions : conditions.toSpliced(-1, 0, settlementCondition(record));
};

/** Returns the condition of a Task that is not in the log yet. */
export const unadmittedCondition = (why: ConditionReason, createdAt: string | undefined): Condition => ({
  type: 'Accepted',
  status: 'False',
  ...why,
  message: cutUtf8(why.message, 2048),
  lastTransitionTime: createdAt ?? rfc3339(0),
  observedGeneration: 1,
});
