/**
 * Lets a question spend what an error in percent takes, up to a limit. Each aggregate is
 * priced alone, within its share of the limit.
 *
 *   storedForTarget    finds the stored answers that are good enough
 *   pricingFor        decides what the first Task buys, from earlier results and size bands
 *   pricedBudgets    prices the answer, from all that is known by then
 */
import { total } from '../../answer/clipping/histogram.ts';
import { statementKey } from '../../planner/assemble/assemble.ts';
import { isMeasured } from '../../planner/assemble/sums-statements.ts';
import { isOfPlainSums, type PrivateAggregate, type Report } from '../../planner/model.ts';
import { BOUND_SEARCH, PACING, TARGET_ERROR } from '../../tuning.ts';
import { unitNoise } from '../bounds/sum-bound.ts';
import type { StoredTask } from '../runner.ts';
import { earlierResultsIn } from '../stored/earlier-results.ts';
import { storedAnswers, type ReleasedAnswer } from '../stored/reuse.ts';
import {
  errorAt,
  expectedCellSize,
  leastError,
  rhoForError,
  storedErrors,
  visiblePart,
  worstError,
  type Knowledge,
} from './expected-error.ts';
import { evenBudget, leastPart, rhoOf, type AggregateBudget } from './split.ts';

export interface Target {
  /** The half width of the intervals, as a share of a typical cell. */
  readonly error: number;
  /** Whether the user named it. A question that can't reach it is then refused. */
  readonly isRequired: boolean;
  /** Set with `--questions`. Each is a rho. */
  readonly pacing?: { readonly questions: number; readonly evenShare: number; readonly cap: number } | undefined;
  /** The policy charges a Task at least this rho. */
  readonly leastCharge: number;
  readonly epochRho: number;
  readonly taskRho: number;
  /** The range that the Vaults' size bands allow, if they are known. */
  readonly people: { readonly fewest: number; readonly most: number } | undefined;
}

export interface Pricing extends Target {
  /** The keys of the aggregates that have the target. The others take their limit. */
  readonly priced: ReadonlySet<string>;
  /** The keys of the sums that need no bound, and get a histogram only to learn their size. */
  readonly toSize: ReadonlySet<string>;
}

/** The sampler needs a millionth of rho for each vector, and weights are rounded. */
const LEAST_PART = 1.5e-6;
const LEAST_HISTOGRAM = 12e-6;

/**
 * An error of 5 % in each sum can ruin a variance or the difference of two measures. So only
 * counts, sums and means are priced, and by default only where no column combines several of them.
 */
export const pricedAmong = ({ statements }: Report, { isRequired }: Target): Set<string> => {
  const judged = statements.flatMap(({ aggregates, columns }) =>
    aggregates.map(({ key, block }) => {
      const isCombined = columns.some(
        ({ direct, measures }) => !direct && measures.length > 1 && measures.some((one) => one.block === block),
      );
      const isPlain = block.measures.every(isOfPlainSums);
      return { key, isPriced: isPlain && block.measures.length > 0 && (isRequired || !isCombined) };
    }),
  );
  const others = new Set(judged.filter(({ isPriced }) => !isPriced).map(({ key }) => key));
  return new Set(judged.map(({ key }) => key).filter((key) => !others.has(key)));
};

const olderThanAnswerTo = ({ key }: PrivateAggregate, tasks: readonly StoredTask[]): readonly StoredTask[] =>
  tasks.slice(tasks.findIndex(({ plan }) => plan.statements.some((one) => statementKey(plan, one) === key)) + 1);

/** `limits` are the budgets that the aggregates may take at most. */
export const storedForTarget = async (
  target: Target,
  report: Report,
  tasks: readonly StoredTask[],
  limits: readonly AggregateBudget[],
  { known, setting }: Omit<Knowledge, 'earlier'>,
): Promise<Map<string, ReleasedAnswer>> => {
  const anyBudget = limits.map(({ aggregate }) => evenBudget(aggregate, 1e-12, known, setting));
  const newest = await storedAnswers(tasks, anyBudget, setting.draws);
  // The even share changes with every question, and must not make an answer cost again.
  if (target.pacing && !target.isRequired) return newest;
  const priced = pricedAmong(report, target);
  const unmet = limits.filter(({ aggregate }) => !target.isRequired || !priced.has(aggregate.key));
  const found = await storedAnswers(tasks, unmet, setting.draws);
  const allowed = target.error * (target.isRequired ? TARGET_ERROR.stored.required : TARGET_ERROR.stored.byDefault);
  for (const { aggregate } of limits) {
    const answer = newest.get(aggregate.key);
    if (!answer) continue;
    const pricedBy = await earlierResultsIn(olderThanAnswerTo(aggregate, tasks), report, [aggregate]);
    const isEnough = priced.has(aggregate.key)
      ? worstError(aggregate, storedErrors(aggregate, answer, pricedBy))! <= allowed
      : target.pacing !== undefined;
    if (isEnough) found.set(aggregate.key, answer);
  }
  return found;
};

const leastRhoOf = (budget: AggregateBudget): number => (LEAST_PART * rhoOf([budget])) / leastPart(budget);

