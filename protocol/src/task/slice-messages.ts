/**
 * The contents of the sealed messages between a Vault, its slice and the aggregator (rules A2, B3,
 * B6, M3). `proto/src/sealing.ts` does the sealing.
 *
 * - OpenSlice and ReadSubjects have purpose slice-input, and the 32-byte envelope digest as AAD on
 *   every chunk. Chunk 0 is `SliceInput`. Later chunks hold the file that it announces, and zeros
 *   up to `paddedFileSize`. Chunks are cut anywhere, at most SLICE_CHUNK_BYTES each. The header has
 *   the length, so truncation is detected.
 * - A helper's sum over a range is a packed `SignedRangeSum`, with purpose range-sum and the
 *   envelope digest as AAD.
 * - Release is a canonical `SliceRelease`, sealed to `vaultSealKey` with purpose slice-release and
 *   the envelope digest as AAD.
 * - The blob `slice/<vault>/<aggregator's seal key>` is a canonical `SlicePayload`, packed as
 *   enc || ciphertext. Its purpose is slice-output, and its AAD is envelope digest || vault
 *   (UTF-8). A masked task uses `task/masked-sums/messages.ts` instead.
 * - The blob `result/<digest>` is a packed canonical `TaskResult`, with purpose task-result and
 *   the envelope digest as AAD.
 */
import * as z from 'zod';
import { concat, fromHex, hex, utf8 } from '../core/encoding/bytes.ts';
import { decodeCanonical, encodeCanonical } from '../core/encoding/canonical.ts';
import { digest, sha3, taggedHash, type Digest } from '../core/encoding/hash.ts';
import { Hex, Hex32, Signature } from '../core/schemas.ts';
import { commit, EnclaveReady, SignedSliceEvidence, SliceOutput, TaskResult } from './evidence.ts';
import { MAX_KEPT_VALUES } from '../plan/compute-plan.ts';
import { MAX_OUTPUT_VALUES } from '../plan/output-layout.ts';
import { encodePlan, StoredPlan, withStoredPlan } from '../plan/encoding.ts';
import type { Plan } from '../plan/plan.ts';
import { LinkedSegment, SnapshotRange } from './snapshot.ts';
import { SUBJECT_ID_LIMIT } from './subject-set.ts';
import { widestResult } from './widest-result.ts';
import { encodePadded, stripPadding, WIDEST_SUM } from '../core/size-class.ts';

const vaultName = z.string().min(3).max(128);

/** The maximum number of plaintext bytes in one chunk. */
export const SLICE_CHUNK_BYTES = 1024 * 1024;
/** The limit for the file after a header. A bit for every possible subject takes this much. */
const MAX_FILE_BYTES = SUBJECT_ID_LIMIT / 8;
const MAX_HEADER_BYTES = 16 * 1024 * 1024;
/** One call of ReadSubjects names at most this many subjects. */
export const MAX_SUBJECTS_READ = 4096;

/** In a round of training, this Vault's secret key for the model between rounds (I2). */
const modelKey = Hex32.exactOptional();
const fileBytes = z.int().min(0).max(MAX_FILE_BYTES);

/**
 * The fields that an enclave needs to compute sums. The file that follows is the `SubjectSet` of
 * the eligible subjects.
 */
const countable = {
  envelope: Hex32,
  vault: vaultName,
  plan: StoredPlan,
  /**
   * The commitment is the one in the certified answer, unless the Vault has lost that snapshot.
   * `ranges` and `linked` are left out if the enclave has said that it holds them.
   */
  snapshot: z.strictObject({
    commitment: Hex32,
    nonce: Hex32,
    ranges: z.array(SnapshotRange).min(1).readonly().exactOptional(),
    linked: z.array(LinkedSegment).min(1).readonly().exactOptional(),
  }),
  /**
   * The commitment is `commit('consent', nonce, SHA3(receipt))`. `receipt` is the Vault's consent
   * receipt in hex (C3).
   */
  consent: z.strictObject({
    commitment: Hex32,
    nonce: Hex32,
    receipt: Hex(4096),
  }),
  fileBytes,
  modelKey,
};

