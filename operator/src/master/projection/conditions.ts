/**
 * Computes a task's conditions from its certified record alone. Every master therefore writes the
 *
 * A part is the record of one Vault's share in the task. A parent is a training, whose rounds run
 * as tasks of their own. A `chainless` task belongs to a group without a chain, and pays no fee.
 * same conditions and can repair another master's (rules N6, T6).
 */
import { explain, type Rejection } from '@scs/protocol/core';
import type { Condition, TaskState } from '@scs/protocol/resources';
import { hasStarted, isTerminal } from '@scs/protocol/rules';
import { awaitsOwners, isHeld, isParent, type HistoryEntry, type TaskRecord, type VaultPart } from '@scs/protocol/task';
import { cutUtf8 } from '../../kube/text.ts';
import { rfc3339 } from '../../kube/conditions.ts';
import { parentStageMessage, waitingForRounds } from './training.ts';

export interface ConditionReason {
  readonly reason: string;
  readonly message: string;
}

const MAX_MESSAGE_BYTES = 2048;
const MAX_LISTED_NAMES = 5;

const shortList = (names: readonly string[]): string => {
  const listed = names.slice(0, MAX_LISTED_NAMES).join(', ');
  const unlisted = names.length - MAX_LISTED_NAMES;
  return unlisted > 0 ? `${listed} and ${unlisted} more` : listed;
};

const vaultsIn = ({ parts }: TaskRecord, state: VaultPart['state']): string[] =>
  parts.filter((part) => part.state === state).map((part) => part.vault);

const waitingToDispatch = (record: TaskRecord): ConditionReason => {
  const total = record.parts.length;
  const awaited = vaultsIn(record, 'asked');
  const waitingFor = awaited.length > 0 ? `; waiting for ${shortList(awaited)}` : '';
  return {
    reason: 'WaitingForVaults',
    message: `${total - awaited.length} of ${total} Vaults have answered${waitingFor}.`,
  };
};

/** Returns undefined unless a Vault has put the task's statement before its owners. */
export const waitingForOwners = (record: TaskRecord): ConditionReason | undefined => {
  const awaited = isHeld(record) ? record.parts.filter(awaitsOwners).map(({ vault }) => vault) : [];
  if (awaited.length === 0) return undefined;
  const holds = record.chainless ? 'no budget' : 'no fee and no budget';
  return {
    reason: 'WaitingForOwners',
    message: `Waiting for the owners of ${shortList(awaited)} to approve it, until ${rfc3339(record.deadline)}. It holds ${holds} meanwhile.`,
  };
};

const waitingToResolve = (record: TaskRecord): ConditionReason => {
  if (record.parts.length === 0) return { reason: 'Resolving', message: 'The masters resolve it next.' };
  return waitingForOwners(record) ?? waitingToDispatch(record);
};

/** A slice is the part of a task that runs in one Vault's enclave. */
const waitingForSlices = (record: TaskRecord): ConditionReason => {
  const starting = vaultsIn(record, 'reserved');
  if (starting.length > 0) {
    const costNote = hasStarted(record) ? '' : ' Nothing is spent until a slice runs.';
    return {
      reason: 'WaitingForEnclaves',
      message: `No attested enclave yet for ${shortList(starting)}. If this lasts, their owners can see why with kubectl get slices.${costNote}`,
    };
  }
  const running = vaultsIn(record, 'ready');
  return { reason: 'WaitingForReleases', message: `Slices run; waiting for the output of ${shortList(running)}.` };
};

/** `survivors` are the Vaults whose output is released for the aggregate. */
const waitingForAggregate = (record: TaskRecord, survivors: readonly string[]): ConditionReason => {
  const { aggregatorEnclave, aggregators, aggregator: chosenIndex, standbyAggregators = [] } = record;
  const chosen = aggregators?.[chosenIndex ?? 0] ?? 'the aggregator';
  const hosts = [chosen, ...standbyAggregators].join(' or ');
  if (!aggregatorEnclave)
    return { reason: 'WaitingForAggregator', message: `Waiting for an attested aggregator of ${hosts}.` };
  const message =
    record.plan?.kind === 'join'
      ? `All Vaults have released; their slices send rows to the joiner at ${hosts}. If this lasts, its host and the Vaults' owners can see why with kubectl get slices.`
      : `Output of ${shortList(survivors)} is released; waiting for the aggregate by ${hosts}.`;
  return { reason: 'WaitingForAggregate', message };
};

const waitingForEvidence = (record: TaskRecord): ConditionReason =>
  record.survivors ? waitingForAggregate(record, record.survivors) : waitingForSlices(record);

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
      return { reason: 'UnderReview', message: 'A challenge is under review. See kubectl get chl.' };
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
  const chainlessSentence = chainless ? WITHOUT_CHAIN[rejection.code] : undefined;
  const sentence = chainlessSentence ?? explain(rejection);
  return { reason: rejection.code, message: cutUtf8(sentence, MAX_MESSAGE_BYTES) };
};

interface Stage {
  readonly type: string;
  readonly state: TaskState;
  readonly doneMessage: (record: TaskRecord) => string;
}
/** The stages in lifecycle order. A stage's condition is true once its state was entered. */
const stages: readonly Stage[] = [
  {
    type: 'Accepted',
    state: 'accepted',
    doneMessage: ({ hold, chainless }) => {
      if (chainless) return 'Signature and actor fit.';
      const lockNote = hold?.hasWaited ? '' : '; maxFee is locked';
      return `Signature, actor and escrow fit${lockNote}.`;
    },
  },
  {
    type: 'Resolved',
    state: 'resolving',
    doneMessage: ({ parts }) => `The query has a plan; ${parts.length} Vaults were asked.`,
  },
  { type: 'Dispatched', state: 'dispatched', doneMessage: () => 'The envelope is certified; slices may run.' },
  {
    type: 'Verified',
    state: 'awaiting_settlement',
    doneMessage: () => 'Every master checked the evidence; the sealed result is there.',
  },
  {
    type: 'Completed',
    state: 'completed',
    doneMessage: ({ batch, transaction, chainless }) =>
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

const stageCondition = (record: TaskRecord, { type, state, doneMessage }: Stage, isNext: boolean): Condition => {
  const entry = entered(record, state);
  const failure = failureReason(record);
  const wasNeverAccepted = state === 'accepted' && wasRejectedAtAdmission(record);
  if (entry && !wasNeverAccepted) {
    const message = parentStageMessage(record, state) ?? doneMessage(record);
    return condition(type, 'True', { reason: type, message }, entry);
  }
  if (failure) return condition(type, 'False', failure, record.history.at(-1)!);
  return condition(type, 'False', isNext ? waitingReason(record) : PENDING, record.history[0]!);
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
  if (record.chainless) return conditions;
  // AwaitingSettlement stands before Completed, the last stage.
  return conditions.toSpliced(-1, 0, settlementCondition(record));
};

/** Returns the condition of a Task that is not in the log yet. */
export const unadmittedCondition = (why: ConditionReason, createdAt: string | undefined): Condition => ({
  type: 'Accepted',
  status: 'False',
  ...why,
  message: cutUtf8(why.message, MAX_MESSAGE_BYTES),
  lastTransitionTime: createdAt ?? rfc3339(0),
  observedGeneration: 1,
});
