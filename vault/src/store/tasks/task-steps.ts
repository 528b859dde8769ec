/**
 * The steps of a task in the Vault's store (rules B2 to B6, C2, C3). Each is idempotent and runs
 * within the writer's transaction, again from its start if it throws `Unprepared`. `vault-store.ts`
 * describes their order.
 *
 * "Release" has two meanings here. The masters release an output by allowing it to leave the Vault,
 * and the budget is then committed. `releaseTask` releases a reservation: it gives the budget back.
 */
import { equalBytes, hex } from '@scs/protocol/core';
import type { Usage } from '@scs/protocol/governance';
import { withFormerAddresses, type KeyChange, type Quota } from '@scs/protocol/resources';
import type { VaultUse } from '@scs/protocol/rules';
import { accessRow, type AccessKind } from '../subjects/access-log.ts';
import {
  createAttempt,
  eligibleFor,
  firstConsentMark,
  joinCohort,
  journaledAttempt,
  lacksSnapshot,
  refreshReservation,
  snapshotFor,
  storedSnapshot,
  type TaskStepContext,
} from './attempts.ts';
import { answeredCommitments, commitmentsOf } from './commitments.ts';
import { isBitmapOfSize, recordAudience, type AudienceToKeep } from '../audiences.ts';
import { coversAllSubjects, recordFeatureSet, type FeaturesToKeep } from '../snapshots/features.ts';
import { yearRefusal, type YearLimits } from '../budget/own-year.ts';
import { quotaUseRow } from '../budget/quota-uses.ts';
import { quotaProblem, type QuotaUse } from '../budget/quotas.ts';
import {
  outputOfTask,
  outputRow,
  reservationRow,
  settleOutput,
  settleReservation,
  type JoinTerms,
  type Reservation,
  type StoredOutput,
} from '../budget/reservations.ts';
import { recordStudyTask, studyProblem, type StudyTotal } from '../budget/study-totals.ts';
import { shareProblem } from '../budget/submitter-share.ts';
import { listKeptPart, storeKeptParts } from './kept-parts.ts';
import { sizeClassOf, type SizeClass } from '../snapshots/size-class.ts';
import type { CurrentSnapshot } from '../snapshots/snapshots.ts';
import { Unprepared } from '../unprepared.ts';
import { storeUse } from '../uses/save-use.ts';
import { useOfTask } from '../uses/use-table.ts';
import { addEvent, wasOpened, type TaskEvent } from './task-events.ts';

export interface ReserveRequest {
  readonly task: string;
  readonly submitter: string;
  /** Shares and quotas also count the use by the submitter's former keys. */
  readonly keyChanges?: readonly KeyChange[] | undefined;
  readonly nonce: string;
  /** The plan's read set, from `encodeReadSet`. */
  readonly domain: string;
  readonly usage: Usage;
  readonly ask: bigint;
  /** A subject's budget in micro-rho: the `subjectLimit` of the policy and the manifest. */
  readonly limit: bigint;
  /** The task's admission time in the masters' log, in milliseconds. Quotas use it. */
  readonly time?: number;
  /** With these, `time` is the Vault's own, and so is the start of the share's period (C5). */
  readonly yearLimits?: YearLimits;
  readonly periodStart?: number;
  /** The task's line in the owners' log. The reservation opens only for its computation. */
  readonly use?: VaultUse;
  readonly quotas?: readonly Quota[];
  /** The part of `limit` that the submitter's rule gives it, in micro-rho (C5). */
  readonly share?: bigint;
  /** Set if only a study's approval allows the task (C5). */
  readonly study?: StudyTotal | undefined;
  readonly join?: JoinTerms;
  /** Says why a slice could not count a snapshot of this size in time, if it could not. */
  readonly timeProblem?: (size: SizeClass) => string | undefined;
}
export type ReserveOutcome =
  | { readonly ok: true; readonly reservation: Reservation }
  | { readonly ok: false; readonly code: 'BudgetExhausted'; readonly left: bigint }
  /** The request exceeds the actor's quota or share, or its study's total (C5). */
  | {
      readonly ok: false;
      readonly code: 'QuotaExceeded' | 'ShareExhausted' | 'StudyExhausted';
      readonly message: string;
    }
  | { readonly ok: false; readonly code: 'ReportTooSlow' | 'YearExhausted'; readonly message: string }
  | { readonly ok: false; readonly code: 'NonceReused' }
  | { readonly ok: false; readonly code: 'TaskChanged' };
