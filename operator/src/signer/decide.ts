/**
 * Pure functions decide what a Task needs. A restart may come between any two actions.
 *
 *     accept -> sign and record -> send -> wait -> verify -> write the Secret
 *                      ^                    |        |             |
 *                      |-- failed for free -'        |             |
 *                      |-- found keys or bounds -----'             |
 *                      `-- next period ----------------------------'
 *
 * The meaning of an unsigned Task's spec is a question. Its record lists its steps, the signed Tasks that
 * the signer sends to the masters. Early steps may find the keys of a GROUP BY or contribution
 * bounds. Only a run's last step, which has `answers` set, gives the answer.
 */
import { ScsError } from '@scs/client/core';
import { PLANNER_VERSION } from '@scs/client/planner';
import type { Task } from '@scs/protocol/resources';
import { isApiError } from '../kube/errors.ts';
import type { Secret } from '../kube/objects.ts';
import { ownerUid } from '../kube/owner.ts';
import { sameJson } from '../kube/same-json.ts';
import { costOf, idOf, isShownReady, recognitionOf, timingOf, type AppliedTask } from './applied-task.ts';
import { seemsFailed, type Dependents, type Observed, type Sighting } from './gather.ts';
import { signedTaskGone } from './masters/group.ts';
import { answered, progressOfError, progressOfFailure, progressOfSigned, type Progress } from './progress.ts';
import { isRecordOf, VALID_SECONDS, type Failure, type QuestionRecord, type Step } from './records.ts';
import { nextRunOf, timingProblem, withTiming } from './schedule/timetable.ts';
import { answerSecret, claimsAnswerOf, holdsAnswerOf, isLabelledFor, type Source } from './secret.ts';
import { beforeCancelling, forNextPeriod, forRetry, isStale, STALE_RUN_MS, withStep } from './steps.ts';

export type SecretAction =
  | { type: 'writeAnswer'; task: AppliedTask; source: Source; replaced: Secret | undefined; onlyIfWrong?: true }
  | { type: 'labelAnswer'; secret: Secret }
  | { type: 'deleteAnswer'; secret: Secret };

export type Action =
  | SecretAction
  | { type: 'saveRecord'; record: QuestionRecord; before: QuestionRecord | undefined }
  | { type: 'signStep'; task: AppliedTask; record: QuestionRecord; before: QuestionRecord }
  | { type: 'sendStep'; record: QuestionRecord; step: Step; json: string }
  | { type: 'cancelStep'; signed: Task };

/** A pause is as long as the failures have lasted, so the pauses double from half a minute up to an hour. */
const RETRY = { firstMs: 30_000, longestMs: 3_600_000 };

const save = (record: QuestionRecord, before: QuestionRecord | undefined): Action => ({
  type: 'saveRecord',
  record,
  before,
});

export const newRecord = (task: AppliedTask): QuestionRecord => ({
  version: 1,
  id: idOf(task),
  namespace: task.metadata.namespace!,
  name: task.metadata.name,
  generation: task.metadata.generation!,
  ...costOf(task),
  steps: [],
});

/** Whether an answering step is sent, so that an answer may be had without a signature. */
const isPaid = ({ steps }: QuestionRecord): boolean =>
  steps.some(({ answers, unsent }) => answers && unsent === undefined);

/** A user who edits a Task, or applies it again, may have removed the cause of its failure. */
const withRetryNow = (record: QuestionRecord, task: AppliedTask): QuestionRecord => {
  const step = record.steps.at(-1);
  if (!step?.failure || (step.failure.needsEdit && record.taskUid !== task.metadata.uid)) return record;
  return withStep(
    { ...record, failingSinceMs: undefined },
    { ...step, failure: { ...step.failure, mayPass: true, atMs: 0 } },
  );
};

/**
 * Records each generation, and each certified failure. Later changes of the admission policy or of
 * a status then don't matter. Throws ScsError if the spec states no valid cost.
 */
export const decideRecord = ({ task, record, refusal, failed }: Observed, nowMs: number): Action | undefined => {
  const isRecorded = record && isRecordOf(task, record);
  const question = recognitionOf(task, record);
  const identity = { taskUid: task.metadata.uid, generation: task.metadata.generation!, ...question };
  if (!refusal && (!isRecorded || record.isAuthorUnknown)) {
    const asked = withTiming(record ? withRetryNow(record, task) : newRecord(task), timingOf(task), nowMs);
    return save({ ...asked, ...identity, isAuthorUnknown: undefined }, record);
  }
  // A Task from a backup may be older than the restored policy. It gets an answer that is paid for.
  if (record && !isRecorded && isPaid(record)) return save({ ...record, ...identity, isAuthorUnknown: true }, record);
  // After an edit, nothing could tell any more which question a former id stands for.
  if (isRecorded && (record.meaning !== question.meaning || record.namesFormerQuorum !== question.namesFormerQuorum))
    return save({ ...record, ...question }, record);
  const news = failed.find(({ newFailure }) => newFailure);
  return news && save(withStep(news.record, { ...news.step, failure: news.newFailure }), news.record);
};

