/**
 * The evidence that slices, Vaults and aggregators sign (rules A3, B3, M2). It contains no records,
 * subjects or counts, and no unsalted digest of a small set.
 */
import * as z from 'zod';
import { Attestation, enclaveRoles } from '../attestation/attestation.ts';
import { encodeCanonical } from '../core/encoding/canonical.ts';
import { taggedHash, digest, type Digest } from '../core/encoding/hash.ts';
import { fromHex, hex } from '../core/encoding/bytes.ts';
import { Hex32, Signature } from '../core/schemas.ts';
import { ModelState } from '../plan/models/state.ts';
import { MAX_OUTPUT_VALUES } from '../plan/output-layout.ts';
import { PlanVector } from '../plan/compute-plan.ts';
import { MAX_CELLS, PlanMeasure } from '../plan/plan.ts';
import { NoiseShares } from '../plan/shared-noise.ts';
import { SealedModel } from './rounds.ts';
import { commitTo, type BlindedVector } from './masked-sums/curve.ts';
import { SumOpening } from './masked-sums/opening.ts';
import { drawScalar } from './masked-sums/scalars.ts';
import { SumProof } from './masked-sums/statements.ts';

const vaultName = z.string().min(3).max(128);

/** The slice's sidecar signs this with the key that `attestation` binds. */
export const SliceEvidence = z.strictObject({
  envelope: Hex32,
  vault: vaultName,
  round: z.int().min(0),
  attestation: Attestation,
  signKey: Hex32,
  sealKey: Hex32,
  /** Digest of the executor program and of the plan it ran. */
  program: Hex32,
  snapshotCommitment: Hex32,
  consentCommitment: Hex32,
  outputCommitment: Hex32,
  /**
   * Commits to the selected subjects if the plan keeps an audience (T1). Only the Vault can open
   * it.
   */
  audienceCommitment: Hex32.exactOptional(),
});
export type SliceEvidence = z.infer<typeof SliceEvidence>;
export const SignedSliceEvidence = z.strictObject({ evidence: SliceEvidence, signature: Signature });
export type SignedSliceEvidence = z.infer<typeof SignedSliceEvidence>;

/**
 * The Vault signs this release statement before any output leaves (B3). The masters decide it as
 * `slice.release`.
 */
export const ReleaseStatement = z.strictObject({
  envelope: Hex32,
  task: z.string().max(64),
  vault: vaultName,
  evidence: Hex32,
  outputCommitment: Hex32,
  committedMicroRho: z.bigint().min(0n),
  /** Last acknowledged journal sequence and its hiding head (B8). */
  journal: z.strictObject({ sequence: z.bigint().min(0n), head: Hex32 }),
});
export type ReleaseStatement = z.infer<typeof ReleaseStatement>;

/** Signed by the aggregator's sidecar. */
export const AggregateEvidence = z.strictObject({
  envelope: Hex32,
  attestation: Attestation,
  signKey: Hex32,
  sealKey: Hex32,
  enterprise: z.string().regex(/^0x[0-9a-f]{64}$/),
  /** Output commitments of the survivors, in the envelope's order. */
  inputs: z
    .array(z.strictObject({ vault: vaultName, outputCommitment: Hex32 }))
    .min(1)
    .max(1000),
  /** SHA3 digest (`blobDigest`) of the sealed result. */
  sealedResult: Hex32,
  /** The model for the next round of training, if one follows (I2). */
  next: SealedModel.exactOptional(),
  /** The proof of a masked sum (M3). */
  sum: SumProof.exactOptional(),
  /** A join has no such proof, and commits to its result so that it can be replayed (J4). */
  joined: Hex32.exactOptional(),
});
export type AggregateEvidence = z.infer<typeof AggregateEvidence>;
export const SignedAggregateEvidence = z.strictObject({ evidence: AggregateEvidence, signature: Signature });
export type SignedAggregateEvidence = z.infer<typeof SignedAggregateEvidence>;

/**
 * The opening of a slice's commitment. It holds the noised numbers of `outputParts`, which may be
 * negative.
 */
export const SliceOutput = z.strictObject({
  cells: z.array(z.bigint()).min(1).max(MAX_OUTPUT_VALUES),
  nonce: Hex32,
  /**
   * Set for a masked task, whose commitment is an additive curve point rather than a digest (M3).
   */
  additive: z.literal(true).exactOptional(),
  /** In a join, the digest of the rows before their pseudonyms. The cells then hold no sums. */
  rows: Hex32.exactOptional(),
});
export type SliceOutput = z.infer<typeof SliceOutput>;
export const openingOf = ({ cells, nonce }: SliceOutput): BlindedVector => ({
  numbers: cells,
  blinding: drawScalar('blinding of an output', fromHex(nonce)),
});
export const outputCommitment = (output: SliceOutput): string =>
  output.additive ? commitTo(openingOf(output)) : digest('output', encodeCanonical(output));

