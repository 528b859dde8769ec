/**
 * Prepares a report before any Task of it runs, from the user's budget and all that is stored.
 * Budgets are in rho, the privacy cost that adds up over Tasks. Each sum needs a contribution
 * bound, which is chosen from a histogram of what people add. A first Task buys missing histograms.
 */
import { mention, msg, type Rho } from '@scs/protocol/core';
import {
  asksEachSite,
  distinctAggregates,
  overOf,
  searchesOf,
  type PreliminaryQuestion,
  type Report,
} from '@scs/planner';
import { withLimit } from '@scs/statistics/answer';
import { total } from '@scs/statistics/numbers';
import { BOUND_SEARCH, TARGET_ERROR } from '@scs/statistics/tuning';
import { UsageError } from '../../errors.ts';
import { normsPlan, unknownSums, usableHistograms } from './bounds/search.ts';
import { givenBounds, type KnownBounds, type Setting } from './bounds/sum-bound.ts';
import { accuracyRefusal } from './budget/accuracy-refusal.ts';
import { settingForLosses } from './budget/cell-losses.ts';
import { scaledLimits } from './budget/default-limit.ts';
import type { Knowledge } from './budget/expected-error.ts';
import { evenBudget, isShownDirectly, rhoOf, sharesOf, type AggregateBudget, type Basis } from './budget/split.ts';
import {
  finestError,
  leastSearchFor,
  pricedAmong,
  pricingFor,
  storedForTarget,
  type Pricing,
  type Target,
} from './budget/target-error.ts';
import { isOpen, storedKeys, withFoundKeys, type Search } from './keys/search.ts';
import { requestOf } from './request.ts';
import type { TaskRequest, TaskRunner } from './runner.ts';
import { partsOf } from './sites/plan.ts';
import { linked } from './stored/additions.ts';
import { borrowedFor } from './stored/borrowed-histograms.ts';
import { derivedAnswer } from './stored/derived-answers.ts';
import { weightsFrom } from './stored/earlier-breakdowns.ts';
import { earlierResultsIn, type EarlierResults } from './stored/earlier-results.ts';
import { paymentsFor, type Payments } from './stored/payments.ts';
import { storedAnswer, type Adding, type History, type ReleasedAnswer, type StoredStatement } from './stored/reuse.ts';

export interface BudgetRequest {
  /** The rho that the whole report may cost a person in each Vault. */
  readonly rho: Rho;
  /**
   * The half width that counts and sums should have. They then cost what that takes, up to
   * `maxRho`.
   */
  readonly within?: number | undefined;
  readonly maxRho: Rho;
  /** Splits a fixed `rho` among a statement's sums in these proportions, and not equally. */
  readonly sumWeights?: readonly number[] | undefined;
  /** With a target error, `rho` is only a limit. It does not go with `within`. */
  readonly target?: Target | undefined;
  /** The target that a budget by hand has replaced. It sets no price. */
  readonly defaultTarget?: Target;
  /** Leaves stored answers aside, and the histograms behind their bounds too. */
  readonly fresh: boolean;
  /** Lets a fresh answer use stored histograms, as a manifest does that is signed often. */
  readonly keepsBounds?: boolean;
  /** Borrows no histogram of another period. A fit or a study must find the same plan again. */
  readonly ownPeriodOnly?: boolean;
  /** Set if earlier Tasks on the same data count toward the budget. */
  readonly adding?: Adding | undefined;
  /** Bounds by hand, each by the name of a column or of a sum. */
  readonly bounds?: ReadonlyMap<string, number>;
}

interface BudgetedReport {
  readonly report: Report;
  readonly budgetRequest: BudgetRequest;
  readonly setting: Setting;
}