export const SliceInput = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('snapshot'),
    ...countable,
    /** A secret that the Vault derives from the envelope, the snapshot and the eligible (B6). */
    noiseSeed: Hex32,
    /** X25519 key of the Vault process that `Release` seals to. */
    vaultSealKey: Hex32,
    /** The measurements to which the Vault's manifest narrows the policy's, for a joiner (C5). */
    joinerMeasurements: z.array(z.hex().length(96)).min(1).max(32).exactOptional(),
    /** The slice sends a joiner nothing to work with before the Vault has bound the join (J6). */
    bindsJoin: z.literal(true).exactOptional(),
    /** For a review: the evidence of the run that is replayed (H3). */
    released: SignedSliceEvidence.exactOptional(),
  }),
  /** A helper only counts, so it gets no seed. */
  z.strictObject({ kind: z.literal('helper'), ...countable }),
  /** The file that follows is Parquet, with the snapshot's records of some subjects (C2). */
  z.strictObject({ kind: z.literal('records'), envelope: Hex32, vault: vaultName, fileBytes }),
  /** The Vault has already stored an output (B3). It is sent again and never recomputed (B6). */
  z.strictObject({
    kind: z.literal('stored'),
    envelope: Hex32,
    vault: vaultName,
    output: SliceOutput,
    evidence: SignedSliceEvidence,
    modelKey,
  }),
]);
export type SliceInput = z.infer<typeof SliceInput>;
export type SnapshotInput = Extract<SliceInput, { kind: 'snapshot' }>;
export type CountableInput = Extract<SliceInput, { kind: 'snapshot' | 'helper' }>;

/** A helper's keys, which its attestation binds like those of the enclave that it helps (A1). */
export const HelperEnclave = EnclaveReady.pick({ signKey: true, sealKey: true, attestation: true });
export type HelperEnclave = z.infer<typeof HelperEnclave>;

/** The exact, not yet noised result of one range. Its binary fields are in Base64. */
export const RangeSumStatement = z.strictObject({
  envelope: Hex32,
  vault: vaultName,
  snapshotCommitment: Hex32,
  range: z.int().min(0),
  /** The `SubjectSet` of those who were counted, with IDs relative to the start of the range. */
  subjects: z.string(),
  cells: z.array(z.bigint()).min(1).max(MAX_OUTPUT_VALUES),
  audience: z.string(),
  features: z.string(),
  /** The digest of the executor. */
  program: Hex32,
});
export type RangeSumStatement = z.infer<typeof RangeSumStatement>;
export const SignedRangeSum = z.strictObject({
  sum: RangeSumStatement,
  helper: HelperEnclave,
  signature: Signature,
});
export type SignedRangeSum = z.infer<typeof SignedRangeSum>;

/**
 * The members of a kept audience (T1). Bit i, counted from the lowest bit of byte 0, stands for the
 * i-th eligible subject in ascending order.
 */
export const KeptAudience = z.strictObject({
  bitmap: Hex(4_000_000),
  /**
   * If the plan keeps features, one row of int32 per eligible subject, in base64. The bitmap then
   * marks who took part.
   */
  features: z
    .string()
    .max(4 * Math.ceil((4 * MAX_KEPT_VALUES) / 3))
    .exactOptional(),
  /** Opens `SliceEvidence.audienceCommitment`. */
  nonce: Hex32,
});
export type KeptAudience = z.infer<typeof KeptAudience>;
/** The message that a slice seals to its Vault: the output, and data that stays in the Vault. */
export const SliceRelease = SliceOutput.extend({ audience: KeptAudience.exactOptional() });
export type SliceRelease = z.infer<typeof SliceRelease>;

/** The message that a slice seals to the aggregator. */
export const SlicePayload = z.strictObject({ output: SliceOutput, evidence: SignedSliceEvidence, modelKey });
export type SlicePayload = z.infer<typeof SlicePayload>;

const decodeAs =
  <T>(schema: z.ZodType<T>) =>
  (bytes: Uint8Array): T => {
    if (bytes.length > MAX_HEADER_BYTES) throw new RangeError(`${bytes.length} bytes exceed ${MAX_HEADER_BYTES}`);
    return schema.parse(decodeCanonical(bytes));
  };
const decodePadded = <T>(schema: z.ZodType<T>): ((bytes: Uint8Array) => T) => {
  const decode = decodeAs(schema);
  return (bytes: Uint8Array): T => decode(stripPadding(bytes));
};

