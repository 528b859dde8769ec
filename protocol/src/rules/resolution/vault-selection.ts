/**
 * Selects the Vaults for a task (rules C1, N3, B4). A Vault must be among those that the submitter
 * chose, offer the domain, usage and class, permit the actor, belong to an active enterprise, and
 * have budget left on its public odometer. The first filter that leaves fewer than the quorum gives
 * the reason for the rejection.
 */
import type { MissingReason, MissingVault } from '../../task/coverage.ts';
import { domainsRead, tablesLinked, tablesRead, type Plan } from '../../plan/plan.ts';
import type { Policy } from '../../governance/policy.ts';
import type { Rejection } from '../../core/rejection.ts';
import { largestVaults, matchingVaults, vaultChoiceText } from '../../resources/vault-choice.ts';
import type { VaultRecord } from '../../log/state.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { isActiveEnterprise } from '../members/active-enterprise.ts';
import { offeringIndex } from '../common/domain-index.ts';
import type { ReadableState } from '../common/draft.ts';
import { minHeadroom, type BudgetHeadroom } from '../budget/odometer.ts';
import { parentOf } from '../execution/training.ts';
import { budgetShareOfVault } from '../budget/vault-share.ts';
import { refused, resolved, type Resolved } from './outcome.ts';

export type VaultSelectionResult =
  | {
      readonly ok: true;
      readonly vaults: readonly VaultRecord[];
      /** The other Vaults of the domain, or of those that the submitter chose. */
      readonly leftOut: readonly MissingVault[];
      /** The micro-rho that a subject may spend on this usage in each selected Vault (rule B1). */
      readonly part: bigint;
      /** For a join, the namespaces of the enterprises that may host its joiner (rule J2). */
      readonly joinHosts?: readonly string[];
    }
  | { readonly ok: false; readonly rejection: Rejection };

interface SelectionCriteria {
  readonly task: TaskRecord;
  readonly plan: Plan;
  readonly policy: Policy;
  readonly quorum: number;
}

/** A message quotes only this many characters of a choice, which can name a thousand Vaults. */
const MAX_QUOTED = 300;

/**
 * The Vaults that serve any of these tables. A Vault that has only some of them is not asked later,
 * and the result names it as missing.
 */
const vaultsOf = (state: ReadableState, tables: readonly string[]): readonly VaultRecord[] => {
  const names = tables.flatMap((table) => state.get('index', offeringIndex(table)) ?? []);
  return (tables.length > 1 ? [...new Set(names)].toSorted() : names).map((name) => state.must('vault', name));
};
const offersOn = (domain: string, { domains }: VaultRecord, { task, plan }: SelectionCriteria): boolean =>
  domains.some((d) => d.name === domain && d.usages.includes(plan.usage) && d.classes.includes(task.spec.class));
const domainsNeeded = (plan: Plan): readonly string[] => [...domainsRead(plan), ...tablesLinked(plan)];
/** The offer must cover every domain that the task reads (rule C1). */
const offers = (vault: VaultRecord, wanted: SelectionCriteria): boolean =>
  domainsNeeded(wanted.plan).every((domain) => offersOn(domain, vault, wanted));

/**
 * The micro-rho that a subject may spend in each Vault. An overlap bound that was raised after the
 * task's admission applies too (rule B1).
 */
const budgetShareFor = (state: ReadableState, plan: Plan, policy: Policy): bigint => {
  const bounds = domainsRead(plan).map((domain) => state.must('domain', domain).overlapBound);
  return budgetShareOfVault(state, plan.usage, Math.max(plan.overlapBound, ...bounds), policy);
};

const notPermitted = (state: ReadableState, submitter: string, vaults: readonly string[]): Rejection => {
  const actor = state.get('actor', submitter);
  return actor?.formerAddresses
    ? { code: 'KeyNotAccepted', name: actor.name, submitter, vaults }
    : { code: 'ActorNotPermitted', submitter, vaults };
};

/**
 * Names the first domain that no Vault offers for the usage. If each domain is offered, it reports
 * that no Vault offers all of them.
 */