const isSecretForeign = ({ task, records, secret }: Observed): boolean =>
  secret !== undefined &&
  ownerUid(secret) !== task.metadata.uid &&
  !records.some((record) => isLabelledFor(record, secret));

const hasResult = (sighting: Sighting): boolean => !seemsFailed(sighting) && !!sighting.signed?.status?.result;

/** An upgrade may bring a known fault that touches a delivered answer. Only SQL has such faults. */
const mayBeWrong = ({ record, step }: Source, { task, record: present }: Observed): boolean =>
  (step.answer?.checkedBy ?? 0) < PLANNER_VERSION && (record !== present || task.spec['sql'] !== undefined);

/** Lists what would bring the last good answer into the Secret, the most urgent first. */
export const decideSecret = (observed: Observed): SecretAction[] => {
  const { task, secret, last, good, failed } = observed;
  if (isSecretForeign(observed)) return [];
  const actions: SecretAction[] = [];
  const write = (source: Source): number => actions.push({ type: 'writeAnswer', task, source, replaced: secret });
  if (secret && failed.some((source) => claimsAnswerOf(source, secret))) actions.push({ type: 'deleteAnswer', secret });
  if (last?.step.answers && !last.step.answer && hasResult(last)) write(last);
  const holdsGood = good && holdsAnswerOf(good.step, secret);
  if (good && (!holdsGood || good.signed?.status?.state === 'completed')) write(good);
  else if (good && mayBeWrong(good, observed))
    actions.push({ type: 'writeAnswer', task, source: good, replaced: secret, onlyIfWrong: true });
  if (holdsGood && secret) {
    // Without a new owner, the garbage collector would take the answer of a restored Task.
    const labelled = answerSecret(task, good, secret.data ?? {}, secret);
    if (!sameJson(secret.metadata, labelled.metadata)) actions.push({ type: 'labelAnswer', secret: labelled });
  }
  return actions;
};

/** The facts from which the present question goes on. */
interface Run extends Observed {
  readonly record: QuestionRecord;
  readonly last: Sighting;
  readonly secretError: unknown;
  readonly nowMs: number;
  /** The start of the period after the run's. Only a schedule has it. */
  readonly nextRunMs: number | undefined;
}

const isDue = ({ nextRunMs = Infinity, nowMs }: Run): boolean => nextRunMs <= nowMs;

const sign = ({ task, record: before, refusal }: Observed, record: QuestionRecord): Action | Progress =>
  refusal ? progressOfError(refusal) : { type: 'signStep', task, record, before: before! };

const secretTaken = (name: string): ScsError =>
  new ScsError(
    'SecretTaken',
    `Secret ${name}-result exists, and is not this Task's answer. Delete it, or give the Task another name.`,
  );

const afterAnswer = ({ task, last, secret, secretError }: Run): Progress => {
  if (!holdsAnswerOf(last.step, secret)) return progressOfError(secretError ?? secretTaken(task.metadata.name));
  // An answer that was in doubt is not cleared by the masters' silence.
  if (last.mastersError && !isShownReady(task)) return progressOfError(last.mastersError);
  return answered(task, last);
};

const afterFailure = (run: Run, failure: Failure): Action | Progress => {
  const { record, last, nowMs } = run;
  if (!failure.isFree || !failure.mayPass) return progressOfFailure(last, failure);
  const failingMs = failure.atMs - (record.failingSinceMs ?? failure.atMs);
  const retryAtMs = failure.atMs + Math.min(RETRY.longestMs, RETRY.firstMs + Math.max(0, failingMs));
  const isPausing = failure.atMs <= nowMs && nowMs < retryAtMs;
  if (!isPausing) return sign(run, forRetry(record));
  return progressOfFailure(last, failure, Math.min(retryAtMs, run.nextRunMs ?? Infinity));
};

/** A schedule stays Ready during its next run, unless that run fails or outlasts its period. */
const whileRunning = (run: Run, progress: Progress): Progress => {
  const { task, record, good, secret, nowMs } = run;
  const isOnTime =
    progress.phase === 'Reconciling' && record.failingSinceMs === undefined && !record.retried && !isDue(run);
  if (!isOnTime || good?.record !== record || !holdsAnswerOf(good.step, secret)) return progress;
  // An answer may arrive when the next run is due already. An old, restored one does not count.
  const isFresh = nowMs - good.step.signedAtMs < STALE_RUN_MS && !good.mastersError;
  if (!isFresh && !isShownReady(task)) return progress;
  const ready = answered(task, good);
  return { ...ready, message: `${ready.message} The next run is under way: ${progress.message}`, isRunning: true };
};

