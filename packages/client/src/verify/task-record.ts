/**
 * Decodes a task's record from a leaf, an entry of the masters' certified state. Even a certified
 * record is validated like untrusted input. A wide task has so many Vaults that its leaf holds only
 * the record's head, and `parts.json` holds the long lists.
 */
import * as z from 'zod';
import { decodeCanonical, fromHex, hex, rejectionCodes, unlessMalformed, type Rejection } from '@scs/protocol/core';
import { SignedChips } from '@scs/protocol/governance';
import { splitTask, taskOfLeaf } from '@scs/protocol/log';
import { StoredPlan } from '@scs/protocol/plan';
import { TaskSpec, taskStates } from '@scs/protocol/resources';
import {
  EnclaveReady,
  MaskSet,
  MissingVault,
  partStates,
  Review,
  Training,
  UnsuppliedColumns,
  type HistoryEntry,
  type TaskRecord,
  type VaultPart,
} from '@scs/protocol/task';

/** Requires a schema for each field of `T`, so that the compiler notices a new field. */
type Fields<T> = { readonly [K in keyof T]-?: z.ZodType<T[K]> };

export const digest = z.string().regex(/^[0-9a-f]{64}$/);
export const u64 = z.uint64();
const time = z.int().min(0);
const name = z.string().min(1).max(253);
export const signature = z.string().regex(/^[0-9a-f]{128}$/);
const address = z.string().regex(/^0x[0-9a-f]{64}$/);
const keys = z.array(digest).max(1000);

const EnclaveFile = z.strictObject({
  ...EnclaveReady.shape,
  attestation: EnclaveReady.shape.attestation.exactOptional(),
  attested: digest.exactOptional(),
  signedChips: SignedChips.exactOptional(),
});

const part = {
  vault: name,
  enterprise: address,
  key: digest,
  sizeBand: z.int().min(0).max(31),
  state: z.enum(partStates),
  reservedMicroRho: u64.exactOptional(),
  snapshotCommitment: digest.exactOptional(),
  consentCommitment: digest.exactOptional(),
  unsupplied: UnsuppliedColumns.exactOptional(),
  imports: z.int().min(0).exactOptional(),
  refusal: z.strictObject({ code: z.string().max(64), message: z.string().max(1024) }).exactOptional(),
  missedBefore: z.string().max(64).exactOptional(),
  enclave: EnclaveFile.exactOptional(),
  formerEnclaves: keys.exactOptional(),
  release: z
    .strictObject({
      evidence: digest,
      outputCommitment: digest,
      microRho: u64,
      journal: z.strictObject({ sequence: u64, head: digest }),
      signature,
      height: u64,
    })
    .exactOptional(),
} satisfies Fields<VaultPart>;

const history = {
  state: z.enum(taskStates),
  height: u64,
  time,
  reason: z.string().max(64).exactOptional(),
} satisfies Fields<HistoryEntry>;

/** Only the code is validated, because the other fields are just for display. */
const rejection = z.custom<Rejection>(
  (value) =>
    typeof value === 'object' &&
    value !== null &&
    'code' in value &&
    rejectionCodes.some((code) => code === value.code),
);