export interface OutputToStore {
  readonly task: string;
  readonly envelope: string;
  readonly snapshotCommitment: string;
  readonly consentCommitment: string;
  /** The canonical encodings of the SliceOutput and the SignedSliceEvidence. */
  readonly output: Uint8Array;
  readonly evidence: Uint8Array;
  /** Present if the plan keeps an audience (T1). */
  readonly audience?: AudienceToKeep;
  readonly features?: FeaturesToKeep;
}
export type StoreOutputOutcome =
  | { readonly ok: true; readonly stored: StoredOutput; readonly reservation: Reservation }
  /**
   * - ConsentChanged: the output is not of the current list of subjects.
   * - AlreadyStored: the first output is final (B6).
   * - NotReserved: the reservation ended or never existed.
   * - AudienceUnfit: the audience does not match the charged subjects.
   */
  | { readonly ok: false; readonly code: 'ConsentChanged' | 'AlreadyStored' | 'NotReserved' | 'AudienceUnfit' };

const logAccess = ({ buffer, now }: TaskStepContext, what: AccessKind, { task, submitter }: Reservation): void =>
  buffer.add('access', accessRow({ time: now(), what, task, by: submitter }));

type ReserveRefusal = Exclude<ReserveOutcome, { ok: true }>;

/** Checks the submitter's quotas and share, the study's total, and the yearly limits. */
const allowanceRefusal = async (
  { cache, flushed }: TaskStepContext,
  request: ReserveRequest,
): Promise<ReserveRefusal | undefined> => {
  const { quotas = [], time = 0, share, study, yearLimits } = request;
  const counted = { ...request, time, addresses: withFormerAddresses(request.submitter, request.keyChanges) };
  const uses: (readonly QuotaUse[])[] = [];
  if (quotas.length > 0)
    for (const address of counted.addresses) uses.push(await cache.uses.before(flushed, address, time));
  const beyondQuota = quotaProblem(quotas, counted, uses.flat());
  if (beyondQuota !== undefined) return { ok: false, code: 'QuotaExceeded', message: beyondQuota };
  if (share !== undefined) {
    const message = await shareProblem(await flushed(), counted, share, request.periodStart);
    if (message !== undefined) return { ok: false, code: 'ShareExhausted', message };
  }
  if (study) {
    const message = await studyProblem(await flushed(), study, request.ask);
    if (message !== undefined) return { ok: false, code: 'StudyExhausted', message };
  }
  if (yearLimits) {
    const beyondYear = await yearRefusal(await flushed(), counted, yearLimits);
    if (beyondYear) return { ok: false, ...beyondYear };
  }
  return undefined;
};

/** Decides from public information only whether to refuse a reservation (B4). */
const reservationRefusal = async (
  step: TaskStepContext,
  request: ReserveRequest,
): Promise<ReserveRefusal | undefined> => {
  const { cache, flushed } = step;
  if (await cache.isNonceUsed(flushed, request.submitter, request.nonce)) return { ok: false, code: 'NonceReused' };
  if (cache.lost) return { ok: false, code: 'BudgetExhausted', left: 0n };
  const beyondAllowance = await allowanceRefusal(step, request);
  if (beyondAllowance) return beyondAllowance;
  // The task must fit for a subject who is in every table. Otherwise it would leave people out in silence, and
  // masters who choose the limit could use that as a filter that no rule sees (C5).
  const left = request.limit - cache.odometer(request.usage);
  if (request.ask <= left) return undefined;
  return { ok: false, code: 'BudgetExhausted', left: left > 0n ? left : 0n };
};

/**
 * Whether the owners' log already has another task under this uid. The log has one line for each
 * uid, and masters must not hide a task behind another's line. The uid is taken if:
 * - the Vault's own line names another computation; or
 * - there is no reservation, although the Vault's own line shows a charge, or a line that came from
 *   the masters alone is final.
 */
const isUidTaken = (logged: VaultUse, use: VaultUse, isReserved: boolean): boolean => {
  const isMastersLine = logged.computation === undefined;
  if (isMastersLine) return !isReserved && logged.isFinal;
  if (logged.computation !== use.computation) return true;
  const wasCharged = logged.microRho !== '0';
  return !isReserved && wasCharged;
};

/**
 * Selects the eligible subjects, reserves their budget and takes the snapshot (B2, B4, B5). Only
 * public information, such as the odometer, and the snapshot's size class can refuse the task.
 * Subjects who lack consent or budget are left out silently.
 */
