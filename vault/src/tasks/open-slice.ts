/**
 * Opens a slice (rules A2, B6, C2, C5). The verified enclave receives the snapshot's ranges with
 * their keys, the eligible subjects and the noise seed, all sealed to its key. If an output was
 * already released, it receives only that output. A join's rows are too large to store, so its
 * enclave receives the released output's inputs again (J4).
 */
import { decodeCanonical, hex, versionHas } from '@scs/protocol/core';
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
import { sealForOldSidecar, wholeFileSnapshot } from './legacy/whole-file.ts';
import { joinRefusal, taskRefusal } from '../permissions/task-checks.ts';
import { modelKeyOf, noiseSeed } from './noise-seed.ts';
import { sealInput, type SealedPart } from './ranges/sealed-stream.ts';
import { refusal, type Refusal } from '../refusal.ts';
import { decideRelease, type ReleaseContext } from './release.ts';
import { missingRecordsRefusal } from './checks/records-check.ts';
import { cachedRollbackRefusal } from '../masters/rollback-check.ts';
import { decodeReadSet, encodeReadSet, withoutKept, withoutSteps } from '../store/snapshots/read-set.ts';
import type { Contents } from '../store/snapshots/segment-rows.ts';
import type { Reservation, StoredOutput } from '../store/budget/reservations.ts';
import { mustBind } from '../store/tasks/join-bindings.ts';
import { NOT_IN_PILOT } from '../permissions/pilot.ts';
import { bindingRefusal, journalOpening, NOT_RESERVED, runRefusal } from './checks/reservation-check.ts';

export type { SealedPart };
export type OpenedSlice =
  | { readonly ok: true; readonly parts: AsyncGenerator<SealedPart, void> }
  | { readonly ok: false; readonly refusal: Refusal };
export const refusedSlice = (refused: Refusal): OpenedSlice => ({ ok: false, refusal: refused });

/** `OpenSliceRequest` in vault.proto explains each of these. */
export interface OpenOptions {
  readonly held?: string;
  readonly hold?: boolean;
  readonly readsRanges?: boolean;
  readonly helper?: HelperEnclave | undefined;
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
  plan.join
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
  const refused = stored
    ? joinRefusal(record, context)
    : (taskRefusal(record, context) ?? runRefusal(reservation, context) ?? (await cachedRollbackRefusal(context)));
  const missing = stored ? undefined : await missingRecordsRefusal(record.plan!, context);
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
  const { store } = context;
  const { held, hold, helper } = options;
  const admitted = await admitEnclave(task, sealKey, context, helper);
  if ('code' in admitted) return refusedSlice(admitted);
  const { record, stored } = admitted;
  const serve = async (reservation: Reservation, eligible: SubjectSet): Promise<OpenedSlice> => ({
    ok: true,
    parts: await sealSnapshot({ record, reservation, stored }, eligible, sealKey, context, options),
  });
  const opening = { what: helper ? 'helper' : 'slice', run: sealKey, isRecount: Boolean(held) } as const;
  const serveAgain = async (what: OpeningKind): Promise<OpenedSlice> => {
    const denied = await journalOpening(record, { ...opening, what }, context);
    return denied ? refusedSlice(denied) : serve(admitted.reservation, await store.eligible(admitted.reservation));
  };
  if (record.state === 'challenged') return serveAgain('review');
  if (stored && helper) return refusedSlice(refusal('TooLate', 'the output of this slice is stored'));
  if (stored) {
    const { reservation } = admitted;
    const released = await decideRelease(record, stored, reservation, context);
    if (!released.ok) return refusedSlice(released.refusal);
    if (!reservation.join) return openStored(record, stored, sealKey, context);
    const denied = reservation.snapshot === 0n ? INPUTS_GONE : stoppedRefusal(store, reservation);
    return denied ? refusedSlice(denied) : serveAgain('slice');
  }
  const refused = await journalOpening(record, opening, context);
  if (refused) return refusedSlice(refused);
  if (hold && !helper) store.holds.begin(task);
  for (let reads = 0; reads < LIST_READS; reads++) {
    const reservation = await store.refresh(task);
    if (!reservation) return refusedSlice(NOT_RESERVED);
    const eligible = await store.eligible(reservation);
    if ((listOfReceipt(hex(reservation.receipt)) ?? eligible.digest()) !== eligible.digest()) continue;
    if (!held && !helper) context.pace?.begin(`release/${task}`);
    return serve(reservation, eligible);
  }
  return refusedSlice(refusal('Busy', 'the list of eligible subjects keeps changing'));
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

/**
 * Whether the slice must bind its join. Under version 4, a partner may run a release that binds no
 * join. Lying masters could claim that version, so a Vault that knew better when it agreed to the
 * task does not ask them (J6).
 */
const bindsJoin = async (
  record: TaskRecord,
  reservation: Reservation,
  { genesis, store, masters }: ReleaseContext,
): Promise<boolean> =>
  versionHas(genesis.protocolVersion, 'boundJoins') ||
  (await store.database.read((sql) => mustBind(sql, reservation))) ||
  versionHas((await certifiedEnvelope(masters, record))?.protocolVersion ?? Infinity, 'boundJoins');

const sealSnapshot = async (
  { record, reservation, stored }: Admitted,
  eligible: SubjectSet,
  sealKey: string,
  context: ReleaseContext,
  { held, helper, readsRanges = true }: OpenOptions,
): Promise<AsyncGenerator<SealedPart, void>> => {
  const { store } = context;
  const { measurements } = context.manifest;
  const snapshot = await store.snapshotOf(reservation);
  const { commitment } = snapshot;
  const consent = consentCommitment(reservation.consentNonce, hex(reservation.receipt));
  const envelope = record.envelope!;
  const vault = store.vault;
  const receipt = hex(reservation.receipt);
  const released = stored && SignedSliceEvidence.parse(decodeCanonical(stored.evidence));
  const wasMerged = released !== undefined && released.evidence.snapshotCommitment !== commitment;
  const countable = {
    envelope,
    vault,
    plan: record.plan!,
    snapshot: wasMerged
      ? await wholeFileSnapshot(store, snapshot)
      : { commitment, nonce: snapshot.nonce, ...(held !== commitment && contentsToSend(snapshot)) },
    consent: { commitment: consent, nonce: reservation.consentNonce, receipt },
    fileBytes: eligible.bytes.length,
    ...modelKeyOf(store.keys.noiseKey, record.spec),
  };
  if (helper) return sealInput(helper.sealKey, { kind: 'helper', ...countable }, eligible.bytes);
  const list = listOfReceipt(receipt);
  const input: SnapshotInput = {
    kind: 'snapshot',
    ...countable,
    noiseSeed: noiseSeed(store.keys.noiseKey, { envelope, snapshotCommitment: commitment, list, vault }),
    vaultSealKey: store.keys.sealKey,
    ...(record.plan!.join && measurements.length > 0 && { joinerMeasurements: measurements }),
    ...(record.plan!.join && (await bindsJoin(record, reservation, context)) && { bindsJoin: true }),
    ...(released && { released }),
  };
  return readsRanges
    ? sealInput(sealKey, input, eligible.bytes)
    : sealForOldSidecar(store, snapshot, sealKey, input, eligible);
};