const record = {
  uid: z.string().regex(/^[0-9a-f-]{1,64}$/),
  namespace: name,
  name,
  spec: TaskSpec,
  state: z.enum(taskStates),
  history: z.array(z.strictObject(history)).min(1).max(2048),
  rejection: rejection.exactOptional(),
  policyVersion: z.int().min(0),
  semanticVersion: digest,
  epoch: z.int().min(0),
  deadline: time,
  finalDeadline: time,
  profile: z.literal('pilot').exactOptional(),
  chainless: z.literal(true).exactOptional(),
  maxFee: u64,
  locked: u64,
  quote: u64.exactOptional(),
  charge: u64.exactOptional(),
  presenter: z.string().exactOptional(),
  hold: z
    .strictObject({ needed: z.int(), hasWaited: z.boolean(), vaults: z.int(), price: u64, vaultPart: u64 })
    .exactOptional(),
  resumedAt: time.exactOptional(),
  readmission: z.strictObject({ height: u64, time }).exactOptional(),
  plan: StoredPlan.exactOptional(),
  training: Training.exactOptional(),
  reservedEpoch: z.int().min(0).exactOptional(),
  replenished: z.int().min(1).exactOptional(),
  vaultPart: u64.exactOptional(),
  warnings: z.array(z.string().max(1024)).max(200).exactOptional(),
  parts: z.array(z.strictObject(part)).max(1000),
  wide: z.literal(true).exactOptional(),
  leftOut: z.array(MissingVault).max(2000).exactOptional(),
  unsupplied: z
    .array(z.strictObject({ vault: name, columns: UnsuppliedColumns }))
    .max(2000)
    .exactOptional(),
  quantileRanges: z.literal(true).exactOptional(),
  affiliation: address.exactOptional(),
  joinHosts: z.array(name).max(1000).exactOptional(),
  missedBy: z.array(name).max(1000).exactOptional(),
  envelope: digest.exactOptional(),
  aggregators: z.array(address).max(1000).exactOptional(),
  aggregator: z.int().min(0).max(999).exactOptional(),
  standbyAggregators: z.array(address).max(1000).exactOptional(),
  aggregatorEnclave: EnclaveFile.exactOptional(),
  formerAggregatorEnclaves: keys.exactOptional(),
  aggregatorRestarts: z.int().min(0).exactOptional(),
  masked: z.literal(true).exactOptional(),
  maskSet: MaskSet.exactOptional(),
  survivors: z.array(name).max(1000).exactOptional(),
  evidence: digest.exactOptional(),
  sealedResult: digest.exactOptional(),
  joined: digest.exactOptional(),
  joinerProgram: digest.exactOptional(),
  reviews: z.array(Review).max(1001).exactOptional(),
  windowEnd: time.exactOptional(),
  rateUnits: z.int().min(1).exactOptional(),
  cancelRequested: z.boolean().exactOptional(),
  verifiedEpoch: z.int().min(0).exactOptional(),
  readyAt: time.exactOptional(),
  creditUsed: u64.exactOptional(),
  dividend: z.strictObject({ epoch: z.int().min(0), share: u64 }).exactOptional(),
  batch: u64.exactOptional(),
  transaction: z.strictObject({ hash: z.string().regex(/^0x[0-9a-f]{64}$/), version: u64 }).exactOptional(),
} satisfies Fields<TaskRecord>;

const TaskRecordFile = z.strictObject(record);

/** The value of a task's leaf in hex, and for a wide task the content of `parts.json`. */
export interface ProvenRecord {
  readonly value: string;
  readonly lists?: Uint8Array;
}

/**
 * Joins a wide task's head and lists. The head commits to the lists, so the whole record must give
 * the same head again.
 */
const decodeWide = (value: string, lists: Uint8Array): TaskRecord => {
  const fields = z.record(z.string(), z.unknown());
  const { outline: _, ...head } = fields.parse(decodeCanonical(fromHex(value)));
  const whole = TaskRecordFile.parse({ ...head, ...fields.parse(decodeCanonical(lists)) });
  const { head: again, writes } = splitTask(whole);
  if (hex(again) !== value) throw new RangeError('parts.json is not what the certified record names');
  // The record is built from what the head covers, so that nothing else in the file counts.
  const pieces = [...writes].flatMap(([piece, bytes]) => (bytes ? [{ name: piece, value: bytes, siblings: [] }] : []));
  return taskOfLeaf({ value, pieces });
};

/** A command asks several times, and a wide task's record has a megabyte. */
const decoded = new WeakMap<ProvenRecord, TaskRecord>();
/** Throws ZodError, RangeError or SyntaxError if the leaf is not a task's record. */
export const decodeTaskRecord = (leaf: ProvenRecord): TaskRecord => {
  if (!leaf.lists) return TaskRecordFile.parse(decodeCanonical(fromHex(leaf.value)));
  const whole = decoded.get(leaf) ?? decodeWide(leaf.value, leaf.lists);
  decoded.set(leaf, whole);
  return whole;
};

/** Like `decodeTaskRecord`, but returns undefined instead of throwing. */
export const tryDecodeTaskRecord = (leaf: ProvenRecord): TaskRecord | undefined =>
  unlessMalformed(() => decodeTaskRecord(leaf));