export const reserveTask = async (step: TaskStepContext, request: ReserveRequest): Promise<ReserveOutcome> => {
  const { cache } = step;
  const known = await cache.findReservation(step.flushed, request.task);
  const { use } = request;
  const logged = use && (await useOfTask(step.sql, request.task));
  if (use && logged && isUidTaken(logged, use, known !== undefined)) return { ok: false, code: 'TaskChanged' };
  if (known) {
    const needsSnapshot = lacksSnapshot(known) && !cache.hasOutput(known.task);
    return { ok: true, reservation: needsSnapshot ? await refreshReservation(step, known) : known };
  }

  const refused = await reservationRefusal(step, request);
  if (refused) return refused;
  const current = snapshotFor(step, request.domain);
  const message = request.timeProblem?.(sizeClassOf(current.snapshot));
  if (message !== undefined) return { ok: false, code: 'ReportTooSlow', message };

  const reservation = await createReservation(step, request, current);
  if (use) {
    const line = { ...use, microRho: String(request.ask), difference: logged?.difference };
    await storeUse(step, line, { isNew: !logged, isJournaled: true });
  }
  return { ok: true, reservation };
};

/** Charges the snapshot's eligible subjects, and stores and journals the new reservation. */
const createReservation = async (
  step: TaskStepContext,
  request: ReserveRequest,
  current: CurrentSnapshot,
): Promise<Reservation> => {
  const { cache, buffer, journal } = step;
  const { task, domain, usage, submitter, nonce, ask, join, time = 0 } = request;
  const eligible = await eligibleFor(step, request, request.limit, current);
  const mark = await firstConsentMark(step, request);
  const { id, cohort } = await joinCohort(step, request, eligible);
  const attempt = createAttempt(step, { id, task, attempt: 1n }, current.snapshot, eligible, mark);
  const { firstSnapshot, firstConsent } = answeredCommitments(attempt, current.snapshot);
  const asked = { id, task, domain, usage, submitter, nonce, ask, firstSnapshot, firstConsent, ...(join && { join }) };
  const reservation: Reservation = { ...asked, ...attempt, used: 0n, state: 'reserved', ended: false };

  cache.reserve(reservation, time);
  buffer.add('reservations', reservationRow(reservation));
  buffer.add('quota_uses', quotaUseRow({ task, submitter, usage, ask, time }));
  if (request.study) await recordStudyTask(step.sql, task, request.study.request);
  logAccess(step, 'reserved', reservation);
  const event: TaskEvent = { what: 'reserved', time: step.now() };
  if (request.use?.computation !== undefined) event.computation = request.use.computation;
  addEvent(buffer, reservation, event);
  journal('reserve', {
    ...asked,
    time: BigInt(time),
    cohort,
    event,
    ...(request.study && { study: request.study.request }),
    ...journaledAttempt(reservation, current.snapshot.commitment),
  });
  return reservation;
};

/**
 * Drops the subjects who have revoked (C2). Returns undefined if the task has no open reservation.
 */
export const refreshTask = async (step: TaskStepContext, task: string): Promise<Reservation | undefined> => {
  const known = step.cache.reservation(task);
  if (known?.state !== 'reserved') return undefined;
  return step.cache.hasOutput(task) ? known : refreshReservation(step, known);
};

/**
 * Stores the output and evidence under the Vault's own key (B3), in the transaction that checks
 * consent for the last time (C2).
 */
export const storeTaskOutput = async (step: TaskStepContext, given: OutputToStore): Promise<StoreOutputOutcome> => {
  const { cache } = step;
  const known = cache.reservation(given.task);
  if (!known) return { ok: false, code: 'NotReserved' };
  const before = cache.hasOutput(given.task) ? await outputOfTask(await step.flushed(), given.task) : undefined;
  if (before)
    return equalBytes(before.evidence, given.evidence)
      ? { ok: true, stored: before, reservation: known }
      : { ok: false, code: 'AlreadyStored' };
  if (known.state !== 'reserved') return { ok: false, code: 'NotReserved' };
  const current = await refreshReservation(step, known);
  const expected = commitmentsOf(current, await storedSnapshot(step, current.snapshot));
  if (given.snapshotCommitment !== expected.snapshot || given.consentCommitment !== expected.consent)
    return { ok: false, code: 'ConsentChanged' };
  return writeOutput(step, current, given);
};

