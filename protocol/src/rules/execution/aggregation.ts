/**
 * Applies `aggregate.evidence` (rules A5, M2, K10, T8). Every master verifies the aggregate and
 * each slice's evidence against the enclaves, release statements and survivors in the log. Then the
 * charge is fixed.
 *
 * Evidence is an enclave's signed statement about its work. The survivors are the Vaults whose
 * outputs enter the aggregate. A wide task asks many Vaults, and its slices' evidence was already
 * checked with each release. Messages call a release statement a receipt.
 */
import type { EnclaveIdentity } from '../../attestation/attestation.ts';
import { attestationFault } from '../../attestation/verify-attestation.ts';
import { encodeCanonical, isCanonicallyEqual } from '../../core/encoding/canonical.ts';
import { firstFound } from '../../core/lists.ts';
import {
  aggregatorOf,
  isIn,
  isReleased,
  periodOf,
  survivingParts,
  wasDispatched,
  type DispatchedTask,
} from '../../task/task-stages.ts';
import { sliceEvidenceDigest, type SignedAggregateEvidence, type SignedSliceEvidence } from '../../task/evidence.ts';
import { verifyStatement } from '../../core/statements.ts';
import { keepsInVault } from '../../plan/plan.ts';
import { evidenceDigest } from '../../economy/settlement-layout.ts';
import type { EnclaveRecord, TaskRecord, VaultPart } from '../../task/task-record.ts';
import { attestedProgramDigest } from '../../task/join.ts';
import { masksProblem, sumProblem } from '../../task/masked-sums/public-check.ts';
import { priceOf } from '../admission/pricing.ts';
import { fault, policyOf, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import { slotTime } from '../common/due-index.ts';
import { transitioned, saveTask } from '../common/lifecycle.ts';
import { otherSetFault } from './mask-set.ts';
import { isAttestedBy } from '../common/enclave-record.ts';
import { enqueue } from '../common/queue.ts';
import { roundVerified } from './training.ts';
import { keepModel, keepProgram } from '../challenges/review-inputs.ts';
import { returnTaskUnits } from '../homes/limits.ts';

/** The queue of tasks with verified evidence, which the next tick processes. */
export const VERIFIED = 'verified';

/**
 * Returns the digest of all of a task's evidence, which its settlement leaf carries. Anyone with
 * the evidence can recompute it. In a wide task, the digests that the releases name stand for the
 * slices' evidence.
 */
export const taskEvidenceDigest = (
  task: TaskRecord,
  aggregate: SignedAggregateEvidence,
  slices: readonly SignedSliceEvidence[],
): string => {
  const covered = task.wide ? survivingParts(task).map(({ release }) => release.evidence) : slices;
  return evidenceDigest(encodeCanonical({ aggregate, slices: covered }));
};

const invalid = (problem: string): Fault => fault('EvidenceInvalid', problem);

const enclaveFault = (
  { attestation, signKey, sealKey }: SignedSliceEvidence['evidence'] | SignedAggregateEvidence['evidence'],
  { decided, ...enclave }: Pick<EnclaveIdentity, 'role' | 'subject'> & { readonly decided: EnclaveRecord | undefined },
  task: TaskRecord,
  ctx: RuleContext,
): Fault | undefined => {
  const signedChips = decided?.signedChips;
  const identity = { ...enclave, signedChips, genesis: ctx.genesisDigest, task: task.uid, signKey, sealKey };
  const policy = policyOf(ctx, task.policyVersion);
  // A stricter version must not refuse a report that the masters accepted: its task has spent budget.
  const wasAccepted = decided !== undefined && isAttestedBy(decided, attestation);
  // Aggregators and clients run this rule without the masters' state, and read every format.
  const isStrict = !wasAccepted && ctx.state.get('meta', '') !== undefined;
  const bad = attestationFault(attestation, identity, ctx.genesis, policy, periodOf(task), undefined, isStrict);
  return bad && fault('AttestationInvalid', `the attestation of ${bad.subject} does not hold: ${bad.problem}`);
};

/**
 * Checks one slice's evidence. The evidence must be the one named in the Vault's release statement,
 * so its key and snapshot are those that the Vault verified (rules B3, C2).
 */
export const sliceFault = (
  task: TaskRecord,
  part: VaultPart,
  signed: SignedSliceEvidence | undefined,
  ctx: RuleContext,
): Fault | undefined => {
  if (!signed) return invalid(`evidence of ${part.vault} is missing`);
  if (!part.release) return invalid(`${part.vault} has released nothing`);
  const { evidence, signature } = signed;
  if (sliceEvidenceDigest(signed) !== part.release.evidence)
    return invalid(`evidence of ${part.vault} is not what its receipt names`);
  if (evidence.vault !== part.vault || evidence.envelope !== task.envelope || evidence.round !== 0)
    return invalid(`evidence of ${part.vault} is for another slice`);
  if (evidence.outputCommitment !== part.release.outputCommitment)
    return invalid(`evidence and receipt of ${part.vault} commit to different outputs`);
  const isKeptInVault = task.plan !== undefined && keepsInVault(task.plan);
  if ((evidence.audienceCommitment !== undefined) !== isKeptInVault)
    return invalid(`evidence of ${part.vault} has not the audience of the plan`);
  if (!verifyStatement(evidence.signKey, 'slice.evidence', ctx.genesisDigest, evidence, signature))
    return invalid(`evidence of ${part.vault} is not signed by its enclave`);
  return enclaveFault(evidence, { role: 'slice', subject: part.vault, decided: part.enclave }, task, ctx);
};

/** Checks that the decided aggregator signed the aggregate, over exactly the survivors' outputs. */
export const aggregateFault = (
  task: TaskRecord,
  { evidence, signature }: SignedAggregateEvidence,
  ctx: RuleContext,
): Fault | undefined => {
  if (!wasDispatched(task)) return fault('TaskNotInState', `task ${task.uid} is not dispatched`);
  const enclave = task.aggregatorEnclave;
  const enterprise = aggregatorOf(task);
  if (evidence.enterprise !== enterprise)
    return fault('NotTheAggregator', `the aggregator of task ${task.uid} is ${enterprise}`);
  if (!enclave) return fault('EnclaveMissing', `no aggregator enclave of task ${task.uid} is decided`);
  const { signKey, sealKey } = enclave;
  if (evidence.signKey !== signKey || evidence.sealKey !== sealKey || !isAttestedBy(enclave, evidence.attestation))
    return fault('EnclaveReplaced', `the evidence is not of the decided aggregator enclave`);
  if (evidence.envelope !== task.envelope) return invalid('the aggregate is for another envelope');
  const inputs = survivingParts(task).map(({ vault, release }) => ({
    vault,
    outputCommitment: release.outputCommitment,
  }));
  if (!isCanonicallyEqual(evidence.inputs, inputs))
    return invalid("the aggregate's inputs are not the survivors' released outputs");
  if (!verifyStatement(signKey, 'aggregate.evidence', ctx.genesisDigest, evidence, signature))
    return invalid('the aggregate is not signed by its enclave');
  return enclaveFault(evidence, { role: 'aggregator', subject: enterprise, decided: enclave }, task, ctx);
};

/** Explains why a task that is not waiting for an aggregate refuses one. */
const stageFault = (task: TaskRecord, digest: string): Fault => {
  if (task.evidence)
    return task.evidence === digest
      ? fault('AlreadyDecided', `the evidence of task ${task.uid} is decided`)
      : fault('Conflicts', `other evidence of task ${task.uid} is decided`);
  const early = task.state === 'accepted' || task.state === 'resolving' || task.state === 'dispatched';
  return early
    ? fault('TaskNotInState', `the survivors of task ${task.uid} are not decided`)
    : fault('TooLate', `task ${task.uid} is ${task.state}`);
};
const slicesFault = (
  task: DispatchedTask,
  slices: readonly SignedSliceEvidence[],
  ctx: RuleContext,
): Fault | undefined => {
  if (task.wide) return slices.length === 0 ? undefined : invalid("the slices' evidence came with their releases");
  const parts = survivingParts(task);
  if (slices.length !== parts.length) return invalid(`${slices.length} slices' evidence for ${parts.length} survivors`);
  return firstFound(parts, (part, i) => sliceFault(task, part, slices[i], ctx));
};

/**
 * The sum of a masked task must come with its proof (rule M3), and a join with a commitment to its
 * result (rule J4).
 */
const sumFault = (
  task: TaskRecord,
  { evidence: { sum, joined } }: SignedAggregateEvidence,
  ctx: RuleContext,
): Fault | undefined => {
  if (task.plan?.kind === 'join')
    return joined && !sum ? undefined : invalid('a join commits to its result, and has no sum');
  if (joined) return invalid('the task is no join');
  if (!task.masked) return sum && invalid('the task was dispatched without masks');
  if (!sum) return invalid('the aggregate has no proof of its sum');
  if (sum.set !== task.maskSet?.number) return otherSetFault(task, sum.set);
  const problem = masksProblem(task, sum, ctx.genesisDigest) ?? sumProblem(task, sum);
  return problem === undefined ? undefined : invalid(problem);
};

/** Fixes the charge. The sealed result can then be delivered as provisional (rule T8). */
export const aggregateEvidence: Rule<'aggregate.evidence'> = (draft, command, ctx) => {
  const { task: uid, aggregate, slices } = command;
  const task = draft.get('task', uid);
  if (!task) return fault('TaskUnknown', `there is no task ${uid}`);
  const digest = taskEvidenceDigest(task, aggregate, slices);
  if (!isIn(task, 'dispatched') || !task.survivors) return stageFault(task, digest);
  const refusal =
    aggregateFault(task, aggregate, ctx) ?? slicesFault(task, slices, ctx) ?? sumFault(task, aggregate, ctx);
  if (refusal) return refusal;
  const policy = policyOf(ctx, task.policyVersion);
  const charge = priceOf(policy, task.parts.filter(isReleased), task.plan);
  const { sealedResult, joined, attestation } = aggregate.evidence;
  const join = joined && { joined, joinerProgram: attestedProgramDigest(attestation, periodOf(task)) };
  returnTaskUnits(draft, task);
  saveTask(draft, transitioned({ ...task, evidence: digest, sealedResult, ...join, charge }, 'verifying', ctx));
  enqueue(draft, VERIFIED, [uid]);
  keepProgram(draft, task, slotTime(ctx.time + policy.windows.verificationMs + policy.windows.challengeMs));
  keepModel(draft, task);
  if (task.spec.round) roundVerified(draft, draft.must('task', uid), aggregate.evidence.next, ctx);
  return undefined;
};
