/**
 * Applies `vault.answer`, in which a Vault reserves budget or refuses with a reason (rules B2, C3,
 * C5, M4). The Vault signs with the key that it had when it was asked. The task continues when all
 * have answered, and ends as soon as its quorum is out of reach.
 */
import type { CommandOf, VaultAnswer } from '../../log/commands.ts';
import { verifyStatement } from '../../core/statements.ts';
import type { Rejection } from '../../core/rejection.ts';
import type { TaskRecord, VaultPart } from '../../task/task-record.ts';
import { isHeld, isReserved, wasResolved, type ResolvedTask } from '../../task/task-stages.ts';
import { NEXT_BLOCK_QUEUE } from '../admission/admission.ts';
import { isReturning, waitsForAnswers } from './absent-vaults.ts';
import { fault, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { endTask, withoutReservation } from './ending.ts';
import { recordVaultPresent } from './vault-return.ts';
import { withGrace } from './grace.ts';
import { answerHeldTask } from '../permissions/hold.ts';
import { listedFor } from '../resolution/width.ts';
import { journalFault, recordJournalHead } from './journal.ts';
import { saveTask, withPart } from '../common/lifecycle.ts';
import { enqueue } from '../common/queue.ts';

type AnswerCommand = CommandOf<'vault.answer'>;

/**
 * An answer to a task that has its plan. The other kinds come earlier, while a task is held until
 * enough Vaults agree to its question (`hold.ts`).
 */
type FinalAnswer = Extract<VaultAnswer['answer'], { kind: 'reserved' | 'refused' }>;

const sameAnswer = (part: VaultPart, answer: FinalAnswer): boolean =>
  answer.kind === 'refused'
    ? part.refusal?.code === answer.code && part.refusal.message === answer.message
    : part.reservedMicroRho === answer.microRho &&
      part.snapshotCommitment === answer.snapshotCommitment &&
      part.consentCommitment === answer.consentCommitment;
const secondAnswerFault = (part: VaultPart, answer: FinalAnswer): Fault => {
  if (sameAnswer(part, answer)) return fault('AlreadyDecided', `the answer of ${part.vault} is decided`);
  if (part.state === 'absent') return fault('TooLate', `the task went on without ${part.vault}`);
  return fault('Conflicts', `another answer of ${part.vault} is decided`);
};

const signatureFault = (
  part: VaultPart,
  { statement, signature }: AnswerCommand,
  ctx: RuleContext,
): Fault | undefined =>
  verifyStatement(part.key, 'vault.answer', ctx.genesisDigest, statement, signature)
    ? undefined
    : fault('SignatureInvalid', `the answer is not signed by ${part.vault}`);
const answerFault = (task: ResolvedTask, part: VaultPart, answer: FinalAnswer): Fault | undefined => {
  if (part.state !== 'asked') return secondAnswerFault(part, answer);
  if (task.state !== 'resolving') return fault('TooLate', `task ${task.uid} is ${task.state}`);
  if (answer.kind === 'refused' || answer.microRho === task.plan.microRho) return undefined;
  const problem = `the plan costs ${task.plan.microRho} micro-rho, ${part.vault} reserved ${answer.microRho}`;
  return fault('ReservationMismatch', problem);
};

const answeredPart = (draft: Draft, task: ResolvedTask, part: VaultPart, answer: FinalAnswer): VaultPart => {
  if (answer.kind === 'refused') {
    const { code, message } = answer;
    return { ...withoutReservation(draft, task, part, 'refused'), refusal: { code, message } };
  }
  const { microRho, snapshotCommitment, consentCommitment, unsupplied, imports } = answer;
  return {
    ...part,
    state: 'reserved',
    reservedMicroRho: microRho,
    snapshotCommitment,
    consentCommitment,
    ...(unsupplied && { unsupplied }),
    ...(imports !== undefined && { imports }),
  };
};

/**
 * Builds the rejection of a task that lacks its quorum. It quotes the Vaults' own reasons (rule
 * T6), and names the Vaults whose state is one of `silent`.
 */
export const quorumRejection = (
  task: TaskRecord,
  possible: number,
  silent: readonly VaultPart['state'][] = ['asked', 'absent'],
): Rejection => {
  const refusals = task.parts.flatMap(({ vault, refusal }) => (refusal ? [{ vault, ...refusal }] : []));
  if (refusals.length === task.parts.length && !task.wide) return { code: 'VaultRefused', vaults: refusals };
  const missing = task.parts.filter(({ state }) => silent.includes(state)).map(({ vault }) => vault);
  const reasons = [
    ...refusals.map(({ vault, code, message }) => `${vault} refused (${code}: ${message})`),
    ...missing.map((vault) => `${vault} has not answered`),
  ];
  const why = listedFor(task, reasons, '; ');
  return { code: 'QuorumUnreachable', quorum: task.spec.coordination.quorum, possible, why };
};

/**
 * Ends the task if its quorum is out of reach, or queues its dispatch if no answer is awaited (rule
 * M4).
 */
export const afterAnswer = (draft: Draft, task: TaskRecord, ctx: RuleContext): void => {
  const open = task.parts.filter(({ state }) => state === 'asked').length;
  const possible = open + task.parts.filter(isReserved).length;
  if (possible < task.spec.coordination.quorum) {
    // The message must not blame Vaults that still had time to answer.
    const rejection = quorumRejection(task, possible, ['absent']);
    return endTask(draft, task, 'rejected', rejection, ctx);
  }
  saveTask(draft, withGrace(task, 'resolving', ctx));
  if (!waitsForAnswers(draft, task)) enqueue(draft, NEXT_BLOCK_QUEUE, ['dispatch', task.uid]);
};

/** Applies a Vault's answer to a resolved task. The caller has checked the Vault's signature. */
const answerResolvedTask = (
  draft: Draft,
  task: ResolvedTask,
  part: VaultPart,
  answer: FinalAnswer,
  ctx: RuleContext,
): Fault | undefined => {
  // A late answer of an absent Vault only marks it as present. Its task has gone on without it.
  const isLateReturn = isReturning(draft, task, part, ctx);
  if (!isLateReturn) {
    const refusal = answerFault(task, part, answer);
    if (refusal) return refusal;
  }
  const journal = answer.kind === 'reserved' ? answer.journal : undefined;
  if (journal) {
    const refusal = journalFault(draft, part.vault, journal);
    if (refusal) return refusal;
    recordJournalHead(draft, part.vault, journal);
  }
  recordVaultPresent(draft, part.vault, ctx);
  if (isLateReturn) return undefined;
  const answered = answeredPart(draft, task, part, answer);
  afterAnswer(draft, withPart(task, part, answered), ctx);
  return undefined;
};

export const applyVaultAnswer: Rule<'vault.answer'> = (draft, command, ctx) => {
  const { task: uid, vault, answer } = command.statement;
  const task = draft.get('task', uid);
  if (!task) return fault('TaskUnknown', `there is no task ${uid}`);
  const part = task.parts.find((p) => p.vault === vault);
  if (part && isHeld(task)) return signatureFault(part, command, ctx) ?? answerHeldTask(draft, task, part, answer, ctx);
  if (answer.kind === 'willing' || answer.kind === 'waiting')
    return fault('AlreadyDecided', `task ${uid} is not held for ${vault}`);
  if (!part || !wasResolved(task)) return fault('NotAsked', `task ${uid} does not ask ${vault}`);
  return signatureFault(part, command, ctx) ?? answerResolvedTask(draft, task, part, answer, ctx);
};