/** Stores and journals a checked output, with the audience or the features that it keeps. */
const writeOutput = async (
  step: TaskStepContext,
  current: Reservation,
  given: OutputToStore,
): Promise<StoreOutputOutcome> => {
  const { cache, buffer, journal } = step;
  const { task, envelope, output, evidence } = given;
  const audience = given.audience && (await storeAudience(step, current, given.audience));
  const features = given.features && (await storeFeatures(step, current, given.features));
  if ((given.audience && !audience) || (given.features && !features)) return { ok: false, code: 'AudienceUnfit' };
  const stored: StoredOutput = { task, envelope, output, evidence, height: undefined };
  cache.addOutput(task);
  buffer.add('outputs', outputRow(stored));
  const event: TaskEvent = { what: 'output', time: step.now() };
  addEvent(buffer, current, event);
  journal('output', {
    task,
    event,
    envelope,
    output: hex(output),
    evidence: hex(evidence),
    ...(audience && { audience }),
    ...(features && { features }),
  });
  return { ok: true, stored, reservation: current };
};

/**
 * Stores an output's audience (T1), and returns its part of the journal entry. Returns undefined if
 * it does not fit the charged subjects.
 */
const storeAudience = async (
  { sql, cache, now }: TaskStepContext,
  reservation: Reservation,
  { bitmap, expiresSeconds, name }: AudienceToKeep,
): Promise<object | undefined> => {
  const charged = cache.sets.charged(reservation);
  if (!isBitmapOfSize(bitmap, charged.size)) return undefined;
  const expires = BigInt(now() + 1000 * expiresSeconds);
  await recordAudience(sql, { task: reservation.task, name, expires });
  await storeKeptParts(sql, reservation.task, charged, bitmap);
  return { expires, ...(name !== undefined && { name }), selected: hex(bitmap) };
};
/**
 * Stores an output's features. The journal gets their name and expiry, but not their values (C4).
 */
const storeFeatures = async (
  { sql, cache, now }: TaskStepContext,
  reservation: Reservation,
  given: FeaturesToKeep,
): Promise<object | undefined> => {
  const charged = cache.sets.charged(reservation);
  if (!coversAllSubjects(given, charged.size)) return undefined;
  const set = { name: given.name, expires: BigInt(now() + 1000 * given.expiresSeconds) };
  await recordFeatureSet(sql, { task: reservation.task, ...set }, given.names);
  await storeKeptParts(sql, reservation.task, charged, given.bitmap, given.values);
  return set;
};

/**
 * Spends `used` of the reservation (B2). `height` is the height of the decided release. Without it,
 * no output leaves.
 */
export const commitTask = async (
  step: TaskStepContext,
  task: string,
  used: bigint,
  height: bigint | undefined,
): Promise<void> => {
  const { sql, cache, buffer, journal } = step;
  const known = cache.reservation(task);
  if (known?.state !== 'reserved') return;
  if (used > known.ask) throw new Error('more is to be committed than was reserved');
  await buffer.flush();
  if (height !== undefined) {
    // Each run of this step lists one part of a kept audience or of kept features.
    const hasMoreParts = await listKeptPart(sql, known, () => cache.sets.charged(known));
    if (hasMoreParts) throw new Unprepared();
  }
  cache.settle(known, 'committed', used);
  await settleReservation(sql, task, 'committed', used);
  if (height !== undefined) logAccess(step, 'released', known);
  await settleOutput(sql, task, height);
  journal('commit', { task, used, ...(height !== undefined && { height }) });
};

/**
 * Returns the budget of a task that ended before a release was decided (B2). Does nothing after a
 * commit. A task whose slice has had records spends its budget instead, whatever the masters say.
 */
export const releaseTask = async (step: TaskStepContext, task: string): Promise<void> => {
  const { sql, cache, buffer, journal } = step;
  const known = cache.reservation(task);
  if (known?.state !== 'reserved') return;
  await buffer.flush();
  if (await wasOpened(sql, task)) return commitTask(step, task, known.ask, undefined);
  cache.settle(known, 'released', 0n);
  await settleReservation(sql, task, 'released', 0n);
  logAccess(step, 'given back', known);
  journal('release', { task });
};

/** Deletes the output of a finished task, and lets go of its snapshot. The charge remains. */
export const endTask = async ({ sql, cache, buffer }: TaskStepContext, task: string): Promise<void> => {
  await buffer.flush();
  cache.end(task);
  const ended = await sql.bigint("UPDATE reservations SET ended = true WHERE task = $task AND state <> 'reserved'", {
    task,
  });
  if (ended > 0n) await sql.deleteRows('outputs WHERE task = $task', { task });
};
