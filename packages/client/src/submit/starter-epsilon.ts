import { usages, type Genesis } from '@scs/protocol/governance';
import { vaultLimit } from '@scs/protocol/rules';
import { tablesOf } from '@scs/protocol/sql';
import { DEFAULT_BUDGET_PERCENT } from '../sql/asking/budget-request.ts';

/** A template's epsilon, up to 1. Under a schedule, a fixed one could spend most of the year. */
export const maxStarterEpsilon = ({ policy, catalogue }: Pick<Genesis, 'policy' | 'catalogue'>): number => {
  const { yearlyLimit, actorShareBasisPoints } = policy.privacy;
  if (!yearlyLimit?.schedule) return 1;
  const places = Math.max(1, ...tablesOf(catalogue).map(({ overlapBound }) => overlapBound));
  const limits = usages.map((usage) => Number(vaultLimit(policy, usage, places)) / 1e6).filter((rho) => rho > 0);
  const rho = Math.min(...limits) * (actorShareBasisPoints / 10_000) * (DEFAULT_BUDGET_PERCENT / 100);
  return Math.min(1, Math.floor(1000 * Math.sqrt(2 * rho)) / 1000);
};
