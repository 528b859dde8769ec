/**
 * Releases a slice's output (rules B2, B3, B6, C2). The Vault stores the output under its own key,
 * and the masters decide its release statement. Only then may the output leave. Any caller may
 * repeat any step after a crash at any point.
 */
import { decodeCanonical, fromHex, unlessMalformed, verifyStatement } from '@scs/protocol/core';
import { audienceOf, featuresToKeep, keepsInVault, outputLength, type Plan } from '@scs/protocol/plan';
import { isTerminal } from '@scs/protocol/rules';
import {
  audienceCommitment,
  decodeSliceRelease,
  encodeSliceOutput,
  envelopeAad,
  outputCommitment,
  SignedSliceEvidence,
  sliceEvidenceDigest,
  type KeptAudience,
  type SliceOutput,
  type SliceRelease,
  type TaskRecord,
} from '@scs/protocol/task';
import { open, type MastersPort, type ReleaseRequest } from '@scs/proto';
import { certifiedTask } from '../masters/certified.ts';
import { dutyOf, partOf } from '../masters/duty.ts';
import { enclaveRefusal } from './checks/enclave-check.ts';
import { bindingRefusal, NOT_RESERVED, runRefusal } from './checks/reservation-check.ts';
import { taskRefusal, type TaskCheckContext } from '../permissions/task-checks.ts';
import type { ReplyDelay } from './reply-timing.ts';
import { refusal, type Refusal } from '../refusal.ts';
import { cachedRollbackRefusal } from '../masters/rollback-check.ts';
import { sendReleaseStatement } from '../masters/statements.ts';
import type { Reservation, StoredOutput } from '../store/budget/reservations.ts';
import type { OutputToStore } from '../store/tasks/task-steps.ts';
import type { VaultStore } from '../store/vault-store.ts';

export interface ReleaseContext extends TaskCheckContext {
  readonly store: VaultStore;
  readonly masters: Pick<MastersPort, 'getLeaf' | 'submit'>;
  /** Hides how long replies take (B4). Tests that are not about timing omit it. */
  readonly pace?: ReplyDelay;
  /** The owner's limit on the pods of one slice. */
  readonly mostPods?: number | undefined;
}
export type SliceReleaseRequest = Omit<ReleaseRequest, '$typeName'>;
export type ReleaseOutcome =
  | { readonly ok: true; readonly height: bigint }
  | { readonly ok: false; readonly refusal: Refusal };
const refusedRelease = (code: string, message: string): ReleaseOutcome => ({
  ok: false,
  refusal: refusal(code, message),
});

const MAX_EVIDENCE_BYTES = 128 * 1024;
const parseEvidence = (bytes: Uint8Array): SignedSliceEvidence | undefined =>
  bytes.length > MAX_EVIDENCE_BYTES
    ? undefined
    : unlessMalformed(() => SignedSliceEvidence.parse(decodeCanonical(bytes)));
/** A wrong key, altered bytes and malformed content all give undefined. */
const openSealedOutput = (
  { store }: ReleaseContext,
  { sealedOutput, enc }: SliceReleaseRequest,
  envelope: string,
): Promise<SliceRelease | undefined> =>
  open(store.keys.sealPrivateKey, 'slice-release', { enc, ciphertext: sealedOutput }, envelopeAad(envelope))
    .then(decodeSliceRelease)
    .catch(() => undefined);

/**
 * The evidence must be signed by the certified enclave, name this slice and envelope, and commit to
 * this output (A3).
 */
