/**
 * The statements of class `parse` that pass between a Vault, its reader slices and the masters (rules T1, K1, K4;
 * docs/design/imports.md, "Receipts"). Each task reads one picture.
 */
import * as z from 'zod';
import { Attestation, type EnclaveIdentity } from '../attestation/attestation.ts';
import { Hex32, Signature } from '../core/schemas.ts';
import type { Policy } from '../governance/policy.ts';

export { RECEIPT_DOMAIN } from '../catalogue/catalogue.ts';
/** Ten minutes' receipts of a million people, who upload two a week, fit into one batch. */
export const PARSE_BATCH_LIMITS = { tasks: 2048, readers: 64 } as const;
export type ParseBatchLimits = Readonly<Record<keyof typeof PARSE_BATCH_LIMITS, number>>;
/** Whether an entry of the masters' state is a list of receipts' marks. */
export const isListOfMarks = (key: string): boolean => key.startsWith('index/marks/');
/** An older receipt earns nothing, so the masters may forget that they saw it. */
export const REWARDED_DAYS = 90;
/** Converts a time in milliseconds to days since 1970. */
export const dayOf = (time: number): number => Math.floor(time / 86_400_000);
/** Returns the number of free parse tasks per Vault and epoch (K1). */
export const parseQuota = (policy: Pick<Policy, 'parse'>): number => policy.parse?.tasksPerEpoch ?? 100_000;

const score = z.int().min(0).max(10_000);

/** One enclave of a reader slice. `program` is the digest of the reader beside it. */
export const ReaderEnclave = z.strictObject({
  program: Hex32,
  signKey: Hex32,
  sealKey: Hex32,
  attestation: Attestation,
});
export type ReaderEnclave = z.infer<typeof ReaderEnclave>;

/** A reader serves many tasks, so its report names its program where others name their task. */
export const readerIdentity = (
  { program, signKey, sealKey }: Omit<ReaderEnclave, 'attestation'>,
  vault: string,
  genesis: string,
): EnclaveIdentity => ({ genesis, task: program, role: 'parse', subject: vault, signKey, sealKey });

/** The enclave's assessment of a receipt's quality (K4). */
export const QualityClaim = z.strictObject({
  /** Keyed digest of the receipt: the same for two pictures of it, in every Vault. */
  mark: z.string().regex(/^[0-9a-f]{32}$/),
  /** SHA-256 of the key. */
  key: Hex32,
  /** The day on which it was read. */
  day: z.int().min(0),
  parsability: score,
  completeness: score,
  freshness: score,
});
export type QualityClaim = z.infer<typeof QualityClaim>;

/** Signed by the enclave. `task` commits to the picture and to what was read, and hides both. */
export const ParseEvidence = z.strictObject({
  task: Hex32,
  claim: QualityClaim.exactOptional(),
  signature: Signature,
});
export type ParseEvidence = z.infer<typeof ParseEvidence>;

const ReaderTasks = z.strictObject({
  enclave: ReaderEnclave,
  tasks: z.array(ParseEvidence).min(1).max(PARSE_BATCH_LIMITS.tasks),
});
export type ReaderTasks = z.infer<typeof ReaderTasks>;

/** Signed by the Vault. Its batches are numbered, so none is taken twice. */
export const ParseBatch = z.strictObject({
  vault: z.string().regex(/^[a-z0-9-]{1,63}\/[a-z0-9.-]{1,63}$/),
  number: z.int().min(1),
  ...ReaderTasks.shape,
  otherReaders: z.array(ReaderTasks).min(1).max(PARSE_BATCH_LIMITS.readers).exactOptional(),
});
export type ParseBatch = z.infer<typeof ParseBatch>;

export const readersOfBatch = (batch: ParseBatch): readonly ReaderTasks[] => [batch, ...(batch.otherReaders ?? [])];
export const tasksOfBatch = (batch: ParseBatch): readonly ParseEvidence[] =>
  readersOfBatch(batch).flatMap(({ tasks }) => tasks);

/**
 * `Lapsed` means that the claim is days old, or was made under a key other than the policy's. A
 * `Duplicate` earns its Vault no points, but keeps its score, which the Vault uses to divide its
 * rewards.
 */
export type ParseVerdict = 'Unclaimed' | 'Lapsed' | 'Duplicate' | 'Scored';
/** The state of a Vault's parse tasks: counts, and the verdicts of the last batch. */
export interface ParseRecord {
  readonly batches: number;
  readonly epoch: number;
  readonly tasksInEpoch: number;
  readonly height: bigint;
  readonly last: readonly { readonly task: string; readonly verdict: ParseVerdict; readonly score: number }[];
}
