/** Prepares a report before any Task of it runs, from the user's budget and all that is stored. */
import { UsageError } from '../../errors.ts';
import type { NormHistogram } from '../answer/clipping/histogram.ts';
import { searchesOf, withKeys } from '../planner/assemble/key-searches.ts';
import { distinctAggregates, overOf } from '../planner/assemble/sums-statements.ts';
import type { PreliminaryQuestion, Report } from '../planner/model.ts';
import { BOUND_SEARCH } from '../tuning.ts';
import { normsPlan, unknownSums, usableHistograms, weighableSums } from './bounds/search.ts';
import { givenBounds, type KnownBounds, type Setting } from './bounds/sum-bound.ts';
import { evenBudget, isShownDirectly, rhoOf, sharesOf, type AggregateBudget } from './budget/split.ts';
import { pricedAmong, pricingFor, storedForTarget, type Pricing, type Target } from './budget/target-error.ts';
import { storedKeys, type KeyFindings } from './keys/search.ts';
import { requestOf } from './request.ts';
import type { TaskRequest, TaskRunner } from './runner.ts';
import { derivedAnswers, type Accuracy } from './stored/derived-answers.ts';
import { guessedHistograms, weightsFrom } from './stored/earlier-breakdowns.ts';
import { earlierResultsIn, type EarlierResults } from './stored/earlier-results.ts';
import { storedAnswers, type ReleasedAnswer } from './stored/reuse.ts';

export interface BudgetRequest {
  /** The rho that the whole report may cost a person in each Vault. */
  readonly rho: number;
  /**
   * The half width that counts and sums should have. They then cost what that takes, up to
   * `maxRho`.
   */
  readonly within?: number | undefined;
  readonly maxRho: number;
  /** With a target error, `rho` is only a limit. It does not go with `within`. */
  readonly target?: Target | undefined;
  /** Leaves stored answers aside, and the histograms behind their bounds too. */
  readonly fresh: boolean;
  /** Lets a fresh answer use stored histograms, as a manifest does that is signed often. */
  readonly keepsBounds?: boolean;
  /** Bounds by hand, each by the name of a column or of a sum. */
  readonly bounds?: ReadonlyMap<string, number>;
}

export interface Preparation {
  readonly report: Report;
  readonly budgetRequest: BudgetRequest;
  readonly setting: Setting;
  readonly reused: ReadonlyMap<string, ReleasedAnswer>;
  readonly known: KnownBounds;
  readonly earlier: EarlierResults;
  /**
   * Under budget pacing, the guessed histograms of sums that have no earlier result, by their keys.
   */
  readonly guesses: ReadonlyMap<string, NormHistogram>;
  readonly pricing: Pricing | undefined;
  /**
   * One for each aggregate that must be asked. They are provisional while bounds are missing, and
   * only limits with `pricing`.
   */
  readonly budgets: readonly AggregateBudget[];
  /** The Task that must come first, if any bound is missing. */
  readonly bounds: TaskRequest | undefined;
  /**
   * Set while keys are missing. The report has stand-ins for them, and its budget lacks the
   * search's.
   */
  readonly search?: KeyFindings;
  /** Set while preliminary questions are open. All else is then prepared with placeholders. */
  readonly preliminary?: {
    readonly questions: readonly (PreliminaryQuestion & { readonly preparation: Preparation })[];
    /** The budget that the first of them leaves. */
    readonly left: BudgetRequest;
  };
}

/** Whether other Tasks must run before the one that answers. */
export const needsEarlierTasks = ({ bounds, search, preliminary }: Preparation): boolean =>
  (bounds ?? search ?? preliminary) !== undefined;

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

/** Undefined if the user wants this very question asked, with a budget or bounds of their own. */
const accuracyOfDerived = ({ fresh, bounds, within, target }: BudgetRequest): Accuracy | undefined => {
  if (fresh || (bounds?.size ?? 0) > 0) return undefined;
  if (target) return { error: target.error };
  return within === undefined ? undefined : { within };
};

