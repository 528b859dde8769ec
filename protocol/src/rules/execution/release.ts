/**
 * Applies `slice.release`, a Vault's signed release statement (rules B2, B3, M4, T4). Once it is
 * committed, the budget is spent and the output may leave. No release is accepted after a cancel,
 * after a timeout, or once the survivors are fixed.
 *
 * The command's `receipt` is that statement. A part is one Vault's progress in the task.
 * `isUnreleased` is narrower than "not released": the Vault has reserved budget, and its output is
 * still expected.
 */
import type { CommandOf } from '../../log/commands.ts';
import { type ReleaseStatement } from '../../task/evidence.ts';
import { verifyStatement } from '../../core/statements.ts';
import type { TaskRecord, VaultPart } from '../../task/task-record.ts';
import {
  isIn,
  isReleased,
  isUnreleased,
  type DispatchedTask,
  type ReleasedPart,
  type ReservedPart,
} from '../../task/task-stages.ts';
import { sliceFault } from './aggregation.ts';
import { turnEnd } from './aggregator-turns.ts';
import { fault, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { withoutReservation } from './ending.ts';
import { journalFault, recordJournalHead } from './journal.ts';
import { saveTask, withPart } from '../common/lifecycle.ts';
import { withNewSet } from './mask-set.ts';
import { settleOdometers, useOf } from '../budget/odometer.ts';
import { withTimeToAggregate } from './slice-window.ts';

type ReleaseCommand = CommandOf<'slice.release'>;

/** Rebuilds the statement that `part.release.signature` covers, if the part was released. */
export const releaseStatementOf = (task: TaskRecord, part: VaultPart): ReleaseStatement | undefined => {
  const { release, vault } = part;
  if (!release || !task.envelope) return undefined;
  const { evidence, outputCommitment, microRho: committedMicroRho, journal } = release;
  return { envelope: task.envelope, task: task.uid, vault, evidence, outputCommitment, committedMicroRho, journal };
};

const releasedBefore = ({ vault, release }: ReleasedPart, receipt: ReleaseStatement): Fault =>
  release.evidence === receipt.evidence &&
  release.outputCommitment === receipt.outputCommitment &&
  release.microRho === receipt.committedMicroRho
    ? fault('AlreadyDecided', `the release of ${vault} is decided`)
    : fault('Conflicts', `another release of ${vault} is decided`);

const stageFault = ({ uid, state }: TaskRecord): Fault =>
  state === 'accepted' || state === 'resolving'
    ? fault('TaskNotInState', `task ${uid} is not dispatched`)
    : fault('TooLate', `task ${uid} takes no more releases`);
const releaseStatementFault = (
  task: DispatchedTask,
  part: ReservedPart,
  receipt: ReleaseStatement,
): Fault | undefined => {
  if (!part.enclave) return fault('EnclaveMissing', `no enclave of ${part.vault} is decided`);
  if (receipt.envelope !== task.envelope)
    return fault('EnvelopeMismatch', `the receipt of ${part.vault} is for another envelope`);
  return receipt.committedMicroRho <= part.reservedMicroRho
    ? undefined
    : fault('ReservationMismatch', `${part.vault} commits more than it reserved`);
};

const releasedPart = (part: ReservedPart, { receipt, signature }: ReleaseCommand, height: bigint): ReleasedPart => {
  const { evidence, outputCommitment, committedMicroRho: microRho, journal } = receipt;
  return { ...part, state: 'released', release: { evidence, outputCommitment, microRho, journal, signature, height } };
};

/**
 * Checks the evidence in a release. Only a wide task has it there, because all of its evidence
 * would not fit into one command.
 */
const evidenceFault = (task: TaskRecord, part: ReleasedPart, { evidence }: ReleaseCommand, ctx: RuleContext) =>
  task.wide
    ? sliceFault(task, part, evidence, ctx)
    : evidence && fault('EvidenceInvalid', `the evidence of ${part.vault} belongs into the aggregate`);

/**
 * Ends the wait for releases. It records the survivors: the Vaults whose output enters the
 * aggregate, in the envelope's order. The other Vaults' reservations end (rule M4), and the
 * aggregator's time begins to run.
 */
export const fixSurvivors = (draft: Draft, task: DispatchedTask, ctx: RuleContext): DispatchedTask => {
  const fixed = {
    ...task,
    parts: task.parts.map((part) => withoutReservation(draft, task, part, 'late')),
    survivors: task.parts.filter(isReleased).map(({ vault }) => vault),
    deadline: turnEnd(task, ctx),
  };
  return withNewSet(fixed, ctx);
};

export const releaseSlice: Rule<'slice.release'> = (draft, command, ctx) => {
  const { receipt, signature } = command;
  const task = draft.get('task', receipt.task);
  if (!task) return fault('TaskUnknown', `there is no task ${receipt.task}`);
  const part = task.parts.find(({ vault }) => vault === receipt.vault);
  if (!part) return fault('NotAsked', `task ${task.uid} does not ask ${receipt.vault}`);
  if (!verifyStatement(part.key, 'slice.release', ctx.genesisDigest, receipt, signature))
    return fault('SignatureInvalid', `the receipt is not signed by ${part.vault}`);
  if (isReleased(part)) return releasedBefore(part, receipt);
  if (!isIn(task, 'dispatched') || task.survivors || task.cancelRequested) return stageFault(task);
  if (!isUnreleased(part)) return fault('TooLate', `the part of ${part.vault} is ${part.state}`);
  const next = releasedPart(part, command, ctx.height);
  const refusal =
    releaseStatementFault(task, part, receipt) ??
    journalFault(draft, receipt.vault, receipt.journal) ??
    evidenceFault(task, next, command, ctx);
  if (refusal) return refusal;
  recordJournalHead(draft, receipt.vault, receipt.journal);
  settleOdometers(draft, useOf(task, part.vault), {
    actor: task.spec.submitter,
    reserved: part.reservedMicroRho,
    spent: receipt.committedMicroRho,
  });
  const released = withPart(task, part, next);
  if (released.parts.some(isUnreleased)) saveTask(draft, withTimeToAggregate(released, ctx));
  else saveTask(draft, fixSurvivors(draft, released, ctx));
  return undefined;
};
