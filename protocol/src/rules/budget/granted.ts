/**
 * Adds up every budget that a person has had, across versions of the policy (rule B1). The sum is an upper bound on the
 * person's privacy loss since the genesis.
 */
import { usages, type Policy, type Usage } from '../../governance/policy.ts';
import type { PolicyRecord } from '../../governance/proposal.ts';
import { policyOf, type GroupState } from '../common/context.ts';
import { replenishments } from './replenishment.ts';

const limitOf = ({ privacy }: Policy, usage: Usage): bigint => privacy.subjectLimitMicroRho[usage];

/** Returns the sum if `next` came into force now. A limit that rises adds the difference. */
export const grantedWith = (group: GroupState, next: Policy): NonNullable<PolicyRecord['granted']> => {
  const { state, genesis } = group;
  const { policyVersion } = state.must('meta');
  const counted = state.get('policy', String(policyVersion))?.granted;
  // Where no version has counted yet, each budget is taken to be the largest of any version.
  const first = counted ? policyVersion : genesis.policy.version;
  const policies = Array.from({ length: policyVersion - first + 1 }, (_, i) => policyOf(group, first + i));
  const addedBy = (usage: Usage): bigint => {
    const limit = policies.map((policy) => limitOf(policy, usage)).reduce((a, b) => (b > a ? b : a));
    // The -1 counts the first budget, which came before any replenishment.
    const budgets = replenishments(state, usage) - (counted ? counted.replenishments[usage]! : -1);
    const rise = limitOf(next, usage) - limit;
    return BigInt(budgets) * limit + (rise > 0n ? rise : 0n);
  };
  return {
    microRho: usages.reduce((sum, usage) => sum + addedBy(usage), counted?.microRho ?? 0n),
    replenishments: Object.fromEntries(usages.map((usage) => [usage, replenishments(state, usage)])),
  };
};
