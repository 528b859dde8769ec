/**
 * Builds the requests for the Tasks of a prepared report, both to run them and to quote them.
 *
 * Budgets are in rho, the privacy cost that adds up over Tasks. `within` is the absolute error that
 * the user asked for, and `pricing` is set for a target error in percent. A preparation's `bounds`
 * is the request for the Task that finds missing contribution bounds.
 */
import { asRho, epsilonFor, mention, msg, rhoFor, type Rho } from '@scs/protocol/core';
import { overOf, sizedAs } from '@scs/planner';
import { ScsError } from '../../errors.ts';
import { unknownSums } from './bounds/search.ts';
import { purchaseOf, type Purchase } from './budget/difference.ts';
import { budgetForAccuracy, evenBudget, leastPart, rhoOf, sumsPlan, type AggregateBudget } from './budget/split.ts';
import { pricedBudgets } from './budget/target-error.ts';
import { searchRequests } from './keys/search.ts';
import { partsIn, type Preparation } from './preparation.ts';
import { requestOf } from './request.ts';
import type { TaskRequest } from './runner.ts';

/**
 * The budgets under the bounds that are known. With `within`, sums of unknown bound are not
 * priced yet.
 */
const wantedBudgets = (preparation: Preparation): AggregateBudget[] => {
  const { budgets, pricing } = preparation;
  const { within, sumWeights } = preparation.budgetRequest;
  if (pricing) return pricedBudgets(pricing, budgets, preparation);
  return budgets.map(({ aggregate, rho }) => {
    const even = evenBudget(aggregate, rho, preparation, sumWeights);
    return within === undefined || unknownSums(even).length > 0 ? even : budgetForAccuracy(even, within, preparation);
  });
};

const purchasesOf = (preparation: Preparation): Purchase[] =>
  wantedBudgets(preparation).map((wanted, i) => purchaseOf(wanted, preparation.budgets[i]!.rho, preparation));

/** The budgets that the answers will rest on. */
export const finalBudgets = (preparation: Preparation): AggregateBudget[] =>
  purchasesOf(preparation).map(({ whole }) => whole);

/** The part of them that earlier answers leave to buy. */
export const boughtBudgets = (preparation: Preparation): AggregateBudget[] =>
  purchasesOf(preparation).map(({ bought }) => bought);

/** Rounding to two digits takes off less than 6 %, so advice with this margin stays in reach. */
const ADVICE_MARGIN = 1.06;
/** The sampler needs a millionth of rho for each sum. A second millionth allows for rounding. */
const LEAST_RHO = asRho(2);

const rhoOfBoundSearch = ({ bounds }: Preparation): number => (bounds ? rhoFor(bounds.epsilon) : 0);

const accuracyUnreachable = (within: number, neededRho: Rho, availableRho: Rho): ScsError => {
  // The error falls with the root of the budget.
  const reachable = Number((within * Math.sqrt(neededRho / availableRho) * ADVICE_MARGIN).toPrecision(2));
  const advice =
    availableRho > 0
      ? msg`About ${mention('within', reachable)} is in reach. Coarser cells or fewer sums need less.`
      : 'Wait until budget comes back.';
  return new ScsError(
    'AccuracyUnreachable',
    msg`An accuracy of ${within} takes more budget than can be spent. ${advice}`,
  );
};

/**
 * The factor that raises the budgets' total `rho` by at least `LEAST_RHO`, and gives each noised
 * vector that much, however coarse the accuracy that is wanted.
 */
const roundingFactor = (budgets: readonly AggregateBudget[], rho: Rho): number =>
  Math.max(1 + LEAST_RHO / rho, LEAST_RHO / Math.min(...budgets.map(leastPart)));

/**
 * The Task that answers, under the bounds that are known. Undefined if all answers are stored.
 * Throws ScsError.
 */
export const requestFor = (preparation: Preparation): TaskRequest | undefined => {
  const { report, known } = preparation;
  const { within, maxRho } = preparation.budgetRequest;
  const budgets = boughtBudgets(preparation);
  if (budgets.length === 0) return undefined;

  const neededRho = rhoOf(budgets);
  const availableRho = maxRho - rhoOfBoundSearch(preparation);
  if (within !== undefined && neededRho > availableRho) throw accuracyUnreachable(within, neededRho, availableRho);
  const factor = within === undefined ? 1 : roundingFactor(budgets, neededRho);
  const spentRho = Math.min(neededRho * factor, Math.max(neededRho, availableRho));

  const request = requestOf('answer', preparation, sumsPlan(overOf(report), budgets), spentRho);
  const histograms = budgets.map(({ aggregate: { sumKeys }, sums }) =>
    sums.map(({ source }, i) => (source === 'found' ? known.histograms.get(sumKeys[i]!)! : null)),
  );
  return histograms.flat().some(Boolean) ? { ...request, histograms } : request;
};

/**
 * Returns the answering Task for a quote. If its cost depends on the results of earlier Tasks, it
 * is quoted with all the budget that they leave.
 */
const plannedAnswer = (preparation: Preparation, isOpen: boolean): TaskRequest | undefined => {
  const { search, preliminary, bounds, budgetRequest } = preparation;
  const { within, maxRho } = budgetRequest;
  // An accuracy can't be priced while a bound is missing.
  const unpriced = { ...preparation, pricing: undefined, budgetRequest: { ...budgetRequest, within: undefined } };
  const answer = requestFor(bounds ? unpriced : preparation);
  const accuracyAwaitsBounds = bounds !== undefined && within !== undefined;
  const isCostOpen = isOpen || search !== undefined || preliminary !== undefined || accuracyAwaitsBounds;
  if (!answer || !isCostOpen) return answer;
  const limit = within === undefined ? preparation.limit : maxRho;
  return { ...answer, epsilon: epsilonFor(limit - rhoOfBoundSearch(preparation)) };
};

/**
 * The Tasks that asking would run, in order. Where the accuracy's cost depends on a missing bound
 * or on missing keys, they have the highest cost that is possible.
 */
export const plannedRequests = (preparation: Preparation, isOpen = false): TaskRequest[] => {
  const { report, search, preliminary = [], bounds, parts = [] } = preparation;
  const answer = plannedAnswer(preparation, isOpen);
  // Earlier Tasks may raise a part's cost to its limit.
  const ofParts = parts.flatMap((part) =>
    plannedRequests(part, isOpen || search !== undefined || preliminary.length > 0),
  );
  const requests: TaskRequest[] = preliminary.flatMap((question) =>
    plannedRequests(question.preparation).map((request) => ({ ...request, purpose: question.purpose })),
  );
  if (search) requests.push(...searchRequests(report, search));
  if (bounds) requests.push(bounds);
  if (answer) requests.push(answer);
  return [...requests, ...ofParts];
};

/** The labels of the sums whose histogram has no bin that stands out from the noise. */
export const faintSums = (preparation: Preparation): string[] => {
  const budgets = partsIn(preparation)
    .flatMap(finalBudgets)
    .flatMap(({ sums }) => sums);
  return [...new Set(budgets.filter(({ choice }) => choice?.isFaint).map(({ sum }) => sizedAs(sum).label))];
};