const evidenceRefusal = (
  { evidence, signature }: SignedSliceEvidence,
  output: SliceOutput,
  audience: KeptAudience | undefined,
  record: TaskRecord,
  { store, genesisDigest }: ReleaseContext,
): Refusal | undefined => {
  const enclave = partOf(record, store.vault)?.enclave;
  if (!enclave) return refusal('EnclaveMissing', 'no enclave of this slice is certified');
  if (evidence.signKey !== enclave.signKey || evidence.sealKey !== enclave.sealKey)
    return refusal('EnclaveReplaced', 'the evidence is of another enclave than the certified one');
  if (evidence.vault !== store.vault || evidence.envelope !== record.envelope)
    return refusal('EvidenceInvalid', 'the evidence is of another slice');
  if (!verifyStatement(enclave.signKey, 'slice.evidence', genesisDigest, evidence, signature))
    return refusal('EvidenceInvalid', 'the evidence is not signed by its enclave');
  if (outputCommitment(output) !== evidence.outputCommitment)
    return refusal('EvidenceInvalid', 'the output does not open its commitment');
  const hasAudience = audience !== undefined;
  const commitment = hasAudience ? audienceCommitment(audience) : undefined;
  if (commitment !== evidence.audienceCommitment || hasAudience !== keepsInVault(record.plan!))
    return refusal('EvidenceInvalid', 'the audience is not the one that the plan and the evidence speak of');
  if ((output.rows !== undefined) !== (record.plan!.kind === 'join'))
    return refusal('EvidenceInvalid', 'the output of a join commits to its rows, and no other output does');
  return output.cells.length === outputLength(record.plan!)
    ? undefined
    : refusal('EvidenceInvalid', 'the output has not the cells of the plan');
};

const reservationRefusal = async (record: TaskRecord, context: ReleaseContext): Promise<Refusal | undefined> => {
  const reservation = await context.store.reservation(record.uid);
  if (!reservation) return NOT_RESERVED;
  const unbound = await bindingRefusal(record, reservation, context);
  if (unbound) return unbound;
  // A concurrent call may have stored and committed this output, so the store judges that case.
  return reservation.state === 'reserved' ? runRefusal(reservation, context) : undefined;
};

/** Unpacks what the task keeps in the Vault. `KeptAudience` carries an audience or features. */
const toKeep = (kept: KeptAudience, plan: Plan, name: string): Pick<OutputToStore, 'audience' | 'features'> => {
  const bitmap = fromHex(kept.bitmap);
  const features = featuresToKeep(plan);
  if (features) return { features: { ...features, bitmap, values: Buffer.from(kept.features ?? '', 'base64') } };
  const audience = audienceOf(plan);
  return audience ? { audience: { ...audience, bitmap, name } } : {};
};

const STORE_REFUSAL_MESSAGES: Record<'ConsentChanged' | 'AlreadyStored' | 'NotReserved' | 'AudienceUnfit', string> = {
  ConsentChanged: 'a subject revoked consent; open the slice again and subtract that subject',
  AlreadyStored: 'an output of this slice is stored already; open the slice again to get it',
  AudienceUnfit: 'the audience is not of the subjects that this Vault charged',
  NotReserved: NOT_RESERVED.message,
};

/**
 * Verifies and stores the output, which is the first half of rule B3, then calls `decideRelease`.
 * Throws MastersUnavailable and StoreError.
 */
export const storeAndRelease = async (
  request: SliceReleaseRequest,
  context: ReleaseContext,
): Promise<ReleaseOutcome> => {
  const { store } = context;
  const record = await certifiedTask(context.masters, request.task);
  const part = record && partOf(record, store.vault);
  if (!record || !part) return refusedRelease('TaskUnknown', 'no certified task of that name asks this Vault');
  await context.policies?.learn(record.policyVersion);
  const before = await store.output(request.task);
  if (!before) {
    if (record.state !== 'dispatched' || !record.envelope || !record.plan)
      return refusedRelease('TooLate', `the task is ${record.state}`);
    const denied =
      enclaveRefusal(record, part.enclave?.sealKey ?? '', context, store.vault) ??
      taskRefusal(record, context) ??
      (await cachedRollbackRefusal(context));
    if (denied) return { ok: false, refusal: denied };
  }
  return releaseSealedOutput(request, record, before !== undefined, context);
};

/**
 * Opens the output, checks its evidence, stores it and has its release decided. If an output is
 * stored already (`isRepeat`), the store compares the two pieces of evidence instead.
 */
