/**
 * Chooses the budget, in rho, that a question needs for a target error in percent. This is called
 * pricing. Each aggregate is priced alone, within its `limit`: the budget that it may take at most.
 * A first Task may buy histograms, which give the sums' bounds and show how large the sums are.
 *
 * - `storedForTarget` finds a stored answer that is good enough.
 * - `pricingFor` decides what the first Task buys, from earlier results and size bands.
 * - `pricedBudgets` prices the answer, from all that is known by then.
 */
import type { Rho } from '@scs/protocol/core';
import type { BudgetPeriod } from '@scs/protocol/governance';
import { total } from '@scs/statistics/numbers';
import { isMeasured, isOfPlainSums, type PrivateAggregate, type Report } from '@scs/planner';
import { BOUND_SEARCH, DEFAULT_LIMIT, PACING, TARGET_ERROR } from '@scs/statistics/tuning';
import { unitNoise } from '../bounds/sum-bound.ts';
import { earlierResultsIn } from '../stored/earlier-results.ts';
import { aggregateKeys, isLookedUp, storedAnswer, type History, type ReleasedAnswer } from '../stored/reuse.ts';
import {
  errorAt,
  expectedSizes,
  histogramsOf,
  leastError,
  rhoForError,
  storedErrors,
  visiblePart,
  worstError,
  type Knowledge,
} from './expected-error.ts';
import { evenBudget, leastPart, type AggregateBudget, type Basis } from './split.ts';

export interface Target {
  /** The half width of the intervals, as a share of a typical cell. */
  readonly error: number;
  /** Whether the user named it. A question that can't reach it is then refused. */
  readonly isRequired: boolean;
  /**
   * Set with `--questions`. `evenShare` is the remaining rho divided by `questions`, and `cap` is
   * the most rho that one question may take.
   */
  readonly pacing?: { readonly questions: number; readonly evenShare: number; readonly cap: number } | undefined;
  /** The policy charges a Task at least this rho. */
  readonly leastCharge: number;
  /** The rho that one submitter may spend in a Vault until budgets come back. */
  readonly epochRho: Rho;
  /** The time for which `epochRho` is meant. */
  readonly period?: BudgetPeriod;
  /** The most rho that one Task may cost. */
  readonly taskRho: Rho;
  /** The range that the Vaults' size bands allow, if they are known. */
  readonly people: { readonly fewest: number; readonly most: number } | undefined;
  /** Counts, sums and means may take only this part of their limit (default-limit.ts). */
  readonly partOfLimit?: number;
}

export interface Pricing extends Target {
  /** The keys of the aggregates that have the target. The others take their limit. */
  readonly priced: ReadonlySet<string>;
  /** The keys of the sums that need no bound, and get a histogram only to learn their size. */
  readonly toSize: ReadonlySet<string>;
  /** The keys of the aggregates that are sized only to save budget. Their size refuses nothing. */
  readonly sizedToSave: ReadonlySet<string>;
}

/** The budgets that the aggregates may take at most. */
type Limits = readonly AggregateBudget[];

/** The sampler needs a millionth of rho for each vector, and weights are rounded. */
const LEAST_PART = 1.5e-6;
/** The least rho that the first Task plans for each sum's histogram. */
const LEAST_HISTOGRAM = 12e-6;
/** Any stored answer is as accurate as one with this budget. */
const NEGLIGIBLE_RHO = 1e-12;

/**
 * Returns the keys of the aggregates that get the target error. An error of 5 % in each sum can
 * ruin a variance or the difference of two measures. So only counts, sums and means are priced, and
 * by default only where no column combines several of them.
 */
