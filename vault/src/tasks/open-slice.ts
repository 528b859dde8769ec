/**
 * Opens a slice (rules A2, B6, C2, C5). The verified enclave receives the snapshot's ranges with
 * their keys, the eligible subjects and the noise seed, all sealed to its key. If an output was
 * already released, it receives only that output. A join's rows are too large to store, so its
 * enclave receives the released output's inputs again (J4).
 *
 * A slice is this Vault's part of a task. The envelope is the masters' record of everything that
 * the run may rely on. A review repeats the run of a challenged task.
 */
import { decodeCanonical, hex } from '@scs/protocol/core';
import { encodePlan, planOfVault, tablesRead, type Plan } from '@scs/protocol/plan';
import {
  consentCommitment,
  decodeSliceOutput,
  listOfReceipt,
  SignedSliceEvidence,
  type HelperEnclave,
  type SliceInput,
  type SnapshotInput,
  type SnapshotRange,
  type SubjectSet,
  type TaskRecord,
} from '@scs/protocol/task';
import type { OpeningKind } from '@scs/protocol/rules';
import { isPilot } from '@scs/protocol/governance';
import { stoppedRefusal } from '../permissions/incident-reports.ts';
import { certifiedEnvelope, certifiedTask } from '../masters/certified.ts';
import { enclaveRefusal, reviewerRefusal } from './checks/enclave-check.ts';
import { joinRefusal, taskRefusal } from '../permissions/task-checks.ts';
import { modelKeyOf, noiseSeed } from './noise-seed.ts';
import { sealInput, type SealedPart } from './ranges/sealed-stream.ts';
import { refusal, type Refusal } from '../refusal.ts';
import { decideRelease, type ReleaseContext } from './release.ts';
import { missingRecordsRefusal } from './checks/records-check.ts';
import { cachedRollbackRefusal } from '../masters/rollback-check.ts';
import { decodeReadSet, encodeReadSet, withoutKept, withoutSteps } from '../store/snapshots/read-set.ts';
import type { Contents, DataSnapshot } from '../store/snapshots/segment-rows.ts';
import type { Reservation, StoredOutput } from '../store/budget/reservations.ts';
import { NOT_IN_PILOT } from '../permissions/pilot.ts';
import { bindingRefusal, journalOpening, NOT_RESERVED, runRefusal } from './checks/reservation-check.ts';

export type { SealedPart };
export type OpenedSlice =
  | { readonly ok: true; readonly parts: AsyncGenerator<SealedPart, void> }
  | { readonly ok: false; readonly refusal: Refusal };
export const refusedSlice = (refused: Refusal): OpenedSlice => ({ ok: false, refusal: refused });

/** The options of `OpenSliceRequest` in vault.proto. */
export interface OpenOptions {
  /** The commitment of a snapshot whose ranges the caller has. They are not sent again. */
  readonly held?: string;
  /** Asks the Vault to hold revocations back until the release, for a second at most (C2). */
  readonly hold?: boolean;
  /** Set if a helper of the certified enclave asks. The reply is then sealed to the helper. */
  readonly helper?: HelperEnclave | undefined;
}
interface SliceRequest extends OpenOptions {
  readonly task: string;
  readonly sealKey: string;
}

export const INPUTS_GONE = refusal('InputsGone', "this Vault has lost the task's snapshot");
/**
 * The attempts to read the eligible subjects. Another caller's refresh may change them meanwhile.
 */
const LIST_READS = 8;

/**
 * Whether the plan reads what was reserved. For a join only the tables count, because the manifest
 * says where its identifiers are, and may have changed before a review.
 */
const readsAsReserved = (plan: Plan, { domain, join }: Reservation, vault: string): boolean =>
  plan.kind === 'join'
    ? join !== undefined && tablesRead(planOfVault(plan, vault)).join() === decodeReadSet(domain).tables.join()
    : join === undefined && encodeReadSet(plan) === withoutSteps(withoutKept(domain));

/**
 * The envelope must repeat this Vault's answer, and the plan must cost what the Vault reserved
 * (C5).
 */
const envelopeRefusal = async (
  record: TaskRecord,
  reservation: Reservation,
  { store, masters }: ReleaseContext,
): Promise<Refusal | undefined> => {
  const envelope = await certifiedEnvelope(masters, record);
  const entry = envelope?.vaults.find(({ vault }) => vault === store.vault);
  const { plan } = record;
  const matches =
    envelope !== undefined &&
    entry !== undefined &&
    plan !== undefined &&
    entry.key === store.keys.publicKey &&
    entry.reservedMicroRho === reservation.ask &&
    entry.snapshotCommitment === reservation.firstSnapshot &&
    entry.consentCommitment === reservation.firstConsent &&
    envelope.usage === reservation.usage &&
    envelope.submitter === reservation.submitter &&
    envelope.plan === hex(encodePlan(plan)) &&
    plan.microRho === reservation.ask &&
    plan.usage === reservation.usage &&
    readsAsReserved(plan, reservation, store.vault);
  return matches ? undefined : refusal('EnvelopeMismatch', 'the certified envelope is not what this Vault answered to');
};

