/**
 * A training outlasts an outage (rule I2). It keeps its verified rounds, waits until its quorum of
 * Vaults is back, and repeats the interrupted round. The repeat is a new task, so it has new noise
 * and is charged again.
 *
 *   round runs ──outage──> parent waits ──vault.return──> round is repeated
 *
 * The parent is the training's own task. Its `outage.missedBy` lists the Vaults that missed the
 * round, and `outage.away` those of them that are not back yet.
 */
import type { Rejection } from '../../core/rejection.ts';
import { isPilot } from '../../governance/pilot.ts';
import { MAX_REPEATS } from '../../resources/train.ts';
import { chargeOfRounds, MAX_OUTAGE_MS } from '../../task/rounds.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { isParent, isReleased, type ParentTask } from '../../task/task-stages.ts';
import { changeLock, freeBalanceOf } from '../admission/escrow.ts';
import { policyOf, type RuleContext } from '../common/context.ts';
import type { Draft, ReadableState } from '../common/draft.ts';
import { slotTime } from '../common/due-index.ts';
import { saveTask } from '../common/lifecycle.ts';
import { recordVaultAbsent } from './absent-vaults.ts';
import { hasStarted } from './slice-window.ts';

const waitingIndex = (vault: string): string => `awaited/${vault}`;

/** Returns the absent Vaults without which the next round would lack its quorum. */
export const awaitedVaults = ({ state, spec, training }: TaskRecord): readonly string[] => {
  if (state !== 'dispatched' || !training?.outage) return [];
  const { away } = training.outage;
  return training.vaults.length - away.length < spec.coordination.quorum ? away : [];
};

/**
 * Whether the Vault should start its slice now. A repeat begins at the Vaults that missed the
 * round. If their pods still don't start, the other Vaults spend nothing. Each agent applies this
 * for its own Vaults.
 */
export const isSliceDue = ({ missedBy, parts, spec }: TaskRecord, vault: string): boolean => {
  if (!missedBy || missedBy.includes(vault)) return true;
  // A `reserved` part has no enclave yet. A Vault that missed the round counts only once it has
  // one.
  const able = parts.filter(({ vault: name, state }) =>
    state === 'reserved' ? !missedBy.includes(name) : state === 'ready' || state === 'released',
  );
  return able.length >= spec.coordination.quorum;
};

/** Whether the final deadline passed long ago. Working masters handle a deadline within seconds. */
export const wereMastersHalted = ({ finalDeadline, policyVersion }: TaskRecord, ctx: RuleContext): boolean =>
  ctx.time >= finalDeadline + policyOf(ctx, policyVersion).windows.answerMs;

/**
 * Whether the round failed by an outage. A refusal is no outage, and neither is a deadline that was
 * too short for the work.
 */
const isOutage = (round: TaskRecord, { code }: Rejection, ctx: RuleContext): boolean => {
  if (code === 'QuorumUnreachable')
    return round.parts.filter(({ refusal }) => !refusal).length >= round.spec.coordination.quorum;
  if (code !== 'DeadlineExceeded') return false;
  const ranMs = ctx.time - round.history[0]!.time;
  const missedStageDeadline = ctx.time < round.finalDeadline;
  const hadFullWindow = ranMs >= policyOf(ctx, round.policyVersion).windows.executionMs;
  return missedStageDeadline || hadFullWindow || wereMastersHalted(round, ctx);
};

/** The Vaults that the failed round waited for in vain. */
const silentVaults = (round: TaskRecord): string[] => {
  const willing = round.parts.filter(({ refusal }) => !refusal);
  const endedBeforeDispatch = round.envelope === undefined;
  if (endedBeforeDispatch) return willing.filter(({ state }) => state === 'absent').map(({ vault }) => vault);
  const undelivered = willing.filter((part) => !isReleased(part)).map(({ vault }) => vault);
  const { missedBy } = round;
  if (!missedBy || hasStarted(round)) return undelivered;
  // In a repeat that never started, the other Vaults may only have waited (`isSliceDue`).
  return undelivered.filter((vault) => missedBy.includes(vault));
};