export interface Preparation extends BudgetedReport, Knowledge {
  /** The most rho that it takes. Counts, sums and means may have another limit than the requested rho. */
  readonly limit: Rho;
  readonly reused: ReadonlyMap<string, ReleasedAnswer>;
  /** The earlier Tasks that count toward `budgets` and `bounds`. */
  readonly payments: Payments;
  readonly pricing: Pricing | undefined;
  /**
   * One for each aggregate that must be asked. They are provisional while bounds are missing, and
   * only limits with `pricing`.
   */
  readonly budgets: readonly AggregateBudget[];
  /** The Task that must come first, if any bound is missing. */
  readonly bounds: TaskRequest | undefined;
  /**
   * Set while the values (keys) of a free text in GROUP BY are still to be found. `report` then has
   * placeholders for them, and `budgetRequest` excludes the cost of the search.
   */
  readonly search?: readonly Search[];
  /** Set while preliminary questions are open. All else is then prepared with placeholders. */
  readonly preliminary?: readonly PreparedQuestion[];
  /** Set for GROUP BY vault. These then have all budgets, bounds and reused answers. */
  readonly parts?: readonly Preparation[];
  /** Set if an earlier planner has answered each statement of the text. Nothing is asked then. */
  readonly storedByText?: readonly StoredStatement[];
}

/** `left` is the budget that the question leaves to the report. */
export type PreparedQuestion = PreliminaryQuestion & {
  readonly preparation: Preparation;
  readonly left: BudgetRequest;
};

/** The budget that is left once a search for keys or a preliminary question has `spent` its share. */
export const leftAfter = (spent: Rho, request: BudgetRequest): BudgetRequest => {
  const { rho, maxRho, target } = request;
  return { ...request, rho: rho - spent, maxRho: maxRho - spent, target: target && { ...target, hasPaid: true } };
};

/** Whether other Tasks must run before the one that answers. */
export const needsEarlierTasks = ({ bounds, search, preliminary, parts = [] }: Preparation): boolean =>
  (bounds ?? search ?? preliminary) !== undefined || parts.some(needsEarlierTasks);

export const hasGrownLimit = ({ budgetRequest }: Preparation): boolean => (budgetRequest.target?.growth ?? 1) > 1;

/** The preparations that have one answering Task each, unless their answers are stored. */
export const partsIn = (preparation: Preparation): readonly Preparation[] => preparation.parts ?? [preparation];

export const hasAllSumsStored = (preparation: Preparation): boolean =>
  partsIn(preparation).every(({ budgets }) => budgets.length === 0);

/**
 * A Task answers all of its text, so that `result` can show it. So a statement is reused whole or
 * not at all.
 */
const keepWholeStatements = (reused: Map<string, ReleasedAnswer>, report: Report): void => {
  const partial = report.statements.find(
    ({ aggregates }) => new Set(aggregates.map(({ key }) => reused.has(key))).size > 1,
  );
  if (!partial) return;
  for (const { key } of partial.aggregates) reused.delete(key);
  keepWholeStatements(reused, report);
};

/** A stored answer that is good enough, or else one that follows from a finer stored table. */
const freeAnswer = async (
  history: History,
  limit: AggregateBudget,
  request: BudgetRequest,
  basis: Basis,
): Promise<ReleasedAnswer | undefined> => {
  const { within, target, bounds } = request;
  const same = target
    ? await storedForTarget(history, limit, target, basis)
    : await storedAnswer(history.tasks, limit, basis.setting.draws, within);
  // With a budget or bounds of their own, the user wants this very question asked.
  if (same || bounds?.size) return same;
  if (within !== undefined) return derivedAnswer(history, limit.aggregate, { within });
  const isPriced = target && pricedAmong(history.report, target).has(limit.aggregate.key);
  return isPriced ? derivedAnswer(history, limit.aggregate, { error: finestError(target) }) : undefined;
};

/** The answers that need no Task, by the key of their aggregate. */
const reusableAnswers = async (
  history: History,
  limits: readonly AggregateBudget[],
  request: BudgetRequest,
  basis: Basis,
): Promise<Map<string, ReleasedAnswer>> => {
  const reused = new Map<string, ReleasedAnswer>();
  if (request.fresh) return reused;
  for (const limit of limits) {
    const answer = await freeAnswer(history, limit, request, basis);
    if (answer) reused.set(limit.aggregate.key, answer);
  }
  keepWholeStatements(reused, history.report);
  return reused;
};

