/** The Tasks that a prepared report takes. */
import { overOf } from '@scs/planner';
import { ScsError } from '../../errors.ts';
import { unknownSums } from './bounds/search.ts';
import { budgetForAccuracy, evenBudget, leastPart, rhoOf, sumsPlan, type AggregateBudget } from './budget/split.ts';
import { pricedBudgets } from './budget/target-error.ts';
import { searchRequests } from './keys/search.ts';
import type { Preparation } from './preparation.ts';
import { epsilonFor, MILLION, requestOf, rhoFor } from './request.ts';
import type { TaskRequest } from './runner.ts';

/**
 * The budgets under the bounds that are known. With `within`, sums of unknown bound are not
 * priced yet.
 */
export const finalBudgets = (preparation: Preparation): AggregateBudget[] => {
  const { budgets, pricing } = preparation;
  const { within, sumWeights } = preparation.budgetRequest;
  if (pricing) return pricedBudgets(pricing, budgets, preparation);
  return budgets.map(({ aggregate, rho }) => {
    const even = evenBudget(aggregate, rho, preparation, sumWeights);
    return within === undefined || unknownSums(even).length > 0 ? even : budgetForAccuracy(even, within, preparation);
  });
};

/**
 * The Task that answers, under the bounds that are known. Undefined if all answers are stored.
 * Throws ScsError.
 */
export const requestFor = (preparation: Preparation): TaskRequest | undefined => {
  const { report, bounds } = preparation;
  const { within, maxRho } = preparation.budgetRequest;
  const budgets = finalBudgets(preparation);
  if (budgets.length === 0) return undefined;
  const rho = rhoOf(budgets);
  const available = maxRho - (bounds ? rhoFor(bounds.epsilon) : 0);
  if (within !== undefined && rho > available) {
    // Rounding to two digits takes off less than 6 %, so the advice stays in reach.
    const reachable = Number((within * Math.sqrt(rho / available) * 1.06).toPrecision(2));
    const advice =
      available > 0
        ? `About --within ${reachable} is in reach. Coarser cells or fewer sums need less.`
        : 'Wait until budget comes back.';
    throw new ScsError(
      'AccuracyUnreachable',
      `An accuracy of ${within} takes more budget than can be spent. ${advice}`,
    );
  }
  // The sampler needs a millionth of rho for each sum, however coarse the accuracy that is wanted.
  const parts = budgets.map(leastPart);
  const factor = within === undefined ? 1 : Math.max(1 + 2 / MILLION / rho, 2 / MILLION / Math.min(...parts));
  const spent = Math.min(rho * factor, Math.max(rho, available));
  const request = requestOf('answer', preparation, sumsPlan(overOf(report), budgets), spent);
  const histograms = budgets.map(({ aggregate: { sumKeys }, sums }) =>
    sums.map(({ source }, i) => (source === 'found' ? preparation.known.histograms.get(sumKeys[i]!)! : null)),
  );
  return histograms.flat().some(Boolean) ? { ...request, histograms } : request;
};

/**
 * The Tasks that asking would run. Where the accuracy's cost depends on a missing bound or on
 * missing keys, it is the most.
 */
export const plannedRequests = (preparation: Preparation): TaskRequest[] => {
  const { report, search, preliminary, bounds, budgetRequest } = preparation;
  const { within, rho, maxRho } = budgetRequest;
  const unpriced = { ...preparation, pricing: undefined, budgetRequest: { ...budgetRequest, within: undefined } };
  const answer = requestFor(bounds ? unpriced : preparation);
  const takesRest = search ?? preliminary ?? (bounds && within !== undefined);
  const remainingRho = (within === undefined ? rho : maxRho) - (bounds ? rhoFor(bounds.epsilon) : 0);
  const earlier = (preliminary ?? []).flatMap(({ purpose, preparation: ofQuestion }) =>
    plannedRequests(ofQuestion).map((request) => ({ ...request, purpose })),
  );
  return [
    ...earlier,
    ...(search ? searchRequests(report, search) : []),
    bounds,
    answer && takesRest ? { ...answer, epsilon: epsilonFor(remainingRho) } : answer,
  ].filter((request) => request !== undefined);
};

/** The labels of the sums whose histogram has no bin that stands out from the noise. */
export const faintSums = (preparation: Preparation): string[] => {
  const budgets = finalBudgets(preparation).flatMap(({ sums }) => sums);
  return [...new Set(budgets.filter(({ choice }) => choice?.isFaint).map(({ sum }) => sum.label))];
};
