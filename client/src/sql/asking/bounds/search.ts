/** Finds the histograms from which bounds are chosen: in stored Tasks, or by a first Task. */
import { boundOnGrid } from '@scs/protocol/rules';
import type { ReportPlan } from '@scs/protocol/sql';
import { mayHaveWeights } from '../../answer/breakdowns/dominant-cell.ts';
import { histogramEdges, type NormHistogram } from '../../answer/scaling/histogram.ts';
import { populationOf } from '../../answer/scaling/tail.ts';
import { weighted, type CellWeights } from '../../cell-weights.ts';
import { assemble, type Over } from '../../planner/assemble/assemble.ts';
import { isMeasured, sizedAs } from '../../planner/assemble/sums-statements.ts';
import { BOUND_SEARCH } from '../../tuning.ts';
import { rhoOf, spreadsPeople, type AggregateBudget } from '../budget/split.ts';
import type { StoredTask } from '../runner.ts';
import { storedHistograms } from '../stored/reuse.ts';
import { cellsIn, unitNoise, type Setting, type SumBudget } from './sum-bound.ts';

export const unknownSums = ({ aggregate, sums }: AggregateBudget): string[] =>
  aggregate.sumKeys.filter((_, i) => sums[i]!.source === 'unknown');

/** The keys of the sums of unknown bound that may have weights wherever the report has them. */
export const weighableSums = (budgets: readonly AggregateBudget[]): Set<string> => {
  const plain = budgets.flatMap(({ aggregate }) => aggregate.sumKeys.filter((_, i) => !mayHaveWeights(aggregate, i)));
  return new Set(budgets.flatMap(unknownSums).filter((key) => !plain.includes(key)));
};

/** Whether the search for bounds should also find in how many cells people are. */
const wantsPeopleNorms = ({ aggregate, sums }: AggregateBudget): boolean =>
  !isMeasured(aggregate, 0) && spreadsPeople(aggregate) && sums.some(({ source }) => source === 'unknown');

export const usableHistograms = (
  tasks: readonly StoredTask[],
  budgets: readonly AggregateBudget[],
  { draws, needsApproval }: Setting,
): Promise<Map<string, NormHistogram>> => {
  const noises = new Map<string, number>();
  for (const budget of budgets) {
    const keys = unknownSums(budget);
    const noise = unitNoise((BOUND_SEARCH.share * rhoOf([budget])) / keys.length, draws);
    for (const key of keys) noises.set(key, budget.aggregate.isJoined ? Math.SQRT2 * noise : noise);
  }
  const sums = new Map(budgets.flatMap(({ aggregate }) => aggregate.sums.map((sum, i) => [aggregate.sumKeys[i], sum])));
  const weighable = weighableSums(needsApproval ? [] : budgets);
  const accepts = (key: string, histogram: NormHistogram): boolean => {
    if (!noises.has(key)) return true;
    const sum = sums.get(key)!;
    return (
      (!histogram.weights || weighable.has(key)) &&
      histogram.deviation <= BOUND_SEARCH.staleNoise * noises.get(key)! + 1 &&
      histogram.edges.length === histogramEdges(sum.scale, sum.maxNorm).length &&
      !populationOf(histogram, sum).isFaint
    );
  };
  // Any histogram will do for a count that only suppresses.
  const ofPeople = budgets.filter(wantsPeopleNorms).map(({ aggregate }) => aggregate.sumKeys[0]!);
  return storedHistograms(tasks, new Set([...noises.keys(), ...ofPeople]), accepts);
};

/**
 * The plan that asks for the norms of the sums of unknown bound, and of those with the keys
 * `alsoOf`. Undefined if there is none. `weights` go by the key of a sum.
 */
export const normsPlan = (
  over: Over,
  budgets: readonly AggregateBudget[],
  alsoOf: ReadonlySet<string> = new Set(),
  weights: ReadonlyMap<string, CellWeights> = new Map(),
  needsApproval = false,
): ReportPlan | undefined => {
  const asked = new Set<string>();
  const shown = new Set(
    budgets.flatMap(({ aggregate }) => aggregate.sumKeys.filter((_, i) => isMeasured(aggregate, i))),
  );
  const drafts = budgets.flatMap((budget) => {
    const { relation, dimensions, sumKeys } = budget.aggregate;
    const isNeeded = (sum: SumBudget): boolean =>
      sum.source === 'unknown' || alsoOf.has(sumKeys[budget.sums.indexOf(sum)]!);
    const isWanted = (sum: SumBudget, i: number): boolean =>
      isNeeded(sum) || (i === 0 && wantsPeopleNorms(budget) && !shown.has(sumKeys[0]!));
    const missing = budget.sums.filter(
      (sum, i) => isWanted(sum, i) && !asked.has(sumKeys[i]!) && asked.add(sumKeys[i]!),
    );
    const edgesOf = ({ of, scale, maxNorm }: ReturnType<typeof sizedAs>): string[] =>
      histogramEdges(scale, needsApproval ? boundOnGrid(maxNorm, of, cellsIn(budget.aggregate)) : maxNorm);
    const histograms = missing.map((one) => ({
      of: weighted(sizedAs(one.sum).of, dimensions, weights.get(sumKeys[budget.sums.indexOf(one)]!)),
      edges: edgesOf(sizedAs(one.sum)),
      weight: isNeeded(one) ? BOUND_SEARCH.weights.main : BOUND_SEARCH.weights.side,
    }));
    return histograms.length > 0
      ? [{ relation, statement: { kind: 'lengths' as const, dimensions: [...dimensions], histograms } }]
      : [];
  });
  return drafts.length > 0 ? assemble(over, drafts) : undefined;
};
