/**
 * Checks that every Vault of a join agrees to it, and finds the hosts of its joiner (rules J1, J2).
 * All of this follows from public offers, so no refusal depends on who would match.
 */
import type { Rejection } from '../../core/rejection.ts';
import type { Policy } from '../../governance/policy.ts';
import { sideOf } from '../../governance/side.ts';
import type { VaultRecord } from '../../log/state.ts';
import { planOfVault, tablesRead, tablesUsed, type PlanOf } from '../../plan/plan.ts';
import { matchingRefusal, permittedHosts } from '../../resources/matching.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { useRefusal } from '../budget/consent.ts';
import { minHeadroom } from '../budget/odometer.ts';
import { budgetShareOfVault } from '../budget/vault-share.ts';
import type { ReadableState } from '../common/draft.ts';
import { AGGREGATORS } from '../common/members.ts';
import { isActiveEnterprise } from '../members/active-enterprise.ts';
import { budgetExhausted, type VaultSelectionResult } from '../resolution/vault-selection.ts';

type JoinPlan = PlanOf<'join'>;
type JoinTask = Pick<TaskRecord, 'spec' | 'affiliation' | 'joinHosts'>;

/** Returns why the Vault's offer does not allow this join, or undefined. */
export const offerRefusal = (
  offer: VaultRecord,
  { spec, joinHosts }: JoinTask,
  plan: JoinPlan,
): { readonly code: string; readonly message: string } | undefined => {
  const { vault } = offer;
  const { usage, join } = plan;
  const vaults = join.vaults.map((joined) => joined.vault);
  const refusals = tablesUsed(plan, vault).map((domain) =>
    useRefusal(offer, { submitter: spec.submitter, class: spec.class, domain, usage }),
  );
  return (
    refusals.find((refusal) => refusal !== undefined) ??
    matchingRefusal(offer.matching, {
      vault,
      identifier: join.identifier,
      vaults,
      ...(joinHosts && { hosts: joinHosts }),
    })
  );
};

/**
 * Lists the namespaces of the active aggregators, except the submitter's own enterprise. These are
 * the candidates to host the joiner, the enclave that matches people across the Vaults.
 */
const hostsOf = (state: ReadableState, task: JoinTask, policy: Policy): string[] =>
  state
    .must('index', AGGREGATORS)
    .filter(
      (address) => !sideOf(task.spec.submitter, task).includes(address) && isActiveEnterprise(state, address, policy),
    )
    .map((address) => state.must('actor', address).enterprise!.namespace)
    .toSorted();

const rejected = (rejection: Rejection): VaultSelectionResult => ({ ok: false, rejection });

const missingVaultsRejection = (names: readonly string[], found: readonly VaultRecord[]): Rejection | undefined => {
  const unknown = names.filter((name) => !found.some(({ vault }) => vault === name));
  if (unknown.length === 0) return undefined;
  const why = `there is no Vault ${unknown.join(', ')}, and a join needs all that it names`;
  return { code: 'QuorumUnreachable', quorum: names.length, possible: found.length, why };
};

const offersRejection = (offers: readonly VaultRecord[], task: JoinTask, plan: JoinPlan): Rejection | undefined => {
  const refusals = offers.flatMap((offer) => {
    const refusal = offerRefusal(offer, task, plan);
    return refusal ? [{ vault: offer.vault, ...refusal }] : [];
  });
  return refusals.length > 0 ? { code: 'VaultRefused', vaults: refusals } : undefined;
};

/**
 * The micro-rho that a subject may spend in each Vault. An overlap bound that was raised after the
 * task's admission applies too (rule B1).
 */
const budgetShareFor = (state: ReadableState, plan: JoinPlan, policy: Policy): bigint => {
  const tables = plan.join.vaults.flatMap(({ vault }) => tablesRead(planOfVault(plan, vault)));
  const bounds = tables.map((domain) => state.must('domain', domain).overlapBound);
  return budgetShareOfVault(state, plan.usage, Math.max(plan.overlapBound, ...bounds), policy);
};

/** Returns the named Vaults, or the first reason why one of them can't take part. */
export const selectJoinedVaults = (
  state: ReadableState,
  task: JoinTask,
  plan: JoinPlan,
  policy: Policy,
): VaultSelectionResult => {
  const names = plan.join.vaults.map(({ vault }) => vault);
  const vaults = names.flatMap((name) => state.get('vault', name) ?? []).filter((one) => one.removedAt === undefined);
  const rejection = missingVaultsRejection(names, vaults) ?? offersRejection(vaults, task, plan);
  if (rejection) return rejected(rejection);
  const inactive = vaults.find(({ enterprise }) => !isActiveEnterprise(state, enterprise, policy));
  if (inactive) return rejected({ code: 'EnterpriseNotActive', vault: inactive.vault });

  const allowed = vaults.map(({ vault, matching }) => ({ vault, hosts: permittedHosts(matching, vault, names) }));
  const joinHosts = hostsOf(state, task, policy).filter((host) => allowed.every(({ hosts }) => hosts.includes(host)));
  if (joinHosts.length === 0) return rejected({ code: 'NoJoinHost', allowed });

  const budgetShare = budgetShareFor(state, plan, policy);
  for (const { vault } of vaults) {
    const headroom = minHeadroom(state, { vault, plan }, task.spec.submitter, budgetShare, policy);
    if (headroom.left < plan.microRho) return budgetExhausted(vault, headroom, plan);
  }
  return { ok: true, vaults, leftOut: [], part: budgetShare, joinHosts };
};
