/**
 * Decides the Vault's answer to a task that asks it (rules B2, C5). The Vault checks the task
 * against its rules and state, works out the task's limits, and reserves budget or refuses.
 */
import { percentText, versionHas } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { ruleFor } from '@scs/protocol/resources';
import type { TaskRecord } from '@scs/protocol/task';
import { replenishEveryIn, replenishmentText, questionOf } from '@scs/protocol/rules';
import { CodedError, type Logger } from '@scs/runtime';
import { partOf } from '../masters/duty.ts';
import { groupHas } from '../masters/group-version.ts';
import { cachedRollbackRefusal } from '../masters/rollback-check.ts';
import type { ReservationAnswer } from '../masters/statements.ts';
import { NOT_APPROVED } from '../permissions/approvals.ts';
import { incidentRefusal } from '../permissions/incident-reports.ts';
import { withinAccepted, yearTerms } from '../permissions/limits.ts';
import { newRequest } from '../permissions/new-request.ts';
import {
  lastDayRefusal,
  nonceOf,
  readingOf,
  taskPolicy,
  taskRefusal,
  vaultBudgetLimit,
} from '../permissions/task-checks.ts';
import { MANIFEST_PENDING, refusal, type Refusal } from '../refusal.ts';
import { joinTermsOf } from '../store/budget/reservations.ts';
import { isStorageFull } from '../store/database/disk-space.ts';
import { importCount } from '../store/imports/import-count.ts';
import { encodeReadSet, type KeptColumn } from '../store/snapshots/read-set.ts';
import type { ReserveOutcome, ReserveRequest } from '../store/tasks/task-steps.ts';
import { computationDigest, ownLine } from '../uses/lines.ts';
import { missingRecordsRefusal } from './checks/records-check.ts';
import { refuseChanged } from './checks/reservation-check.ts';
import { signatureAgeRefusal } from './checks/signature-age.ts';
import { timeProblem } from './checks/time-check.ts';
import { numberedLinks } from './link-form.ts';
import { rowsRefusal } from './ranges/join-rows.ts';
import type { ReleaseContext } from './release.ts';
import { unsuppliedFor } from './supply.ts';

export interface AnswerContext extends ReleaseContext {
  readonly log: Logger;
  readonly sources?: { readonly refusal: () => Promise<Refusal | undefined> };
  /** The clock by which a pilot's signatures expire. Without it, none does. */
  readonly signatureClock?: () => number;
}

/** Thrown to put off an answer. The task is queued again, as after any error. */
class AnswerPostponed extends CodedError<string> {}

const refusedAnswer = (reason: Refusal): ReservationAnswer => ({ kind: 'refused', ...reason });

/** Reserves budget for a task, or refuses it. Returns undefined if no answer is to be sent. */
export const decideAnswer = async (
  record: TaskRecord,
  context: AnswerContext,
): Promise<ReservationAnswer | undefined> => {
  const { store, log } = context;
  if (partOf(record, store.vault)!.key !== store.keys.publicKey) {
    log.error({ task: record.uid }, 'the task asks this Vault by another key: was its volume replaced?');
    return undefined;
  }
  const refused = await firstRefusal(record, context);
  if (refused) return refusedAnswer(refused);
  const use = ownLine(record, context);
  if (!use) return refusedAnswer(refusal('SpecInvalid', 'the record of the task is malformed'));
  const plan = record.plan!;
  const kept = await store.keptColumns(plan);
  if (typeof kept === 'string') return refusedAnswer(refusal('FeaturesUnknown', kept));

  const every = replenishEveryIn(context.manifest, plan.usage);
  const isRecent = (record.history[0]?.time ?? 0) > performance.timeOrigin;
  // A successor from another group must also learn of a count of 0.
  if (record.replenished || context.manifest.predecessor !== undefined)
    await store.replenish(plan.usage, record.replenished ?? 0, every, { isRecent });
  const policy = taskPolicy(record, context)!;
  const request = await reserveRequestOf(record, policy, kept, context);
  if ('code' in request) return refusedAnswer(request);
  const lacking = await unsuppliedFor(record, use.reads ?? [], context);
  const counted = await importCountFor(record, context);

  const outcome = await store.reserve({ ...request, use }).catch(refuseIfFull);
  if (!outcome.ok)
    return refusedAnswer(await explainFailure(outcome, record, { policy, limit: request.limit }, context));
  const { reservation } = outcome;
  if (reservation.state !== 'reserved') return undefined;
  return {
    kind: 'reserved',
    microRho: reservation.ask,
    snapshotCommitment: reservation.firstSnapshot,
    consentCommitment: reservation.firstConsent,
    ...lacking,
    ...counted,
  };
};

/**
 * Call it before reserving, so that no import counts that the snapshot lacks. For the same reason a repeated answer
 * has no count.
 */
const importCountFor = async (
  { uid }: TaskRecord,
  { store, masters, genesis }: AnswerContext,
): Promise<{ imports?: number }> => {
  const isTaken = versionHas(genesis.protocolVersion, 'importCounts') || (await groupHas(masters, 'importCounts'));
  if (!isTaken || (await store.reservation(uid))) return {};
  return { imports: await store.database.read(importCount) };
};

