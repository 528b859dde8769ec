/** Finds the histograms from which bounds are chosen: in stored Tasks, or by a first Task. */
import { boundOnGrid } from '@scs/protocol/rules';
import type { ReportPlan } from '@scs/protocol/sql';
import { histogramEdges, populationOf, type NormHistogram } from '@scs/statistics/answer';
import { weighted, type CellWeights } from '@scs/planner/formats';
import { assemble, isMeasured, sizedAs, type Over } from '@scs/planner';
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

/** The keys of the sums of unknown bound that may have weights wherever the report has them. */
export const weighableSums = (budgets: readonly AggregateBudget[]): Set<string> => {
  const unweighable = budgets.flatMap(({ aggregate }) =>
    aggregate.sumKeys.filter((_, i) => !mayHaveWeights(aggregate, i)),
  );
  return new Set(budgets.flatMap(unknownSums).filter((key) => !unweighable.includes(key)));
};

/** Whether the search for bounds should also find in how many cells people are. */
const wantsPeopleNorms = ({ aggregate, sums }: AggregateBudget): boolean =>
  !isMeasured(aggregate, 0) && spreadsPeople(aggregate) && sums.some(({ source }) => source === 'unknown');

/** By the key of a sum, the newest stored histogram that is clear enough. */
export const usableHistograms = async (
  tasks: readonly StoredTask[],
  budgets: readonly AggregateBudget[],
  { draws, needsApproval }: Setting,
): Promise<Map<string, NormHistogram>> => {
  const noiseOfNewSearch = new Map<string, number>();
  for (const budget of budgets) {
    const keys = unknownSums(budget);
    const noise = unitNoise((BOUND_SEARCH.share * rhoOf([budget])) / keys.length, draws);
    for (const key of keys) noiseOfNewSearch.set(key, budget.aggregate.isJoined ? Math.SQRT2 * noise : noise);
  }
  const sums = new Map(
    budgets.flatMap(({ aggregate }) => aggregate.sums.map((sum, i) => [aggregate.sumKeys[i], sizedAs(sum)])),
  );
  const weighable = weighableSums(needsApproval ? [] : budgets);
  const accepts = (key: string, histogram: NormHistogram): boolean => {
    if (!noiseOfNewSearch.has(key)) return true;
    const sum = sums.get(key)!;
    return (
      (!histogram.weights || weighable.has(key)) &&
      histogram.deviation <= BOUND_SEARCH.staleNoise * noiseOfNewSearch.get(key)! + 1 &&
      histogram.edges.length === histogramEdges(sum.scale, sum.maxNorm).length &&
      !populationOf(histogram, sum).isFaint
    );
  };
  // Any histogram will do for a count that only suppresses.
  const ofPeople = budgets.filter(wantsPeopleNorms).map(({ aggregate }) => aggregate.sumKeys[0]!);
  const missing = new Set([...noiseOfNewSearch.keys(), ...ofPeople]);
  const usable = new Map<string, NormHistogram>();
  for (const { plan, open } of tasks) {
    if (missing.size === 0) break;
    const release = histogramKeys(plan).some((key) => missing.has(key)) ? await open() : undefined;
    for (const [key, histogram] of release ? histogramsIn(release) : []) {
      if (!missing.has(key) || !accepts(key, histogram)) continue;
      usable.set(key, histogram);
      missing.delete(key);
    }
  }
  return usable;
};

/** The plan that asks for the missing histograms, if any. `weights` go by the key of a sum. */
export const normsPlan = (
  over: Over,
  budgets: readonly AggregateBudget[],
  pricing?: Pick<Pricing, 'toSize' | 'isRequired' | 'pacing'>,
  weights?: ReadonlyMap<string, CellWeights>,
  needsApproval = false,
): ReportPlan | undefined => {
  const { main, side } = BOUND_SEARCH.weights;
  // A size must be clear only where a question may be refused by it.
  const forSize = pricing?.isRequired || pricing?.pacing ? main : side;
  const measuredKeys = budgets.flatMap(({ aggregate }) => aggregate.sumKeys.filter((_, i) => isMeasured(aggregate, i)));
  const unknownKeys = budgets.flatMap(unknownSums);
  const asked = new Set<string>();
  const drafts = budgets.flatMap((budget) => {
    const { relation, dimensions, sums, sumKeys } = budget.aggregate;
    const budgetWeightOf = (key: string): number => {
      if (unknownKeys.includes(key)) return main;
      if (pricing?.toSize.has(key)) return unknownSums(budget).length > 0 ? forSize : main;
      return key === sumKeys[0] && wantsPeopleNorms(budget) && !measuredKeys.includes(key) ? side : 0;
    };
    const histograms = sumKeys.flatMap((key, i) => {
      if (asked.has(key) || budgetWeightOf(key) === 0) return [];
      asked.add(key);
      const { of, scale, maxNorm } = sizedAs(sums[i]!);
      const edges = histogramEdges(
        scale,
        needsApproval ? boundOnGrid(maxNorm, of, cellsIn(budget.aggregate)) : maxNorm,
      );
      return [{ of: weighted(of, dimensions, weights?.get(key)), edges, weight: budgetWeightOf(key) }];
    });
    const statement = { kind: 'lengths' as const, dimensions: [...dimensions], histograms };
    return histograms.length > 0 ? [{ relation, statement }] : [];
  });
  return drafts.length > 0 ? assemble(over, drafts) : undefined;
};
