/**
 * Applies `task.resolve` (rules S6, B2, K1). It builds the plan, selects the Vaults, reserves their
 * budget and checks the upper quote, or rejects the task.
 */
import { withRecordCap, type Plan } from '../../plan/plan.ts';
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
import { roundPlans } from './train-plan.ts';
import { isWide, widthRejection } from './width.ts';
import { transitioned, saveTask } from '../common/lifecycle.ts';
import { reserveOdometers, useOf } from '../budget/odometer.ts';
import { replenishments } from '../budget/replenishment.ts';
import { catalogueOf } from '../governance/catalogue-versions.ts';
import { beginTraining } from '../execution/training.ts';
import { selectJoinedVaults } from '../joins/join-vaults.ts';
import { laterWordsRejection } from '../legacy/plan-words.ts';
import { heldTask } from '../permissions/hold.ts';
import { selectVaults, type VaultSelectionResult } from './vault-selection.ts';
import { has } from '../common/versions.ts';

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
  return withSharedNoise(plan, sharedNoiseOf(plan, asking, policy, ctx.state.must('meta').protocolVersion));
};

/** Adds the submitter's enterprise to the record, because Vaults and `verify` see only that. */
const withAffiliation = (draft: Draft, task: TaskRecord): TaskRecord => {
  const affiliation = has(draft, 'submittersSide') ? draft.get('actor', task.spec.submitter)?.affiliation : undefined;
  return affiliation === undefined ? task : { ...task, affiliation };
};

/** Reserves the budget on each selected Vault's odometer, and returns the task with its parts. */
const askVaults = (
  draft: Draft,
  task: TaskRecord,
  plan: Plan,
  { vaults, part }: Extract<VaultSelectionResult, { ok: true }>,
): ResolvedTask => {
  const resolved = { ...task, plan, ...(has(draft, 'limitAcrossDomains') && { vaultPart: part }) };
  for (const { vault } of vaults) reserveOdometers(draft, useOf(resolved, vault), task.spec.submitter);
  const replenished = replenishments(draft, plan.usage);
  return {
    ...resolved,
    parts: vaults.map(askedPart),
    ...(isWide(draft, vaults) && { wide: true }),
    reservedEpoch: draft.must('meta').epoch,
    ...(replenished > 0 && { replenished }),
  };
};

export const resolveTask = (draft: Draft, uid: string, ctx: RuleContext): Fault | undefined => {
  const stored = draft.get('task', uid);
  if (!stored) return fault('TaskUnknown', `there is no task ${uid}`);
  if (stored.state !== 'accepted' || stored.hold) return fault('AlreadyDecided', `task ${uid} is ${stored.state}`);
  const task = withAffiliation(draft, stored);
  const policy = policyOf(ctx, task.policyVersion);
  const tooNew = has(draft, 'widerPlans') ? undefined : laterWordsRejection(task.spec.sqlPlan);
  if (tooNew) return reject(draft, task, tooNew, ctx);
  // A task keeps the catalogue under which it was admitted (rules S6, S7).
  const resolution = resolveTerms(
    task.spec,
    catalogueOf(draft, task.semanticVersion),
    policy,
    task.epoch,
    (vault) => draft.get('own', vault),
    draft.must('meta').protocolVersion,
  );
  if (!resolution.ok) return reject(draft, task, resolution.rejection, ctx);
  const { warnings } = resolution.value;
  const pricesCost = has(draft, 'expensivePlans');
  const tooExpensive = pricesCost ? costRejection(resolution.value.plan) : undefined;
  if (tooExpensive) return reject(draft, task, tooExpensive, ctx);
  const priced = pricesCost ? withPriceFactor(resolution.value.plan) : resolution.value.plan;
  const plan = has(draft, 'recordCap') ? withRecordCap(priced) : priced;

  // Select the Vaults, and check that the work and its price are within the limits.
  const selection = plan.join
    ? selectJoinedVaults(draft, task, { ...plan, join: plan.join }, policy)
    : selectVaults(draft, task, plan, policy);
  if (!selection.ok) return reject(draft, task, selection.rejection, ctx);
  const bands = selection.vaults.map(({ sizeBand }) => sizeBand);
  const tooMuch =
    widthRejection(selection.vaults, ctx) ??
    loadRejection(plan, bands, task.spec.deadlineSeconds, policy) ??
    feeRejection(priceOf(policy, selection.vaults, plan), task.maxFee);
  if (tooMuch) return reject(draft, task, tooMuch, ctx);

  // Hold the task for owners, begin its training, or ask its Vaults. Only a training has quotes.
  const quotes = roundPlans(plan, policy).map((round) => priceOf(policy, selection.vaults, round));
  const price = quotes.length > 0 ? quotes.reduce((sum, one) => sum + one) : priceOf(policy, selection.vaults, plan);
  const held = heldTask(draft, stored, selection.vaults.map(askedPart), { price, vaultPart: selection.part });
  const { leftOut, joinHosts } = selection;
  const annotated: TaskRecord = {
    ...task,
    ...(warnings.length > 0 && { warnings }),
    ...(joinHosts && { joinHosts }),
    // A training keeps an empty list too, because its rounds add to it.
    ...(has(draft, 'leftOutVaults') && (leftOut.length > 0 || quotes.length > 0) && { leftOut }),
    ...(has(draft, 'quantileRanges') &&
      plan.measures?.some(({ kind }) => kind === 'quantile') && { quantileRanges: true }),
  };
  if (held) saveTask(draft, held);
  else if (quotes.length > 0)
    beginTraining(draft, annotated, { quotes, vaults: selection.vaults.map(({ vault }) => vault) }, ctx);
  else {
    const asked = askVaults(draft, annotated, planForVaults(plan, task, selection.vaults, ctx), selection);
    saveTask(draft, transitioned(asked, 'resolving', ctx));
  }
  return undefined;
};

const reject = (draft: Draft, task: TaskRecord, rejection: Rejection, ctx: RuleContext): undefined => {
  endTask(draft, task, 'rejected', rejection, ctx);
};
