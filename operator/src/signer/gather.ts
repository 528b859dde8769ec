/** Reads what the decisions need. The signer polls, so it leaves out reads that can't matter. */
import type { ScsError } from '@scs/client/core';
import type { Task } from '@scs/protocol/resources';
import * as kinds from '../kube/kinds.ts';
import type { Secret } from '../kube/objects.ts';
import { recognizerOf, type AppliedTask } from './applied-task.ts';
import type { SignerContext } from './context.ts';
import { hasFailed } from './masters/group.ts';
import type { Masters } from './masters/masters.ts';
import { authorRefusal } from './policy.ts';
import { isRecordOf, type Failure, type QuestionRecord, type Step } from './records.ts';
import { answerName, type Source } from './secret.ts';
import { allSteps } from './steps.ts';

/** A step as the masters show it. One that is unsent or final is not read. */
export interface Sighting extends Source {
  readonly signed?: Task | undefined;
  /** A certified failure that the record still lacks. */
  readonly newFailure?: Failure | undefined;
  /** Is set if the step's Task could not be read. */
  readonly mastersError?: unknown;
}

export interface Dependents {
  /** The Secret that has the answer's name. It may be somebody else's. */
  readonly secret: Secret | undefined;
  /** The question's last step. */
  readonly last: Sighting | undefined;
}

export interface Observed extends Dependents {
  readonly task: AppliedTask;
  /** The record of the present spec. */
  readonly record: QuestionRecord | undefined;
  /** The records of all specs that this Task has had, the newest first. */
  readonly records: readonly QuestionRecord[];
  /** Says why nothing may be signed for this generation. */
  readonly refusal: ScsError | undefined;
  /** The last good answer, which belongs into the Secret. */
  readonly good: Sighting | undefined;
  /** Newer steps that have failed, or are said to have. */
  readonly failed: readonly Sighting[];
}

export const seemsFailed = ({ step, signed, newFailure }: Sighting): boolean =>
  (step.failure ?? newFailure) !== undefined || (signed !== undefined && hasFailed(signed));

const readSecret = ({ cluster, config }: SignerContext, name: string): Promise<Secret | undefined> =>
  cluster.get<Secret>({ kind: kinds.Secret, namespace: config.taskNamespace, name: answerName(name) });

const readFailure = async (masters: Masters, step: Step, signed: Task | undefined): Promise<Failure | undefined> => {
  if (step.failure) return undefined;
  if (!signed) return step.answer ? undefined : masters.cancellation(step);
  return hasFailed(signed) ? masters.failure(signed, step.firstUid) : undefined;
};

/** An error is returned, because an answer is kept, adopted and deleted without the masters. */
const readStep = async ({ masters }: SignerContext, record: QuestionRecord, step: Step): Promise<Sighting> => {
  try {
    const signed = await masters.find(step);
    const newFailure = await readFailure(masters, step, signed);
    return { record, step, signed, newFailure };
  } catch (mastersError) {
    return { record, step, mastersError };
  }
};

const sight = async (context: SignerContext, record: QuestionRecord, step: Step): Promise<Sighting> =>
  step.unsent !== undefined || step.answer?.isFinal ? { record, step } : readStep(context, record, step);

const findGood = async (
  context: SignerContext,
  records: readonly QuestionRecord[],
  last: Sighting | undefined,
): Promise<Pick<Observed, 'good' | 'failed'>> => {
  const failed: Sighting[] = [];
  for (const record of records)
    for (const step of allSteps(record).toReversed()) {
      if (!step.answer && step !== last?.step) continue;
      const sighting = step === last?.step ? last : await sight(context, record, step);
      if (seemsFailed(sighting)) failed.push(sighting);
      else if (step.answer) return { good: sighting, failed };
    }
  return { good: undefined, failed };
};

const answeredAtMs = (record: QuestionRecord): number =>
  allSteps(record).findLast(({ answer, failure }) => answer && !failure)?.signedAtMs ?? 0;

/** Records with former ids may share a meaning. The Task keeps its own, or takes the latest answer. */
export const recordAmong = (task: AppliedTask, records: readonly QuestionRecord[]): QuestionRecord | undefined => {
  const alike = records.filter(recognizerOf(task));
  return (
    alike.find((record) => isRecordOf(task, record)) ?? alike.toSorted((a, b) => answeredAtMs(b) - answeredAtMs(a))[0]
  );
};

export const gather = async (context: SignerContext, task: AppliedTask): Promise<Observed> => {
  const all = await context.records.all();
  const records = all
    .filter(({ taskUid }) => taskUid === task.metadata.uid)
    .toSorted((a, b) => b.generation - a.generation);
  const record = recordAmong(task, [...records, ...all]);
  const present = record && isRecordOf(task, record) ? record : undefined;
  const refusal = present && !present.isAuthorUnknown ? undefined : await authorRefusal(context, task);
  const secret = await readSecret(context, task.metadata.name);
  const step = present?.steps.at(-1);
  const last = present && step && (await sight(context, present, step));
  return { task, record, records, refusal, secret, last, ...(await findGood(context, records, last)) };
};

export const gatherDeleted = async (context: SignerContext, record: QuestionRecord): Promise<Dependents> => {
  const step = record.steps.at(-1);
  return { secret: await readSecret(context, record.name), last: step && (await readStep(context, record, step)) };
};
