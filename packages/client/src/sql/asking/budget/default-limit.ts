/**
 * Lowers the default limit of counts, sums and means as the Vaults' size bands rise. Noise does not
 * grow with the people, so many people need less budget. Budgets are in rho.
 */
import type { Report } from '@scs/planner';
import { BOUND_SEARCH, DEFAULT_LIMIT } from '@scs/statistics/tuning';
import { evenBudget, rhoOf, type AggregateBudget, type Basis } from './split.ts';
import { leastLimitOf, pricedAmong, type Target } from './target-error.ts';

/** The part of the usual limit that Vaults of these size bands get. One digit keeps quotes readable. */
export const partForPeople = (people: Target['people']): number =>
  Number(Math.min(1, DEFAULT_LIMIT.fullUpToPeople / (people?.fewest ?? 0)).toPrecision(1));

/** Keeps a rounded limit above the least one. */
const MARGIN = 1.001;

/** Returns the same list if no limit falls. A limit never falls below what its two Tasks need. */
export const loweredLimits = (
  limits: AggregateBudget[],
  report: Report,
  target: Target | undefined,
  basis: Basis,
): AggregateBudget[] => {
  if (!target || report.join) return limits;
  // The first Task's share of the limit should cover the policy's least charge.
  const leastPart = (MARGIN * target.leastCharge) / BOUND_SEARCH.share / rhoOf(limits);
  const part = Math.max(target.partOfLimit ?? 1, leastPart);
  const priced = pricedAmong(report, target);
  const lowered = limits.map((limit) => {
    const rho = Math.max(part * limit.rho, MARGIN * leastLimitOf(limit));
    return priced.has(limit.aggregate.key) && rho < limit.rho ? evenBudget(limit.aggregate, rho, basis) : limit;
  });
  return lowered.some((limit, i) => limit !== limits[i]) ? lowered : limits;
};
