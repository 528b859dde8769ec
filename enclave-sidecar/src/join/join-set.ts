/**
 * The checks and messages that the enclaves of a join share (rules J3, J4). These enclaves form a
 * set: its members are the Vaults' slices, and its joiner matches their rows. The set's `mailbox`
 * is a digest that covers all their keys, and so identifies the set.
 */
import * as z from 'zod';
import { attestationFault } from '@scs/protocol/attestation';
import {
  decodeCanonical,
  encodeCanonical,
  encodePadded,
  sha256Hex,
  stripPadding,
  verifyStatement,
  WIDEST_SUM,
} from '@scs/protocol/core';
import { bandSubjects, identityOf } from '@scs/protocol/rules';
import {
  JOIN,
  MAX_BUCKET_PARTS,
  pseudonymRanges,
  runningReview,
  SignedSliceEvidence,
  SliceOutput,
  SUBJECT_ID_LIMIT,
  type JoinEnclave,
  type JoinSet,
  type JoinSideSize,
  type TaskRecord,
} from '@scs/protocol/task';
import { AGAIN, errorCode, retry } from '@scs/runtime';
import { withBackoff } from '../back-off.ts';
import { taskPolicy, type EnclaveSession } from '../session.ts';
import { policyFor } from '../task-view.ts';
import { fieldCount } from './side.ts';

/** The work for one set. The session's signal aborts when the set is replaced. */
export interface Joining<Session extends EnclaveSession = EnclaveSession> {
  readonly session: Session;
  readonly record: TaskRecord;
  readonly set: JoinSet;
}

const roleAt = ({ isReplay }: JoinSet, step: string): EnclaveSession['role'] => {
  if (isReplay) return 'review';
  return step === JOIN ? 'aggregator' : 'slice';
};

/** Checks one enclave's attestation. `step` is a member's Vault, or `JOIN` for the joiner. */
const isEnclaveAttested = async (
  { session, record, set }: Joining,
  enclave: JoinEnclave,
  step: string,
): Promise<boolean> => {
  const { task, genesis, genesisDigest, keys, log } = session;
  const isThisEnclave = enclave.sealKey === keys.sealKey;
  if (isThisEnclave) return true;
  // A reviewer is checked under the policy version against which the masters verified it.
  const judged = set.isReplay ? runningReview(record, step)?.judged : undefined;
  const policy = judged ? await policyFor(judged, session) : taskPolicy(session);
  const subject = step === JOIN ? enclave.subject : step;
  const identity = identityOf({ ...enclave, task, role: roleAt(set, step), subject }, genesisDigest);
  const { attestation, period } = enclave;
  if (policy && attestation && !attestationFault(attestation, identity, genesis, policy, period)) return true;
  log.warn({ code: 'AttestationInvalid', step }, 'an enclave does not prove itself; nothing is joined');
  return false;
};

/**
 * Whether the joiner and all members are attested. The masters have checked every attestation, but
 * an enclave trusts only its own check.
 */
export const isAttested = async (joining: Joining): Promise<boolean> => {
  const { joiner, members } = joining.set;
  const verdicts = await Promise.all([
    isEnclaveAttested(joining, joiner, JOIN),
    ...members.map((member) => isEnclaveAttested(joining, member, member.vault)),
  ]);
  return verdicts.every(Boolean);
};

/**
 * Returns the padded size of a Vault's rows. All Vaults split their pseudonyms into the same number
 * of ranges, which follows from the largest of their public size bands.
 */
export const sizeOf = ({ session, record }: Joining, vault: string, sizeClass: number): JoinSideSize => {
  const maxSubjects = Math.max(...record.parts.map(({ sizeBand }) => bandSubjects(taskPolicy(session), sizeBand)));
  return { sizeClass, ranges: pseudonymRanges(maxSubjects), fields: fieldCount(record.plan!, vault) };
};

const MAX_RETRY_PAUSE_MS = 500;

/**
 * Repeats an attempt that throws or finds nothing. Throws once the session's signal has aborted.
 */
export const persist = <T>(
  { log, clock, signal }: EnclaveSession,
  failure: string,
  attempt: () => Promise<T | undefined>,
): Promise<T> =>
  retry<T>(withBackoff({ clock, signal }, MAX_RETRY_PAUSE_MS), async () => {
    signal.throwIfAborted();
    try {
      const result = await attempt();
      if (result !== undefined) return result;
    } catch (error) {
      if (!signal.aborted) log.warn({ code: errorCode(error) }, `${failure}; trying again`);
    }
    return AGAIN;
  });

const hex32 = z.string().regex(/^[0-9a-f]{64}$/);
/** A slice's message to the joiner, which it sends once its rows are stored. */
const JoinHead = z.strictObject({
  output: SliceOutput,
  evidence: SignedSliceEvidence,
  /** The Vault's number of eligible subjects, rounded up. */
  sizeClass: z.int().min(1).max(SUBJECT_ID_LIMIT),
  /** The key that decrypts the parts of the rows. */
  key: hex32,
  /** A hash of the only inputs to which the noise in `output` may be added (J6). */
  binding: hex32,
  /** The URL of each part, unless the masters hold the parts. */
  urls: z.array(z.url({ protocol: /^https?$/ })).max(MAX_BUCKET_PARTS),
});
export type JoinHead = z.infer<typeof JoinHead>;
export const SignedHead = z.strictObject({ head: JoinHead, signature: z.string() });

const statementOf = ({ mailbox }: JoinSet, head: JoinHead): { mailbox: string; head: string } => ({
  mailbox,
  head: sha256Hex(encodeCanonical(head)),
});

/** Signs and encodes a head, padded so that its length does not depend on the cells. */
export const encodeHead = ({ session: { keys, genesisDigest }, set }: Joining, head: JoinHead): Uint8Array => {
  const signature = keys.sign('slice.rows', genesisDigest, statementOf(set, head));
  const widestOutput = { ...head.output, cells: head.output.cells.map(() => WIDEST_SUM) };
  const widestMessage = { head: { ...head, output: widestOutput }, signature };
  return encodePadded({ head, signature }, widestMessage);
};

/**
 * Decodes a head. Anyone can seal to the joiner, so this throws unless `signKey` has signed the
 * head for this set.
 */
export const decodeHead = ({ session, set }: Joining, signKey: string, bytes: Uint8Array): JoinHead => {
  const { head, signature } = SignedHead.parse(decodeCanonical(stripPadding(bytes)));
  if (verifyStatement(signKey, 'slice.rows', session.genesisDigest, statementOf(set, head), signature)) return head;
  throw new RangeError('the head is not signed by the member');
};