export const prepareSums = async (
  report: Report,
  budgetRequest: BudgetRequest,
  setting: Setting,
  runner: Pick<TaskRunner, 'stored'>,
): Promise<Preparation> => {
  const aggregates = distinctAggregates(report.statements);
  if (budgetRequest.within !== undefined && !aggregates.some((one) => one.sums.some((_, i) => isShownDirectly(one, i))))
    throw new UsageError('--within is the accuracy of counts and sums, and this report has none. Use --budget.');
  const byHand = { histograms: new Map(), given: givenBounds(report, budgetRequest.bounds) };
  const all = sharesOf(report.statements).map(({ aggregate, share }) =>
    evenBudget(aggregate, share * budgetRequest.rho, byHand, setting),
  );
  const tasks = all.length > 0 ? await runner.stored() : [];
  const { target } = budgetRequest;
  if (target?.isRequired && pricedAmong(report, target).size === 0)
    throw new UsageError(
      'An accuracy in percent is that of counts, sums and means, with no other statistic beside them. Use --budget.',
    );
  const answered = budgetRequest.fresh ? [] : tasks;
  const reused = target
    ? await storedForTarget(target, report, answered, all, { known: byHand, setting })
    : await storedAnswers(answered, all, setting.draws, budgetRequest.within);
  const accuracy = accuracyOfDerived(budgetRequest);
  for (const [key, answer] of accuracy ? await derivedAnswers(tasks, report, reused, accuracy) : [])
    if (!target || pricedAmong(report, target).has(key)) reused.set(key, answer);
  keepWholeStatements(reused, report);
  const open = all.filter(({ aggregate }) => !reused.has(aggregate.key));
  const searches = budgetRequest.fresh && !budgetRequest.keepsBounds ? [] : tasks;
  const earlier = await earlierResultsIn(
    tasks,
    report,
    open.map(({ aggregate }) => aggregate),
  );
  const { pricing, likely = open } = target
    ? pricingFor(target, report, open, { known: byHand, earlier, setting })
    : {};
  const known = { ...byHand, histograms: await usableHistograms(searches, likely, setting) };
  const budgets = open.map((budget, i) => {
    const isComplete =
      unknownSums(budget).every((key) => known.histograms.has(key)) &&
      !budget.aggregate.sumKeys.some((key) => pricing?.toSize.has(key));
    const forHistograms = isComplete ? 0 : BOUND_SEARCH.share * rhoOf([likely[i]!]);
    return evenBudget(budget.aggregate, rhoOf([budget]) - forHistograms, known, setting);
  });
  // Weights raise the bound, and so the noise of the largest cell, which `within` is about.
  const mayWeigh = budgetRequest.within === undefined && !setting.needsApproval;
  const weights = await weightsFrom(tasks, report, weighableSums(mayWeigh ? budgets : []));
  const plan = report.table && normsPlan(overOf(report), budgets, pricing, weights, setting.needsApproval);
  const bounds = plan && requestOf('bounds', { report, reused }, plan, rhoOf(open) - rhoOf(budgets));
  const unseen =
    target?.pacing && !target.isRequired ? budgets.flatMap(unknownSums).filter((key) => !earlier.has(key)) : [];
  const guesses = await guessedHistograms(tasks, report, new Set(unseen));
  return { report, budgetRequest, setting, reused, known, earlier, guesses, pricing, budgets, bounds };
};

export const prepareKeys = async (
  report: Report,
  budgetRequest: BudgetRequest,
  setting: Setting,
  runner: Pick<TaskRunner, 'stored'>,
): Promise<Preparation> => {
  if (searchesOf(report).length === 0) return prepareSums(report, budgetRequest, setting, runner);
  const { rho, maxRho, fresh, keepsBounds } = budgetRequest;
  const tasks = await runner.stored();
  const search = await storedKeys(report, rho, fresh && !keepsBounds ? [] : tasks);
  const within = (request: BudgetRequest): Promise<Preparation> =>
    prepareSums(withKeys(report, search.keys), request, setting, { stored: () => Promise.resolve(tasks) });
  const afterSearch = await within({ ...budgetRequest, rho: rho - search.rho.all, maxRho: maxRho - search.rho.all });
  if (search.open.length > 0) return { ...afterSearch, search };
  // The first answer had only what its search left, and must be good enough for the same question.
  return afterSearch.budgets.length === 0 ? afterSearch : within(budgetRequest);
};
