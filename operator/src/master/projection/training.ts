/** Computes a training's status and the Task of its next round (rules I1, I2). */
import { formatSym } from '@scs/protocol/core';
import {
  API_VERSION,
  PARENT_LABEL,
  SUBMITTED_BY,
  type StopRule,
  type TaskState,
  type TrainingStatus,
} from '@scs/protocol/resources';
import type { ParentTask, TaskRecord, Training } from '@scs/protocol/task';
import { trainingOf } from '@scs/protocol/plan';
import { awaitedVaults, nextRound, type RoundTask } from '@scs/protocol/rules';
import type { TaskObject } from '../task-objects.ts';

/** Builds the next round's Task, submitted by `user`. Kubernetes deletes it with the parent. */
export const roundObject = (parent: TaskRecord, { namespace, name, spec }: RoundTask, user: string): TaskObject => {
  const type = { apiVersion: API_VERSION, kind: 'Task' };
  const ownerReferences = [{ ...type, name: parent.name, uid: parent.uid, controller: true }];
  const labels = { [PARENT_LABEL]: parent.name };
  return {
    ...type,
    metadata: { namespace, name, labels, annotations: { [SUBMITTED_BY]: user }, ownerReferences },
    spec,
  };
};

const verifiedRounds = ({ rounds }: Training): number =>
  rounds.filter(({ sealedResult }) => sealedResult !== undefined).length;
/** Returns the round that provides the training's result, once a stop rule has fired. */
export const finalRound = ({ training }: ParentTask) =>
  training.stoppedBy && training.rounds[verifiedRounds(training) - 1];

export const trainingStatus = ({ spec, plan, training, chainless }: TaskRecord): TrainingStatus | undefined => {
  if (spec.round) return { round: [spec.round.number, trainingOf(plan?.compute)?.rounds].filter(Boolean).join('/') };
  if (!training) return undefined;
  const { rounds, quotes, interrupted, stoppedBy } = training;
  return {
    round: `${rounds.length}/${quotes.length}`,
    rounds: rounds.map(({ name: task, charge, sealedResult }) => {
      if (charge === undefined) return { task, outcome: 'running' };
      return {
        task,
        outcome: sealedResult === undefined ? 'failed' : 'verified',
        ...(!chainless && { charged: formatSym(charge) }),
      };
    }),
    ...(interrupted && {
      interrupted: interrupted.map(({ name, number, spentBudget }) => ({ task: name, round: number, spentBudget })),
    }),
    ...(stoppedBy && { stoppedBy }),
  };
};

const stops: Readonly<Record<StopRule, string>> = {
  Rounds: 'Every round is verified',
  Metric: 'The aggregator found that no further round is of use, and the result says why',
  Budget: 'The privacy budget or the fee did not cover another round',
  Deadline: 'The deadline passed before the last round was verified',
};
const chainlessStops = { ...stops, Budget: 'The privacy budget did not cover another round' };
/** Returns why no more rounds follow, or undefined if no stop rule has fired. */
export const stopReason = ({ training, chainless }: TaskRecord) =>
  training?.stoppedBy && {
    reason: `StoppedBy${training.stoppedBy}`,
    message: `${(chainless ? chainlessStops : stops)[training.stoppedBy]}. The model is that of round ${verifiedRounds(training)} of ${training.quotes.length}.`,
  };

const MAX_NAMED = 5;
/** Returns undefined unless the task is a training that waits for absent Vaults. */
export const waitingForReturn = (record: TaskRecord) => {
  const awaited = awaitedVaults(record);
  if (!record.training || awaited.length === 0) return undefined;
  const { rounds, quotes } = record.training;
  const names = `${awaited.slice(0, MAX_NAMED).join(', ')}${awaited.length > MAX_NAMED ? ' and others' : ''}`;
  const until = new Date(record.finalDeadline).toISOString().replace(/\.\d+/, '');
  return {
    reason: 'WaitingForReturn',
    message: `Round ${rounds.length + 1} of ${quotes.length} waits for ${names} to come back, until ${until}. The finished rounds are kept, and the Task goes on by itself.`,
  };
};

/** Returns the reason why an unfinished parent is waiting. */
export const waitingForRounds = (parent: ParentTask) => {
  const { rounds, quotes, unsettled, stoppedBy } = parent.training;
  if (stoppedBy)
    return {
      reason: 'WaitingForRounds',
      message: `Waiting for ${parent.chainless ? '' : 'the settlement of '}${unsettled} of its rounds.`,
    };
  const outage = waitingForReturn(parent);
  if (outage) return outage;
  const next = nextRound(parent);
  return next
    ? { reason: 'StartingRound', message: `The masters create and admit Task ${next.name}.` }
    : {
        reason: 'RoundRunning',
        message: `Round ${rounds.length} of ${quotes.length} runs as Task ${rounds.at(-1)?.name}.`,
      };
};
/** Returns a parent's condition message for a state, where it differs from other tasks'. */
export const parentStageMessage = (record: TaskRecord, state: TaskState): string | undefined => {
  const { training, chainless } = record;
  if (!training) return undefined;
  const messages: { readonly [S in TaskState]?: string | undefined } = {
    resolving: `The training has a plan of ${training.quotes.length} rounds at most.`,
    dispatched: chainless
      ? 'Its rounds run one after the other.'
      : 'The price of all rounds is locked; they run one after the other.',
    awaiting_settlement: stopReason(record)?.message,
    completed: chainless ? 'Every round is completed.' : 'Every round is settled.',
  };
  return messages[state];
};
