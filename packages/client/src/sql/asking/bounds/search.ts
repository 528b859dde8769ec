/**
 * Finds the histograms from which contribution bounds are chosen: in stored Tasks, or by a first
 * Task. A histogram counts people by their norm, the length of what they add to a sum's cells.
 *
 * Sum 0 of an aggregate counts its people. Unless the statement shows that count (`isMeasured`), it
 * only decides which cells are suppressed.
 */
import { boundOnGrid } from '@scs/protocol/rules';
import type { ReportPlan } from '@scs/protocol/sql';
import { histogramEdges, populationOf, type NormHistogram } from '@scs/statistics/answer';
import { weighted, type CellWeights } from '@scs/planner/formats';
import { assemble, isMeasured, sizedAs, type DraftStatement, type Over } from '@scs/planner';
import { BOUND_SEARCH } from '@scs/statistics/tuning';
import { mayHaveWeights } from './dominant-cell.ts';
import { rhoOf, spreadsPeople, type AggregateBudget } from '../budget/split.ts';
import type { Pricing } from '../budget/target-error.ts';
import type { StoredTask } from '../runner.ts';
import { histogramKeys, histogramsIn } from '../stored/reuse.ts';
import { cellsIn, unitNoise, type Setting } from './sum-bound.ts';

/** The keys of the sums whose bound is not found yet. */
export const unknownSums = ({ aggregate, sums }: AggregateBudget): string[] =>
  aggregate.sumKeys.filter((_, i) => sums[i]!.source === 'unknown');

/**
 * Returns the keys of the sums of unknown bound whose cells may be weighted (dominant-cell.ts).
 * Every aggregate that has the sum must allow it.
 */
export const weighableSums = (budgets: readonly AggregateBudget[]): Set<string> => {
  const unweighable = budgets.flatMap(({ aggregate }) =>
    aggregate.sumKeys.filter((_, i) => !mayHaveWeights(aggregate, i)),
  );
  return new Set(budgets.flatMap(unknownSums).filter((key) => !unweighable.includes(key)));
};

/** Whether the search for bounds should also find in how many cells people are. */
const wantsPeopleNorms = ({ aggregate, sums }: AggregateBudget): boolean =>
  !isMeasured(aggregate, 0) && spreadsPeople(aggregate) && sums.some(({ source }) => source === 'unknown');

/** By the key of each sum of unknown bound, the noise that a new histogram of it would have. */
const noiseOfNewSearch = (budgets: readonly AggregateBudget[], draws: number): Map<string, number> => {
  const noises = new Map<string, number>();
  for (const budget of budgets) {
    const keys = unknownSums(budget);
    const noise = unitNoise((BOUND_SEARCH.share * rhoOf([budget])) / keys.length, draws);
    // In a join, one person can move a row to another bin. Two bins then change by 1 each, which
    // takes sqrt(2) times the noise.
    for (const key of keys) noises.set(key, budget.aggregate.isJoined ? Math.SQRT2 * noise : noise);
  }
  return noises;
};

type HistogramTest = (key: string, histogram: NormHistogram) => boolean;

/** Opens Tasks, newest first, until each of the keys has a usable histogram. */
const newestHistograms = async (
  tasks: readonly StoredTask[],
  keys: readonly string[],
  isUsable: HistogramTest,
): Promise<Map<string, NormHistogram>> => {
  const missing = new Set(keys);
  const found = new Map<string, NormHistogram>();
  for (const { plan, open } of tasks) {
    if (missing.size === 0) break;
    if (!histogramKeys(plan).some((key) => missing.has(key))) continue;
    const release = await open();
    if (!release) continue;
    for (const [key, histogram] of histogramsIn(release)) {
      if (!missing.has(key) || !isUsable(key, histogram)) continue;
      found.set(key, histogram);
      missing.delete(key);
    }
  }
  return found;
};