/** Undefined if the aggregate is not priced, or nothing is known of its size. */
const priceOf = (target: Pricing, limit: AggregateBudget, knowledge: Knowledge): number | undefined => {
  const { aggregate } = limit;
  const most = rhoOf([limit]);
  if (!target.priced.has(aggregate.key) || errorAt(aggregate, most, knowledge) === undefined) return undefined;
  const needed = rhoForError(aggregate, target.error, most, knowledge);
  const spare = PACING.shares.target * evenShareOf(target, most);
  if (target.isRequired || !target.pacing || needed <= spare) return Math.max(needed, leastRhoOf(limit));
  return Math.max(spare, rhoForError(aggregate, PACING.stillUseful * target.error, most, knowledge), leastRhoOf(limit));
};

/** The part of a limit that is an even share. Without `--questions` it is all. */
const evenShareOf = ({ pacing }: Target, limit: number): number =>
  pacing ? limit * Math.min(1, pacing.evenShare / pacing.cap) : limit;

/** Budgets of these `rhos`, but together of at least `least`, and none above its limit. */
const budgetsOf = (
  limits: readonly AggregateBudget[],
  rhos: readonly number[],
  least: number,
  { known, setting }: Knowledge,
): AggregateBudget[] => {
  const factor = Math.max(1, least / total(rhos));
  return limits.map((limit, i) =>
    evenBudget(limit.aggregate, Math.min(rhoOf([limit]), factor * rhos[i]!), known, setting),
  );
};

/** Whether the limit would buy a far clearer histogram of this sum than its earlier result has. */
export const isEarlierBlurred = (limit: AggregateBudget, index: number, knowledge: Knowledge): boolean => {
  const { aggregate } = limit;
  const measured = aggregate.sums.filter((_, i) => isMeasured(aggregate, i));
  const best = unitNoise((BOUND_SEARCH.share * rhoOf([limit])) / measured.length, knowledge.setting.draws);
  const { histogram } = knowledge.earlier.get(aggregate.sumKeys[index]!) ?? {};
  return (
    histogram !== undefined &&
    histogram.deviation > TARGET_ERROR.stillClear * best * aggregate.sums[index]!.sensitivity + 1
  );
};

/** The sums of known bound whose size is worth a first Task. */
const sumsToSize = (target: Target, limit: AggregateBudget, knowledge: Knowledge): string[] => {
  const { aggregate, sums } = limit;
  const errorOfAll = leastError(aggregate, rhoOf([limit]), target.people?.fewest ?? 0, knowledge.setting);
  const isWorthIt =
    target.isRequired ||
    sums.some(({ source }) => source === 'unknown') ||
    errorOfAll < target.error / TARGET_ERROR.worthSizing;
  const isUnsized = (index: number): boolean => {
    if (!isMeasured(aggregate, index) || sums[index]!.source === 'unknown') return false;
    const size = expectedCellSize(aggregate, index, knowledge);
    return size === undefined || (size === 0 && isEarlierBlurred(limit, index, knowledge));
  };
  return isWorthIt ? aggregate.sumKeys.filter((_, index) => isUnsized(index)) : [];
};

/** The budget whose `BOUND_SEARCH.share` shows the earlier results' people clearly. */
const rhoForHistograms = ({ sumKeys }: PrivateAggregate, { earlier, setting }: Knowledge): number => {
  const histograms = sumKeys.flatMap((key) => earlier.get(key)?.histogram ?? []);
  const noises = histograms.map((histogram) => TARGET_ERROR.histogramNoise * visiblePart(histogram).people);
  return total(noises.map((noise) => setting.draws / (2 * noise ** 2))) / BOUND_SEARCH.share;
};

/**
 * `likely` has the budgets that the aggregates will probably take. A missing histogram gets
 * `BOUND_SEARCH.share` of that.
 */
export const pricingFor = (
  target: Target,
  report: Report,
  limits: readonly AggregateBudget[],
  knowledge: Knowledge,
): { pricing: Pricing; likely: AggregateBudget[] } => {
  const priced = pricedAmong(report, target);
  const toSize = limits.flatMap((limit) =>
    priced.has(limit.aggregate.key) ? sumsToSize(target, limit, knowledge) : [],
  );
  const pricing = { ...target, priced, toSize: new Set(toSize) };
  const rhos = limits.map((limit) => {
    const most = rhoOf([limit]);
    const needsBounds = limit.sums.some(({ source }) => source === 'unknown');
    const price = priceOf(pricing, limit, knowledge);
    const guess = needsBounds ? PACING.shares.search * evenShareOf(target, most) : most / PACING.shares.most;
    const least = (limit.sums.length * LEAST_HISTOGRAM) / BOUND_SEARCH.share;
    if (price === undefined) return Math.min(most, Math.max(guess, least));
    // Budget pacing can't afford a clear histogram for a cheap answer.
    if (target.pacing && !target.isRequired) return Math.min(most, Math.max(price, evenShareOf(target, most), least));
    const rho = Math.max(price / (1 - BOUND_SEARCH.share), rhoForHistograms(limit.aggregate, knowledge));
    return Math.min(most, Math.max(target.isRequired ? rho : Math.min(rho, guess), least));
  });
  return { pricing, likely: budgetsOf(limits, rhos, target.leastCharge / BOUND_SEARCH.share, knowledge) };
};

/** `limits` are what the first Task has left. The least charge is paid anyway, so it is used. */
export const pricedBudgets = (
  pricing: Pricing,
  limits: readonly AggregateBudget[],
  knowledge: Knowledge,
): AggregateBudget[] => {
  const rhos = limits.map(
    (limit) => priceOf(pricing, limit, knowledge) ?? Math.max(evenShareOf(pricing, rhoOf([limit])), leastRhoOf(limit)),
  );
  return budgetsOf(limits, rhos, pricing.leastCharge, knowledge);
};
