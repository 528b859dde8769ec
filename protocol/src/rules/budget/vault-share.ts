/**
 * The share of a person's limit that one Vault may spend (rule B1, ADR 0033). Any Vault that serves
 * a usage may hold the person, in any domain. The share is therefore the largest one that keeps the
 * sum over all Vaults within the limit:
 *
 * - A Vault that serves the usage counts with the share, or with what it has spent if that is more.
 * - Any other Vault counts with what it has spent.
 *
 * With `vaultsPerPerson` in the policy, the sum is over any m Vaults only (ADR 0081). The worst m
 * are those that have spent most.
 *
 * Before `limitAcrossDomains`, the share is the limit divided by the domain's overlap bound, so the
 * limit holds only per domain.
 */
import { usages, type Policy, type Usage } from '../../governance/policy.ts';
import { isActiveEnterprise } from '../members/active-enterprise.ts';
import type { ReadableState } from '../common/draft.ts';
import { domainNames, joinedIndex } from '../common/domain-index.ts';
import { lossSinceReplenishment, sumOf, vaultLimit } from './odometer.ts';
import { hasSchedule, withOpenLimits } from './schedule.ts';
import { has } from '../common/versions.ts';

/**
 * Returns the largest p for which `gone` plus the sum of max(p, taken) is within the limit, or 0.
 */
export const largestShare = (limit: bigint, serving: readonly bigint[], gone = 0n): bigint => {
  const descending = serving.toSorted((a, b) => (a > b ? -1 : 1));
  let left = limit - gone;
  let sharing = descending.length;
  for (const taken of descending) {
    if (taken * BigInt(sharing) <= left) break;
    if (sharing === 1) return 0n;
    left -= taken;
    sharing--;
  }
  return left > 0n ? left / BigInt(Math.max(1, sharing)) : 0n;
};

const serves = (state: ReadableState, name: string, usage: Usage, policy: Policy): boolean => {
  const vault = state.must('vault', name);
  const offers = vault.removedAt === undefined && vault.domains.some((domain) => domain.usages.includes(usage));
  return offers && isActiveEnterprise(state, vault.enterprise, policy);
};

/** Returns each Vault's loss. It omits Vaults that serve no domain and have spent nothing. */
const lossesOf = (state: ReadableState, usage: Usage): ReadonlyMap<string, bigint> => {
  const lost = new Map<string, bigint>();
  for (const domain of domainNames(state))
    for (const vault of state.get('index', joinedIndex(domain)) ?? [])
      lost.set(vault, (lost.get(vault) ?? 0n) + lossSinceReplenishment(state, { vault, usage, domain }));
  return lost;
};
const largestFirst = (lost: ReadonlyMap<string, bigint>): bigint[] =>
  [...lost.values()].toSorted((a, b) => (a > b ? -1 : 1));

/**
 * Returns a person's limit for the usage. A yearly limit holds over all usages. After a vote, one
 * of them may have spent more than its new budget, and the others then have that much less until
 * budgets come back.
 */
const limitOf = (state: ReadableState, usage: Usage, { privacy }: Policy): bigint => {
  const { subjectLimitMicroRho: limits, vaultsPerPerson, yearlyLimit } = privacy;
  const excesses = (yearlyLimit ? usages : [])
    .filter((other) => other !== usage)
    .map((other) => sumOf(largestFirst(lossesOf(state, other)).slice(0, vaultsPerPerson)) - limits[other]);
  return (limits[usage] ?? 0n) - sumOf(excesses.filter((excess) => excess > 0n));
};

/** Computes the share over all domains. */
const shareOverAllDomains = (state: ReadableState, usage: Usage, policy: Policy): bigint => {
  const lost = lossesOf(state, usage);
  const limit = limitOf(state, usage, policy);
  const { vaultsPerPerson } = policy.privacy;
  if (vaultsPerPerson !== undefined) {
    const descending = largestFirst(lost);
    return largestShare(
      limit,
      Array.from({ length: vaultsPerPerson }, (_, i) => descending[i] ?? 0n),
    );
  }
  const serving: bigint[] = [];
  const gone: bigint[] = [];
  for (const [vault, taken] of lost) (serves(state, vault, usage, policy) ? serving : gone).push(taken);
  return largestShare(limit, serving, sumOf(gone));
};

const shareUnder = (state: ReadableState, usage: Usage, overlapBound: number, policy: Policy): bigint => {
  const ofDomain = vaultLimit(policy, usage, overlapBound);
  if (!has(state, 'limitAcrossDomains')) return ofDomain;
  const overAll = shareOverAllDomains(state, usage, policy);
  return overAll < ofDomain ? overAll : ofDomain;
};

/**
 * Returns the micro-rho that a subject may spend on the usage in each Vault of a domain. The
 * overlap bound reserves a share for each of the domain's free slots. A training keeps its `policy`
 * across a vote on m or on a schedule, and must not spend what the new promise needs.
 */
export const budgetShareOfVault = (
  state: ReadableState,
  usage: Usage,
  overlapBound: number,
  policy: Policy,
): bigint => {
  const admitted = shareUnder(state, usage, overlapBound, withOpenLimits(state, policy));
  const inForce = state.get('policy', String(state.must('meta').policyVersion))?.policy ?? policy;
  const isRescheduled = inForce.version !== policy.version && [inForce, policy].some(hasSchedule);
  if (!isRescheduled && inForce.privacy.vaultsPerPerson === policy.privacy.vaultsPerPerson) return admitted;
  const voted = shareUnder(state, usage, overlapBound, withOpenLimits(state, inForce));
  return voted < admitted ? voted : admitted;
};
