/**
 * The lifecycle of a training's parent task (rules I1, I2, K2). The parent holds the lock for
 * future rounds, pays nothing itself, and never ends while a round runs. Its states mean:
 *
 * - dispatched: Rounds are admitted one after another, and each runs like any other task. After an
 *   outage, the parent waits here to repeat a round (`interrupted-rounds.ts`).
 * - awaiting_settlement: A stop rule has fired. The model is that of the last verified round.
 * - completed: Every round is settled.
 * - rejected, timed_out: A round failed, or the parent was deleted.
 */
import { missingVaults, unsuppliedIn } from '../../task/coverage.ts';
import type { Rejection } from '../../core/rejection.ts';
import type { TaskState } from '../../resources/task.ts';
import type { StopRule } from '../../resources/train.ts';
import { roundName, roundSpec, sealedModelDigest, type SealedModel, type Training } from '../../task/rounds.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { isParent, type ParentTask } from '../../task/task-stages.ts';
import type { RuleContext } from '../common/context.ts';
import type { Draft, ReadableState } from '../common/draft.ts';
import { changeLock } from '../admission/escrow.ts';
import { isTerminal, transitioned, saveTask } from '../common/lifecycle.ts';
import { awaitedVaults, waitToRepeat, wereMastersHalted, withTimeToWait } from './interrupted-rounds.ts';
import { MAX_UNSUPPLIED, mergedUnsupplied } from '../../task/unsupplied.ts';
import { returnTaskUnits } from '../homes/limits.ts';

/** Returns a round's parent, unless it has ended. */
export const parentOf = (state: ReadableState, { spec }: Pick<TaskRecord, 'spec'>): ParentTask | undefined => {
  const parent = spec.round && state.get('task', spec.round.of);
  return parent && isParent(parent) && !isTerminal(parent.state) ? parent : undefined;
};
/** Returns the uid of the running round. A round gets its `charge` only when it ends. */
export const runningRound = ({ training }: ParentTask): string | undefined =>
  training.rounds.find(({ charge }) => charge === undefined)?.uid;

const isBetweenRounds = (parent: ParentTask): boolean =>
  parent.state === 'dispatched' && runningRound(parent) === undefined;

export type RoundTask = Pick<TaskRecord, 'namespace' | 'name' | 'spec'>;
/** Returns the Task of the next round. Masters create it, and admit no other Task as that round. */
export const nextRound = (parent: TaskRecord): RoundTask | undefined => {
  if (!isParent(parent) || !isBetweenRounds(parent) || awaitedVaults(parent).length > 0) return undefined;
  const { rounds, from, outage, interrupted = [] } = parent.training;
  const round = {
    of: parent.uid,
    number: rounds.length + 1,
    ...(from !== undefined && { from }),
    ...(outage && { repeat: interrupted.length }),
  };
  return {
    namespace: parent.namespace,
    name: roundName(parent.name, round.number, round.repeat),
    spec: roundSpec(parent.spec, round),
  };
};

const withTraining = (parent: ParentTask, change: Partial<Training>): ParentTask => ({
  ...parent,
  training: { ...parent.training, ...change },
});

/**
 * `transitioned` normally demands each state's fields, such as a plan. A parent has none of them,
 * so this wider type demands none.
 */
const transitionedParent = transitioned<TaskState>;

const hasModel = ({ training }: ParentTask): boolean =>
  training.rounds.some(({ sealedResult }) => sealedResult !== undefined);

/** Starts a resolved training, and lowers its lock to the quote for all rounds. */
export const beginTraining = (
  draft: Draft,
  task: TaskRecord,
  planned: Pick<Training, 'quotes' | 'vaults'>,
  ctx: RuleContext,
): void => {
  const quote = planned.quotes.reduce((sum, one) => sum + one, 0n);
  changeLock(draft, task.spec.submitter, quote - task.locked);
  const parent = { ...task, quote, locked: quote, training: { ...planned, rounds: [], unsettled: 0 } };
  const resolving = transitionedParent(parent, 'resolving', ctx);
  const dispatched = transitionedParent(resolving, 'dispatched', ctx);
  saveTask(draft, { ...dispatched, deadline: task.finalDeadline });
};

/**
 * The round takes over its share of the lock, and inherits the parent's policy, catalogue and epoch
 * (rule I3).
 */
