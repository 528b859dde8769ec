/**
 * Reads from the cluster the facts that a manifest leaves open: the Vaults that accept the task,
 * their budgets, and the longest deadline.
 */
import type { Genesis, Policy } from '@scs/protocol/governance';
import { domainsRead, type Plan } from '@scs/protocol/plan';
import type { TaskSpec } from '@scs/protocol/resources';
import { ScsError } from '../errors.ts';
import type { Settings } from '../settings.ts';
import {
  availabilityOf,
  ownProgram,
  type VaultAvailability,
  type VaultRequirements,
} from '../task/vault-availability.ts';
import { domainOf, longestDeadline } from '../task/sign-task.ts';
import { allowanceOf, estimateBudget, tightestOdometers, type BudgetEstimate } from '../task/budget-estimate.ts';
import type { PublicOdometer } from '../kube/objects.ts';
import { certifiedPolicy } from '../governance/policy.ts';
import { askCluster, tryCluster } from '../genesis/optional-cluster.ts';
import type { KubeAccess } from '../kube/client.ts';
import type { ResolvedTask } from './resolve-task.ts';
import { domainObject } from '../sql/asking/quote-context.ts';
import { PLACEHOLDER_SUBMITTER } from '../sql/quote/quote.ts';

const POLICY_TIMEOUT_MS = 5_000;

export const submitterOf = ({ submitter }: TaskSpec): string | undefined =>
  submitter === PLACEHOLDER_SUBMITTER.submitter ? undefined : submitter;

export const vaultRequirementsOf = (spec: TaskSpec, plan: Plan | undefined): VaultRequirements => ({
  class: spec.class,
  usage: spec.usage,
  submitter: submitterOf(spec),
  choice: spec.coordination.vaults,
  vault: plan?.vault,
  program: plan && ownProgram(plan),
});

/**
 * Estimates the budget that the Vaults have left for the task. `shown` has a list of odometers, the
 * public records of each Vault's spending, for each domain (table) that the plan reads. If `vaults`
 * is given, only the Vaults that accept the task count.
 */
export const budgetFrom = (
  shown: readonly (readonly PublicOdometer[])[],
  spec: TaskSpec,
  { plan, policy }: { readonly plan: Plan; readonly policy: Policy },
  vaults?: VaultAvailability,
): BudgetEstimate & { readonly actorShare: bigint } => {
  const submitter = submitterOf(spec);
  const { limit, share } = allowanceOf(policy, plan.usage, plan.overlapBound);
  const able = vaults && new Set(vaults.able.map(({ vault }) => vault));
  const isAsked = ({ vault }: PublicOdometer): boolean => (plan.vault ?? vault) === vault && (able?.has(vault) ?? true);
  const asked = shown.map((odometers) => odometers.filter(isAsked));
  const tightest = tightestOdometers(asked, plan.usage, { limit, share }, submitter);
  // A Domain shows a limited number of odometers. The other Vaults are assumed to have at least as
  // much left, so they count towards the quorum.
  const unshown = able ? able.size - tightest.length : 0;
  const quorum = Math.max(1, spec.coordination.quorum - unshown);
  return { ...estimateBudget(tightest, plan, quorum, submitter), actorShare: share };
};

/**
 * Reads one list of entries for each domain. For a join it returns a single list, in which each
 * member Vault has the entries of its own side's domain.
 */
const inEachDomain = async <T extends { readonly vault: string }>(
  { join }: Pick<TaskSpec, 'join'>,
  domains: readonly string[],
  read: (domain: string) => Promise<readonly T[]>,
): Promise<(readonly T[])[]> => {
  if (!join) return Promise.all(domains.map(read));
  const sides = [...Map.groupBy(join.vaults, ({ domain }) => domain)].map(async ([domain, members]) =>
    (await read(domain)).filter(({ vault }) => members.some((member) => member.vault === vault)),
  );
  return [(await Promise.all(sides)).flat()];
};

const odometersOf = (kube: KubeAccess, spec: TaskSpec, plan: Plan): Promise<(readonly PublicOdometer[])[]> =>
  inEachDomain(spec, domainsRead(plan), async (domain) => {
    const odometers = await kube.odometers(domainObject({ name: domain }));
    if (!odometers)
      throw new ScsError(
        'OdometersMissing',
        `The masters show no odometers of domain ${domain}. See kubectl get domains.`,
      );
    return odometers;
  });
export const budgetOf = async (
  kube: KubeAccess,
  spec: TaskSpec,
  resolved: Pick<ResolvedTask, 'plan' | 'policy'>,
  vaults?: VaultAvailability,
): Promise<BudgetEstimate> => budgetFrom(await odometersOf(kube, spec, resolved.plan), spec, resolved, vaults);

/**
 * Without `resolved`, only the task's own domain counts. Returns undefined if the cluster shows no
 * Vaults.
 */
export const fetchAvailability = (
  settings: Settings,
  rules: { readonly hasCluster?: boolean },
  spec: TaskSpec,
  resolved?: ResolvedTask,
): Promise<VaultAvailability | undefined> =>
  askCluster(settings, rules, async (kube) => {
    const domains = resolved ? domainsRead(resolved.plan) : [domainOf(spec)];
    const places = await inEachDomain(spec, domains, (domain) => kube.vaultSlots(domainObject({ name: domain })));
    return availabilityOf(
      vaultRequirementsOf(spec, resolved?.plan),
      places,
      resolved && (await budgetOf(kube, spec, resolved)),
    );
  });

/**
 * Returns undefined unless a cluster shows the policy in force, because a vote may have lowered the
 * limit of the genesis.
 */
export const fetchLongestDeadline = async (settings: Settings, genesis: Genesis): Promise<number | undefined> => {
  const signal = AbortSignal.any([settings.signal, AbortSignal.timeout(POLICY_TIMEOUT_MS)]);
  const record = await tryCluster(settings, () => certifiedPolicy({ ...settings, signal }, genesis));
  return record && longestDeadline(record.policy);
};
