/** The context that all checks of `verify` share: the input, and values decoded from it once. */
import { fromHex, isCanonicallyEqual, leafFault, once, type Committee } from '@scs/protocol/core';
import { decodeBatch, type Batch } from '@scs/protocol/economy';
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import { committeeOf, State } from '@scs/protocol/log';
import type { Task } from '@scs/protocol/resources';
import {
  decodeEnvelope,
  type TaskEnvelope,
  type TaskRecord,
  type TaskResult,
  type VaultPart,
} from '@scs/protocol/task';
import type { RuleContext } from '@scs/protocol/rules';
import type { ProofBundle } from './bundle.ts';
import type { SettledBatch } from '../chain/ledger.ts';
import { decodeTaskRecord } from './task-record.ts';

/** The answers of the chain's fullnode, which the caller has fetched. */
export interface ChainFacts {
  readonly chainId: number;
  /** The genesis digest that the contracts were initialised with, in hex. */
  readonly genesis: string;
  /** Undefined if the contract has not accepted the batch. */
  readonly batch: SettledBatch | undefined;
  /**
   * Undefined if the node doesn't have the transaction. The contract's own record is authoritative.
   */
  readonly transaction: { readonly success: boolean; readonly version: string } | undefined;
}
/** The outcome of opening the sealed result with the submitter's key. */
export type ResultOpening =
  | { readonly kind: 'opened'; readonly result: TaskResult }
  /** The key is the task's own, but the result did not open. */
  | { readonly kind: 'failed'; readonly problem: string }
  | { readonly kind: 'skipped'; readonly why: string };

export interface VerifyInput {
  readonly task: Task;
  readonly genesis: Genesis;
  readonly bundle: ProofBundle;
  readonly opening: ResultOpening;
  /** The chain's answers, or the reason why it was not asked. */
  readonly chain: ChainFacts | string;
}
/** Decoding is lazy, so a decoding error fails exactly the checks that need the value. */
export interface VerifyContext extends VerifyInput {
  /** The genesis digest in hex. */
  readonly digest: string;
  /** The current and earlier masters, each valid for the blocks of its own generation (P5). */
  readonly committee: Committee;
  readonly context: RuleContext;
  readonly record: () => TaskRecord;
  readonly envelope: () => TaskEnvelope;
  readonly batch: () => Batch | undefined;
}

/**
 * Builds the only state that the rules need here: the task's policy, if its certificate verifies.
 */
const certifiedState = ({ genesis, bundle: { policy } }: VerifyInput, digest: string): State =>
  policy && !leafFault(policy, digest, committeeOf(genesis))
    ? new State().putRaw(policy.key, fromHex(policy.value))
    : new State();

export const verifyContextOf = (input: VerifyInput): VerifyContext => {
  const { genesis, bundle } = input;
  const digest = genesisDigest(genesis);
  return {
    ...input,
    digest,
    committee: committeeOf(genesis),
    context: { genesis, state: certifiedState(input, digest), genesisDigest: digest, time: 0, height: 0n },
    record: once(() => decodeTaskRecord(bundle.task)),
    envelope: once(() => decodeEnvelope(fromHex(bundle.envelope.value))),
    batch: once(() => bundle.batch && decodeBatch(fromHex(bundle.batch.value))),
  };
};

export const mismatchProblem = (what: string, equal: boolean): string | undefined =>
  equal ? undefined : `${what} differs`;
/** Compares the canonical encodings. */
export const differenceProblem = (what: string, found: unknown, expected: unknown): string | undefined =>
  mismatchProblem(what, isCanonicallyEqual(found, expected));

export const firstProblem = (...problems: readonly (string | undefined)[]): string | undefined =>
  problems.find((p) => p !== undefined);

/** Throws if the Vault has no part in the task, which fails the calling check. */
export const partOf = (record: TaskRecord, vault: string): VaultPart => {
  const part = record.parts.find((p) => p.vault === vault);
  if (!part) throw new Error(`${vault} has no part in the task`);
  return part;
};
