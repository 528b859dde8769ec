/**
 * The enclaves of a join, the names of their messages, and the commitment to its result (rules J3, J4;
 * docs/design/joins.md, "A join in the protocol"). A run and its replay in a challenge take the same way:
 *
 *   each member --share of the key, then digest of its rows--> other members
 *   each member --rows, head--> joiner --> commitment (and in a run, the sealed result)
 *
 * A member is the enclave that computes one Vault's rows. Its head is the signed message that it
 * sends to the joiner once the rows are stored.
 */
import type { Attestation } from '../attestation/attestation.ts';
import type { ValidityPeriod } from '../attestation/guest.ts';
import { guestOf } from '../attestation/verify-attestation.ts';
import { encodeCanonical } from '../core/encoding/canonical.ts';
import { digest } from '../core/encoding/hash.ts';
import type { JoinedVault } from '../plan/join.ts';
import { JOIN, runningReview, type Review } from './challenge.ts';
import { commit, type SliceOutput, type TaskResult } from './evidence.ts';
import { sliceBlobName } from './slice-messages.ts';
import type { EnclaveRecord, TaskRecord } from './task-record.ts';
import { periodOf } from './task-stages.ts';
import { joinOf } from '../plan/plan.ts';

/** A Vault's rows pass through the masters in at most so many blobs of at most so many bytes. */
export const MAX_JOIN_CHUNKS = 8;
export const MAX_JOIN_BLOB_BYTES = 2 * 1024 * 1024;

/**
 * Names a message of a member. Part 0 is its head, and higher numbers are chunks of its rows. `key`
 * and `digest` go to the other members.
 */
export type JoinPart = number | 'key' | 'digest';
export const joinBlobName = (vault: string, mailbox: string, part: JoinPart): string =>
  `${sliceBlobName(vault, mailbox)}/${part}`;

export interface JoinEnclave extends EnclaveRecord {
  /** The time in which the collateral of its attestation must be valid. */
  readonly period: ValidityPeriod | undefined;
}
export interface JoinSet {
  /** The digest of the envelope and of all these enclaves' keys. It is in each message's name. */
  readonly mailbox: string;
  readonly isReplay: boolean;
  readonly joiner: JoinEnclave;
  /** In the order of `plan.join.vaults`. */
  readonly members: readonly (JoinEnclave & JoinedVault)[];
}

const reviewerOf = (task: TaskRecord, review: Review | undefined): JoinEnclave | undefined => {
  if (!review?.enclave || !review.judged) return undefined;
  const { time } = review.judged;
  const subject = review.host ?? review.step;
  return { ...review.enclave, task: task.uid, role: 'review', subject, period: { from: time, until: time } };
};

/**
 * Returns the enclave of a Vault or of the joiner, if it takes part yet. A slice takes part once
 * all Vaults have released their output, which sets the task's `survivors`. In a challenge, a
 * Vault's reviewing enclave takes part once its replay has matched.
 */
const enclaveAt = (task: TaskRecord, step: string): JoinEnclave | undefined => {
  if (task.state === 'challenged') {
    const review = runningReview(task, step);
    return step === JOIN || review?.finding === 'ReplayMatches' ? reviewerOf(task, review) : undefined;
  }
  if (task.state !== 'dispatched' || !task.survivors) return undefined;
  const enclave = step === JOIN ? task.aggregatorEnclave : task.parts.find(({ vault }) => vault === step)?.enclave;
  return enclave && { ...enclave, period: periodOf(task) };
};

/** Returns the enclaves that are to join their rows now, or undefined while one is missing. */
export const joinSetOf = (task: TaskRecord): JoinSet | undefined => {
  const vaults = joinOf(task.plan)?.vaults;
  const joiner = vaults && enclaveAt(task, JOIN);
  if (!joiner) return undefined;
  const members = vaults.flatMap((joined) => {
    const enclave = enclaveAt(task, joined.vault);
    return enclave ? [{ ...enclave, ...joined }] : [];
  });
  if (members.length < vaults.length) return undefined;
  const keys = [joiner, ...members].map(({ signKey, sealKey }) => [signKey, sealKey]);
  const mailbox = digest('join-set', encodeCanonical({ envelope: task.envelope, keys }));
  return { mailbox, isReplay: task.state === 'challenged', joiner, members };
};

/** Returns the commitment that a join's result opens, or undefined if it has no nonce. */
export const joinedCommitment = ({ nonce, ...result }: TaskResult): string | undefined =>
  nonce && commit('joined', nonce, encodeCanonical(result));

/**
 * Commits to a join's result. The nonce follows from the secret nonces of all Vaults' outputs, in
 * the members' order, so a replay gets the same one and no single Vault can test a guess.
 */
export const joinedResult = (
  result: TaskResult,
  outputs: readonly Pick<SliceOutput, 'nonce'>[],
): { readonly result: TaskResult; readonly commitment: string } => {
  const opened = { ...result, nonce: digest('joined-nonce', encodeCanonical(outputs.map(({ nonce }) => nonce))) };
  return { result: opened, commitment: joinedCommitment(opened)! };
};

/** Two enclaves with the same digest run the same program. */
export const attestedProgramDigest = (attestation: Attestation, period: ValidityPeriod | undefined): string => {
  const guest = guestOf(attestation, period);
  return digest(
    'attested-program',
    encodeCanonical(typeof guest === 'string' ? [] : [guest.measurement, guest.hostData]),
  );
};
