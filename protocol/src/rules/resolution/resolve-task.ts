/**
 * Applies `task.resolve` (rules S6, B2, K1). It builds the plan, selects the Vaults, reserves their
 * budget and checks the upper quote, or rejects the task.
 */
import { measuresOf, withClearSums, withRecordCap, type Plan } from '../../plan/plan.ts';
import { sharedNoiseOf, sharesNoise, withSharedNoise } from '../../plan/shared-noise.ts';
import type { Policy } from '../../governance/policy.ts';
import type { Rejection } from '../../core/rejection.ts';
import type { VaultRecord } from '../../log/state.ts';
import type { TaskRecord, VaultPart } from '../../task/task-record.ts';
import type { ResolvedTask } from '../../task/task-stages.ts';
import { priceOf } from '../admission/pricing.ts';
import { resolveTerms } from '../classes/task-classes.ts';
import { costRejection, loadRejection, withPriceFactor } from './compute-load.ts';
import { fault, policyInForce, policyOf, type Fault, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { endTask } from '../execution/ending.ts';
import { refused, resolved, type Resolved } from './outcome.ts';
import type { Resolution } from './semantics.ts';
import { roundPlans } from './train-plan.ts';
import { isWide, widthRejection } from './width.ts';
import { transitioned, saveTask } from '../common/lifecycle.ts';
import { reserveOdometers, useOf } from '../budget/odometer.ts';
import { replenishments } from '../budget/replenishment.ts';
import { catalogueOf } from '../governance/catalogue-versions.ts';
import { beginTraining } from '../execution/training.ts';
import { selectJoinedVaults } from '../joins/join-vaults.ts';
import { heldTask } from '../permissions/hold.ts';
import { selectVaults, type VaultSelectionResult } from './vault-selection.ts';

type Selection = Extract<VaultSelectionResult, { ok: true }>;

const askedPart = ({ vault, enterprise, publicKey, sizeBand }: VaultRecord): VaultPart => ({
  vault,
  enterprise,
  key: publicKey,
  sizeBand,
  state: 'asked',
});
const feeRejection = (quote: bigint, maximum: bigint): Rejection | undefined =>
  quote <= maximum ? undefined : { code: 'FeeAboveMaximum', quote, maximum };

/**
 * Whether a vote has raised `vaultsPerPerson` or `colludingEnterprises` since the admission. A
 * training keeps its policy, whose shares of noise are then too small (rule B9).
 */
const isOutvoted = ({ privacy: admitted }: Policy, { privacy: inForce }: Policy): boolean =>
  (['vaultsPerPerson', 'colludingEnterprises'] as const).some(
    (name) => (inForce[name] ?? Infinity) > (admitted[name] ?? Infinity),
  );

/** Adds shared noise to the plan, if the policy and the asked Vaults allow it. */
const planForVaults = (plan: Plan, task: TaskRecord, asked: readonly VaultRecord[], ctx: RuleContext): Plan => {
  const policy = policyOf(ctx, task.policyVersion);
  if (isOutvoted(policy, policyInForce(ctx))) return plan;
  const vaults = asked.map((offer) => ({ ...offer, sharesNoise: sharesNoise(offer, policy) }));
  const { submitter, coordination } = task.spec;
  const asking = { vaults, quorum: coordination.quorum, submitter, affiliation: task.affiliation };
  return withSharedNoise(plan, sharedNoiseOf(plan, asking, policy));
};

/**
 * Adds the submitter's enterprise to the task's record, which is all that Vaults and `verify` see.
 */
const withAffiliation = (draft: Draft, task: TaskRecord): TaskRecord => {
  const affiliation = draft.get('actor', task.spec.submitter)?.affiliation;
  return affiliation === undefined ? task : { ...task, affiliation };
};

/** Reserves the budget on each selected Vault's odometer, and returns the task with its parts. */
const askVaults = (draft: Draft, task: TaskRecord, plan: Plan, { vaults, part }: Selection): ResolvedTask => {
  const planned = { ...task, plan, vaultPart: part };
  for (const { vault } of vaults) reserveOdometers(draft, useOf(planned, vault), task.spec.submitter);
  const replenished = replenishments(draft, plan.usage);
  return {
    ...planned,
    parts: vaults.map(askedPart),
    ...(isWide(vaults) && { wide: true }),
    reservedEpoch: draft.must('meta').epoch,
    ...(replenished > 0 && { replenished }),
  };
};

/** Builds the plan, with its price factor, its cap on a person's records and its rule of suppression. */
const buildPlan = (draft: Draft, task: TaskRecord, policy: Policy): Resolved<Resolution> => {
  // A task keeps the catalogue under which it was admitted (rules S6, S7).
  const resolution = resolveTerms(task.spec, catalogueOf(draft, task.semanticVersion), policy, task.epoch, (vault) =>
    draft.get('own', vault),
  );
  if (!resolution.ok) return resolution;
  const { plan } = resolution.value;
  const tooExpensive = costRejection(plan);
  if (tooExpensive) return refused(tooExpensive);
  return resolved({ ...resolution.value, plan: withClearSums(withRecordCap(withPriceFactor(plan))) });
};

/** Selects the Vaults, and checks that the work and its price are within the limits. */
const selectWithinLimits = (draft: Draft, task: TaskRecord, plan: Plan, ctx: RuleContext): VaultSelectionResult => {
  const policy = policyOf(ctx, task.policyVersion);
  const selection =
    plan.kind === 'join' ? selectJoinedVaults(draft, task, plan, policy) : selectVaults(draft, task, plan, policy);
  if (!selection.ok) return selection;
  const bands = selection.vaults.map(({ sizeBand }) => sizeBand);
  const rejection =
    widthRejection(selection.vaults) ??
    loadRejection(plan, bands, task.spec.deadlineSeconds, policy) ??
    feeRejection(priceOf(policy, selection.vaults, plan), task.maxFee);
  return rejection ? { ok: false, rejection } : selection;
};

/** The task with its plan and its Vaults, before anything is reserved. */
interface PreparedTask extends Resolution {
  readonly task: TaskRecord;
  readonly selection: Selection;
  /** The price of each round. Only a training has any. */
  readonly roundQuotes: bigint[];
  readonly price: bigint;
}

const prepare = (draft: Draft, task: TaskRecord, ctx: RuleContext): Resolved<PreparedTask> => {
  const policy = policyOf(ctx, task.policyVersion);
  const resolution = buildPlan(draft, task, policy);
  if (!resolution.ok) return resolution;
  const { plan } = resolution.value;
  const selection = selectWithinLimits(draft, task, plan, ctx);
  if (!selection.ok) return selection;
  const roundQuotes = roundPlans(plan, policy).map((round) => priceOf(policy, selection.vaults, round));
  const isTraining = roundQuotes.length > 0;
  const price = isTraining ? roundQuotes.reduce((sum, quote) => sum + quote) : priceOf(policy, selection.vaults, plan);
  return resolved({ ...resolution.value, task, selection, roundQuotes, price });
};

/** Returns the task's record with the findings of its resolution. */
const annotatedTask = ({ task, plan, warnings, selection, roundQuotes }: PreparedTask): TaskRecord => {
  const { leftOut, joinHosts } = selection;
  // A training keeps an empty list too, because its rounds add to it.
  const listsLeftOut = leftOut.length > 0 || roundQuotes.length > 0;
  const hasQuantileRanges = measuresOf(plan)?.some(({ kind }) => kind === 'quantile');
  return {
    ...task,
    ...(warnings.length > 0 && { warnings }),
    ...(joinHosts && { joinHosts }),
    ...(listsLeftOut && { leftOut }),
    ...(hasQuantileRanges && { quantileRanges: true }),
  };
};

/** Begins a training, or asks the Vaults of any other task. */
const start = (draft: Draft, prepared: PreparedTask, ctx: RuleContext): void => {
  const { plan, selection, roundQuotes } = prepared;
  const task = annotatedTask(prepared);
  if (roundQuotes.length > 0) {
    beginTraining(draft, task, { quotes: roundQuotes, vaults: selection.vaults.map(({ vault }) => vault) }, ctx);
    return;
  }
  const asked = askVaults(draft, task, planForVaults(plan, task, selection.vaults, ctx), selection);
  saveTask(draft, transitioned(asked, 'resolving', ctx));
};

export const resolveTask = (draft: Draft, uid: string, ctx: RuleContext): Fault | undefined => {
  const stored = draft.get('task', uid);
  if (!stored) return fault('TaskUnknown', `there is no task ${uid}`);
  if (stored.state !== 'accepted' || stored.hold) return fault('AlreadyDecided', `task ${uid} is ${stored.state}`);
  const task = withAffiliation(draft, stored);
  const prepared = prepare(draft, task, ctx);
  if (!prepared.ok) {
    endTask(draft, task, 'rejected', prepared.rejection, ctx);
    return undefined;
  }
  // A task that is held for its Vaults' owners is resolved again later.
  const { selection, price } = prepared.value;
  // `selection.part` is the budget that a subject may spend in each Vault. It is unrelated to a
  // `VaultPart`, which is one Vault's entry in the task's record.
  const held = heldTask(draft, stored, selection.vaults.map(askedPart), { price, vaultPart: selection.part });
  if (held) saveTask(draft, held);
  else start(draft, prepared.value, ctx);
  return undefined;
};
