/**
 * A Vault gives data only to the enclave that the certified record names, and verifies that
 * enclave's attestation itself (rules A2, A5, C5).
 */
import { attestationFault, guestOf } from '@scs/protocol/attestation';
import type { Actor } from '@scs/protocol/governance';
import { identityOf } from '@scs/protocol/rules';
import {
  JOIN,
  type JoinSet,
  periodOf,
  runningReview,
  type EnclaveRecord,
  type HelperEnclave,
  type TaskRecord,
} from '@scs/protocol/task';
import { partOf } from '../../masters/duty.ts';
import { imageProblem } from '../../permissions/images.ts';
import { policyUnknown, taskPolicy, type TaskCheckContext } from '../../permissions/task-checks.ts';
import { refusal, type Refusal } from '../../refusal.ts';

/** The terms on which an attestation is judged. */
interface AttestationTerms {
  /** Its `policyVersion` selects the policy. */
  readonly record: TaskRecord;
  readonly period: ReturnType<typeof periodOf>;
  /** For a joiner: the member on whose machine it must run. */
  readonly host?: Actor;
}

/** A master that lags must not make this Vault look as if it withheld its inputs. */
const notReadyIfPolicyUnknown = (refused: Refusal | undefined): Refusal | undefined =>
  refused?.code === 'PolicyUnknown' ? refusal('NotReady', refused.message) : refused;

/**
 * Checks that the caller is the slice's certified enclave. With `helper`, the certified enclave
 * must be in order, and the helper must attest like it.
 */
export const enclaveRefusal = (
  record: TaskRecord,
  sealKey: string,
  context: TaskCheckContext,
  vault: string,
  helper?: HelperEnclave,
): Refusal | undefined => {
  const part = partOf(record, vault);
  if (record.state !== 'dispatched') return refusal('TooLate', `the task is ${record.state}`);
  if (!part || (part.state !== 'reserved' && part.state !== 'ready' && part.state !== 'released'))
    return refusal('TooLate', "this Vault's part of the task is not open");
  const { enclave } = part;
  if (!enclave) return refusal('EnclaveMissing', 'no enclave of this slice is certified yet');
  if (enclave.sealKey !== sealKey) return refusal('EnclaveReplaced', 'another enclave of this slice is certified');
  if (enclave.role !== 'slice' || enclave.task !== record.uid || enclave.subject !== vault)
    return refusal('AttestationInvalid', 'the certified enclave is of another slice');
  return enclaveOrHelperRefusal(enclave, helper, { record, period: periodOf(record) }, context);
};

/** Checks the enclave that replays the slice in a review (H3). Throws MastersUnavailable. */
export const reviewerRefusal = async (
  record: TaskRecord,
  sealKey: string,
  context: TaskCheckContext,
  vault: string,
  helper?: HelperEnclave,
): Promise<Refusal | undefined> => {
  const { enclave, judged } = runningReview(record, vault) ?? {};
  if (enclave?.sealKey !== sealKey || !judged)
    return refusal('EnclaveMissing', 'this enclave is not certified to review the slice');
  const { policyVersion, time } = judged;
  await context.policies?.learn(policyVersion);
  const reviewer = { ...enclave, task: record.uid, role: 'review', subject: vault } as const;
  const terms = { record: { ...record, policyVersion }, period: { from: time, until: time } };
  return notReadyIfPolicyUnknown(enclaveOrHelperRefusal(reviewer, helper, terms, context));
};

/**
 * Checks that the joiner of this set runs on a machine of `host` (J2). Throws MastersUnavailable.
 */
export const joinerRefusal = async (
  record: TaskRecord,
  { joiner, isReplay }: JoinSet,
  host: Actor,
  context: TaskCheckContext,
): Promise<Refusal | undefined> => {
  const review = isReplay ? runningReview(record, JOIN) : undefined;
  const { policyVersion } = review?.judged ?? record;
  await context.policies?.learn(policyVersion);
  const enclave = { ...joiner, task: record.uid, role: isReplay ? 'review' : 'aggregator' } as const;
  const terms = { record: { ...record, policyVersion }, period: joiner.period, host };
  return notReadyIfPolicyUnknown(attestationRefusal(enclave, terms, context));
};

/** A helper attests with its own keys, to the task and role of the enclave that it helps. */
const enclaveOrHelperRefusal = (
  enclave: EnclaveRecord,
  helper: HelperEnclave | undefined,
  terms: AttestationTerms,
  context: TaskCheckContext,
): Refusal | undefined => {
  const refused = attestationRefusal(enclave, terms, context);
  if (refused || !helper) return refused;
  return attestationRefusal({ ...enclave, ...helper }, terms, context);
};

const attestationRefusal = (
  enclave: EnclaveRecord,
  { record, period, host }: AttestationTerms,
  context: TaskCheckContext,
): Refusal | undefined => {
  const { genesis, genesisDigest } = context;
  const { attestation } = enclave;
  if (!attestation) return refusal('AttestationInvalid', 'the certified enclave has no attestation');
  const policy = taskPolicy(record, context);
  if (!policy) return policyUnknown(record);
  const fault = attestationFault(attestation, identityOf(enclave, genesisDigest), genesis, policy, period, host);
  if (fault) return refusal(fault.code, fault.problem);
  const guest = guestOf(attestation, period);
  const problem = typeof guest === 'string' ? guest : imageProblem(guest, context);
  return problem === undefined ? undefined : refusal('AttestationInvalid', problem);
};
