/**
 * Computes a training's status and the Task of its next round (rules I1, I2). The submitted Task is
 * the parent, and each round runs as a Task of its own.
 */
import { formatSym } from '@scs/protocol/core';
import {
  API_VERSION,
  PARENT_LABEL,
  SUBMITTED_BY,
  type StopRule,
  type TaskState,
  type TrainingStatus,
} from '@scs/protocol/resources';
import { objectUidOf, type ParentTask, type TaskRecord, type Training } from '@scs/protocol/task';
import { computeOf, trainingOf } from '@scs/protocol/plan';
import { awaitedVaults, nextRound, type RoundTask } from '@scs/protocol/rules';
import type { TaskObject } from '../task-objects.ts';

type Round = Training['rounds'][number];
type RoundStatus = NonNullable<TrainingStatus['rounds']>[number];
interface Explanation {
  readonly reason: string;
  readonly message: string;
}

/** Builds the next round's Task, submitted by `user`. Kubernetes deletes it with the parent. */
export const roundObject = (parent: TaskRecord, { namespace, name, spec }: RoundTask, user: string): TaskObject => {
  const type = { apiVersion: API_VERSION, kind: 'Task' };
  const ownerReferences = [{ ...type, name: parent.name, uid: objectUidOf(parent.uid), controller: true }];
  const labels = { [PARENT_LABEL]: parent.name };
  return {
    ...type,
    metadata: { namespace, name, labels, annotations: { [SUBMITTED_BY]: user }, ownerReferences },
    spec,
  };
};

/** A training has one quote for each round that it may run. */
const plannedRounds = ({ quotes }: Training): number => quotes.length;

const verifiedRounds = ({ rounds }: Training): number =>
  rounds.filter(({ sealedResult }) => sealedResult !== undefined).length;
/** Returns the round that provides the training's result, once a stop rule has fired. */
export const finalRound = ({ training }: ParentTask): Round | undefined =>
  training.stoppedBy ? training.rounds[verifiedRounds(training) - 1] : undefined;

const roundStatus = ({ name: task, charge, sealedResult }: Round, hasFees: boolean): RoundStatus => {
  if (charge === undefined) return { task, outcome: 'running' };
  const outcome = sealedResult === undefined ? 'failed' : 'verified';
  return hasFees ? { task, outcome, charged: formatSym(charge) } : { task, outcome };
};

export const trainingStatus = ({ spec, plan, training, chainless }: TaskRecord): TrainingStatus | undefined => {
  if (spec.round) {
    // A round shows `2/5`, or only `2` until it has a plan.
    const total = trainingOf(computeOf(plan))?.rounds;
    return { round: [spec.round.number, total].filter(Boolean).join('/') };
  }
  if (!training) return undefined;
  const { rounds, interrupted, stoppedBy } = training;
  return {
    round: `${rounds.length}/${plannedRounds(training)}`,
    rounds: rounds.map((round) => roundStatus(round, !chainless)),
    ...(interrupted && {
      interrupted: interrupted.map(({ name, number, spentBudget }) => ({ task: name, round: number, spentBudget })),
    }),
    ...(stoppedBy && { stoppedBy }),
  };
};

const STOP_SENTENCES: Readonly<Record<StopRule, string>> = {
  Rounds: 'Every round is verified',
  Metric: 'The aggregator found that no further round is of use, and the result says why',
  Budget: 'The privacy budget or the fee did not cover another round',
  Deadline: 'The deadline passed before the last round was verified',
};
const CHAINLESS_STOP_SENTENCES = { ...STOP_SENTENCES, Budget: 'The privacy budget did not cover another round' };
/** Returns why no more rounds follow, or undefined if no stop rule has fired. */
export const stopReason = ({ training, chainless }: TaskRecord): Explanation | undefined => {
  if (!training?.stoppedBy) return undefined;
  const sentences = chainless ? CHAINLESS_STOP_SENTENCES : STOP_SENTENCES;
  return {
    reason: `StoppedBy${training.stoppedBy}`,
    message: `${sentences[training.stoppedBy]}. The model is that of round ${verifiedRounds(training)} of ${plannedRounds(training)}.`,
  };
};

const MAX_NAMED = 5;
const FRACTION_OF_SECOND = /\.\d+/;

/** Returns undefined unless the task is a training that waits for absent Vaults. */
export const waitingForReturn = (record: TaskRecord): Explanation | undefined => {
  const { training } = record;
  const awaited = awaitedVaults(record);
  if (!training || awaited.length === 0) return undefined;
  const names = awaited.slice(0, MAX_NAMED).join(', ');
  const others = awaited.length > MAX_NAMED ? ' and others' : '';
  const until = new Date(record.finalDeadline).toISOString().replace(FRACTION_OF_SECOND, '');
  return {
    reason: 'WaitingForReturn',
    message: `Round ${training.rounds.length + 1} of ${plannedRounds(training)} waits for ${names}${others} to come back, until ${until}. The finished rounds are kept, and the Task goes on by itself.`,
  };
};

/** Returns the reason why an unfinished parent is waiting. */
export const waitingForRounds = (parent: ParentTask): Explanation => {
  const { rounds, unsettled, stoppedBy } = parent.training;
  if (stoppedBy) {
    const message = parent.chainless
      ? `Waiting for ${unsettled} of its rounds.`
      : `Waiting for the settlement of ${unsettled} of its rounds.`;
    return { reason: 'WaitingForRounds', message };
  }
  const outage = waitingForReturn(parent);
  if (outage) return outage;
  const next = nextRound(parent);
  if (next) return { reason: 'StartingRound', message: `The masters create and admit Task ${next.name}.` };
  return {
    reason: 'RoundRunning',
    message: `Round ${rounds.length} of ${plannedRounds(parent.training)} runs as Task ${rounds.at(-1)?.name}.`,
  };
};

/** Returns a parent's condition message for a state, where it differs from other tasks'. */
export const parentStageMessage = (record: TaskRecord, state: TaskState): string | undefined => {
  const { training, chainless } = record;
  if (!training) return undefined;
  const messages: { readonly [S in TaskState]?: string | undefined } = {
    resolving: `The training has a plan of ${plannedRounds(training)} rounds at most.`,
    dispatched: chainless
      ? 'Its rounds run one after the other.'
      : 'The price of all rounds is locked; they run one after the other.',
    awaiting_settlement: stopReason(record)?.message,
    completed: chainless ? 'Every round is completed.' : 'Every round is settled.',
  };
  return messages[state];
};