export const beginRound = (draft: Draft, parent: ParentTask, round: TaskRecord): void => {
  const { policyVersion, semanticVersion, epoch } = parent;
  const { outage, ...training } = parent.training;
  // A parent that has waited out an outage has days left, which no single round may take.
  const finalDeadline = Math.min(parent.finalDeadline, round.finalDeadline);
  const maxFee = training.quotes[training.rounds.length]!;
  const deadline = Math.min(round.deadline, finalDeadline);
  saveTask(draft, {
    ...round,
    policyVersion,
    semanticVersion,
    epoch,
    deadline,
    finalDeadline,
    maxFee,
    locked: maxFee,
    ...(outage && { missedBy: outage.missedBy }),
  });
  saveTask(draft, {
    ...parent,
    training: { ...training, rounds: [...training.rounds, { uid: round.uid, name: round.name }] },
    locked: parent.locked - maxFee,
  });
};

/** Frees the lock for further rounds and deletes the sealed model from the state. */
const freeLockAndModel = (draft: Draft, parent: ParentTask): ParentTask => {
  changeLock(draft, parent.spec.submitter, -parent.locked);
  draft.drop('model', parent.uid);
  return { ...parent, locked: 0n, charge: 0n };
};

const saveOrComplete = (draft: Draft, parent: TaskRecord, ctx: RuleContext): void => {
  const isSettled = parent.state === 'awaiting_settlement' && parent.training?.unsettled === 0;
  saveTask(draft, isSettled ? transitionedParent(parent, 'completed', ctx) : parent);
};

/** Ends the training with the model of its last verified round as the result. */
const stopTraining = (draft: Draft, parent: ParentTask, stoppedBy: StopRule, ctx: RuleContext): void => {
  returnTaskUnits(draft, parent);
  const stopped = withTraining(freeLockAndModel(draft, parent), { stoppedBy });
  const verifying = transitionedParent(stopped, 'verifying', ctx, `StoppedBy${stoppedBy}`);
  saveOrComplete(draft, transitionedParent(verifying, 'awaiting_settlement', ctx), ctx);
};

const failTraining = (draft: Draft, parent: ParentTask, rejection: Rejection, ctx: RuleContext): void => {
  const isTimedOut = ctx.time >= parent.finalDeadline && rejection.code !== 'Cancelled';
  const unlocked = freeLockAndModel(draft, parent);
  const ended = transitionedParent(unlocked, isTimedOut ? 'timed_out' : 'rejected', ctx, rejection.code);
  saveTask(draft, { ...ended, rejection });
};

/**
 * Between rounds, the parent waits for the next one unless it was deleted or its deadline has
 * passed.
 */
const waitOrEnd = (draft: Draft, parent: ParentTask, ctx: RuleContext): void => {
  if (parent.cancelRequested) return failTraining(draft, parent, { code: 'Cancelled' }, ctx);
  if (ctx.time < parent.finalDeadline) return saveTask(draft, parent);
  if (hasModel(parent)) return stopTraining(draft, parent, 'Deadline', ctx);
  const waitingFor = `its first round, Task ${roundName(parent.name, 1)}`;
  return failTraining(draft, parent, { code: 'DeadlineExceeded', waitingFor }, ctx);
};

/** Ends a parent that was deleted or has passed its deadline. A running round must end first. */
export const endUnlessRunning = (draft: Draft, parent: ParentTask, ctx: RuleContext): void => {
  if (!isBetweenRounds(parent)) return;
  const wasHalted = hasModel(parent) && wereMastersHalted(parent, ctx);
  waitOrEnd(draft, wasHalted ? withTimeToWait(parent) : parent, ctx);
};

/** Returns the parent, updated with the outcome of its running round. */
const parentAfterRound = (state: ReadableState, round: TaskRecord): ParentTask | undefined => {
  const parent = parentOf(state, round);
  if (!parent || runningRound(parent) !== round.uid) return undefined;
  const { uid, name, charge = 0n, sealedResult } = round;
  const outcome = { uid, name, charge, ...(sealedResult !== undefined && { sealedResult }) };
  const needsSettlement = charge > 0n || sealedResult !== undefined;
  const { rounds, unsettled } = parent.training;
  return withTraining(parent, {
    rounds: rounds.with(-1, outcome),
    unsettled: needsSettlement ? unsettled + 1 : unsettled,
  });
};

/**
 * Adds the Vaults that this round lacks to the parent's `leftOut`. Each Vault keeps the reason for
 * which it first dropped out of the training.
 */
const withLostVaults = (parent: ParentTask, round: TaskRecord): ParentTask => {
  if (!parent.leftOut) return parent;
  const known = new Set(parent.leftOut.map(({ vault }) => vault));
  return { ...parent, leftOut: [...parent.leftOut, ...missingVaults(round).filter(({ vault }) => !known.has(vault))] };
};

