/**
 * The share of a person's limit that one Vault may spend (rule B1). Any Vault that serves a usage may hold the person,
 * in any domain. The share is therefore the largest one that keeps the sum over all Vaults within the limit:
 *
 * - A Vault that serves the usage counts with the share, or with what it has spent if that is more.
 * - Any other Vault counts with what it has spent.
 *
 * With `vaultsPerPerson` in the policy, the sum is over any m Vaults only. The worst m are those that have spent most.
 */
import { usages, type Policy, type Usage } from '../../governance/policy.ts';
import { isActiveEnterprise } from '../members/active-enterprise.ts';
import type { ReadableState } from '../common/draft.ts';
import { domainNames, joinedIndex } from '../common/domain-index.ts';
import { lossSinceReplenishment, sumOf, vaultLimit } from './odometer.ts';
import { hasSchedule, withOpenLimits } from './schedule.ts';

const largestFirst = (losses: Iterable<bigint>): bigint[] => [...losses].toSorted((a, b) => (a > b ? -1 : 1));
const smallerOf = (a: bigint, b: bigint): bigint => (a < b ? a : b);

/**
 * Returns the largest share for which `otherLoss` plus the sum of max(share, loss) is within the
 * limit, or 0. With the limit 90 and the losses 50, 10 and 0, the first Vault is above an even
 * share. The other two divide the remaining 40, so the share is 20.
 */
export const largestShare = (limit: bigint, servingLosses: readonly bigint[], otherLoss = 0n): bigint => {
  let remaining = limit - otherLoss;
  let sharingVaults = servingLosses.length;
  for (const loss of largestFirst(servingLosses)) {
    const isWithinEvenShare = loss * BigInt(sharingVaults) <= remaining;
    if (isWithinEvenShare) break;
    if (sharingVaults === 1) return 0n;
    remaining -= loss;
    sharingVaults--;
  }
  return remaining > 0n ? remaining / BigInt(Math.max(1, sharingVaults)) : 0n;
};

const serves = (state: ReadableState, name: string, usage: Usage, policy: Policy): boolean => {
  const vault = state.must('vault', name);
  const offers = vault.removedAt === undefined && vault.domains.some((domain) => domain.usages.includes(usage));
  return offers && isActiveEnterprise(state, vault.enterprise, policy);
};

/** Returns each Vault's loss. It omits Vaults that serve no domain and have spent nothing. */
const lossesOf = (state: ReadableState, usage: Usage): ReadonlyMap<string, bigint> => {
  const losses = new Map<string, bigint>();
  for (const domain of domainNames(state))
    for (const vault of state.get('index', joinedIndex(domain)) ?? [])
      losses.set(vault, (losses.get(vault) ?? 0n) + lossSinceReplenishment(state, { vault, usage, domain }));
  return losses;
};

/**
 * Returns a person's limit for the usage. A yearly limit holds over all usages. After a vote, one
 * of them may have spent more than its new budget, and the others then have that much less until
 * budgets come back.
 */
const personLimit = (state: ReadableState, usage: Usage, { privacy }: Policy): bigint => {
  const { subjectLimitMicroRho: limits, vaultsPerPerson, yearlyLimit } = privacy;
  let limit = limits[usage] ?? 0n;
  if (!yearlyLimit) return limit;
  for (const other of usages) {
    if (other === usage) continue;
    const worstLosses = largestFirst(lossesOf(state, other).values()).slice(0, vaultsPerPerson);
    const excess = sumOf(worstLosses) - limits[other];
    if (excess > 0n) limit -= excess;
  }
  return limit;
};

const shareOverAllDomains = (state: ReadableState, usage: Usage, policy: Policy): bigint => {
  const losses = lossesOf(state, usage);
  const limit = personLimit(state, usage, policy);
  const { vaultsPerPerson } = policy.privacy;
  if (vaultsPerPerson !== undefined) {
    const descending = largestFirst(losses.values());
    const worstLosses = Array.from({ length: vaultsPerPerson }, (_, i) => descending[i] ?? 0n);
    return largestShare(limit, worstLosses);
  }
  const servingLosses: bigint[] = [];
  let otherLoss = 0n;
  for (const [vault, loss] of losses) {
    if (serves(state, vault, usage, policy)) servingLosses.push(loss);
    else otherLoss += loss;
  }
  return largestShare(limit, servingLosses, otherLoss);
};

const shareUnderPolicy = (state: ReadableState, usage: Usage, overlapBound: number, policy: Policy): bigint =>
  smallerOf(shareOverAllDomains(state, usage, policy), vaultLimit(policy, usage, overlapBound));

/**
 * Returns the micro-rho that a subject may spend on the usage in each Vault of a domain. The
 * overlap bound reserves a share for each of the domain's free slots. A training keeps its `policy`
 * across a vote on `vaultsPerPerson` or on a schedule. It must not spend what the new policy needs,
 * so it gets the smaller of the two shares.
 */
export const budgetShareOfVault = (
  state: ReadableState,
  usage: Usage,
  overlapBound: number,
  policy: Policy,
): bigint => {
  const shareAtAdmission = shareUnderPolicy(state, usage, overlapBound, withOpenLimits(state, policy));
  const inForce = state.get('policy', String(state.must('meta').policyVersion))?.policy ?? policy;
  const isRescheduled = inForce.version !== policy.version && [inForce, policy].some(hasSchedule);
  if (!isRescheduled && inForce.privacy.vaultsPerPerson === policy.privacy.vaultsPerPerson) return shareAtAdmission;
  const shareInForce = shareUnderPolicy(state, usage, overlapBound, withOpenLimits(state, inForce));
  return smallerOf(shareInForce, shareAtAdmission);
};
