/**
 * Checks that every Vault of a join agrees to it, and finds the hosts of its joiner (rules J1, J2).
 * All of this follows from public offers, so no refusal depends on who would match.
 */
import type { Rejection } from '../../core/rejection.ts';
import type { Policy } from '../../governance/policy.ts';
import { sideOf } from '../../governance/side.ts';
import type { VaultRecord } from '../../log/state.ts';
import { planOfVault, type PlanJoin } from '../../plan/join.ts';
import { tablesRead, tablesUsed, type Plan } from '../../plan/plan.ts';
import { matchingRefusal, permittedHosts } from '../../resources/matching.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { useRefusal } from '../budget/consent.ts';
import { minHeadroom } from '../budget/odometer.ts';
import { budgetShareOfVault } from '../budget/vault-share.ts';
import type { ReadableState } from '../common/draft.ts';
import { AGGREGATORS } from '../common/members.ts';
import { isActiveEnterprise } from '../members/active-enterprise.ts';
import { budgetExhausted, type VaultSelectionResult } from '../resolution/vault-selection.ts';

type JoinPlan = Plan & { readonly join: PlanJoin };
type Asking = Pick<TaskRecord, 'spec' | 'affiliation' | 'joinHosts'>;

/** Returns why the Vault's offer does not allow this join, or undefined. */
export const offerRefusal = (
  offer: VaultRecord,
  { spec, joinHosts }: Asking,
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

/** The namespaces of the active aggregators that are not on the submitter's side. */
const hostsOf = (state: ReadableState, task: Asking, policy: Policy): string[] =>
  state
    .must('index', AGGREGATORS)
    .filter(
      (address) => !sideOf(task.spec.submitter, task).includes(address) && isActiveEnterprise(state, address, policy),
    )
    .map((address) => state.must('actor', address).enterprise!.namespace)
    .toSorted();

const no = (rejection: Rejection): VaultSelectionResult => ({ ok: false, rejection });

/** Returns the named Vaults, or the first reason why one of them can't take part. */
export const selectJoinedVaults = (
  state: ReadableState,
  task: Asking,
  plan: JoinPlan,
  policy: Policy,
): VaultSelectionResult => {
  const names = plan.join.vaults.map(({ vault }) => vault);
  const vaults = names.flatMap((name) => state.get('vault', name) ?? []).filter((one) => one.removedAt === undefined);
  const unknown = names.filter((name) => !vaults.some(({ vault }) => vault === name));
  if (unknown.length > 0) {
    const why = `there is no Vault ${unknown.join(', ')}, and a join needs all that it names`;
    return no({ code: 'QuorumUnreachable', quorum: names.length, possible: vaults.length, why });
  }
  const refusals = vaults.flatMap((offer) => {
    const refusal = offerRefusal(offer, task, plan);
    return refusal ? [{ vault: offer.vault, ...refusal }] : [];
  });
  if (refusals.length > 0) return no({ code: 'VaultRefused', vaults: refusals });
  const inactive = vaults.find(({ enterprise }) => !isActiveEnterprise(state, enterprise, policy));
  if (inactive) return no({ code: 'EnterpriseNotActive', vault: inactive.vault });
  const allowed = vaults.map(({ vault, matching }) => ({ vault, hosts: permittedHosts(matching, vault, names) }));
  const joinHosts = hostsOf(state, task, policy).filter((host) => allowed.every(({ hosts }) => hosts.includes(host)));
  if (joinHosts.length === 0) return no({ code: 'NoJoinHost', allowed });

  // An overlap bound that was raised after the task's admission applies too (rule B1).
  const tables = names.flatMap((vault) => tablesRead(planOfVault(plan, vault)));
  const bounds = tables.map((domain) => state.must('domain', domain).overlapBound);
  const part = budgetShareOfVault(state, plan.usage, Math.max(plan.overlapBound, ...bounds), policy);
  for (const { vault } of vaults) {
    const room = minHeadroom(state, { vault, plan }, task.spec.submitter, part, policy);
    if (room.left < plan.microRho) return budgetExhausted(vault, room, plan);
  }
  return { ok: true, vaults, leftOut: [], part, joinHosts };
};