/** Whether the masters will do no more for this run, and its result has had its time. */
const hasEnded = ({ last, good, secret, secretError, nowMs }: Run): boolean => {
  const { step, signed, mastersError } = last;
  const ageMs = nowMs - step.signedAtMs;
  if (step.unsent !== undefined) return ageMs > VALID_SECONDS * 1000;
  if (step.failure) return true;
  // No further run is paid for while the cluster refuses the Secret.
  if (good === last) return holdsAnswerOf(step, secret) || !isApiError(secretError);
  if (mastersError) return false;
  return !signed || seemsFailed(last) || (hasResult(last) && isStale(step, nowMs) && !isApiError(secretError));
};

/** A policy returns undefined if it does not apply. */
type Policy = (run: Run) => Action | Progress | undefined;

const nextPeriodIsDue: Policy = (run) =>
  isDue(run) && hasEnded(run) ? sign(run, forNextPeriod(run.record, run.nowMs)) : undefined;

const stepIsUnsent: Policy = ({ record, last: { step } }) =>
  step.unsent === undefined ? undefined : { type: 'sendStep', record, step, json: step.unsent };

const runIsAnswered: Policy = (run) => (run.good === run.last ? afterAnswer(run) : undefined);

const failureIsCertified: Policy = (run) => run.last.step.failure && afterFailure(run, run.last.step.failure);

const mastersAreAway: Policy = ({ last }) => (last.mastersError ? progressOfError(last.mastersError) : undefined);

const stepIsGone: Policy = ({ last }) => (last.signed ? undefined : progressOfError(signedTaskGone(last.step)));

const stepSeemsFailed: Policy = ({ last }) =>
  seemsFailed(last) ? progressOfSigned(last.step, last.signed!) : undefined;

const stepIsRunning: Policy = (run) =>
  hasResult(run.last) ? undefined : whileRunning(run, progressOfSigned(run.last.step, run.last.signed!));

const resultGivesNoAnswer: Policy = ({ last: { step, signed }, secretError }) =>
  step.answers ? { ...progressOfError(secretError), latest: { step, signed: signed! } } : undefined;

/** The first that applies decides, so each may assume that those before it don't. */
const POLICIES: readonly Policy[] = [
  nextPeriodIsDue,
  stepIsUnsent,
  runIsAnswered,
  failureIsCertified,
  mastersAreAway,
  stepIsGone,
  stepSeemsFailed,
  stepIsRunning,
  resultGivesNoAnswer,
];

/** If no policy applies, the last step has found keys or bounds, and the next one follows. */
const advance = (run: Run): Action | Progress => {
  for (const policy of POLICIES) {
    const outcome = policy(run);
    if (outcome) return outcome;
  }
  return sign(run, run.record);
};

/** Comes last. `secretError` is the first error among the actions of `decideSecret`. */
export const decideRun = (observed: Observed, secretError: unknown, nowMs: number): Action | Progress => {
  const { task, record, refusal, last, failed, secret } = observed;
  if (!record || !isRecordOf(task, record)) return progressOfError(refusal);
  if (isSecretForeign(observed)) return progressOfError(secretTaken(task.metadata.name));
  if (secretError && secret && failed.some((source) => claimsAnswerOf(source, secret))) {
    const { message, ...progress } = progressOfError(secretError);
    return { ...progress, message: `Don't use Secret ${secret.metadata.name}: its answer is withdrawn. ${message}` };
  }
  const timing = timingOf(task);
  // A schedule that will not run says so at once.
  const problem = timingProblem(timing) ?? (timing.schedule === undefined ? undefined : refusal);
  if (problem) return progressOfError(problem);
  if (!last) return sign(observed, record);
  const nextRunMs = timing.schedule === undefined ? undefined : nextRunOf(record, nowMs);
  return advance({ ...observed, record, last, secretError, nowMs, nextRunMs });
};

/** Cancels what a deleted Task started. Finished steps stay, in case the question comes back. */
export const decideDeleted = (record: QuestionRecord, { secret, last }: Dependents): Action[] => {
  const actions: Action[] = [];
  if (secret && isLabelledFor(record, secret)) actions.push({ type: 'deleteAnswer', secret });
  if (last?.mastersError) return actions;
  const current = last?.signed ? beforeCancelling(record, last.step, last.signed) : record;
  if (current !== record) actions.push(save(current, record));
  if (last?.signed && !last.step.answer && !hasResult(last) && !seemsFailed(last))
    actions.push({ type: 'cancelStep', signed: last.signed });
  return [...actions, save({ ...current, taskUid: undefined }, current)];
};
