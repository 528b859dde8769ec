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
import {
  isMeasured,
  isOfPlainSums,
  plansWith,
  type OutputColumn,
  type PrivateAggregate,
  type Report,
} from '@scs/planner';
import { BOUND_SEARCH, DEFAULT_LIMIT, TARGET_ERROR } from '@scs/statistics/tuning';
import { unitNoise } from '../bounds/sum-bound.ts';
import { earlierResultsIn } from '../stored/earlier-results.ts';
import { aggregateKeys, isLookedUp, storedAnswer, type History, type ReleasedAnswer } from '../stored/reuse.ts';
import {
  errorAt,
  expectedSizes,
  histogramsOf,
  knowsCells,
  leastError,
  rhoForError,
  storedErrors,
  visiblePart,
  worstError,
  type Knowledge,
} from './expected-error.ts';
import { evenBudget, leastPart, type AggregateBudget, type Basis } from './split.ts';

export interface Target {
  /** The expected error in 95 of 100 cases, as a share of a typical cell. */
  readonly error: number;
  /** Whether the user named it. The intervals must then be that narrow, or the question is refused. */
  readonly isRequired: boolean;
  /** Set if `--questions` has set the limit. */
  readonly questions?: number | undefined;
  /** Set once a search for keys or a subquery has taken its share, which a stop would waste. */
  readonly hasPaid?: boolean;
  /** The policy charges a Task at least this rho. */
  readonly leastCharge: number;
  /** The rho that one submitter may spend in a Vault until budgets come back. */
  readonly epochRho: Rho;
  /** The rho that was left before this question. Set only if some is known to be spent. */
  readonly leftRho?: Rho;
  /** The time for which `epochRho` is meant. */
  readonly period?: BudgetPeriod;
  /** The most rho that one Task may cost. */
  readonly taskRho: Rho;
  /** The range that the Vaults' size bands allow, if they are known. */
  readonly people: { readonly fewest: number; readonly most: number } | undefined;
  /** The limit of counts, sums and means, over that of other statistics (default-limit.ts). */
  readonly partOfLimit?: number;
  /** The factor by which budget that would lapse has raised that limit. */
  readonly growth?: number;
}