const checkWithinApplies = (report: Report, { within }: BudgetRequest): void => {
  if (within === undefined) return;
  const aggregates = distinctAggregates(report.statements);
  const showsSums = aggregates.some((aggregate) => aggregate.sums.some((_, i) => isShownDirectly(aggregate, i)));
  if (!showsSums)
    throw new UsageError(
      msg`${mention('within')} is the accuracy of counts and sums, and this report has none. Use ${mention('budget')}.`,
    );
};

const checkTargetApplies = (report: Report, { target }: BudgetRequest): void => {
  if (target?.isRequired && pricedAmong(report, target).size === 0)
    throw new UsageError(
      msg`An accuracy in percent is that of counts, sums and means, with no other statistic beside them. Use ${mention('budget')}.`,
    );
};

const checkApplies = (report: Report, request: BudgetRequest): void => {
  checkWithinApplies(report, request);
  checkTargetApplies(report, request);
};

/** Splits `rho` among the report's aggregates. Each part is the most that one may spend. */
const spendingLimits = (report: Report, rho: Rho, basis: Basis): AggregateBudget[] => {
  // Each Vault of a join draws its whole noise.
  const join = report.join && { vaults: basis.setting.draws, sides: report.join.sides.length };
  return sharesOf(report.statements).map(({ aggregate, share }) => {
    const sums = aggregate.sums.map((sum) => withLimit(sum, join));
    return evenBudget({ ...aggregate, sums }, share * rho, basis);
  });
};

/**
 * Returns, by the key of a sum, the most rho that the first Task leaves for it. The map is empty if
 * the user named an accuracy, and so wants to spend little.
 */
const spendableBySum = (limits: readonly AggregateBudget[], { within, target }: BudgetRequest): Map<string, number> => {
  const spendable = new Map<string, number>();
  const isFrugal = within !== undefined || target?.isRequired === true;
  if (isFrugal) return spendable;
  for (const { aggregate, sums } of limits)
    for (const [i, sum] of sums.entries()) spendable.set(aggregate.sumKeys[i]!, (1 - BOUND_SEARCH.share) * sum.rho);
  return spendable;
};

/** Whether a sum of the aggregate lacks the histogram for its bound, or needs one for its size. */
const needsHistograms = (limit: AggregateBudget, known: KnownBounds, pricing: Pricing | undefined): boolean =>
  unknownSums(limit).some((key) => !known.histograms.has(key)) ||
  limit.aggregate.sumKeys.some((key) => pricing?.toSize.has(key));

const usesStoredSearches = ({ fresh, keepsBounds = false }: BudgetRequest): boolean => !fresh || keepsBounds;

/** The allowance for newcomers would widen a borrowed interval beyond an accuracy that the user named. */
const mayBorrow = (request: BudgetRequest): boolean =>
  usesStoredSearches(request) && !request.ownPeriodOnly && request.within === undefined && !request.target?.isRequired;

/** Weights raise the bound, and so the noise of the largest cell, which `within` is about. */
const mayWeigh = ({ within }: BudgetRequest, { needsApproval }: Setting): boolean =>
  within === undefined && !needsApproval;

interface Allocation extends Pick<Preparation, 'known' | 'earlier' | 'pricing'> {
  readonly budgets: AggregateBudget[];
  /** The rho that a first Task gets. */
  readonly searchRho: number;
}

/** A histogram that had this part of a new one's budget is used, even if it is faint. */
const NEARLY_PAID = 0.8;

/**
 * Prices the aggregates that must be asked, and looks for stored histograms of their sums. Wherever
 * one is missing, it sets a share of the likely cost aside for a first Task.
 */
