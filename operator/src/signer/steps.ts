/** Pure changes of a question's record. A run is the steps that give one answer. */
import type { Task } from '@scs/protocol/resources';
import type { QuestionRecord, Step } from './records.ts';
import { ledgerAfter } from './spending/ledger.ts';

/** A record must fit into a Secret. Older steps are forgotten, and their Tasks stay. */
const MAX_SUPERSEDED = 200;

/** The oldest comes first. */
export const allSteps = ({ superseded = [], retried = [], steps }: QuestionRecord): Step[] => [
  ...superseded,
  ...retried,
  ...steps,
];

/** Replaces the step of that name. */
export const withStep = (record: QuestionRecord, step: Step): QuestionRecord => {
  const replace = (old: Step): Step => (old.name === step.name ? step : old);
  const { steps, superseded } = record;
  return { ...record, steps: steps.map(replace), ...(superseded && { superseded: superseded.map(replace) }) };
};

const asSent = (step: Step): Step => {
  const { unsent: _, ...sent } = step;
  return sent;
};

export const markedSent = (record: QuestionRecord): QuestionRecord => ({ ...record, steps: record.steps.map(asSent) });

/**
 * A Task that the masters have not admitted is kept, and sent again if its question comes back. If
 * its status lied, they refuse the used nonce. An admitted Task is never sent again.
 */
export const beforeCancelling = (record: QuestionRecord, step: Step, signed: Task): QuestionRecord => {
  const { metadata, status, ...task } = signed;
  const wasAdmitted = (status?.state ?? step.answer ?? step.failure) !== undefined;
  if (step.unsent !== undefined) return wasAdmitted ? markedSent(record) : record;
  if (wasAdmitted) return record;
  const { name, namespace, labels } = metadata;
  return withStep(record, { ...step, unsent: JSON.stringify({ ...task, metadata: { name, namespace, labels } }) });
};

const nextAttempt = ({ attempt = 1 }: QuestionRecord): number => attempt + 1;

/** Takes back the last step, which has failed at no cost. */
export const forRetry = (record: QuestionRecord): QuestionRecord => ({
  ...record,
  attempt: nextAttempt(record),
  retries: (record.retries ?? 0) + 1,
  steps: record.steps.slice(0, -1),
  retried: [...(record.retried ?? []), ...record.steps.slice(-1)],
});

/** Pruning needs only a step's name and signature. */
const forPruning = (step: Step): Step => ({
  ...asSent(step),
  warnings: [],
  answer: undefined,
  failure: undefined,
  parts: undefined,
});

/** Supersedes the present run. Only the last good answer stays whole. */
export const forNextPeriod = (record: QuestionRecord, nowMs: number): QuestionRecord => {
  const steps = allSteps(record);
  const good = steps.findLast(({ answer, failure }) => answer && !failure);
  const others = steps.filter((step) => step !== good).slice(-MAX_SUPERSEDED);
  return {
    ...record,
    attempt: nextAttempt(record),
    retries: undefined,
    retried: undefined,
    steps: [],
    superseded: [...others.map(forPruning), ...(good ? [good] : [])],
    ledger: ledgerAfter(record, nowMs),
  };
};