export interface Pricing extends Target {
  /** Whether the question is refused if it would miss its target by far. */
  readonly mayStop: boolean;
  /** The part of its limit that an aggregate may spend on a finer error than the target. */
  readonly sparePart: number;
  /** The keys of the aggregates that have the target. The others take their limit. */
  readonly priced: ReadonlySet<string>;
  /** The keys of the sums that need no bound, and get a histogram only to learn their size. */
  readonly toSize: ReadonlySet<string>;
  /** The keys of the aggregates that are sized only to save budget. */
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

const spoilsPercents = ({ direct, measures, isQuotient, isDifference }: OutputColumn, report: Report): boolean => {
  // A lift subtracts one cell of a measure from another.
  if (isDifference && report.join && plansWith(report, 'centredJoins')) return true;
  const isPriced =
    isQuotient && measures.every(({ block }) => block === measures[0]!.block && block.quotients.length > 0);
  return !direct && measures.length > 1 && !isPriced;
};

/**
 * Returns the keys of the aggregates that get the target error. An error of 5 % in each sum can
 * ruin a variance or the difference of two measures. So only counts, sums and means are priced, and
 * by default only where no column combines several of them, except as a quotient.
 */
export const pricedAmong = (report: Report, { isRequired }: Target): Set<string> => {
  const { statements } = report;
  const priced = new Set(statements.flatMap(({ aggregates }) => aggregates.map(({ key }) => key)));
  for (const { aggregates, columns } of statements) {
    const combined = columns.flatMap((column) => (spoilsPercents(column, report) ? column.measures : []));
    for (const { key, block } of aggregates) {
      const isPlain = block.measures.length > 0 && block.measures.every(isOfPlainSums);
      if (!isPlain || (!isRequired && combined.some((one) => one.block === block))) priced.delete(key);
    }
  }
  return priced;
};

/** The price, the refusal and the warning judge an error by this. A named target is a promise about the intervals. */
export const judgedFor = <Known>({ isRequired }: Target, knowledge: Known): Known & { ignoresFarTails: boolean } => ({
  ...knowledge,
  ignoresFarTails: !isRequired,
});

/** The least error that a question pays for. */
export const finestError = ({ error, isRequired }: Target): number => (isRequired ? error : TARGET_ERROR.fine.error);

/** The part of the usual limit that Vaults of these size bands get. One digit keeps quotes readable. */
export const partForPeople = (people: Target['people']): number =>
  Number(Math.min(1, DEFAULT_LIMIT.fullUpToPeople / (people?.fewest ?? 0)).toPrecision(1));

export const areLarge = ({ people }: Target): boolean => (people?.fewest ?? 0) > DEFAULT_LIMIT.smallGroup;

/** Few people give no better answer than a coarse one, and one small Vault must not cost the others their rows. */
const mayStop = (target: Target, report: Report): boolean => {
  if (target.isRequired) return true;
  if (report.only || target.hasPaid) return false;
  return target.questions !== undefined || (areLarge(target) && plansWith(report, 'frugalDefault'));
};

/** Small Vaults may spend their whole limit on a fine answer. */
const sparePartOf = ({ people, questions, partOfLimit = DEFAULT_LIMIT.shares }: Target, report: Report): number => {
  // A limit that is cut to fewer shares keeps the same spare rho.
  if (questions !== undefined) return (TARGET_ERROR.fine.partOfLimit * DEFAULT_LIMIT.shares) / partOfLimit;
  return plansWith(report, 'frugalDefault') ? Math.max(TARGET_ERROR.fine.partOfLimit, partForPeople(people)) : 1;
};

/** Whether the newest stored answer meets the target, given what was known when it was priced. */
const meetsTarget = async (
  newest: ReleasedAnswer,
  { report, tasks }: History,
  limit: AggregateBudget,
  target: Target,
): Promise<boolean> => {
  const { aggregate } = limit;
  const newestIndex = tasks.findIndex(({ plan }) => aggregateKeys(plan).includes(aggregate.key));
  const older = { report, tasks: tasks.slice(newestIndex + 1) };
  // A lookup lacks the earlier results, so it accepts only an answer that meets the target by its own size.
  const earlier = isLookedUp({ report, tasks }) ? undefined : await earlierResultsIn(older, [limit]);
  const tolerance = target.isRequired ? TARGET_ERROR.storedIfRequired : TARGET_ERROR.missed;
  const errors = storedErrors(aggregate, newest, judgedFor(target, earlier ? { earlier } : {}));
  return (worstError(aggregate, errors, newest) ?? Infinity) <= target.error * tolerance;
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
  const { isRequired, questions, growth = 1 } = target;
  const asAccurateAs = (rho: number): Promise<ReleasedAnswer | undefined> =>
    storedAnswer(history.tasks, evenBudget(aggregate, rho, basis), basis.setting.draws);
  const newest = await asAccurateAs(NEGLIGIBLE_RHO);
  const isPriced = pricedAmong(history.report, target).has(aggregate.key);
  // A limit that follows the remaining budget must not make the user pay for the same question again.
  if (questions !== undefined && !(isRequired && isPriced)) return newest;
  if (!isPriced) return asAccurateAs(limit.rho);
  if (newest && (await meetsTarget(newest, history, limit, target))) return newest;
  const atLimit = isRequired ? undefined : await asAccurateAs(limit.rho / growth);
  // Earlier results may yet show that the newest answer meets the target.
  return isLookedUp(history) && atLimit !== newest ? undefined : atLimit;
};

/** The aggregate's rho whose share for the first Task gives each of so many sums `LEAST_HISTOGRAM`. */
const leastSearchOf = (sums: number): number => (sums * LEAST_HISTOGRAM) / BOUND_SEARCH.share;

const measuredIn = (aggregate: PrivateAggregate): number =>
  aggregate.sums.filter((_, i) => isMeasured(aggregate, i)).length;

/** The least rho of a first Task for this aggregate. */
export const leastSearchFor = (aggregate: PrivateAggregate): number => measuredIn(aggregate) * LEAST_HISTOGRAM;

/** The aggregate's rho at which its smallest part gets `LEAST_PART`. */
export const leastRhoOf = (budget: AggregateBudget): number => (LEAST_PART * budget.rho) / leastPart(budget);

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
  const needed = rhoForError(aggregate, target.error, most, judgedFor(target, knowledge));
  const isRate = aggregate.block.quotients.length > 0 && !target.isRequired;
  const fine = rhoForError(
    aggregate,
    isRate ? TARGET_ERROR.fine.ofQuotients : finestError(target),
    target.sparePart * most,
    knowledge,
  );
  return Math.max(needed, fine, leastRhoOf(limit));
};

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
  leastError(aggregate, rho, target.people?.fewest ?? 0, setting) < finestError(target) / TARGET_ERROR.worthSizing;