// A message is padded to the size of its widest form, which has the longest numbers possible.
const widestOutput = <T extends { readonly cells: readonly bigint[] }>(output: T): object => ({
  ...output,
  cells: output.cells.map(() => WIDEST_SUM),
});
const widestRange = ({ segments }: SnapshotRange): SnapshotRange => ({
  from: SUBJECT_ID_LIMIT,
  below: SUBJECT_ID_LIMIT,
  segments: segments.map((segment) => ({ ...segment, bytes: Number.MAX_SAFE_INTEGER })),
});
const widestInput = (input: SliceInput): object => {
  if (input.kind === 'stored') return { ...input, output: widestOutput(input.output) };
  if (input.kind === 'records') return { ...input, fileBytes: MAX_FILE_BYTES };
  const { ranges = [], linked } = input.snapshot;
  const widest = {
    ranges: ranges.map(widestRange),
    ...(linked && { linked: linked.map((file) => ({ ...file, bytes: Number.MAX_SAFE_INTEGER })) }),
  };
  return { ...input, snapshot: { ...input.snapshot, ...widest }, fileBytes: MAX_FILE_BYTES };
};

/**
 * Sealed messages are padded, so their size reveals nothing about the data. Only `SliceOutput` is
 * unpadded. Decoders throw RangeError, SyntaxError or ZodError on any non-canonical encoding.
 */
export const encodeSliceInput = (input: SliceInput): Uint8Array =>
  encodePadded(withStoredPlan(input), withStoredPlan(widestInput(input)));
export const decodeSliceInput: (bytes: Uint8Array) => SliceInput = decodePadded(SliceInput);
export const encodeRangeSum = (signed: SignedRangeSum): Uint8Array =>
  encodePadded(signed, { ...signed, sum: widestOutput(signed.sum) });
export const decodeRangeSum: (bytes: Uint8Array) => SignedRangeSum = decodePadded(SignedRangeSum);
export const encodeSliceOutput = (output: SliceOutput): Uint8Array => encodeCanonical(output);
export const decodeSliceOutput: (bytes: Uint8Array) => SliceOutput = decodeAs(SliceOutput);
export const encodeSliceRelease = (release: SliceRelease): Uint8Array => encodePadded(release, widestOutput(release));
export const decodeSliceRelease: (bytes: Uint8Array) => SliceRelease = decodePadded(SliceRelease);
export const encodeSlicePayload = (payload: SlicePayload): Uint8Array =>
  encodePadded(payload, { ...payload, output: widestOutput(payload.output) });
export const decodeSlicePayload: (bytes: Uint8Array) => SlicePayload = decodePadded(SlicePayload);
/** The padding has room for `model` even if it is suppressed. */
export const encodeTaskResult = (result: TaskResult, model = result.model): Uint8Array =>
  encodePadded(result, widestResult(result, model));
export const decodeTaskResult: (bytes: Uint8Array) => TaskResult = decodePadded(TaskResult);

/** Returns the AAD of every purpose but slice-output. `envelope` is a hex digest. */
export const envelopeAad = (envelope: string): Uint8Array => fromHex(envelope);
/** Returns the AAD of slice-output. An output sealed for one Vault does not open as another's. */
export const sliceOutputAad = (envelope: string, vault: string): Uint8Array => concat(fromHex(envelope), utf8(vault));
export const sliceBlobName = (vault: string, mailbox: string): string => `slice/${vault}/${mailbox}`;
export const resultBlobName = (blob: Digest<'blob'>): string => `result/${blob}`;

/** `receipt` is in hex. */
export const consentCommitment = (nonce: string, receipt: string): string =>
  commit('consent', nonce, sha3(fromHex(receipt)));
/** `bitmap` is in hex. */
export const audienceCommitment = ({ nonce, bitmap, features }: KeptAudience): string =>
  features === undefined
    ? commit('audience', nonce, sha3(fromHex(bitmap)))
    : commit('features', nonce, sha3(sha3(fromHex(bitmap)), utf8(features)));
/** Derives an audience's nonce from the noise seed, like that of an output. */
export const audienceNonce = (noiseSeed: string): string => hex(taggedHash('SCS::audience-nonce', fromHex(noiseSeed)));

/**
 * Derives an output's nonce from the noise seed, so that a rerun commits to the same bytes (B6).
 */
export const outputNonce = (noiseSeed: string): string => hex(taggedHash('SCS::output-nonce', fromHex(noiseSeed)));

/** Computes `SliceEvidence.program` from the executor's hex digest and the plan that it ran. */
export const programDigest = (executor: string, plan: Plan): Digest<'program'> =>
  digest('program', fromHex(executor), encodePlan(plan));