export const pricedAmong = ({ statements }: Report, { isRequired }: Target): Set<string> => {
  const priced = new Set(statements.flatMap(({ aggregates }) => aggregates.map(({ key }) => key)));
  for (const { aggregates, columns } of statements) {
    const combined = columns.flatMap(({ direct, measures }) => (!direct && measures.length > 1 ? measures : []));
    for (const { key, block } of aggregates) {
      const isPlain = block.measures.length > 0 && block.measures.every(isOfPlainSums);
      if (!isPlain || (!isRequired && combined.some((one) => one.block === block))) priced.delete(key);
    }
  }
  return priced;
};

/** Whether the newest stored answer meets the target, given what was known when it was priced. */
const meetsTarget = async (
  newest: ReleasedAnswer,
  { report, tasks }: History,
  limit: AggregateBudget,
  { error, isRequired }: Target,
): Promise<boolean> => {
  const { aggregate } = limit;
  const newestIndex = tasks.findIndex(({ plan }) => aggregateKeys(plan).includes(aggregate.key));
  const older = { report, tasks: tasks.slice(newestIndex + 1) };
  // A lookup lacks the earlier results, so it accepts only an answer that meets the target by its own size.
  const pricedBy = isLookedUp({ report, tasks }) ? undefined : await earlierResultsIn(older, [limit]);
  const tolerance = isRequired ? TARGET_ERROR.stored.required : TARGET_ERROR.stored.byDefault;
  const storedError = worstError(aggregate, storedErrors(aggregate, newest, pricedBy), newest);
  return storedError !== undefined && storedError <= error * tolerance;
};

/**
 * Finds a stored answer that is accurate enough. `limit` is the budget that the aggregate may take
 * at most.
 */
export const storedForTarget = async (
  history: History,
  limit: AggregateBudget,
  target: Target,
  basis: Basis,
): Promise<ReleasedAnswer | undefined> => {
  const { aggregate } = limit;
  const { isRequired, pacing } = target;
  const asAccurateAs = (budget: AggregateBudget): Promise<ReleasedAnswer | undefined> =>
    storedAnswer(history.tasks, budget, basis.setting.draws);
  const newest = await asAccurateAs(evenBudget(aggregate, NEGLIGIBLE_RHO, basis));
  // The even share changes with every question. Any stored answer is accepted here, so that a
  // larger share does not make the user pay for the same question again.
  if (pacing && !isRequired) return newest;
  const isPriced = pricedAmong(history.report, target).has(aggregate.key);
  if (!isPriced) return pacing && newest ? newest : asAccurateAs(limit);
  if (newest && (await meetsTarget(newest, history, limit, target))) return newest;
  const atLimit = isRequired ? undefined : await asAccurateAs(limit);
  // Earlier results may yet show that the newest answer meets the target.
  return isLookedUp(history) && atLimit !== newest ? undefined : atLimit;
};

/** The aggregate's rho whose share for the first Task gives each of so many sums `LEAST_HISTOGRAM`. */
const leastSearchOf = (sums: number): number => (sums * LEAST_HISTOGRAM) / BOUND_SEARCH.share;

const measuredIn = (aggregate: PrivateAggregate): number =>
  aggregate.sums.filter((_, i) => isMeasured(aggregate, i)).length;

/** The aggregate's rho at which its smallest part gets `LEAST_PART`. */
const leastRhoOf = (budget: AggregateBudget): number => (LEAST_PART * budget.rho) / leastPart(budget);

/** The least limit that pays for both the aggregate's histograms and its answer. */
export const leastLimitOf = (budget: AggregateBudget): number =>
  Math.max(leastRhoOf(budget) / (1 - BOUND_SEARCH.share), leastSearchOf(measuredIn(budget.aggregate)));

/**
 * Whether a first Task that was meant to save budget has found a small group. Size bands are too
 * wide to tell: two Vaults of 2,000 people publish the same as two of 16,000.
 */
const isSmallGroup = ({ sizedToSave, people }: Pricing, aggregate: PrivateAggregate, knowledge: Knowledge): boolean => {
  if (!sizedToSave.has(aggregate.key) || (people?.fewest ?? 0) > DEFAULT_LIMIT.fullUpToPeople) return false;
  const found = [...histogramsOf(aggregate, knowledge).values()].map((histogram) => visiblePart(histogram).people);
  return found.length > 0 && Math.max(...found) <= DEFAULT_LIMIT.smallGroup;
};