const notOffered = (vaults: readonly VaultRecord[], wanted: SelectionCriteria): Rejection => {
  const { plan, quorum } = wanted;
  const domain = domainsNeeded(plan).find((name) => !vaults.some((vault) => offersOn(name, vault, wanted)));
  if (domain === undefined || wanted.task.spec.class !== 'query')
    return { code: 'QuorumUnreachable', quorum, possible: 0, why: tooFewVaultsMessage(wanted) };
  const inDomain = vaults.flatMap(({ domains }) => domains.filter(({ name }) => name === domain));
  const offered = [...new Set(inDomain.flatMap(({ usages }) => usages))].toSorted();
  return { code: 'UsageNotOffered', usage: plan.usage, domain, offered };
};
/** Explains that a query on a Vault's own attributes can't reach a quorum above one (rule S3). */
export const singleVaultMessage = (vault: string): string =>
  `the query uses attributes of Vault ${vault} alone; set spec.coordination.quorum to 1`;

const tooFewVaultsMessage = ({ plan, task: { spec } }: SelectionCriteria): string => {
  const purpose = spec.class === 'query' ? plan.usage : `class ${spec.class} for ${plan.usage}`;
  return `no more Vaults offer ${purpose} on ${domainsNeeded(plan).join(' and ')}`;
};

const rejected = (rejection: Rejection): VaultSelectionResult => ({ ok: false, rejection });

export const budgetExhausted = (vault: string, { limit, left }: BudgetHeadroom, plan: Plan): VaultSelectionResult =>
  rejected({
    code: 'BudgetExhausted',
    vault,
    usage: plan.usage,
    limit,
    asked: plan.microRho,
    left: left > 0n ? left : 0n,
  });

/** The Vaults that a filter removed, each with its reason. */
const dropped = (
  before: readonly VaultRecord[],
  after: readonly VaultRecord[],
  reasonOf: (vault: VaultRecord) => MissingReason,
): MissingVault[] => {
  const kept = new Set(after);
  return before.filter((vault) => !kept.has(vault)).map((vault) => ({ vault: vault.vault, reason: reasonOf(vault) }));
};

/**
 * Applies the submitter's choice of Vaults, and returns those that a complete result covers. For a
 * round of a training, `before` lists the Vaults that are still in the training, so that the choice
 * is made only once. Budgets don't affect the choice, so that it is the same from day to day.
 */
const chosenAmong = (
  state: ReadableState,
  vaults: readonly VaultRecord[],
  wanted: SelectionCriteria,
  before: readonly string[] | undefined,
): readonly VaultRecord[] => {
  const { coordination, submitter } = wanted.task.spec;
  if (!coordination.vaults) return vaults;
  if (before) return vaults.filter(({ vault }) => before.includes(vault));
  const matching = matchingVaults(coordination.vaults, vaults);
  if (coordination.vaults.largest === undefined) return matching;
  const able = matching.filter(
    (vault) =>
      offers(vault, wanted) &&
      vault.actors.includes(submitter) &&
      isActiveEnterprise(state, vault.enterprise, wanted.policy),
  );
  // If too few are able, the choice is among all matching Vaults, so that a later filter can name
  // the reason for the rejection.
  return largestVaults(coordination.vaults, able.length < coordination.quorum ? matching : able);
};

interface OfferingVaults {
  readonly offering: readonly VaultRecord[];
  readonly leftOut: readonly MissingVault[];
}

/** The Vaults that the submitter chose by name, and that are not among those `serving`. */
const namedInVain = ({ spec }: TaskRecord, serving: readonly VaultRecord[]): MissingVault[] => {
  const named = new Set(spec.coordination.vaults?.names);
  for (const { vault } of serving) named.delete(vault);
  return [...named].map((vault): MissingVault => ({ vault, reason: 'NotOffered' }));
};