const releaseSealedOutput = async (
  request: SliceReleaseRequest,
  record: TaskRecord,
  isRepeat: boolean,
  context: ReleaseContext,
): Promise<ReleaseOutcome> => {
  const { store } = context;
  if (!record.envelope) return refusedRelease('TooLate', `the task is ${record.state}`);
  const signed = parseEvidence(request.evidence);
  const opened = await openSealedOutput(context, request, record.envelope);
  if (!opened) return refusedRelease('SealInvalid', "the output does not open with this Vault's key");
  const { audience, ...output } = opened;
  if (!signed) return refusedRelease('EvidenceInvalid', 'the evidence is not canonical evidence of a slice');
  if (!isRepeat) {
    const denied =
      evidenceRefusal(signed, output, audience, record, context) ?? (await reservationRefusal(record, context));
    if (denied) return { ok: false, refusal: denied };
  }

  const outcome = await store.storeOutput({
    task: request.task,
    envelope: record.envelope,
    snapshotCommitment: signed.evidence.snapshotCommitment,
    consentCommitment: signed.evidence.consentCommitment,
    output: encodeSliceOutput(output),
    evidence: request.evidence,
    ...(audience && toKeep(audience, record.plan!, `${record.namespace}/${record.name}`)),
  });
  store.holds.end(request.task);
  if (!outcome.ok) return refusedRelease(outcome.code, STORE_REFUSAL_MESSAGES[outcome.code]);
  await context.pace?.waitUntilDue(`release/${request.task}`);
  return decideRelease(record, outcome.stored, outcome.reservation, context);
};

/**
 * Sends the release statement, reads the decision and commits the charge, which is the second half
 * of rule B3. It is idempotent, so any caller that finds an undecided output may resume it.
 */
export const decideRelease = async (
  { wide }: Pick<TaskRecord, 'wide'>,
  stored: StoredOutput,
  reservation: Reservation,
  context: ReleaseContext,
): Promise<ReleaseOutcome> => {
  const { store, masters } = context;
  const { task, envelope } = stored;
  if (stored.height !== undefined) return { ok: true, height: stored.height };
  const signed = SignedSliceEvidence.parse(decodeCanonical(stored.evidence));
  const evidence = sliceEvidenceDigest(signed);
  const { outputCommitment: commitment } = signed.evidence;
  const reply = await sendReleaseStatement(
    context,
    { envelope, task, vault: store.vault, evidence, outputCommitment: commitment, committedMicroRho: reservation.ask },
    // A `wide` task asks many Vaults, and each sends its evidence with the release statement.
    wide && signed,
  );
  const record = await certifiedTask(masters, task);
  const decided = record && partOf(record, store.vault)?.release;
  // Only the certified record decides whether the output may leave. One master's reply is not
  // enough.
  if (decided?.evidence === evidence && decided.outputCommitment === commitment)
    return commitCharge(store, task, reservation.ask, decided.height);

  // Without this release, the record may still oblige the Vault to settle the reservation.
  const duty = record && dutyOf(record, store.vault, reservation, true);
  if (duty?.kind === 'commit' || duty?.kind === 'give back') {
    if (duty.kind === 'commit') await store.commit(task, duty.used, duty.height);
    else await store.release(task);
    if (isTerminal(record!.state)) await store.end(task);
    return refusedRelease('TooLate', 'the task ended, or goes on, without this release');
  }
  if (reply.ok || reply.code === 'AlreadyDecided')
    return refusedRelease('NotReady', 'the release is decided, but no master shows it yet');
  return refusedRelease(reply.code, reply.message);
};

/** The Vault charges the amount in its own statement, whatever charge was certified (B5). */
const commitCharge = async (
  store: VaultStore,
  task: string,
  microRho: bigint,
  height: bigint,
): Promise<ReleaseOutcome> => {
  await store.commit(task, microRho, height);
  // Lying masters may have had the budget given back meanwhile, and then nothing was charged.
  const settled = await store.reservation(task);
  if (settled?.state !== 'committed') return refusedRelease('NotReserved', STORE_REFUSAL_MESSAGES.NotReserved);
  return { ok: true, height };
};
