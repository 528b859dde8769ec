/**
 * The limit of counts, sums and means. Noise does not grow with the people, so the default falls as the Vaults' size
 * bands rise. It grows again with the budget that would otherwise lapse. Budgets are in rho.
 */
import { nextBudgetTime, periodsAYear } from '@scs/protocol/governance';
import type { Report } from '@scs/planner';
import { BOUND_SEARCH, DEFAULT_LIMIT } from '@scs/statistics/tuning';
import type { QuoteContext } from '../quote-context.ts';
import { evenBudget, rhoOf, type AggregateBudget, type Basis } from './split.ts';
import { leastLimitOf, pricedAmong, type Target } from './target-error.ts';

const YEAR_MS = 365 * 86_400_000;

/** The rho by which the limit grows. It moves in whole percents, so that a quote still holds a minute later. */
export const growthOfLimit = ({ policy, leftRho, epochRho }: QuoteContext, now: Date): number => {
  const limit = policy.privacy.yearlyLimit;
  if (!limit) return 0;
  // Budget that is carried over lapses with the year.
  const lapsesAt = nextBudgetTime(limit.schedule ? { ...limit, schedule: 'atOnce' } : limit, now.getTime());
  const timeLeft = ((lapsesAt - now.getTime()) * periodsAYear(limit)) / YEAR_MS;
  const lapsing = Math.max(0, leftRho / epochRho - timeLeft);
  return (Math.floor(100 * DEFAULT_LIMIT.ofLapsing * lapsing) / 100) * epochRho;
};

/** Keeps a rounded limit above the least one. */
const MARGIN = 1.001;

/** Returns the same list if no limit changes. A limit never falls below what its two Tasks need, and never in a join. */
export const scaledLimits = (
  limits: AggregateBudget[],
  report: Report,
  target: Target | undefined,
  basis: Basis,
): AggregateBudget[] => {
  if (!target || !(rhoOf(limits) > 0)) return limits;
  const { partOfLimit = 1, leastCharge } = target;
  // The first Task's share of the limit should cover the policy's least charge.
  const leastPart = report.join ? 1 : (MARGIN * leastCharge) / BOUND_SEARCH.share / rhoOf(limits);
  const priced = pricedAmong(report, target);
  const scaled = limits.map((limit) => {
    const least = Math.min(limit.rho, Math.max(leastPart * limit.rho, MARGIN * leastLimitOf(limit)));
    const rho = Math.max(partOfLimit * limit.rho, least);
    return priced.has(limit.aggregate.key) && rho !== limit.rho ? evenBudget(limit.aggregate, rho, basis) : limit;
  });
  return scaled.some((limit, i) => limit !== limits[i]) ? scaled : limits;
};
