/**
 * Passes the exact sum of a range from a helper pod to the lead, the enclave that the masters have certified for the
 * slice. The lead takes sums only from helpers that run its own program (rules A1, A2;
 * docs/design/storage.md, "Helper pods"). Each checks the other's attestation itself, because the Vault carries the
 * sums and the masters never see a helper.
 */
import { attestationFault, guestOf, type Attestation } from '@scs/protocol/attestation';
import { verifyStatement } from '@scs/protocol/core';
import { identityOf } from '@scs/protocol/rules';
import {
  decodeRangeSum,
  encodeRangeSum,
  envelopeAad,
  periodOf,
  runningReview,
  SubjectSet,
  type HelperEnclave,
  type RangeSumStatement,
  type TaskRecord,
} from '@scs/protocol/task';
import { open, packSealed, seal, unpackSealed } from '@scs/proto';
import { taskPolicy, type EnclaveSession } from '../../session.ts';
import { policyFor } from '../../task-view.ts';
import type { Snapshot } from '../sealed-input.ts';
import type { VaultLink } from '../vault-link.ts';
import type { RangeSum } from './tally.ts';

/**
 * Identifies the attested program. On hardware, the host data pin its container images. For an
 * unreadable report, this returns the sentence that says why.
 */
export const attestedProgram = (attestation: Attestation, record: TaskRecord): string => {
  const guest = guestOf(attestation, periodOf(record));
  return typeof guest === 'string' ? guest : `${guest.measurement} ${guest.hostData}`;
};

/** Checks that `peer` is an enclave of the same slice, with the same program as `own`. */
export const isPeer = async (session: EnclaveSession, own: Attestation, peer: HelperEnclave): Promise<boolean> => {
  const { task, role, subject, genesis, genesisDigest } = session;
  const record = session.view.latest!;
  const review = role === 'review' ? runningReview(record, subject) : undefined;
  // In a review, use the policy version and the time against which the masters verified the lead.
  const judged = review?.judged;
  const signedChips = (review ?? record.parts.find(({ vault }) => vault === subject))?.enclave?.signedChips;
  const policy = judged ? await policyFor(judged, session) : taskPolicy(session);
  const period = judged ? { from: judged.time, until: judged.time } : periodOf(record);
  const identity = identityOf({ ...peer, task, role, subject, signedChips }, genesisDigest);
  return (
    policy !== undefined &&
    !attestationFault(peer.attestation, identity, genesis, policy, period) &&
    attestedProgram(peer.attestation, record) === attestedProgram(own, record)
  );
};

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

/** Returns the signed sum, which the helper keeps in order to seal it again to a replacement. */
export const signRangeSum = (
  { session, expected: { envelope, vault } }: VaultLink,
  helper: HelperEnclave,
  snapshot: Snapshot,
  { range, subjects, cells, audience, features, program }: RangeSum,
): Uint8Array => {
  const { from } = snapshot.ranges[range]!;
  const sum: RangeSumStatement = {
    envelope,
    vault,
    snapshotCommitment: snapshot.commitment,
    range,
    // The bitmap begins at the range's first ID.
    subjects: base64(SubjectSet.of(subjects.map((id) => id - from)).bytes),
    cells: [...cells],
    audience: base64(audience),
    features: base64(features),
    program,
  };
  return encodeRangeSum({ sum, helper, signature: session.keys.sign('slice.range-sum', session.genesisDigest, sum) });
};

export const sealRangeSum = async ({ expected }: VaultLink, lead: string, signed: Uint8Array): Promise<Uint8Array> =>
  packSealed(await seal(lead, 'range-sum', signed, envelopeAad(expected.envelope)));

/** Returns undefined unless a peer signed the sum, for this snapshot of this slice. */
export const openRangeSum = async (
  { session, expected: { envelope, vault } }: VaultLink,
  own: Attestation,
  snapshot: Snapshot,
  sealed: Uint8Array,
): Promise<RangeSum | undefined> => {
  const signed = await open(session.keys.sealPrivateKey(), 'range-sum', unpackSealed(sealed), envelopeAad(envelope))
    .then(decodeRangeSum)
    .catch(() => undefined);
  if (!signed) return undefined;
  const { sum, helper, signature } = signed;
  const bounds = snapshot.ranges[sum.range];
  const isOurs = sum.envelope === envelope && sum.vault === vault && sum.snapshotCommitment === snapshot.commitment;
  if (!bounds || !isOurs || !verifyStatement(helper.signKey, 'slice.range-sum', session.genesisDigest, sum, signature))
    return undefined;
  if (!(await isPeer(session, own, helper))) return undefined;
  return {
    range: sum.range,
    subjects: SubjectSet.fromBytes(Buffer.from(sum.subjects, 'base64'))
      .ids()
      .map((id) => id + bounds.from),
    cells: sum.cells,
    audience: Buffer.from(sum.audience, 'base64'),
    features: Buffer.from(sum.features, 'base64'),
    program: sum.program,
  };
};