/**
 * The rho that the aggregate needs for its target error. Undefined if the aggregate is not priced,
 * is of a small group, or nothing is known of its size.
 */
const priceOf = (target: Pricing, limit: AggregateBudget, knowledge: Knowledge): number | undefined => {
  const { aggregate, rho: most } = limit;
  if (!target.priced.has(aggregate.key) || errorAt(aggregate, most, knowledge) === undefined) return undefined;
  if (isSmallGroup(target, aggregate, knowledge)) return undefined;
  const needed = rhoForError(aggregate, target.error, most, knowledge);
  const affordable = PACING.shares.target * evenShareOf(target, most);
  if (target.isRequired || !target.pacing || needed <= affordable) return Math.max(needed, leastRhoOf(limit));
  // Under budget pacing, an expensive question settles for a larger error.
  const neededToBeUseful = rhoForError(aggregate, PACING.stillUseful * target.error, most, knowledge);
  return Math.max(affordable, neededToBeUseful, leastRhoOf(limit));
};

/** Scales an aggregate's limit from the pacing cap down to the even share, if there is pacing. */
const evenShareOf = ({ pacing }: Target, limit: number): number =>
  pacing ? limit * Math.min(1, pacing.evenShare / pacing.cap) : limit;

/** Budgets of these `rhos`, but together of at least `least`, and none above its limit. */
const budgetsOf = (limits: Limits, rhos: readonly number[], least: number, basis: Basis): AggregateBudget[] => {
  const factor = Math.max(1, least / total(rhos));
  return limits.map(({ aggregate, rho }, i) => evenBudget(aggregate, Math.min(rho, factor * rhos[i]!), basis));
};

/** Whether the limit would buy a far clearer histogram of this sum than its earlier result has. */
export const isEarlierBlurred = ({ aggregate, rho }: AggregateBudget, index: number, knowledge: Knowledge): boolean => {
  const best = unitNoise((BOUND_SEARCH.share * rho) / measuredIn(aggregate), knowledge.setting.draws);
  const deviation = knowledge.earlier.get(aggregate.sumKeys[index]!)?.histogram?.deviation ?? 0;
  return deviation > TARGET_ERROR.stillClear * best * aggregate.sums[index]!.sensitivity + 1;
};

/** Whether a first Task runs for the aggregate anyway, or its size decides whether it is asked. */
const mustBeSized = (target: Target, { aggregate, sums, rho }: AggregateBudget, { setting }: Knowledge): boolean =>
  target.isRequired ||
  sums.some(({ source }) => source === 'unknown') ||
  leastError(aggregate, rho, target.people?.fewest ?? 0, setting) < target.error / TARGET_ERROR.worthSizing;

/**
 * Whether the limit may be more than the target takes, so that a first Task can save budget. Vaults
 * of the smallest size band have too few people for that.
 */
const maySaveBySizing = (target: Target, limit: AggregateBudget, { setting }: Knowledge): boolean => {
  const { people, leastCharge, error } = target;
  if (!people?.fewest || setting.keepsRanges || setting.savesFees || limit.aggregate.isJoined) return false;
  const affordsTwoTasks = limit.rho >= Math.max(leastCharge / BOUND_SEARCH.share, leastLimitOf(limit));
  return affordsTwoTasks && leastError(limit.aggregate, limit.rho, people.most, setting) < error;
};

/** The sums of known bound whose size is not known. */
const sumsToSize = (limit: AggregateBudget, knowledge: Knowledge): string[] => {
  const { aggregate, sums } = limit;
  const sizes = expectedSizes(aggregate, knowledge);
  return aggregate.sumKeys.filter((_, i) => {
    if (!isMeasured(aggregate, i) || sums[i]!.source === 'unknown') return false;
    return sizes[i] === undefined || (sizes[i] === 0 && isEarlierBlurred(limit, i, knowledge));
  });
};

