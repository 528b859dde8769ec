/**
 * Applies `challenge.open` (rules H2, H4). A signed challenge always gets a record: `opened` with
 * its bond locked, or `refused` with the reason and at no cost.
 *
 * A challenge asks for reviews of a task's steps. A step is one Vault's slice, the aggregation, or
 * a join. Only the submitter can challenge the aggregation, because it must give the masters the
 * result's key (`disclosure`). Most functions here return a value or a refusal, which has `reason`.
 */
import { formatSym, parseSym } from '../../core/amounts.ts';
import { AGGREGATION, challengeId, challengeTerms, type ChallengeStep } from '../../task/challenge.ts';
import type { CommandOf } from '../../log/commands.ts';
import { verifyStatement } from '../../core/statements.ts';
import type { ChallengeSpec } from '../../resources/challenge.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { aggregatorOf, isParent, survivingParts, wasDispatched, type DispatchedTask } from '../../task/task-stages.ts';
import { beginChallenge } from './lifecycle.ts';
import { challengePolicy } from '../../governance/policy.ts';
import { sideOf } from '../../governance/side.ts';
import { fault, policyOf, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import type { Draft, ReadableState } from '../common/draft.ts';
import { changeLock, freeBalanceOf } from '../admission/escrow.ts';
import { isReplayable } from './review-inputs.ts';
import { askForReviews, type ChallengedStep } from './reviews.ts';
import { joinStep } from '../joins/join-reviews.ts';
import { isRemovedTraining } from '../resolution/removed-trainings.ts';
import { isPilot } from '../../governance/pilot.ts';

type Open = CommandOf<'challenge.open'>;
type ChallengeRefusal = Omit<ChallengeStep, 'state'>;
const no = (reason: string, message: string): ChallengeRefusal => ({ reason, message });

/** Finds the challenged task. For a training, this is one of its rounds. */
const taskOf = (
  state: ReadableState,
  { task: name, taskUid, target, round }: ChallengeSpec,
): TaskRecord | ChallengeRefusal => {
  const task = state.get('task', taskUid);
  if (task?.name !== name) return no('TaskUnknown', `The masters know no task ${name} with uid ${taskUid}.`);
  if (isParent(task)) {
    const verified = task.training.rounds.filter(({ sealedResult }) => sealedResult !== undefined);
    const found = round === undefined ? verified.at(-1) : task.training.rounds[round - 1];
    return found
      ? state.must('task', found.uid)
      : no('NoResult', `Training ${name} has ${verified.length} verified rounds.`);
  }
  const fits = round === undefined ? target !== 'round' || task.spec.round : round === task.spec.round?.number;
  return fits ? task : no('TargetUnknown', `Task ${name} has no such round. Challenge its result or one slice.`);
};

/** Returns the task if it can be challenged now, and otherwise the reason why not. */
const inWindow = (task: TaskRecord, now: number): DispatchedTask | ChallengeRefusal => {
  const { name, state } = task;
  if (isPilot(task)) return no('NotReplayable', 'A pilot has no enclaves, so a replay would prove nothing.');
  if (!wasDispatched(task) || task.evidence === undefined)
    return no('NoResult', `Task ${name} is ${state} and has no verified result to challenge.`);
  if (state === 'rejected')
    return no('AlreadyChallenged', `The result of task ${name} has been found invalid already.`);
  if (task.readyAt !== undefined || now >= (task.windowEnd ?? task.deadline))
    return no('WindowClosed', `The challenge window of task ${name} has ended, and its result is final.`);
  if (isRemovedTraining(task.spec))
    return no(
      'NotReplayable',
      `Task ${name} is a removed kind of training, which no enclave of this release can replay.`,
    );
  return isReplayable(task)
    ? task
    : no(
        'NotReplayable',
        'Only queries, computations and rounds that ran under version 3 of the protocol replay byte for byte.',
      );
};

const sliceSteps = (task: TaskRecord): readonly ChallengedStep[] =>
  survivingParts(task).map((part) => ({ step: part.vault, enterprise: part.enterprise }));

/** Returns the steps that the challenge's target covers. */
const stepsOf = (
  task: DispatchedTask,
  { target, vault, disclosure, challenger }: ChallengeSpec,
): readonly ChallengedStep[] | ChallengeRefusal => {
  const slices = sliceSteps(task);
  if (target === 'slice') {
    const named = slices.filter(({ step }) => step === vault);
    const known = slices.slice(0, 10).map(({ step }) => step);
    return named.length > 0
      ? named
      : no('TargetUnknown', `Name a Vault whose output is in the result: ${known.join(', ')}.`);
  }
  if (vault !== undefined) return no('TargetUnknown', `A Vault goes with the target slice, not with ${target}.`);
  const sum =
    disclosure && challenger === task.spec.submitter ? [{ step: AGGREGATION, enterprise: aggregatorOf(task) }] : [];
  if (target !== 'aggregation') return [...slices, ...sum];
  return sum.length > 0
    ? sum
    : no(
        'DisclosureMissing',
        'The masters have checked all that is public of this sum. The rest of its proof is in the sealed result, which only the submitter can disclose to them.',
      );
};

/**
 * Returns the steps that this challenger may have reviewed. Each step is reviewed only once, and
 * nobody may earn a share of their own penalty.
 */
const leftToReview = (
  task: TaskRecord,
  steps: readonly ChallengedStep[],
  challengerSide: readonly string[],
): readonly ChallengedStep[] | ChallengeRefusal => {
  const ofOthers = steps.filter(({ enterprise }) => !challengerSide.includes(enterprise));
  if (ofOthers.length === 0)
    return no('OwnWork', 'Neither the enterprise that did the work nor its affiliates may challenge it.');
  const left = ofOthers.filter(({ step }) => !task.reviews?.some((review) => review.step === step));
  return left.length > 0
    ? left
    : no('AlreadyChallenged', `Another challenge covers that part of task ${task.name}. Each part is reviewed once.`);
};

/**
 * Returns the steps to review in a join. With a disclosed result, that is only the aggregation.
 * Otherwise the whole join is replayed, including the challenger's own slices. The joiner's step is
 * first, so that at the deadline it is judged before the slices that waited for it.
 */
const stepsOfJoin = (
  task: DispatchedTask,
  spec: ChallengeSpec,
  challengerSide: readonly string[],
  ctx: RuleContext,
): readonly ChallengedStep[] | ChallengeRefusal => {
  const named = stepsOf(task, { ...spec, target: spec.target === 'slice' ? 'slice' : 'result' });
  if ('reason' in named) return named;
  const disclosed = named.filter(({ step }) => step === AGGREGATION);
  const steps = disclosed.length > 0 ? disclosed : [joinStep(task, challengerSide, ctx), ...sliceSteps(task)];
  const left = leftToReview(task, steps, challengerSide);
  return 'reason' in left ? left : steps;
};

const bondFor = (
  state: ReadableState,
  task: TaskRecord,
  account: string,
  { maxBond }: ChallengeSpec,
  ctx: RuleContext,
): bigint | ChallengeRefusal => {
  const policy = policyOf(ctx, task.policyVersion);
  const bond = ((task.charge ?? 0n) * BigInt(challengePolicy(policy).bondBasisPoints)) / 10_000n || 1n;
  if (maxBond !== undefined && bond > parseSym(maxBond))
    return no('BondAboveMaximum', `The bond is ${formatSym(bond)} SYM, above maxBond ${maxBond}.`);
  const escrow = state.get('escrow', account);
  const free = escrow ? freeBalanceOf(escrow) : 0n;
  return bond <= free
    ? bond
    : no(
        'BondMissing',
        `The bond is ${formatSym(bond)} SYM, and the escrow has ${formatSym(free)} SYM free. Fund it: kubectl symphony account deposit AMOUNT.`,
      );
};

const accept = (
  draft: Draft,
  { namespace, name, spec }: Open,
  account: string,
  found: TaskRecord,
  ctx: RuleContext,
): ChallengeRefusal | undefined => {
  const task = inWindow(found, ctx.time);
  if ('reason' in task) return task;
  const challengerSide = sideOf(account, draft.must('actor', account));
  const named = task.plan.kind === 'join' ? stepsOfJoin(task, spec, challengerSide, ctx) : stepsOf(task, spec);
  // A join's steps are not filtered, and `stepsOfJoin` has already checked that one is left.
  const steps = 'reason' in named || task.plan.kind === 'join' ? named : leftToReview(task, named, challengerSide);
  if ('reason' in steps) return steps;
  const amount = bondFor(draft, task, account, spec, ctx);
  if (typeof amount !== 'bigint') return amount;
  changeLock(draft, account, amount);
  const message = `A bond of ${formatSym(amount)} SYM is locked. Task ${task.name} does not settle before the review ends.`;
  const bond = { account, amount, state: 'locked' } as const;
  const id = beginChallenge(
    draft,
    { namespace, name, spec, bond },
    { state: 'opened', reason: 'BondLocked', message },
    ctx,
  );
  askForReviews(draft, task, id, steps, ctx);
  return undefined;
};

/**
 * The limit per actor and epoch. Refusals cost nothing, so further ones are kept out of the log.
 */
const MAX_REFUSALS = 20;

const refuse = (
  draft: Draft,
  { namespace, name, spec }: Open,
  refusal: ChallengeRefusal,
  ctx: RuleContext,
): Fault | undefined => {
  const index = `refused/${spec.challenger}`;
  const epoch = String(draft.must('meta').epoch);
  const [countedIn, counted] = draft.get('index', index) ?? [];
  const count = countedIn === epoch ? Number(counted) : 0;
  if (count >= MAX_REFUSALS)
    return fault(
      'TooManyRefusals',
      `it is refused with ${refusal.reason}, after ${MAX_REFUSALS} other refusals of this actor in this epoch`,
    );
  draft.put('index', index, [epoch, String(count + 1)]);
  beginChallenge(draft, { namespace, name, spec }, { state: 'refused', ...refusal }, ctx);
  return undefined;
};

export const openChallenge: Rule<'challenge.open'> = (draft, command, ctx) => {
  const { name, spec } = command;
  const { challenger, signature } = spec;
  if (challenger === undefined || signature === undefined)
    return fault(
      'SignatureInvalid',
      'the challenge is not signed; kubectl symphony challenge --dry-run writes a signed one',
    );
  const actor = draft.get('actor', challenger);
  if (actor?.state !== 'active') return fault('ActorUnknown', `no active actor is registered at ${challenger}`);
  if (!verifyStatement(actor.publicKey, 'challenge.open', ctx.genesisDigest, challengeTerms(command), signature))
    return fault('SignatureInvalid', `${challenger} did not sign this spec, name and namespace`);
  if (draft.get('challenge', challengeId(command))) return fault('AlreadyDecided', `challenge ${name} is decided`);
  const task = taskOf(draft, spec);
  if ('state' in task && task.state === 'verifying')
    return fault('NotDue', `the window of task ${task.name} opens with the next tick`);
  const refusal = 'reason' in task ? task : accept(draft, command, challenger, task, ctx);
  return refusal && refuse(draft, command, refusal, ctx);
};