/**
 * The result that the submitter decrypts. A suppressed cell has neither count nor values (S5).
 * `values` has one entry per measure: a noised sum for sums and means, or a grid value for
 * quantiles.
 */
export const TaskResult = z.strictObject({
  envelope: Hex32,
  cells: z
    .array(
      z.strictObject({
        label: z.string().max(64),
        count: z.bigint().optional(),
        values: z.array(z.bigint()).min(1).max(4).exactOptional(),
      }),
    )
    .min(1)
    .max(MAX_CELLS),
  /** For a masked task, proves the numbers shown (M3). It is null if none is shown. */
  opening: SumOpening.nullable().exactOptional(),
  /** For a join, opens `AggregateEvidence.joined`. */
  nonce: Hex32.exactOptional(),
  vaults: z.int().min(1),
  /** Set if the plan shares noise (B9). All noise is Gaussian then. */
  noiseShares: NoiseShares.exactOptional(),
  /**
   * Outputs with shared noise count in finer units. `opening` needs the bits that rounding dropped
   * from each number shown, in four hex digits for each number of the output.
   */
  roundedOff: z
    .string()
    .regex(/^[0-9a-f]+$/)
    .max(4 * MAX_OUTPUT_VALUES)
    .exactOptional(),
  epsilon: z.bigint(),
  cellsPerSubject: z.int().min(1),
  /**
   * The noised sums of a plan with a vector. All are suppressed if the count is. A sum that is
   * suppressed individually is null.
   */
  vector: PlanVector.extend({
    values: z.array(z.bigint().nullable()).min(1).max(MAX_OUTPUT_VALUES).exactOptional(),
  }).exactOptional(),
  /** The audience was selected by a noised threshold, so the count has half of epsilon. */
  threshold: z.literal(true).exactOptional(),
  /** The output of a SQL report, with null where a cell is suppressed. `readAnswers` reads it. */
  numbers: z.array(z.bigint().nullable()).min(1).max(MAX_OUTPUT_VALUES).exactOptional(),
  /** The model after a round of training. It is suppressed if the count is. */
  model: ModelState.exactOptional(),
  /** As in the plan. */
  measures: z.array(PlanMeasure).min(1).max(4).exactOptional(),
  /** For each cell and measure, the first and the last bin of a shown quantile's 95 % interval. */
  quantileRanges: z
    .array(z.array(z.tuple([z.int().min(0).max(63), z.int().min(0).max(63)]).nullable()).max(4))
    .max(MAX_CELLS)
    .exactOptional(),
});
export type TaskResult = z.infer<typeof TaskResult>;

/** A hiding commitment: SHA3 over a secret 32-byte nonce and the value (C3, A3). */
export const commit = (tag: string, nonce: string, value: Uint8Array): string =>
  hex(taggedHash(`SCS::commit::${tag}`, fromHex(nonce), value));

/** Digest by which sealed blobs are stored and named. */
export const blobDigest = (bytes: Uint8Array): Digest<'blob'> => digest('blob', bytes);
export const sliceEvidenceDigest = (signed: SignedSliceEvidence): Digest<'slice-evidence'> =>
  digest('slice-evidence', encodeCanonical(signed));

export const encodedAttestationDigest = (bytes: Uint8Array): string => digest('attestation', bytes);
/** An attestation has up to 24 KiB, and the masters compare it several times. */
const attestationDigests = new WeakMap<Attestation, string>();
export const attestationDigest = (attestation: Attestation): string => {
  const found = attestationDigests.get(attestation) ?? encodedAttestationDigest(encodeCanonical(attestation));
  attestationDigests.set(attestation, found);
  return found;
};

export const EnclaveReady = z.strictObject({
  task: z.string().regex(/^[0-9a-f-]{1,64}$/),
  role: z.enum(enclaveRoles),
  /** The Vault for a slice, or the enterprise's address for an aggregator. */
  subject: z.string().max(128),
  signKey: Hex32,
  sealKey: Hex32,
  attestation: Attestation,
});
export type EnclaveReady = z.infer<typeof EnclaveReady>;
