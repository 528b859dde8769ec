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

/** A choice can name a thousand Vaults, and a message is short. */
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
const tooFewVaultsMessage = ({ plan, task: { spec } }: SelectionCriteria): string =>
  `no more Vaults offer ${spec.class === 'query' ? '' : `class ${spec.class} for `}${plan.usage} on ${domainsNeeded(plan).join(' and ')}`;

const no = (rejection: Rejection): VaultSelectionResult => ({ ok: false, rejection });

export const budgetExhausted = (vault: string, { limit, left }: BudgetHeadroom, plan: Plan): VaultSelectionResult =>
  no({ code: 'BudgetExhausted', vault, usage: plan.usage, limit, asked: plan.microRho, left: left > 0n ? left : 0n });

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
 * Returns the Vaults that a complete result covers. `before` are those of a training's last round,
 * so its choice is made once. Budgets don't enter a choice, so that it is the same from day to day.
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
  // With too few, the filters below name the reason.
  return largestVaults(coordination.vaults, able.length < coordination.quorum ? matching : able);
};

/** Returns all Vaults that can serve the task, sorted by name, if they reach the quorum. */
export const selectVaults = (
  state: ReadableState,
  task: TaskRecord,
  plan: Plan,
  policy: Policy,
): VaultSelectionResult => {
  const { quorum, vaults: choice } = task.spec.coordination;
  const part = budgetShareFor(state, plan, policy);
  const wanted: SelectionCriteria = { task, plan, policy, quorum };
  const tooFew = (possible: number, why: string) => no({ code: 'QuorumUnreachable', quorum, possible, why });
  // A query on a Vault's own attributes goes to that Vault alone (rule S3).
  if (plan.vault !== undefined && quorum > 1) return tooFew(1, singleVaultMessage(plan.vault));
  const serving = vaultsOf(state, tablesRead(plan)).filter(
    ({ vault }) => plan.vault === undefined || vault === plan.vault,
  );
  // Only Vaults that delivered in the previous round can decrypt its model (rule I2).
  const before = parentOf(state, task)?.training.vaults;
  const inDomain = chosenAmong(state, serving, wanted, before);
  if (choice && !before && inDomain.length < quorum) {
    const why = `no more Vaults of ${plan.domain} fit the choice "${vaultChoiceText(choice).slice(0, MAX_QUOTED)}"`;
    return tooFew(inDomain.length, why);
  }
  const offering = inDomain.filter((vault) => offers(vault, wanted) && (before?.includes(vault.vault) ?? true));
  if (before && offering.length < quorum) {
    const left = before.filter((name) => !offering.some(({ vault }) => vault === name));
    return tooFew(offering.length, `${left.join(', ')} left the training`);
  }
  if (offering.length === 0) return no(notOffered(inDomain, wanted));
  if (offering.length < quorum) return tooFew(offering.length, tooFewVaultsMessage(wanted));

  const permitting = offering.filter(({ actors }) => actors.includes(task.spec.submitter));
  const denying = offering.filter((vault) => !permitting.includes(vault)).map(({ vault }) => vault);
  if (permitting.length < quorum) return no(notPermitted(state, task.spec.submitter, denying));

  const active = permitting.filter(({ enterprise }) => isActiveEnterprise(state, enterprise, policy));
  if (active.length < quorum)
    return no({ code: 'EnterpriseNotActive', vault: permitting.find((v) => !active.includes(v))!.vault });

  const roomIn = ({ vault }: VaultRecord) => minHeadroom(state, { vault, plan }, task.spec.submitter, part, policy);
  const rooms = active.map((vault) => ({ vault, room: roomIn(vault) }));
  const withBudget = rooms.filter((v) => v.room.left >= plan.microRho);
  if (withBudget.length < quorum) {
    const exhausted = rooms.filter((v) => !withBudget.includes(v));
    const leastExhausted = exhausted.reduce((best, next) => (next.room.left > best.room.left ? next : best));
    return budgetExhausted(leastExhausted.vault.vault, leastExhausted.room, plan);
  }
  const vaults = withBudget.map(({ vault }) => vault);
  const known = new Set(serving.map(({ vault }) => vault));
  const leftOut = [
    ...[...new Set(choice?.names)]
      .filter((vault) => !known.has(vault))
      .map((vault): MissingVault => ({ vault, reason: 'NotOffered' })),
    ...dropped(inDomain, offering, (vault) => (offers(vault, wanted) ? 'NotInTraining' : 'NotOffered')),
    ...dropped(offering, permitting, () => 'ActorNotPermitted'),
    ...dropped(permitting, active, () => 'EnterpriseNotActive'),
    ...dropped(active, vaults, () => 'BudgetExhausted'),
  ];
  return { ok: true, vaults, leftOut, part };
};