/**
 * Whether the limit may be more than the target takes, so that a first Task can save budget. Vaults
 * of the smallest size band have too few people for that.
 */
const maySaveBySizing = (target: Target, limit: AggregateBudget, { setting }: Knowledge): boolean => {
  const { people, leastCharge } = target;
  if (!people?.fewest || setting.keepsRanges || setting.savesFees) return false;
  const affordsTwoTasks = limit.rho >= Math.max(leastCharge / BOUND_SEARCH.share, leastLimitOf(limit));
  return affordsTwoTasks && leastError(limit.aggregate, limit.rho, people.most, setting) < finestError(target);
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
  const needsBounds = limit.sums.some(({ source }) => source === 'unknown');
  const forBounds = pricing.mayStop && !pricing.isRequired ? TARGET_ERROR.firstTask : BOUND_SEARCH.share;
  const guess = (limit.rho * (needsBounds ? forBounds : TARGET_ERROR.counting)) / BOUND_SEARCH.share;
  const price = priceOf(pricing, limit, knowledge);
  if (price === undefined) return guess;
  const withHistograms = Math.max(price / (1 - BOUND_SEARCH.share), rhoForHistograms(limit.aggregate, knowledge));
  return pricing.isRequired ? withHistograms : Math.min(withHistograms, guess);
};

/** A stop must be cheap, so the count that only suppresses then gets no part of its own beside several sums. */
const histogramsToPlan = (aggregate: PrivateAggregate, pricing: Pricing, report: Report): number => {
  const measured = measuredIn(aggregate);
  return pricing.mayStop && plansWith(report, 'frugalDefault') && measured > 1 ? measured : aggregate.sums.length;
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
  const areTooFewToSave = plansWith(report, 'frugalDefault')
    ? (target.people?.most ?? 0) <= DEFAULT_LIMIT.unsized
    : report.join !== undefined;
  const toSize = new Set<string>();
  const sizedToSave = new Set<string>();
  for (const limit of limits.filter(({ aggregate }) => priced.has(aggregate.key))) {
    const isNeeded = mustBeSized(target, limit, knowledge);
    const maySave = !areTooFewToSave && maySaveBySizing(target, limit, knowledge);
    const keys = isNeeded || maySave ? sumsToSize(limit, knowledge) : [];
    for (const key of keys) toSize.add(key);
    // A question that is asked again after its first Task must be priced alike.
    const hasEarlierAnswer = knowsCells(limit.aggregate, knowledge);
    if (maySave && !isNeeded && (keys.length > 0 || !hasEarlierAnswer)) sizedToSave.add(limit.aggregate.key);
  }
  const sparePart = sparePartOf(target, report);
  const pricing = { ...target, mayStop: mayStop(target, report), sparePart, priced, toSize, sizedToSave };
  const rhos = limits.map((limit) => {
    const least = leastSearchOf(histogramsToPlan(limit.aggregate, pricing, report));
    return Math.min(limit.rho, Math.max(likelyRhoOf(pricing, limit, knowledge), least));
  });
  return { pricing, likely: budgetsOf(limits, rhos, target.leastCharge / BOUND_SEARCH.share, knowledge) };
};

/**
 * The budgets of the answering Task. `limits` are what the first Task has left. The least charge is
 * paid anyway, so it is used.
 */
export const pricedBudgets = (pricing: Pricing, limits: Limits, knowledge: Knowledge): AggregateBudget[] => {
  // With `--questions`, only a known price may exceed an even share, or the budget would not last.
  const withoutPrice = (limit: AggregateBudget): number => {
    const shares = pricing.priced.has(limit.aggregate.key) ? Math.max(1, pricing.partOfLimit ?? 1) : 1;
    return Math.max(limit.rho / shares, leastRhoOf(limit));
  };
  const rhos = limits.map((limit) => priceOf(pricing, limit, knowledge) ?? withoutPrice(limit));
  return budgetsOf(limits, rhos, pricing.leastCharge, knowledge);
};
