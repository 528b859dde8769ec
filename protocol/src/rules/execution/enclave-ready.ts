/**
 * Applies `enclave.ready`, which registers an enclave's keys (rules A1, A5, M4). Each master
 * verifies the attestation that binds them to task, role and subject. A restarted pod has new keys
 * and replaces its predecessor, which can never return.
 *
 * Here, `subject` is no person. It is the Vault that the enclave works for, or the enterprise that
 * hosts an aggregator or a join's review. An enclave signs with `signKey`, and others encrypt to
 * its `sealKey`.
 */
import type { EnclaveIdentity } from '../../attestation/attestation.ts';
import { STRICT, attestationFault } from '../../attestation/verify-attestation.ts';
import { isCanonicallyEqual } from '../../core/encoding/canonical.ts';
import { aggregatorOf, isIn, mayAggregate, periodOf, type DispatchedTask } from '../../task/task-stages.ts';
import type { CommandOf } from '../../log/commands.ts';
import type { EnclaveReady } from '../../task/evidence.ts';
import { verifyStatement } from '../../core/statements.ts';
import type { EnclaveRecord, TaskRecord, VaultPart } from '../../task/task-record.ts';
import { takeTurn } from './aggregator-turns.ts';
import { fault, policyOf, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { withRetiredEnclave } from '../common/enclave-record.ts';
import { saveTask, withPart } from '../common/lifecycle.ts';
import { enterpriseOf } from '../common/members.ts';
import { isClosed, withNewSet } from './mask-set.ts';
import { recordRunningPod } from '../challenges/outages.ts';
import { reviewAt } from '../../task/challenge.ts';
import { saveReview } from '../challenges/reviews.ts';
import { withFreshWindow } from './slice-window.ts';

type Ready = CommandOf<'enclave.ready'>;
/**
 * The maximum restarts of one slice, or of an aggregator in one turn. It bounds the record's size.
 */
export const MAX_ENCLAVES = 32;

export const identityOf = (ready: Omit<EnclaveIdentity, 'genesis'>, genesis: string): EnclaveIdentity => {
  const { task, role, subject, signKey, sealKey, signedChips } = ready;
  return { genesis, task, role, subject, signKey, sealKey, ...(signedChips && { signedChips }) };
};

/**
 * Returns the enterprise's list of allowed CPU chips, if a vote has changed it. The enclave's
 * record must carry that list, because Vaults, enclaves and `verify` know only the genesis' chips.
 */
const amendedChips = (draft: Draft, subject: string): Pick<EnclaveRecord, 'signedChips'> => {
  const signedChips = enterpriseOf(draft, subject)?.signedChips;
  return signedChips ? { signedChips } : {};
};

const sameStatement = ({ signedChips: _chips, ...decided }: EnclaveRecord, statement: EnclaveReady): boolean =>
  isCanonicallyEqual(decided, statement);

/** Checks that `next` may replace `current`. `former` has the seal keys of retired enclaves. */
const replacementFault = (
  current: EnclaveRecord | undefined,
  former: readonly string[],
  restarts: number,
  next: EnclaveReady,
): Fault | undefined => {
  if (current && sameStatement(current, next))
    return fault('AlreadyDecided', `this enclave of ${next.subject} is decided`);
  if (current?.sealKey === next.sealKey)
    return fault('Conflicts', `another statement with this seal key of ${next.subject} is decided`);
  if (former.includes(next.sealKey)) return fault('EnclaveReplaced', `a later enclave of ${next.subject} is decided`);
  return restarts < MAX_ENCLAVES
    ? undefined
    : fault('TooManyEnclaves', `${next.subject} restarted more than ${MAX_ENCLAVES} times`);
};

/** Checks the enclave's signature and its attestation, under the task's policy. */
const proofFault = (
  task: TaskRecord,
  { statement, signature }: Ready,
  ctx: RuleContext,
  period = periodOf(task),
): Fault | undefined => {
  if (!verifyStatement(statement.signKey, 'enclave.ready', ctx.genesisDigest, statement, signature))
    return fault('SignatureInvalid', `the enclave of ${statement.subject} did not sign its keys`);
  const policy = policyOf(ctx, task.policyVersion);
  const member = enterpriseOf(ctx.state, statement.subject);
  const identity = identityOf(statement, ctx.genesisDigest);
  const bad = attestationFault(statement.attestation, identity, ctx.genesis, policy, period, member, STRICT);
  return bad && fault('AttestationInvalid', `the attestation of ${bad.subject} does not hold: ${bad.problem}`);
};

/**
 * Registers a slice's enclave. The Vault gives data only to the enclave registered here. After the
 * release, a new enclave may only reseal the output.
 */
const sliceReady = (draft: Draft, task: DispatchedTask, command: Ready, ctx: RuleContext): Fault | undefined => {
  const { statement } = command;
  const part = task.parts.find(({ vault }) => vault === statement.subject);
  if (!part) return fault('NotAsked', `task ${task.uid} does not ask ${statement.subject}`);
  if (part.state !== 'reserved' && part.state !== 'ready' && part.state !== 'released')
    return fault('TooLate', `the part of ${part.vault} is ${part.state}`);
  const former = part.formerEnclaves ?? [];
  const refusal = replacementFault(part.enclave, former, former.length, statement) ?? proofFault(task, command, ctx);
  if (refusal) return refusal;
  const ready: VaultPart = {
    ...part,
    state: part.state === 'released' ? 'released' : 'ready',
    enclave: { ...statement, ...amendedChips(draft, statement.subject) },
    formerEnclaves: withRetiredEnclave(former, part.enclave),
  };
  recordRunningPod(draft, 'slice', part.enterprise);
  const isRestart = part.enclave !== undefined;
  const next = withPart(isRestart ? task : withFreshWindow(task, ctx), part, ready);
  // The mask set lists the enclaves that mask their outputs together, so new keys need a new set. A
  // closed set is exempt: its outputs have arrived, and a majority of its members can unmask.
  saveTask(draft, isClosed(task) ? next : withNewSet(next, ctx));
  return undefined;
};

const aggregatorReady = (draft: Draft, task: DispatchedTask, command: Ready, ctx: RuleContext): Fault | undefined => {
  const { statement } = command;
  const current = aggregatorOf(task);
  if (!mayAggregate(task, statement.subject))
    return fault('NotTheAggregator', `the aggregator of task ${task.uid} is ${current}`);
  const former = task.formerAggregatorEnclaves ?? [];
  const restarts = task.aggregatorRestarts ?? 0;
  const refusal =
    replacementFault(task.aggregatorEnclave, former, restarts, statement) ?? proofFault(task, command, ctx);
  if (refusal) return refusal;
  recordRunningPod(draft, 'aggregator', statement.subject);
  const next = {
    ...takeTurn(task, statement.subject, ctx),
    aggregatorEnclave: { ...statement, ...amendedChips(draft, statement.subject) },
    formerAggregatorEnclaves: withRetiredEnclave(former, task.aggregatorEnclave),
    ...(task.aggregatorEnclave && { aggregatorRestarts: restarts + 1 }),
  };
  saveTask(draft, withNewSet(next, ctx));
  return undefined;
};

/** The seal keys of the enclaves that ran the part's slice or, without a part, the join. */
const originalSealKeys = (task: TaskRecord, part: VaultPart | undefined): readonly string[] => {
  if (part) return withRetiredEnclave(part.formerEnclaves ?? [], part.enclave);
  return withRetiredEnclave(task.formerAggregatorEnclaves ?? [], task.aggregatorEnclave);
};

/**
 * Returns the version of the policy that accepts a reviewer now, or its fault under the task's
 * policy. The enterprise may have moved to a newer release, which only the policy in force lists.
 */
const acceptingPolicyVersion = (draft: Draft, task: TaskRecord, command: Ready, ctx: RuleContext): number | Fault => {
  const now = { from: ctx.time, until: ctx.time };
  const faultUnderTaskPolicy = proofFault(task, command, ctx, now);
  if (!faultUnderTaskPolicy) return task.policyVersion;
  const { policyVersion } = draft.must('meta');
  const faultUnderPolicyInForce = proofFault({ ...task, policyVersion }, command, ctx, now);
  return faultUnderPolicyInForce ? faultUnderTaskPolicy : policyVersion;
};

/**
 * Registers a reviewer's enclave. An enclave that ran the slice or the join may not review it (rule
 * H3).
 */
const reviewerReady = (draft: Draft, task: TaskRecord, command: Ready, ctx: RuleContext): Fault | undefined => {
  const { statement } = command;
  const { subject, signKey, sealKey, attestation } = statement;
  const part = task.parts.find(({ vault }) => vault === subject);
  const review = reviewAt(task, subject);
  if (!review || (!part && !review.host)) return fault('TooLate', `no review of ${subject} runs`);

  // A review does not store its enclave's task, role and subject, so the statement supplies them.
  const current = review.enclave && { ...statement, ...review.enclave };
  const former = review.formerEnclaves ?? [];
  const usedSealKeys = [...originalSealKeys(task, part), ...former];
  const policyVersion = acceptingPolicyVersion(draft, task, command, ctx);
  const refusal = replacementFault(current, usedSealKeys, former.length, statement);
  if (refusal) return refusal;
  if (typeof policyVersion !== 'number') return policyVersion;

  // A restarted reviewer of a join's slice has no rows, and must replay the slice again.
  const { finding: _, ...unconfirmed } = review;
  saveReview(draft, task, {
    ...unconfirmed,
    judged: { policyVersion, time: ctx.time },
    enclave: { signKey, sealKey, attestation, ...amendedChips(draft, subject) },
    formerEnclaves: [...withRetiredEnclave(former, current)],
  });
  return undefined;
};

export const enclaveReady: Rule<'enclave.ready'> = (draft, command, ctx) => {
  const { task: uid, role } = command.statement;
  const task = draft.get('task', uid);
  if (!task) return fault('TaskUnknown', `there is no task ${uid}`);
  if (task.state === 'accepted' || task.state === 'resolving')
    return fault('TaskNotInState', `task ${uid} is not dispatched`);
  if (role === 'review' && task.state === 'challenged') return reviewerReady(draft, task, command, ctx);
  if (!isIn(task, 'dispatched')) return fault('TooLate', `task ${uid} is ${task.state}`);
  if (role === 'review') return fault('TaskNotInState', 'no review is open');
  return role === 'slice' ? sliceReady(draft, task, command, ctx) : aggregatorReady(draft, task, command, ctx);
};
