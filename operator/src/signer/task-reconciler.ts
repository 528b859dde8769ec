/** Reconciles one name: it cancels what deleted Tasks started, and advances the present spec. */
import type { TaskStatus } from '@scs/protocol/resources';
import { errorCode } from '@scs/runtime';
import { isTransient } from '../kube/errors.ts';
import { identityOf, refOf } from '../kube/kinds.ts';
import { sameJson } from '../kube/same-json.ts';
import type { Requeue } from '../kube/work-queue.ts';
import { act } from './act.ts';
import { isShownReady, type AppliedTask } from './applied-task.ts';
import type { SignerContext } from './context.ts';
import { decideDeleted, decideRecord, decideRun, decideSecret, type SecretAction } from './decide.ts';
import { gather, gatherDeleted, recordAmong, type Observed } from './gather.ts';
import { laterImportsOf } from './later-imports.ts';
import { PLANNING, progressOfError, type Progress } from './progress.ts';
import { deleteSteps, prune } from './pruning.ts';
import { decideRequeue } from './requeue.ts';
import { shareStatus } from './schedule/review.ts';
import { NotItsTurn } from './spending/turns.ts';
import { accountOf, statusOf, type Account } from './status.ts';

/** Cleans up after the deleted Tasks of this name. A question that `task` asks again goes on. */
const reconcileDeleted = async (context: SignerContext, name: string, task?: AppliedTask): Promise<void> => {
  const named = (await context.records.all()).filter(
    (record) => record.name === name && record.namespace === context.config.taskNamespace,
  );
  const deleted = named.filter(({ taskUid }) => taskUid !== undefined && taskUid !== task?.metadata.uid);
  const askedAgain = task && deleted.length > 0 ? recordAmong(task, named) : undefined;
  for (const record of deleted.filter((one) => one !== askedAgain)) {
    const dependents = await gatherDeleted(context, record);
    for (const action of decideDeleted(record, dependents)) await act(context, action);
    if (dependents.last?.mastersError) throw dependents.last.mastersError;
  }
};

/** A reconcile tries each action on the Secret once. Its failure does not keep a run waiting. */
interface SecretAttempts {
  readonly tried: Set<string>;
  error?: unknown;
}
const keyOf = (action: SecretAction): string => (action.type === 'writeAnswer' ? action.source.step.name : action.type);

/** Takes the next action, or returns the progress if there is none. */
const reconcileOnce = async (
  context: SignerContext,
  observed: Observed,
  attempts: SecretAttempts,
): Promise<Progress | void> => {
  const onRecord = decideRecord(observed, context.clock.now());
  if (onRecord) return act(context, onRecord);
  const onSecret = decideSecret(observed).find((action) => !attempts.tried.has(keyOf(action)));
  if (onSecret) {
    attempts.tried.add(keyOf(onSecret));
    return act(context, onSecret).catch((error: unknown) => void (attempts.error ??= error));
  }
  const next = decideRun(observed, attempts.error, context.clock.now());
  if ('type' in next) return act(context, next);
  const unshown = attempts.error ?? observed.good?.mastersError;
  if (next.phase === 'Ready' && unshown) {
    const fields = { task: observed.task.metadata.name, code: errorCode(unshown) };
    context.logger.warn(fields, 'a delivered answer could not be checked again');
  }
  return next;
};

interface Outcome {
  readonly progress: Progress;
  readonly account?: Account;
}

/**
 * Goes on until the question must wait. A lasting error becomes progress for the status. Returns undefined if it waits
 * for its turn to sign.
 */
const reconcileQuestion = async (context: SignerContext, task: AppliedTask): Promise<Outcome | undefined> => {
  const attempts: SecretAttempts = { tried: new Set() };
  let observed: Observed | undefined;
  let progress: Progress | void = undefined;
  try {
    await reconcileDeleted(context, task.metadata.name, task);
    while (!progress) {
      observed = await gather(context, task);
      progress = await reconcileOnce(context, observed, attempts);
    }
  } catch (error) {
    if (error instanceof NotItsTurn) return undefined;
    // A transient error says nothing about the Task. But one that needed work is no longer Ready.
    if (context.signal.aborted || (isTransient(error) && !(observed && isShownReady(task)))) throw error;
    progress = progressOfError(error);
  }
  context.signal.throwIfAborted();
  if (!observed) return { progress };
  const known = accountOf(observed, context.clock.now());
  const delivered = known.askedAtMs === undefined ? undefined : observed.good;
  const account = { ...known, laterImports: delivered && (await laterImportsOf(context.masters, delivered.step)) };
  if (account.nextRunMs === undefined) return { progress, account };
  const share = await shareStatus(context, task, observed.record!, progress.reason === 'ScheduleLimitReached');
  return { progress, account: { ...account, share } };
};

const updateStatus = async (
  { cluster, events, clock }: SignerContext,
  task: AppliedTask,
  { progress, account }: Outcome,
): Promise<TaskStatus> => {
  const status = statusOf(task, progress, account, clock.now());
  if (sameJson(task.status, status)) return status;
  await cluster.replaceStatus({ ...task, status });
  const record = (isWarning: boolean, reason: string, note: string): void =>
    events.record({ regarding: identityOf(task), type: isWarning ? 'Warning' : 'Normal', reason, action: 'Ask', note });
  const warning = status.share?.warning;
  // The warning has its own event, which repeats of it would bury.
  const note = status.message!.replace(warning ?? '', '').trimEnd();
  const isNews = progress !== PLANNING && progress.reason !== task.status?.reason;
  if (isNews) record(progress.phase === 'Stalled', progress.reason, note);
  if (warning !== undefined && warning !== task.status?.share?.warning) record(true, 'ShareAtRisk', warning);
  return status;
};

const reconcile = async (context: SignerContext, name: string, task: AppliedTask | undefined): Promise<Requeue> => {
  context.finished.delete(name);
  if (!task) {
    await reconcileDeleted(context, name);
    return {};
  }
  if (task.status?.signer === undefined || task.status.observedGeneration !== task.metadata.generation) {
    // The status is not yet about this spec. This write brings the Task back into the queue.
    await updateStatus(context, task, { progress: PLANNING });
    return {};
  }
  const outcome = await reconcileQuestion(context, task);
  if (!outcome) return {};
  const { progress } = outcome;
  const status = await updateStatus(context, task, outcome);
  const own = (await context.records.all()).filter(({ taskUid }) => taskUid === task.metadata.uid);
  for (const record of progress.isRunning ? [] : own)
    await prune(context, task, record).catch((error: unknown) =>
      context.logger.warn({ task: name, code: errorCode(error) }, 'superseded runs could not be pruned'),
    );
  const lastSteps = own.flatMap(({ steps }) => steps.slice(-1));
  const runs = {
    lastSignedMs: Math.max(0, ...lastSteps.map(({ signedAtMs }) => signedAtMs)),
    areWatched: lastSteps.some((step) => context.isWatched(step.name)),
  };
  const next = decideRequeue(task, progress, status, runs, context.clock.now());
  if (next.type === 'delete') {
    if (next.withSteps) await deleteSteps(context, own);
    await context.cluster.delete(refOf(task), { uid: task.metadata.uid });
    return {};
  }
  const { type, ...requeue } = next;
  if (type === 'checkInTurns') context.finished.add(name);
  return requeue;
};

/** `task` is the unsigned Task of that name, if one exists. Throws what a retry may fix. */
export const reconcileTask: typeof reconcile = (context, name, task) =>
  reconcile(context, name, task).finally(() => context.turns.pass(name));