/** Returns the chosen Vaults whose offer covers the task, if they reach the quorum. */
const offeringVaults = (state: ReadableState, wanted: SelectionCriteria): Resolved<OfferingVaults> => {
  const { task, plan, quorum } = wanted;
  const tooFew = (possible: number, why: string): Resolved<OfferingVaults> =>
    refused({ code: 'QuorumUnreachable', quorum, possible, why });

  // A query on a Vault's own attributes goes to that Vault alone (rule S3).
  if (plan.vault !== undefined && quorum > 1) return tooFew(1, singleVaultMessage(plan.vault));
  const serving = vaultsOf(state, tablesRead(plan)).filter(
    ({ vault }) => plan.vault === undefined || vault === plan.vault,
  );

  // Only Vaults that delivered in the previous round can decrypt its model (rule I2).
  const inTraining = parentOf(state, task)?.training.vaults;
  const chosen = chosenAmong(state, serving, wanted, inTraining);
  const choice = task.spec.coordination.vaults;
  if (choice && !inTraining && chosen.length < quorum) {
    const why = `no more Vaults of ${plan.domain} fit the choice "${vaultChoiceText(choice).slice(0, MAX_QUOTED)}"`;
    return tooFew(chosen.length, why);
  }

  const offering = chosen.filter(
    (record) => offers(record, wanted) && (!inTraining || inTraining.includes(record.vault)),
  );
  if (inTraining && offering.length < quorum) {
    const left = inTraining.filter((name) => !offering.some(({ vault }) => vault === name));
    return tooFew(offering.length, `${left.join(', ')} left the training`);
  }
  if (offering.length === 0) return refused(notOffered(chosen, wanted));
  if (offering.length < quorum) return tooFew(offering.length, tooFewVaultsMessage(wanted));
  const notOffering = dropped(chosen, offering, (vault) => (offers(vault, wanted) ? 'NotInTraining' : 'NotOffered'));
  return resolved({ offering, leftOut: [...namedInVain(task, serving), ...notOffering] });
};

/** Keeps the Vaults that have budget left. A rejection names the one that lacks the least. */
const selectByBudget = (
  state: ReadableState,
  candidates: readonly VaultRecord[],
  { task, plan, policy, quorum }: SelectionCriteria,
  budgetShare: bigint,
): VaultSelectionResult => {
  const vaults: VaultRecord[] = [];
  const exhausted: { vault: string; headroom: BudgetHeadroom }[] = [];
  for (const candidate of candidates) {
    const { vault } = candidate;
    const headroom = minHeadroom(state, { vault, plan }, task.spec.submitter, budgetShare, policy);
    if (headroom.left >= plan.microRho) vaults.push(candidate);
    else exhausted.push({ vault, headroom });
  }
  if (vaults.length < quorum) {
    const closest = exhausted.reduce((best, next) => (next.headroom.left > best.headroom.left ? next : best));
    return budgetExhausted(closest.vault, closest.headroom, plan);
  }
  return { ok: true, vaults, leftOut: dropped(candidates, vaults, () => 'BudgetExhausted'), part: budgetShare };
};

/** Returns all Vaults that can serve the task, sorted by name, if they reach the quorum. */
export const selectVaults = (
  state: ReadableState,
  task: TaskRecord,
  plan: Plan,
  policy: Policy,
): VaultSelectionResult => {
  const { quorum } = task.spec.coordination;
  const budgetShare = budgetShareFor(state, plan, policy);
  const wanted: SelectionCriteria = { task, plan, policy, quorum };

  const byOffer = offeringVaults(state, wanted);
  if (!byOffer.ok) return byOffer;
  const { offering } = byOffer.value;

  const permitting = offering.filter(({ actors }) => actors.includes(task.spec.submitter));
  const denying = offering.filter((vault) => !permitting.includes(vault)).map(({ vault }) => vault);
  if (permitting.length < quorum) return rejected(notPermitted(state, task.spec.submitter, denying));

  const active = permitting.filter(({ enterprise }) => isActiveEnterprise(state, enterprise, policy));
  if (active.length < quorum)
    return rejected({ code: 'EnterpriseNotActive', vault: permitting.find((v) => !active.includes(v))!.vault });

  const byBudget = selectByBudget(state, active, wanted, budgetShare);
  if (!byBudget.ok) return byBudget;
  const leftOut = [
    ...byOffer.value.leftOut,
    ...dropped(offering, permitting, () => 'ActorNotPermitted'),
    ...dropped(permitting, active, () => 'EnterpriseNotActive'),
    ...byBudget.leftOut,
  ];
  return { ...byBudget, leftOut };
};