/** Adds the columns that this round's Vaults do not supply to the parent's list of them. */
const withUnsupplied = (parent: ParentTask, round: TaskRecord): ParentTask => {
  const merged = mergedUnsupplied([...(parent.unsupplied ?? []), ...unsuppliedIn(round)]);
  const unsupplied = merged.map(({ vault, columns }) => ({ vault, columns: columns.slice(0, MAX_UNSUPPLIED) }));
  return unsupplied.length > 0 ? { ...parent, unsupplied } : parent;
};

/**
 * Continues after a round's aggregate is verified. If the aggregator passes on no model, the
 * training ends.
 */
export const roundVerified = (
  draft: Draft,
  round: TaskRecord,
  next: SealedModel | undefined,
  ctx: RuleContext,
): void => {
  const updated = parentAfterRound(draft, round);
  if (!updated) return undefined;
  const parent = withUnsupplied(withLostVaults(updated, round), round);
  const wasLastRound = parent.training.rounds.length === parent.training.quotes.length;
  if (wasLastRound) return stopTraining(draft, parent, 'Rounds', ctx);
  if (!next) return stopTraining(draft, parent, 'Metric', ctx);
  draft.put('model', parent.uid, next);
  const advanced = withTraining(parent, { from: sealedModelDigest(next), vaults: [...(round.survivors ?? [])] });
  return waitOrEnd(draft, advanced, ctx);
};

/** Whether the round would have begun, had there been more privacy budget or more money. */
const lackedBudget = ({ parts, envelope }: TaskRecord, { code }: Rejection): boolean => {
  if (code === 'BudgetExhausted' || code === 'FeeAboveMaximum') return true;
  const lackedQuorum = envelope === undefined && (code === 'VaultRefused' || code === 'QuorumUnreachable');
  return lackedQuorum && parts.some(({ refusal }) => refusal?.code === 'BudgetExhausted');
};

/** The parent's rejection names the round before, whose model is kept. */
const roundRejection = ({ training }: ParentTask, index: number, cause: Rejection): Rejection => {
  const before = training.rounds[index - 1];
  return { code: 'RoundFailed', round: index + 1, cause, ...(before && { kept: before.name }) };
};

/**
 * A round without a result fails its parent, unless a model exists and the cause is an outage or a
 * stop rule.
 */
export const roundFailed = (draft: Draft, round: TaskRecord, rejection: Rejection, ctx: RuleContext): void => {
  const parent = parentAfterRound(draft, round);
  if (!parent) return undefined;
  if (parent.cancelRequested) return failTraining(draft, parent, { code: 'Cancelled' }, ctx);
  if (hasModel(parent)) {
    const willRepeat = waitToRepeat(draft, parent, round, rejection, ctx);
    if (willRepeat) return undefined;
    if (ctx.time >= parent.finalDeadline) return stopTraining(draft, parent, 'Deadline', ctx);
    if (lackedBudget(round, rejection)) return stopTraining(draft, parent, 'Budget', ctx);
  }
  return failTraining(draft, parent, roundRejection(parent, parent.training.rounds.length - 1, rejection), ctx);
};

/**
 * Fails the parent after a confirmed challenge of a round. Returns the running round, which the
 * caller must end.
 */
export const roundInvalid = (
  draft: Draft,
  round: TaskRecord,
  cause: Rejection,
  ctx: RuleContext,
): string | undefined => {
  const parent = parentOf(draft, round);
  if (!parent) return undefined;
  const { rounds } = parent.training;
  const index = rounds.findIndex(({ uid }) => uid === round.uid);
  const rejection = roundRejection(parent, index, cause);
  const refunded = withTraining(freeLockAndModel(draft, parent), {
    rounds: rounds.with(index, { uid: round.uid, name: round.name, charge: 0n }),
  });
  // The lifecycle leads from awaiting_settlement to rejected only through challenged.
  const doubted = parent.state === 'awaiting_settlement' ? transitionedParent(refunded, 'challenged', ctx) : refunded;
  saveTask(draft, { ...transitionedParent(doubted, 'rejected', ctx, rejection.code), rejection });
  return runningRound(parent);
};

/**
 * Counts a round whose batch has landed on the chain. The last one completes a stopped training.
 */
export const roundSettled = (draft: Draft, round: TaskRecord, ctx: RuleContext): void => {
  const parent = parentOf(draft, round);
  if (parent) saveOrComplete(draft, withTraining(parent, { unsettled: parent.training.unsettled - 1 }), ctx);
};
