/**
 * Dispatches a task once all Vaults have answered, or at the deadline if it has its quorum (rules
 * M4, E1, E2, K2, M2). Dispatching does three things:
 *
 * 1. It ranks the enterprises that may aggregate.
 * 2. It lowers the locked fee to the quote, which is the price for the Vaults that reserved budget.
 * 3. It stores the envelope, the fixed terms of the run.
 */
import { termsDigest, termsOf } from '../../task/authorization.ts';
import { hex, utf8 } from '../../core/encoding/bytes.ts';
import { taggedHash } from '../../core/encoding/hash.ts';
import {
  encodeEnvelope,
  envelopeDigest,
  envelopeKey,
  type EnvelopeVault,
  type TaskEnvelope,
} from '../../task/envelope.ts';
import type { Policy } from '../../governance/policy.ts';
import { sideOf } from '../../governance/side.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { isIn, isReserved, type QuotedTask, type ReservedPart, type ResolvedTask } from '../../task/task-stages.ts';
import { isActiveEnterprise } from '../members/active-enterprise.ts';
import { firstAggregator } from './aggregator-turns.ts';
import { recordAbsentVaults, waitsForAnswers } from './absent-vaults.ts';
import { fault, policyOf, type Fault, type RuleContext } from '../common/context.ts';
import type { Draft, ReadableState } from '../common/draft.ts';
import { endTask, withoutReservation } from './ending.ts';
import { changeLock } from '../admission/escrow.ts';
import { AGGREGATORS } from '../common/members.ts';
import { transitioned, saveTask } from '../common/lifecycle.ts';
import { priceOf } from '../admission/pricing.ts';
import { quorumRejection } from './vault-answer.ts';
import { encodePlan } from '../../plan/encoding.ts';

const MAX_AGGREGATORS = 16;

/**
 * Ranks the active enterprises that contribute compute, except the submitter's side (rules M2, M4).
 * Those without a Vault in the task come first. Within each group, a hash of task and address
 * spreads the work. A join goes only to the hosts that its Vaults allow (rule J2).
 */
export const rankAggregators = (state: ReadableState, task: TaskRecord, policy: Policy): readonly string[] => {
  const active = state.must('index', AGGREGATORS).filter((address) => isActiveEnterprise(state, address, policy));
  const mayHost = (address: string): boolean =>
    task.joinHosts?.includes(state.must('actor', address).enterprise!.namespace) ?? true;
  return rankingOf(active.filter(mayHost), task);
};
/**
 * The ranking step of `rankAggregators`, which needs no state. The submitter's side is the
 * submitter and its enterprise.
 */
export const rankingOf = (enterprises: readonly string[], task: TaskRecord): readonly string[] => {
  const operators = new Set(task.parts.filter(isReserved).map(({ enterprise }) => enterprise));
  const side = sideOf(task.spec.submitter, task);
  const ranked = enterprises
    .filter((address) => !side.includes(address))
    .map((address) => ({
      address,
      order: (operators.has(address) ? '1' : '0') + hex(taggedHash('SCS::aggregator', utf8(task.uid), utf8(address))),
    }))
    .toSorted((a, b) => (a.order < b.order ? -1 : 1));
  return ranked.slice(0, MAX_AGGREGATORS).map(({ address }) => address);
};

const envelopeVault = (part: ReservedPart): EnvelopeVault => ({
  vault: part.vault,
  key: part.key,
  enterprise: part.enterprise,
  snapshotCommitment: part.snapshotCommitment,
  consentCommitment: part.consentCommitment,
  reservedMicroRho: part.reservedMicroRho,
});

/** Builds the envelope, which holds everything that Vaults and enclaves may rely on (rule E1). */
export const envelopeOf = (task: QuotedTask, protocolVersion: bigint, ctx: RuleContext): TaskEnvelope => ({
  protocolVersion,
  genesis: ctx.genesisDigest,
  uid: task.uid,
  namespace: task.namespace,
  name: task.name,
  class: task.spec.class,
  usage: task.spec.usage,
  submitter: task.spec.submitter,
  terms: termsDigest(termsOf(task.spec)),
  nonce: task.spec.authorization?.nonce ?? '',
  policyVersion: BigInt(task.policyVersion),
  semanticVersion: task.semanticVersion,
  epoch: BigInt(task.epoch),
  plan: hex(encodePlan(task.plan)),
  resultKey: task.spec.resultKey,
  quote: task.quote,
  deadline: BigInt(task.finalDeadline),
  quorum: BigInt(task.spec.coordination.quorum),
  vaults: task.parts.filter(isReserved).map(envelopeVault),
  aggregators: task.aggregators,
});

/**
 * Drops the Vaults that have not answered and frees their reservations. A later answer is too late
 * (rule M4).
 */
const withoutAbsent = (draft: Draft, task: ResolvedTask): ResolvedTask => ({
  ...task,
  parts: task.parts.map((part) => (part.state === 'asked' ? withoutReservation(draft, task, part, 'absent') : part)),
});

/**
 * Continues with the Vaults that reserved, or ends the task. The caller has checked that the wait
 * for answers is over (rule M4).
 */
export const proceedToDispatch = (draft: Draft, task: ResolvedTask, ctx: RuleContext): void => {
  const reserved = task.parts.filter(isReserved);
  if (reserved.length < task.spec.coordination.quorum)
    return endTask(draft, task, 'rejected', quorumRejection(task, reserved.length), ctx);
  const aggregators = rankAggregators(draft, task, policyOf(ctx, task.policyVersion));
  if (aggregators.length === 0) return endTask(draft, task, 'rejected', { code: 'NoAggregator' }, ctx);
  return dispatch(draft, withoutAbsent(draft, task), aggregators, ctx);
};

const dispatch = (draft: Draft, task: ResolvedTask, aggregators: readonly string[], ctx: RuleContext): void => {
  const policy = policyOf(ctx, task.policyVersion);
  const quote = priceOf(policy, task.parts.filter(isReserved), task.plan);
  changeLock(draft, task.spec.submitter, quote - task.locked);
  const quoted: QuotedTask = {
    ...task,
    quote,
    locked: quote,
    aggregators,
    aggregator: firstAggregator(task, aggregators, ctx),
    masked: true,
  };
  const envelope = envelopeOf(quoted, BigInt(draft.must('meta').protocolVersion), ctx);
  draft.putRaw(envelopeKey(task.uid), encodeEnvelope(envelope));
  saveTask(draft, transitioned({ ...quoted, envelope: envelopeDigest(envelope) }, 'dispatched', ctx));
};

/** Applies `task.dispatch`. */
export const dispatchTask = (draft: Draft, uid: string, ctx: RuleContext): Fault | undefined => {
  const task = draft.get('task', uid);
  if (!task) return fault('TaskUnknown', `there is no task ${uid}`);
  if (task.state === 'accepted') return fault('TaskNotInState', `task ${uid} is not resolved`);
  if (!isIn(task, 'resolving')) return fault('AlreadyDecided', `task ${uid} is ${task.state}`);
  if (waitsForAnswers(draft, task) && ctx.time < task.deadline)
    return fault('NotDue', `Vaults have until ${task.deadline} to answer task ${uid}`);
  recordAbsentVaults(draft, task, ctx);
  proceedToDispatch(draft, task, ctx);
  return undefined;
};