interface Admitted {
  readonly record: TaskRecord;
  readonly reservation: Reservation;
  readonly stored: StoredOutput | undefined;
}

/** A review gets the inputs of the released output, even if subjects have revoked since (H5). */
const admitReviewer = async (
  record: TaskRecord,
  sealKey: string,
  context: ReleaseContext,
  helper: HelperEnclave | undefined,
): Promise<Admitted | Refusal> => {
  const { store } = context;
  // A replay reads the records without a charge.
  if (isPilot(context.genesis)) return NOT_IN_PILOT;
  const denied = await reviewerRefusal(record, sealKey, context, store.vault, helper);
  if (denied) return denied;
  const reservation = await store.reservation(record.uid);
  const stored = await store.output(record.uid);
  if (!reservation || !stored || reservation.snapshot === 0n) return INPUTS_GONE;
  const mismatch = await envelopeRefusal(record, reservation, context);
  if (mismatch) return mismatch;
  return stored.envelope === record.envelope
    ? { record, reservation, stored }
    : refusal('EnvelopeMismatch', 'the released output is of another envelope');
};

/** Decides whether an enclave may see the task's records. Throws as `openSlice` does. */
export const admitEnclave = async (
  task: string,
  sealKey: string,
  context: ReleaseContext,
  helper?: HelperEnclave,
): Promise<Admitted | Refusal> => {
  const { store, masters } = context;
  const record = await certifiedTask(masters, task);
  if (!record) return refusal('TaskUnknown', 'no certified task of that name asks this Vault');
  if (record.state === 'challenged') return admitReviewer(record, sealKey, context, helper);
  await context.policies?.learn(record.policyVersion);
  const denied = enclaveRefusal(record, sealKey, context, store.vault, helper);
  if (denied) return denied;
  const reservation = await store.reservation(task);
  if (!reservation || reservation.state === 'released') return NOT_RESERVED;
  // The owners hear of a changed task even if another check refuses it too.
  const unbound = await bindingRefusal(record, reservation, context);
  const mismatch = await envelopeRefusal(record, reservation, context);
  if (mismatch) return mismatch;
  const stored = await store.output(task);
  // The manifest may have been narrowed since the answer (C5). An output that is already released
  // stays released (B3), but a join's rows leave only while the Vault agrees (J2).
  if (stored) return joinRefusal(record, context) ?? unbound ?? { record, reservation, stored };
  const refused =
    taskRefusal(record, context) ?? runRefusal(reservation, context) ?? (await cachedRollbackRefusal(context));
  const missing = await missingRecordsRefusal(record.plan!, context);
  // The task was reserved before a restore. On this code its sidecar waits, and asks again.
  const notYet = missing && refusal('NotReady', missing.message);
  return refused ?? unbound ?? notYet ?? { record, reservation, stored };
};

/**
 * Admits an enclave, and returns its sealed input or a refusal. Throws MastersUnavailable and
 * StoreError.
 */
export const openSlice = async (
  task: string,
  sealKey: string,
  context: ReleaseContext,
  options: OpenOptions = {},
): Promise<OpenedSlice> => {
  const admitted = await admitEnclave(task, sealKey, context, options.helper);
  if ('code' in admitted) return refusedSlice(admitted);
  const request: SliceRequest = { ...options, task, sealKey };
  if (admitted.record.state === 'challenged') return openSameInputs('review', admitted, request, context);
  if (admitted.stored) return openAfterOutput(admitted.stored, admitted, request, context);
  return openCurrentInputs(admitted, request, context);
};

/** Serves a slice that has no output yet: the snapshot, and the subjects who still consent (C2). */
const openCurrentInputs = async (
  admitted: Admitted,
  request: SliceRequest,
  context: ReleaseContext,
): Promise<OpenedSlice> => {
  const { store } = context;
  const { task, sealKey, held, hold, helper } = request;
  const what = helper ? 'helper' : 'slice';
  const refused = await journalOpening(admitted.record, { what, run: sealKey, isRecount: Boolean(held) }, context);
  if (refused) return refusedSlice(refused);
  if (hold && !helper) store.holds.begin(task);
  for (let reads = 0; reads < LIST_READS; reads++) {
    const reservation = await store.refresh(task);
    if (!reservation) return refusedSlice(NOT_RESERVED);
    const eligible = await store.eligible(reservation);
    const listInReceipt = listOfReceipt(hex(reservation.receipt));
    if (listInReceipt !== undefined && listInReceipt !== eligible.digest()) continue;
    if (!held && !helper) context.pace?.begin(`release/${task}`);
    return { ok: true, parts: await sealSnapshot({ ...admitted, reservation }, eligible, request, context) };
  }
  return refusedSlice(refusal('Busy', 'the list of eligible subjects keeps changing'));
};

