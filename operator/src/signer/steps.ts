/** Pure changes of a question's record. A run is the steps that give one answer. */
import type { Task } from '@scs/protocol/resources';
import type { QuestionRecord, Step } from './records.ts';
import { ledgerAfter } from './spending/ledger.ts';

/** A record must fit into a Secret. Older steps are forgotten, and their Tasks stay. */
const MAX_SUPERSEDED = 200;

/** A new period does not go on from keys, bounds or an answer that are older than this. */
export const STALE_RUN_MS = 3_600_000;

/** Whether a run gives way to one that is due. After a renewal, its further steps would take the new runs' share. */
export const isStale = ({ signedAtMs, answers, budget }: Step, nowMs: number): boolean =>
  nowMs - signedAtMs > STALE_RUN_MS || (!answers && nowMs >= (budget?.renewsAtMs ?? Infinity));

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

/** Pruning needs only a step's name and signature. */
const forPruning = (step: Step): Step => ({
  ...asSent(step),
  warnings: [],
  budget: undefined,
  answer: undefined,
  failure: undefined,
  parts: undefined,
});

/** Supersedes these steps. Only the last good answer stays whole. */
const superseding = (record: QuestionRecord, steps: readonly Step[]): QuestionRecord => {
  const all = [...(record.superseded ?? []), ...steps];
  const good = all.findLast(({ answer, failure }) => answer && !failure);
  const others = all.filter((step) => step !== good).slice(-MAX_SUPERSEDED);
  const superseded = all.flatMap((step) => {
    if (step === good) return [step];
    return others.includes(step) ? [forPruning(step)] : [];
  });
  const { failure } = record.steps.at(-1)!;
  const failingSinceMs = failure?.isFree ? (record.failingSinceMs ?? failure.atMs) : undefined;
  return {
    ...record,
    attempt: nextAttempt(record),
    failingSinceMs,
    retried: undefined,
    superseded,
  };
};

/** Takes back the last step, which has failed at no cost. Planning needs the last failure of each single Vault. */
export const forRetry = (record: QuestionRecord): QuestionRecord => {
  const tries = [...(record.retried ?? []), record.steps.at(-1)!];
  const ofVaults = new Map(tries.filter(({ only }) => only).map((step) => [step.only!.join(), step]));
  const retried = [...ofVaults.values()];
  const others = tries.filter((step) => !retried.includes(step));
  return { ...superseding(record, others), steps: record.steps.slice(0, -1), ...(retried.length > 0 && { retried }) };
};

/** Supersedes the present run. */
export const forNextPeriod = (record: QuestionRecord, nowMs: number): QuestionRecord => ({
  ...superseding(record, [...(record.retried ?? []), ...record.steps]),
  steps: [],
  ledger: ledgerAfter(record, nowMs),
  // A change that a fast clock dated would otherwise come back, and skip a run.
  rescheduled: undefined,
});