/** Checks the task against the Vault's rules and state. Throws AnswerPostponed. */
const firstRefusal = async (record: TaskRecord, context: AnswerContext): Promise<Refusal | undefined> => {
  const { store, manifest } = context;
  const refused =
    incidentRefusal(store, { task: record.uid, submitter: record.spec.submitter, nonce: nonceOf(record) }) ??
    (await refusalOrRequest(record, context)) ??
    (await context.sources?.refusal()) ??
    rowsRefusal(record, store.vault, taskPolicy(record, context)!, manifest.segments !== undefined) ??
    (await cachedRollbackRefusal(context));
  if (refused) return refused;
  const missing = await missingRecordsRefusal(record.plan!, context);
  // A refusal would end a training that has begun. Without an answer, it waits for this Vault.
  if (missing && (record.spec.round?.number ?? 1) > 1) throw new AnswerPostponed(missing.code, missing.message);
  return missing;
};

/**
 * A task that lacks nothing but approval leaves a request for the owners
 * (docs/design/governance.md, "Rules and approved statements").
 */
export const refusalOrRequest = async (record: TaskRecord, context: AnswerContext): Promise<Refusal | undefined> => {
  const { genesis, manifest, approvals, signatureClock } = context;
  const expired = signatureClock && signatureAgeRefusal(record, genesis, signatureClock());
  const ended = record.plan && lastDayRefusal(record.plan, manifest);
  // A changed manifest may move the last day, so a task first waits for that.
  const refused = expired ?? context.enforcement?.refusal ?? ended ?? taskRefusal(record, context);
  if (refused === MANIFEST_PENDING) throw new AnswerPostponed(refused.code, refused.message);
  const rule = ruleFor(manifest, record.spec.submitter);
  const policy = taskPolicy(record, context);
  if (refused !== NOT_APPROVED || !approvals || !rule || !policy || !record.plan) return refused;
  return approvals.ask(newRequest(record, record.plan, policy, context), rule);
};

/** Works out the task's limits and its read set. Only the lookup of its study can refuse it. */
const reserveRequestOf = async (
  record: TaskRecord,
  policy: Policy,
  kept: readonly KeptColumn[],
  context: AnswerContext,
): Promise<ReserveRequest | Refusal> => {
  const { store, manifest, mostPods } = context;
  const plan = record.plan!;
  const limit = withinAccepted(vaultBudgetLimit(plan, { manifest, policy }, record.vaultPart), plan.usage, context);
  const percent = ruleFor(manifest, record.spec.submitter)?.budgetPercent;
  const study = context.approvals?.totalFor(record.spec.submitter, questionOf(record.spec, store.vault), record.name);
  if (study && 'code' in study) return study;
  const reading = readingOf(plan, context);
  const links = await numberedLinks(context.store, reading);
  return {
    task: record.uid,
    submitter: record.spec.submitter,
    keyChanges: store.acceptedKeys.changes(manifest.keyChanges),
    nonce: nonceOf(record),
    domain: encodeReadSet(reading, kept, links?.steps),
    usage: plan.usage,
    ask: plan.microRho,
    limit,
    study,
    time: record.resumedAt ?? record.history[0]?.time ?? 0,
    ...yearTerms(context, policy, record.spec),
    quotas: manifest.quotas,
    ...(percent !== undefined && { share: (limit * BigInt(percent)) / 100n }),
    timeProblem: (size) => timeProblem({ record, vault: store.vault, policy, size, linked: links?.sizes, mostPods }),
    ...(plan.kind === 'join' && { join: joinTermsOf(plan.join, store.vault) }),
  };
};

/** A full volume becomes a refusal, so the task goes on without this Vault and does not wait. */
const refuseIfFull = (error: unknown): Refusal & { readonly ok: false } => {
  if (!isStorageFull(error)) throw error;
  const message = 'this Vault takes no new work now, its volume is full: try later, or ask without it';
  return { ok: false, code: error.code, message };
};

/** Says why the masters' next renewal may bring no budget here (C5). */
const renewalNotes = (renewals: number, every: number): readonly string[] => {
  const skipped = every - 1 - (renewals % every);
  return skipped > 0 ? [`This Vault follows one in ${every} renewals, and skips the next ${skipped}`] : [];
};

/** Puts the store's reason for not reserving into words for the submitter. */
const explainFailure = async (
  failure: Exclude<ReserveOutcome, { ok: true }> | Refusal,
  record: TaskRecord,
  { policy, limit }: { readonly policy: Policy; readonly limit: bigint },
  context: AnswerContext,
): Promise<Refusal> => {
  if ('message' in failure) return refusal(failure.code, failure.message);
  if (failure.code === 'TaskChanged')
    return refuseChanged(record.uid, { computation: computationDigest(record) }, context);
  if (failure.code === 'NonceReused')
    return refusal(failure.code, 'the authorization’s nonce was used for another task: sign this task with a new one');
  const { microRho, usage } = record.plan!;
  const asked = percentText(microRho, limit);
  const left = percentText(failure.left > 0n ? failure.left : 0n, limit);
  const shortage = `the task takes ${asked} of this Vault's budget for ${usage}, and ${left} is left: ask for a smaller epsilon, or wait: budgets ${replenishmentText(record.epoch, policy)}`;
  const notes = renewalNotes(record.replenished ?? 0, replenishEveryIn(context.manifest, usage));
  return refusal(failure.code, [shortage, ...notes].join('. '));
};