const allocateBudgets = async (
  history: History,
  limits: AggregateBudget[],
  request: BudgetRequest,
  basis: Knowledge & Pick<Preparation, 'payments'>,
  borrows: boolean,
): Promise<Allocation> => {
  const { setting, earlier, payments } = basis;
  const { pricing, likely } = request.target
    ? pricingFor(request.target, history.report, limits, basis)
    : { pricing: undefined, likely: limits };
  const own = await usableHistograms(usesStoredSearches(request) ? history.tasks : [], likely, setting);
  const borrowed = await borrowedFor(history, borrows ? likely : [], own, setting, mayWeigh(request, setting));
  const searches = limits.map(({ aggregate }) => payments.get(aggregate.key)?.search);
  const paidUp = searches.flatMap((search, i) =>
    search && search.rho >= NEARLY_PAID * BOUND_SEARCH.share * likely[i]!.rho ? [...search.histograms] : [],
  );
  const known = {
    ...basis.known,
    spendable: spendableBySum(limits, request),
    histograms: new Map([...paidUp, ...borrowed.histograms, ...own]),
    peopleBounds: borrowed.peopleBounds,
  };
  const toBuy = limits.map((limit, i) => {
    const wanted = needsHistograms(limit, known, pricing) ? BOUND_SEARCH.share * likely[i]!.rho : 0;
    return Math.max(wanted - (searches[i]?.rho ?? 0), Math.min(wanted, leastSearchFor(limit.aggregate)));
  });
  // The sums keep their share of the limit, or their answer would not be found again under it.
  const paid = limits.map(({ rho }, i) =>
    Math.min(searches[i]?.rho ?? 0, Math.max(0, BOUND_SEARCH.share * rho - toBuy[i]!)),
  );
  const budgets = limits.map(({ aggregate, rho }, i) =>
    evenBudget(aggregate, rho - paid[i]! - toBuy[i]!, { known, setting }),
  );
  return { known, earlier, pricing, budgets, searchRho: rhoOf(limits) - rhoOf(budgets) - total(paid) };
};

/** Plans the first Task, if any histogram is missing. */
const planHistograms = async (
  history: History,
  { budgets, pricing }: Pick<Allocation, 'budgets' | 'pricing'>,
  request: BudgetRequest,
  setting: Setting,
): Promise<TaskRequest['plan'] | undefined> => {
  const { report } = history;
  const weights = await weightsFrom(history, mayWeigh(request, setting) ? budgets : []);
  return report.table && normsPlan(overOf(report), budgets, pricing, weights, setting.needsApproval);
};

export const withoutSums = (question: BudgetedReport): Preparation => ({
  ...question,
  limit: question.budgetRequest.rho,
  known: { histograms: new Map(), given: new Map() },
  reused: new Map(),
  payments: new Map(),
  earlier: new Map(),
  pricing: undefined,
  budgets: [],
  bounds: undefined,
});

const prepareParts = async (question: BudgetedReport, runner: Pick<TaskRunner, 'stored'>): Promise<Preparation> => {
  const parts: Preparation[] = [];
  for (const part of partsOf(question, question.setting.sites!)) parts.push(await prepareSums(part, runner));
  return { ...withoutSums(question), parts };
};

/**
 * Decides which answers are reused, what the others may spend, and whether a first Task must find
 * bounds. Pays nothing.
 */