/**
 * Extends a training's deadline, so that it can wait out an outage. This applies only in a pilot
 * group, which locks no fees. Elsewhere, the submitter could withdraw its escrow meanwhile (K2).
 */
export const withTimeToWait = (parent: ParentTask): ParentTask => {
  if (!isPilot(parent)) return parent;
  const began = parent.history.findLast(({ state }) => state === 'dispatched')!.time;
  const finalDeadline = slotTime(began + MAX_OUTAGE_MS);
  return { ...parent, deadline: finalDeadline, finalDeadline };
};

const lastRoundQuote = ({ training }: ParentTask): bigint => training.quotes[training.rounds.length - 1]!;

const canPayAgain = (state: ReadableState, parent: ParentTask): boolean => {
  const quote = lastRoundQuote(parent);
  if (quote === 0n) return true;
  const totalFee = chargeOfRounds(parent.training) + parent.locked + quote;
  return totalFee <= parent.maxFee && quote <= freeBalanceOf(state.must('escrow', parent.spec.submitter));
};

const hasRepeatsLeft = ({ training }: ParentTask, round: TaskRecord): boolean => {
  const { rounds, interrupted = [] } = training;
  // A round that fails twice after its slices began may never succeed, and each try costs budget.
  const spentBudgetBefore = interrupted.some(({ number, spentBudget }) => number === rounds.length && spentBudget);
  if (hasStarted(round) && spentBudgetBefore) return false;
  return interrupted.length < MAX_REPEATS;
};

/** Moves the training's last round to its interrupted ones, and records the outage. */
const withInterruption = ({ training }: ParentTask, round: TaskRecord, silent: string[]): ParentTask['training'] => {
  const { rounds, interrupted = [] } = training;
  const { name, charge = 0n } = round;
  return {
    ...training,
    rounds: rounds.slice(0, -1),
    interrupted: [...interrupted, { name, number: rounds.length, charge, spentBudget: hasStarted(round) }],
    outage: { missedBy: silent, away: silent },
  };
};

const isWaitingFor = (task: TaskRecord | undefined, vault: string): task is ParentTask =>
  task?.state === 'dispatched' && isParent(task) && task.training.outage?.away.includes(vault) === true;

const waitFor = (draft: Draft, vault: string, parent: string, ctx: RuleContext): void => {
  recordVaultAbsent(draft, vault, ctx);
  const listed = draft.get('index', waitingIndex(vault)) ?? [];
  const others = listed.filter((uid) => isWaitingFor(draft.get('task', uid), vault));
  draft.put('index', waitingIndex(vault), [...others, parent]);
};

/**
 * Lets the parent wait to repeat its last round, which has failed. Returns false, and changes
 * nothing, if that round may not be repeated.
 */
export const waitToRepeat = (
  draft: Draft,
  failed: ParentTask,
  round: TaskRecord,
  rejection: Rejection,
  ctx: RuleContext,
): boolean => {
  if (!isOutage(round, rejection, ctx)) return false;
  const parent = withTimeToWait(failed);
  if (!hasRepeatsLeft(parent, round) || ctx.time >= parent.finalDeadline || !canPayAgain(draft, parent)) return false;

  const silent = silentVaults(round);
  for (const vault of silent) waitFor(draft, vault, parent.uid, ctx);
  const quote = lastRoundQuote(parent);
  changeLock(draft, parent.spec.submitter, quote);
  saveTask(draft, { ...parent, training: withInterruption(parent, round, silent), locked: parent.locked + quote });
  return true;
};

/**
 * Tells the waiting trainings that a Vault is no longer absent: it is back, has a new offer, or is
 * removed.
 */
export const stopWaitingFor = (draft: Draft, vault: string): void => {
  const waiting = draft.get('index', waitingIndex(vault));
  if (!waiting) return;
  draft.drop('index', waitingIndex(vault));
  for (const uid of waiting) {
    const parent = draft.get('task', uid);
    if (!isWaitingFor(parent, vault)) continue;
    const { missedBy, away } = parent.training.outage!;
    const outage = { missedBy, away: away.filter((name) => name !== vault) };
    saveTask(draft, { ...parent, training: { ...parent.training, outage } });
  }
};