/**
 * Returns the budget whose `BOUND_SEARCH.share` buys histograms with little noise, relative to the
 * people in earlier results. A noise with the standard deviation s costs rho = draws / (2 s^2).
 */
const rhoForHistograms = ({ sumKeys }: PrivateAggregate, { earlier, setting }: Knowledge): number => {
  const histograms = sumKeys.flatMap((key) => earlier.get(key)?.histogram ?? []);
  const noises = histograms.map((histogram) => TARGET_ERROR.histogramNoise * visiblePart(histogram).people);
  return total(noises.map((noise) => setting.draws / (2 * noise ** 2))) / BOUND_SEARCH.share;
};

/** The rho that an aggregate will probably take, with the share of its first Task. */
const likelyRhoOf = (pricing: Pricing, limit: AggregateBudget, knowledge: Knowledge): number => {
  const evenShare = evenShareOf(pricing, limit.rho);
  const needsBounds = limit.sums.some(({ source }) => source === 'unknown');
  const guess = needsBounds ? PACING.shares.search * evenShare : limit.rho / PACING.shares.most;
  const price = priceOf(pricing, limit, knowledge);
  if (price === undefined) return guess;
  // Budget pacing can't afford a clear histogram for a cheap answer.
  if (pricing.pacing && !pricing.isRequired) return Math.max(price, evenShare);
  const withHistograms = Math.max(price / (1 - BOUND_SEARCH.share), rhoForHistograms(limit.aggregate, knowledge));
  return pricing.isRequired ? withHistograms : Math.min(withHistograms, guess);
};

/**
 * Decides which aggregates are priced, and which sums must be sized first. `likely` has the budgets
 * that the aggregates will probably take. A missing histogram gets `BOUND_SEARCH.share` of that.
 */
export const pricingFor = (
  target: Target,
  report: Report,
  limits: Limits,
  knowledge: Knowledge,
): { pricing: Pricing; likely: AggregateBudget[] } => {
  const priced = pricedAmong(report, target);
  const toSize = new Set<string>();
  const sizedToSave = new Set<string>();
  for (const limit of limits.filter(({ aggregate }) => priced.has(aggregate.key))) {
    const isNeeded = mustBeSized(target, limit, knowledge);
    const maySave = maySaveBySizing(target, limit, knowledge);
    const keys = isNeeded || maySave ? sumsToSize(limit, knowledge) : [];
    for (const key of keys) toSize.add(key);
    // A question that is asked again after its first Task must be priced alike.
    const hasEarlierAnswer = limit.aggregate.sumKeys.some((key) => knowledge.earlier.get(key)?.cellSize !== undefined);
    if (maySave && !isNeeded && (keys.length > 0 || !hasEarlierAnswer)) sizedToSave.add(limit.aggregate.key);
  }
  const pricing = { ...target, priced, toSize, sizedToSave };
  const rhos = limits.map((limit) =>
    Math.min(limit.rho, Math.max(likelyRhoOf(pricing, limit, knowledge), leastSearchOf(limit.sums.length))),
  );
  return { pricing, likely: budgetsOf(limits, rhos, target.leastCharge / BOUND_SEARCH.share, knowledge) };
};

/**
 * The budgets of the answering Task. `limits` are what the first Task has left. The least charge is
 * paid anyway, so it is used.
 */
export const pricedBudgets = (pricing: Pricing, limits: Limits, knowledge: Knowledge): AggregateBudget[] => {
  const rhos = limits.map(
    (limit) => priceOf(pricing, limit, knowledge) ?? Math.max(evenShareOf(pricing, limit.rho), leastRhoOf(limit)),
  );
  return budgetsOf(limits, rhos, pricing.leastCharge, knowledge);
};