/** Serves the inputs of the stored output again, whoever has revoked since. */
const openSameInputs = async (
  what: OpeningKind,
  admitted: Admitted,
  request: SliceRequest,
  context: ReleaseContext,
): Promise<OpenedSlice> => {
  const { sealKey, held } = request;
  const refused = await journalOpening(admitted.record, { what, run: sealKey, isRecount: Boolean(held) }, context);
  if (refused) return refusedSlice(refused);
  const eligible = await context.store.eligible(admitted.reservation);
  return { ok: true, parts: await sealSnapshot(admitted, eligible, request, context) };
};

/** Has the release decided, then serves the stored output or, for a join, its inputs (J4). */
const openAfterOutput = async (
  stored: StoredOutput,
  admitted: Admitted,
  request: SliceRequest,
  context: ReleaseContext,
): Promise<OpenedSlice> => {
  const { record, reservation } = admitted;
  if (request.helper) return refusedSlice(refusal('TooLate', 'the output of this slice is stored'));
  const released = await decideRelease(record, stored, reservation, context);
  if (!released.ok) return refusedSlice(released.refusal);
  if (!reservation.join) return openStored(record, stored, request.sealKey, context);
  const denied = reservation.snapshot === 0n ? INPUTS_GONE : stoppedRefusal(context.store, reservation);
  return denied ? refusedSlice(denied) : openSameInputs('slice', admitted, request, context);
};

/** Resends the stored output once its release is decided. An output is never recomputed (B6). */
const openStored = (
  { spec }: TaskRecord,
  stored: StoredOutput,
  sealKey: string,
  context: ReleaseContext,
): OpenedSlice => {
  const header: SliceInput = {
    kind: 'stored',
    envelope: stored.envelope,
    vault: context.store.vault,
    output: decodeSliceOutput(stored.output),
    evidence: SignedSliceEvidence.parse(decodeCanonical(stored.evidence)),
    ...modelKeyOf(context.store.keys.noiseKey, spec),
  };
  return { ok: true, parts: sealInput(sealKey, header) };
};

/** Returns a range without the fields that only the store needs. */
const rangeToSend = ({ from, below, segments }: SnapshotRange): SnapshotRange => ({
  from,
  below,
  segments: segments.map(({ bytes, key, digest, removes }) => ({
    bytes,
    key,
    ...(digest !== undefined && { digest }),
    ...(removes && { removes }),
  })),
});
const contentsToSend = ({ ranges, linked }: Contents): Pick<SnapshotInput['snapshot'], 'ranges' | 'linked'> => ({
  ranges: ranges.map(rangeToSend),
  ...(linked.length > 0 && { linked: linked.map(({ name, bytes, key, digest }) => ({ name, bytes, key, digest })) }),
});

/** Describes a snapshot, without its contents if the enclave holds them already. */
const snapshotToSend = (snapshot: DataSnapshot, held: string | undefined): SnapshotInput['snapshot'] => {
  const { commitment, nonce } = snapshot;
  return held === commitment ? { commitment, nonce } : { commitment, nonce, ...contentsToSend(snapshot) };
};

const consentToSend = (reservation: Reservation): SnapshotInput['consent'] => {
  const nonce = reservation.consentNonce;
  const receipt = hex(reservation.receipt);
  return { commitment: consentCommitment(nonce, receipt), nonce, receipt };
};

/** Seals a slice's input. A helper only counts, so it gets no noise seed. */
const sealSnapshot = async (
  { record, reservation, stored }: Admitted,
  eligible: SubjectSet,
  { sealKey, held, helper }: SliceRequest,
  context: ReleaseContext,
): Promise<AsyncGenerator<SealedPart, void>> => {
  const { store } = context;
  const { measurements } = context.manifest;
  const snapshot = await store.snapshotOf(reservation);
  const { commitment } = snapshot;
  const consent = consentToSend(reservation);
  const envelope = record.envelope!;
  const vault = store.vault;
  const released = stored && SignedSliceEvidence.parse(decodeCanonical(stored.evidence));
  const countable = {
    envelope,
    vault,
    plan: record.plan!,
    snapshot: snapshotToSend(snapshot, held),
    consent,
    fileBytes: eligible.bytes.length,
    ...modelKeyOf(store.keys.noiseKey, record.spec),
  };
  if (helper) return sealInput(helper.sealKey, { kind: 'helper', ...countable }, eligible.bytes);

  const list = listOfReceipt(consent.receipt);
  const input: SnapshotInput = {
    kind: 'snapshot',
    ...countable,
    noiseSeed: noiseSeed(store.keys.noiseKey, { envelope, snapshotCommitment: commitment, list, vault }),
    vaultSealKey: store.keys.sealKey,
  };
  if (record.plan!.kind === 'join') {
    if (measurements.length > 0) input.joinerMeasurements = measurements;
    // Release 10's sidecar binds a join only if it is told to.
    input.bindsJoin = true;
  }
  if (released) input.released = released;
  return sealInput(sealKey, input, eligible.bytes);
};