/** Tests whether a histogram is clear enough for a sum of these budgets. */
export const histogramTest = (
  budgets: readonly AggregateBudget[],
  { draws, needsApproval }: Setting,
): HistogramTest => {
  const newNoises = noiseOfNewSearch(budgets, draws);
  const sums = new Map(
    budgets.flatMap(({ aggregate }) => aggregate.sums.map((sum, i) => [aggregate.sumKeys[i], sizedAs(sum)])),
  );
  const weighable = needsApproval ? new Set<string>() : weighableSums(budgets);
  return (key, histogram) => {
    const newNoise = newNoises.get(key);
    // Any histogram will do for a count that only suppresses.
    if (newNoise === undefined) return true;
    if (histogram.weights && !weighable.has(key)) return false;
    const sum = sums.get(key)!;
    const isClear = histogram.deviation <= BOUND_SEARCH.staleNoise * newNoise + 1;
    if (!isClear) return false;
    const hasSameBins = histogram.edges.length === histogramEdges(sum.scale, sum.maxNorm).length;
    return hasSameBins && !populationOf(histogram, sum).isFaint;
  };
};

/** By the key of a sum, the newest stored histogram that is clear enough. */
export const usableHistograms = (
  tasks: readonly StoredTask[],
  budgets: readonly AggregateBudget[],
  setting: Setting,
): Promise<Map<string, NormHistogram>> => {
  const peopleCountKeys = budgets.filter(wantsPeopleNorms).map(({ aggregate }) => aggregate.sumKeys[0]!);
  return newestHistograms(
    tasks,
    [...budgets.flatMap(unknownSums), ...peopleCountKeys],
    histogramTest(budgets, setting),
  );
};

type Sizing = Pick<Pricing, 'toSize' | 'mayStop'>;

/** The facts about a whole report that decide which of its sums get a histogram. */
interface SearchNeeds {
  readonly unknownKeys: readonly string[];
  /** The keys of the sums that some statement shows. */
  readonly measuredKeys: readonly string[];
  readonly pricing: Sizing | undefined;
}

/** The weight of a sum's histogram in the search's budget. Zero if the sum needs none. */
const budgetWeightOf = (key: string, budget: AggregateBudget, needs: SearchNeeds): number => {
  const { unknownKeys, measuredKeys, pricing } = needs;
  const { main, side } = BOUND_SEARCH.weights;
  if (unknownKeys.includes(key)) return main;
  if (pricing?.toSize.has(key)) {
    if (unknownSums(budget).length === 0) return main;
    // This histogram only shows the sum's size. It needs the main weight only if that size may lead
    // to a refusal of the question.
    return pricing.mayStop ? main : side;
  }
  const isPeopleCount = key === budget.aggregate.sumKeys[0];
  return isPeopleCount && wantsPeopleNorms(budget) && !measuredKeys.includes(key) ? side : 0;
};

/**
 * Builds the plan that asks for the missing histograms, if any. `weights` has the weights of cells
 * by the key of a sum. They are unrelated to a histogram's `weight`, its part of the budget.
 */
export const normsPlan = (
  over: Over,
  budgets: readonly AggregateBudget[],
  pricing?: Sizing,
  weights?: ReadonlyMap<string, CellWeights>,
  needsApproval = false,
): ReportPlan | undefined => {
  const measuredKeys = budgets.flatMap(({ aggregate }) => aggregate.sumKeys.filter((_, i) => isMeasured(aggregate, i)));
  const needs = { measuredKeys, unknownKeys: budgets.flatMap(unknownSums), pricing };
  const askedKeys = new Set<string>();
  const drafts: DraftStatement[] = [];
  for (const budget of budgets) {
    const { relation, dimensions, sums, sumKeys } = budget.aggregate;
    const histograms = [];
    for (const [i, key] of sumKeys.entries()) {
      if (askedKeys.has(key)) continue;
      const budgetWeight = budgetWeightOf(key, budget, needs);
      if (budgetWeight === 0) continue;
      askedKeys.add(key);
      const { of, scale, maxNorm } = sizedAs(sums[i]!);
      const highestNorm = needsApproval ? boundOnGrid(maxNorm, of, cellsIn(budget.aggregate)) : maxNorm;
      const edges = histogramEdges(scale, highestNorm);
      histograms.push({ of: weighted(of, dimensions, weights?.get(key)), edges, weight: budgetWeight });
    }
    if (histograms.length > 0)
      drafts.push({ relation, statement: { kind: 'lengths', dimensions: [...dimensions], histograms } });
  }
  return drafts.length > 0 ? assemble(over, drafts) : undefined;
};
