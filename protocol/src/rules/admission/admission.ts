/**
 * Admits tasks (rules N5, T6, K2, S5). The checks run in order and the first rejection wins. A task
 * with a new uid always gets a record: `accepted` with its fee locked, or `rejected` with the
 * reason.
 *
 * Admission locks the task's maximum fee in the escrow, the submitter's deposit. The presenter is
 * the Kubernetes user who created the Task. A task that must wait for the approval of a Vault's
 * owners gives up its lock, and is admitted again afterwards.
 */
import { parseEpsilon, parseSym } from '../../core/amounts.ts';
import { firstFound } from '../../core/lists.ts';
import { authorizationMessage, SINGLE_TRY_PREFIX } from '../../task/authorization.ts';
import type { CommandOf } from '../../log/commands.ts';
import { isCanonicallyEqual } from '../../core/encoding/canonical.ts';
import type { Actor } from '../../governance/genesis.ts';
import { isListedUser } from '../../governance/membership.ts';
import { verifySignature } from '../../core/keys.ts';
import type { Policy } from '../../governance/policy.ts';
import type { Rejection } from '../../core/rejection.ts';
import { withoutNameSuffix } from '../../task/rounds.ts';
import type { EscrowRecord, MetaRecord } from '../../log/state.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { awaitsReadmission, type ParentTask } from '../../task/task-stages.ts';
import { fault, policyOf, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { addDue, slotTime } from '../common/due-index.ts';
import { endTask } from '../execution/ending.ts';
import { changeLock, freeBalanceOf } from './escrow.ts';
import { deadlineOf, transitioned, saveTask } from '../common/lifecycle.ts';
import { instantMs } from '../../core/dates.ts';
import { keepModule, withoutModule } from './modules.ts';
import { enqueue } from '../common/queue.ts';
import { isServed, rulesOfClass } from '../classes/task-classes.ts';
import { specProblem } from './task-spec.ts';
import { beginRound, nextRound, parentOf } from '../execution/training.ts';
import { isPilot } from '../../governance/pilot.ts';
import { chainIdOf, hasChain } from '../../governance/chain.ts';
import { mastersChosenBy } from '../../governance/homes.ts';
import { taskUnitsOf } from '../homes/limits.ts';

type Admit = CommandOf<'task.admit'>;
/** The longest validity of an authorization, whose nonce is stored until it expires (rule N5). */
export const MAX_AUTHORIZATION_MS = 30 * 86_400_000;
/** The queue of tasks to resolve or dispatch in the next block. */
export const NEXT_BLOCK_QUEUE = 'next';

export interface AdmissionInput {
  readonly task: Admit;
  readonly actor: Actor | undefined;
  readonly escrow: EscrowRecord | undefined;
  readonly nonceUsed: boolean;
  readonly meta: MetaRecord;
  readonly policy: Policy;
  readonly ctx: RuleContext;
}
type AdmissionCheck = (input: AdmissionInput) => Rejection | undefined;

const classSupported: AdmissionCheck = ({ task: { spec } }) =>
  isServed(spec.class) ? undefined : { code: 'ClassNotSupported', class: spec.class };
const specValid: AdmissionCheck = ({ task: { spec, name }, policy, ctx }) => {
  const problem =
    specProblem(spec, policy, { isFree: isPilot(ctx.genesis) }) ?? rulesOfClass(spec.class)?.validateName?.(name);
  return problem === undefined ? undefined : { code: 'SpecInvalid', problem };
};
const actorMaySubmit = ({ task, actor }: Pick<AdmissionInput, 'task' | 'actor'>): Rejection | undefined => {
  const { submitter } = task.spec;
  if (!actor) return { code: 'ActorUnknown', submitter };
  if (actor.role === 'producer') return { code: 'RoleNotAllowed', submitter, role: actor.role };
  return actor.state === 'active' ? undefined : { code: 'ActorNotActive', submitter };
};
/** A stolen key is useless in a cluster that its owner has not chosen (rule N11). */
const homeChosen = ({ task, actor, ctx }: Pick<AdmissionInput, 'task' | 'actor' | 'ctx'>): Rejection | undefined => {
  if (!task.voucher) return undefined;
  const { master } = task.voucher;
  const chosen = mastersChosenBy(ctx.state.must('homes'), actor!);
  return chosen.includes(master) ? undefined : { code: 'HomeNotChosen', master, chosen };
};
/** The Kubernetes identity only restricts who may present a task (rule N5). */
const presenterRejection = (user: string, { address, kubernetesUsers }: Actor): Rejection | undefined =>
  isListedUser(kubernetesUsers, user) ? undefined : { code: 'PresenterNotAllowed', user, submitter: address };
const presenterAllowed: AdmissionCheck = ({ task, actor }) => presenterRejection(task.user, actor!);
/**
 * The actor's signature keeps the API server's administrator from spending its escrow (rule N5).
 */
const signatureValid: AdmissionCheck = ({ task, actor, ctx }) => {
  const { namespace, name, spec } = task;
  if (!spec.authorization) return { code: 'AuthorizationMissing' };
  const { publicKey, nonce, expiry, signature } = spec.authorization;
  const expiryMs = BigInt(instantMs(expiry)!);
  const chainId = chainIdOf(ctx.genesis);
  const message = authorizationMessage({ genesis: ctx.genesisDigest, chainId, namespace, name, spec, nonce, expiryMs });
  const fits = publicKey === actor!.publicKey && verifySignature(publicKey, message, signature);
  return fits ? undefined : { code: 'SignatureInvalid', submitter: spec.submitter };
};
const notExpired: AdmissionCheck = ({ task, ctx }) => {
  const { expiry } = task.spec.authorization!;
  const ahead = instantMs(expiry)! - ctx.time;
  if (ahead <= 0) return { code: 'AuthorizationExpired', expiry };
  return ahead <= MAX_AUTHORIZATION_MS
    ? undefined
    : { code: 'SpecInvalid', problem: 'authorization.expiry is more than 30 days ahead; sign with an earlier one' };
};
const nonceFresh: AdmissionCheck = ({ task, nonceUsed }) =>
  nonceUsed ? { code: 'NonceReused', nonce: task.spec.authorization!.nonce } : undefined;
const epsilonWithinPolicy: AdmissionCheck = ({ task, policy }) => {
  const asked = parseEpsilon(task.spec.privacy.epsilon);
  const maximum = policy.privacy.maxEpsilonPerTask;
  return asked <= maximum ? undefined : { code: 'EpsilonAboveMaximum', asked, maximum };
};
/** Locks rely on the escrow balance at an agreed ledger version, which must be recent (rule K2). */
const escrowReadingFresh: AdmissionCheck = ({ meta, policy, ctx }) => {
  if (!hasChain(ctx.genesis)) return undefined;
  const ageMs = Math.max(0, ctx.time - (meta.chain?.time ?? ctx.genesis.time));
  const limitMs = policy.settlement.maxEscrowAgeMs;
  return meta.chain && ageMs <= limitMs ? undefined : { code: 'EscrowReadingStale', ageMs, limitMs };
};

/** The task's maximum fee. A pilot locks nothing, so that a manifest with a fee runs there too. */
const feeToLock = ({ spec }: Admit, { genesis }: RuleContext): bigint =>
  isPilot(genesis) ? 0n : parseSym(spec.maxFee);
const escrowCoversMaxFee: AdmissionCheck = ({ task, escrow, ctx }) => {
  const needed = feeToLock(task, ctx);
  const free = escrow ? freeBalanceOf(escrow) : 0n;
  return needed <= free ? undefined : { code: 'EscrowInsufficient', free, locked: escrow?.locked ?? 0n, needed };
};

/**
 * The order is the most helpful one for a submitter. Later checks assume that earlier ones passed.
 */
const admissionChecks: readonly AdmissionCheck[] = [
  classSupported,
  specValid,
  actorMaySubmit,
  homeChosen,
  presenterAllowed,
  signatureValid,
  notExpired,
  nonceFresh,
  epsilonWithinPolicy,
  escrowReadingFresh,
  escrowCoversMaxFee,
];
/**
 * A second admission skips two checks. The signature may have expired while the task waited, and
 * the first admission has used up the nonce.
 */
const readmissionChecks = admissionChecks.filter((check) => check !== notExpired && check !== nonceFresh);
/** Returns the first reason to reject the task, or undefined if it is accepted. */
export const admissionRejection = (input: AdmissionInput, checks = admissionChecks): Rejection | undefined =>
  firstFound(checks, (check) => check(input));

const nonceName = (task: Admit): string => `${task.spec.submitter}/${task.spec.authorization?.nonce ?? ''}`;

export const finalDeadlineOf = ({ deadlineSeconds }: TaskRecord['spec'], policy: Policy, start: number): number =>
  slotTime(start + Math.min(deadlineSeconds * 1000, policy.windows.maxTaskMs));

const newRecord = (task: Admit, meta: MetaRecord, policy: Policy, ctx: RuleContext): TaskRecord => {
  const { uid, namespace, name, spec } = task;
  const finalDeadline = finalDeadlineOf(spec, policy, ctx.time);
  return {
    uid,
    namespace,
    name,
    spec: withoutModule(spec),
    state: 'accepted',
    history: [{ state: 'accepted', height: ctx.height, time: ctx.time }],
    policyVersion: meta.policyVersion,
    semanticVersion: meta.semanticVersion,
    epoch: meta.epoch,
    deadline: deadlineOf('accepted', finalDeadline, policy, ctx.time),
    finalDeadline,
    maxFee: feeToLock(task, ctx),
    locked: 0n,
    parts: [],
    ...(task.voucher && { rateUnits: taskUnitsOf(task) }),
    ...(isPilot(ctx.genesis) && { profile: 'pilot' }),
    ...(!hasChain(ctx.genesis) && { chainless: true }),
  };
};

const rememberNonce = (draft: Draft, task: Admit): void => {
  const expiry = slotTime(instantMs(task.spec.authorization!.expiry)!);
  draft.put('nonce', nonceName(task), { expiry });
  addDue(draft, expiry, `nonce/${nonceName(task)}`);
};

/**
 * Applies `task.admit`. A rejected task can be submitted again once the cause is fixed, unless its nonce allows a
 * single try. A task that has waited for owners is admitted a second time, under the policy, the catalogue and the
 * escrow of that day (docs/design/governance.md, "Waiting for approval").
 */
export const admit: Rule<'task.admit'> = (draft, task, ctx) => {
  const known = draft.get('task', task.uid);
  if (known && !(awaitsReadmission(known) && isSameTask(known, task))) return duplicateFault(known, task);
  const parent = parentOf(draft, task);
  if (parent && isNextRound(parent, task)) admitRound(draft, parent, task, ctx);
  else acceptOrReject(draft, task, known, ctx);
  return undefined;
};

const gatherInput = (draft: Draft, task: Admit, ctx: RuleContext): AdmissionInput => {
  const meta = draft.must('meta');
  const policy = policyOf(ctx, meta.policyVersion);
  const { submitter } = task.spec;
  return {
    task,
    actor: draft.get('actor', submitter),
    escrow: draft.get('escrow', submitter),
    nonceUsed: draft.get('nonce', nonceName(task)) !== undefined,
    meta,
    policy,
    ctx,
  };
};

const asReadmitted = (record: TaskRecord, earlier: TaskRecord, { height, time }: RuleContext): TaskRecord => ({
  ...record,
  history: earlier.history,
  resumedAt: time,
  readmission: { height, time },
});

/** Both rejections come after the checks of signature and nonce, so no stranger can cause them. */
const usesUpNonce = ({ spec }: Admit, { code }: Rejection): boolean =>
  (code === 'EscrowInsufficient' || code === 'EscrowReadingStale') &&
  spec.authorization!.nonce.startsWith(SINGLE_TRY_PREFIX);

/** `earlier` is the record of a task that has waited for owners, and is admitted again. */
const acceptOrReject = (draft: Draft, task: Admit, earlier: TaskRecord | undefined, ctx: RuleContext): void => {
  const input = gatherInput(draft, task, ctx);
  const rejection = admissionRejection(input, earlier ? readmissionChecks : admissionChecks);
  const fresh = newRecord(task, input.meta, input.policy, ctx);
  const record = earlier ? asReadmitted(fresh, earlier, ctx) : fresh;
  if (rejection && !earlier && usesUpNonce(task, rejection)) rememberNonce(draft, task);
  if (rejection) saveTask(draft, { ...transitioned(record, 'rejected', ctx, rejection.code), rejection, charge: 0n });
  else accept(draft, task, record);
};

const accept = (draft: Draft, task: Admit, record: TaskRecord): void => {
  if (record.resumedAt === undefined) rememberNonce(draft, task);
  keepModule(draft, task.spec, record.finalDeadline);
  changeLock(draft, task.spec.submitter, record.maxFee);
  const keepsPresenter = task.spec.class === 'train';
  saveTask(draft, { ...record, locked: record.maxFee, ...(keepsPresenter && { presenter: task.user }) });
  enqueue(draft, NEXT_BLOCK_QUEUE, ['resolve', task.uid]);
};

const isNextRound = (parent: ParentTask, { namespace, name, spec }: Admit): boolean => {
  const next = nextRound(parent);
  if (!next || withoutNameSuffix(name) !== withoutNameSuffix(next.name)) return false;
  return namespace === next.namespace && isCanonicallyEqual(spec, next.spec);
};

/**
 * Admits the next round of a training. Signature and escrow were checked for the parent task. The
 * actor must still be active, and still list the user who presented the parent (rule I1).
 */
const admitRound = (draft: Draft, parent: ParentTask, task: Admit, ctx: RuleContext): void => {
  beginRound(draft, parent, newRecord(task, draft.must('meta'), policyOf(ctx, parent.policyVersion), ctx));
  const actor = draft.must('actor', task.spec.submitter);
  let rejection = actorMaySubmit({ task, actor }) ?? homeChosen({ task, actor, ctx });
  if (!rejection && parent.presenter) rejection = presenterRejection(parent.presenter, actor);
  if (rejection) endTask(draft, draft.must('task', task.uid), 'rejected', rejection, ctx);
  else enqueue(draft, NEXT_BLOCK_QUEUE, ['resolve', task.uid]);
};

const isSameTask = (known: TaskRecord, task: Admit): boolean =>
  known.namespace === task.namespace &&
  known.name === task.name &&
  isCanonicallyEqual(known.spec, withoutModule(task.spec));
const duplicateFault = (known: TaskRecord, task: Admit): Fault =>
  isSameTask(known, task)
    ? fault('AlreadyDecided', `task ${task.uid} is ${known.state}`)
    : fault('Conflicts', `task ${task.uid} was decided with another spec, name or namespace`);