export const prepareSums = async (
  question: BudgetedReport,
  runner: Pick<TaskRunner, 'stored'>,
): Promise<Preparation> => {
  const { report, budgetRequest } = question;
  // A lookalike's moments fit together only if none of them is clipped.
  const setting = {
    ...settingForLosses(report, question.setting),
    ...(report.source.lookalike && { keepsRanges: true }),
  };
  if (!report.isPart) checkApplies(report, budgetRequest);
  if (asksEachSite(report)) return prepareParts({ report, budgetRequest, setting: question.setting }, runner);
  // At first, only the bounds that the user gave are known.
  const basis: Basis = { known: { histograms: new Map(), given: givenBounds(report, budgetRequest.bounds) }, setting };
  const usualLimits = spendingLimits(report, budgetRequest.rho, basis);
  const limits = scaledLimits(usualLimits, report, budgetRequest.target, basis);
  const limit = limits === usualLimits ? budgetRequest.rho : rhoOf(limits);
  const history = { report, tasks: limits.length > 0 ? linked(await runner.stored(report)) : [] };

  const reused = await reusableAnswers(history, limits, budgetRequest, basis);
  const unanswered = limits.filter(({ aggregate }) => !reused.has(aggregate.key));
  const payments = await paymentsFor(history, unanswered, budgetRequest.adding);
  const prepareWith = async (earlier: EarlierResults, borrows = false): Promise<Preparation> => {
    const { searchRho, ...allocation } = await allocateBudgets(
      history,
      unanswered,
      budgetRequest,
      { ...basis, earlier, payments },
      borrows,
    );
    const plan = await planHistograms(history, allocation, budgetRequest, setting);
    const bounds = plan && requestOf('bounds', { report, reused, payments }, plan, searchRho);
    return { report, budgetRequest, setting, limit, reused, payments, ...allocation, bounds };
  };

  const newest = await earlierResultsIn(history, unanswered);
  if (mayBorrow(budgetRequest) && history.tasks.length > 0) {
    const borrowing = await prepareWith(newest, true);
    if (!accuracyRefusal(borrowing)) return borrowing;
  }
  const byNewest = await prepareWith(newest);
  if (byNewest.earlier.size === 0 || !accuracyRefusal(byNewest)) return byNewest;
  // A refusal prevents newer results, so one unlucky result would refuse the question for good.
  for (let passedOver = 1; passedOver < TARGET_ERROR.resultsToRefuse; passedOver++) {
    const byOlder = await prepareWith(await earlierResultsIn(history, unanswered, passedOver));
    if (!accuracyRefusal(byOlder)) return byOlder;
  }
  return byNewest;
};

/** Like `prepareSums`, but first looks up the keys of free texts, or budgets a search for them. */
export const prepareKeys = async (
  question: BudgetedReport,
  runner: Pick<TaskRunner, 'stored'>,
): Promise<Preparation> => {
  const { report, budgetRequest, setting } = question;
  if (searchesOf(report).length === 0) return prepareSums(question, runner);
  const tasks = await runner.stored(report);
  const search = await storedKeys({ report, tasks: usesStoredSearches(budgetRequest) ? tasks : [] }, budgetRequest.rho);
  const keyed = withFoundKeys(report, search);
  const prepareWith = (request: BudgetRequest): Promise<Preparation> =>
    prepareSums(
      { report: keyed, budgetRequest: request, setting },
      { stored: (asked) => (asked?.only ? runner.stored(asked) : Promise.resolve(tasks)) },
    );
  const forKeys = search[0]!.rho * search.length;
  const afterSearch = await prepareWith(leftAfter(forKeys, budgetRequest));
  if (search.some(isOpen)) return { ...afterSearch, search };
  // All keys are stored. The stored answer was bought with the budget left after their search, so
  // it is looked up under that smaller budget. If a new answer is needed, it gets the whole budget.
  return hasAllSumsStored(afterSearch) ? afterSearch : prepareWith(budgetRequest);
};

/** Prepares only the search for keys, with all of the budget. It asks the Vaults of one side of the join `whole`. */
export const prepareSideSearch = async (
  question: BudgetedReport,
  whole: Report,
  runner: Pick<TaskRunner, 'stored'>,
): Promise<Preparation> => {
  const { budgetRequest, setting } = question;
  const { name } = question.report.table!;
  const side = whole.join!.sides.find(({ table, further }) => [table, ...further].some((one) => one.name === name))!;
  const only = setting.joined?.filter(({ domain }) => domain === side.table.name).map(({ vault }) => vault);
  const report = { ...question.report, ...(only && { only }) };
  const tasks = usesStoredSearches(budgetRequest) ? await runner.stored(report) : [];
  // `storedKeys` leaves one half to the statement.
  return {
    ...withoutSums({ ...question, report }),
    search: await storedKeys({ report, tasks }, 2 * budgetRequest.rho),
  };
};
