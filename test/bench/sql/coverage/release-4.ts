/**
 * Release 4's rule, for comparison. A tenth of the budget buys the histograms, the bound scales a
 * few people down on purpose, and nothing is added back. Today's code gives the same answer and the
 * same intervals when that bound is given by hand.
 */
import { total, type NormHistogram } from '@scs/client/internal/sql/answer/clipping/histogram.ts';
import { ask, prepare } from '@scs/client/internal/sql/asking/ask.ts';
import type { Preparation } from '@scs/client/internal/sql/asking/preparation.ts';
import { BOUND_SEARCH } from '@scs/client/internal/sql/tuning.ts';
import { cellsIn, unitNoise, type Setting } from '@scs/client/internal/sql/asking/bounds/sum-bound.ts';
import { histogramsIn } from '@scs/client/internal/sql/asking/stored/reuse.ts';
import type { TaskRunner } from '@scs/client/internal/sql/asking/runner.ts';
import type { Report } from '@scs/client/internal/sql/planner/model.ts';
import type { Postgres } from '@scs/client/internal/sql/postgres.ts';

const HISTOGRAM_SHARE = 0.1;

const occupiedBins = (counts: readonly number[], deviation: number) => {
  const score = (from: number, width: number): number =>
    total(counts.slice(Math.max(0, from), Math.max(0, from + width))) / (deviation * Math.sqrt(width));
  const covered = counts.map(() => false);
  for (const width of [1, 2, 4, 8]) {
    const starts = [...counts.keys()].filter((from) => score(from, width) > 4.6);
    for (const from of starts.toSorted((a, b) => score(b, width) - score(a, width)))
      if (!covered.slice(from, from + width).includes(true)) covered.fill(true, from, from + width);
  }
  let first = covered.indexOf(true);
  let last = covered.lastIndexOf(true);
  if (first < 0) return undefined;
  while (last < counts.length - 1 && Math.max(score(last + 1, 1), score(last + 1, 2)) > 1.5) last++;
  while (first > 0 && Math.max(score(first - 1, 1), score(first - 2, 2)) > 1.5) first--;
  return { first, last };
};

const boundOf = ({ values, deviation, edges }: NormHistogram, noise: number, cells: number): number | undefined => {
  const counts = values.map(Number);
  const occupied = occupiedBins(counts, deviation);
  if (!occupied) return undefined;
  const { first, last } = occupied;
  const people = total(counts.slice(first, last + 1));
  const allowed = Math.min(2.5 * noise * Math.sqrt(cells), 0.1 * people);
  const thinsOut = last > first && counts[last]! < people / 4;
  let bin = thinsOut && Math.min(counts[last]!, deviation) > allowed ? last + 1 : last;
  for (let above = 0; bin <= last && bin > first && (above += Math.max(0, counts[bin]!)) <= allowed;) bin--;
  return edges[Math.min(bin, edges.length - 1)];
};

const NOTHING_STORED = { stored: () => Promise.resolve([]) };

/** Returns a function that asks the report once. No two of its sums may have the same label. */
export const askingAsRelease4 = async (report: Report, rho: number, setting: Setting, postgres: Postgres) => {
  const prepared = (budget: number, bounds = new Map<string, number>()): Promise<Preparation> =>
    prepare(report, { rho: budget, maxRho: budget, fresh: true, bounds }, setting, NOTHING_STORED);
  const left = (1 - HISTOGRAM_SHARE) * rho;
  const { bounds: request } = await prepared((HISTOGRAM_SHARE * rho) / BOUND_SEARCH.share);
  const { budgets } = await prepared(left / (1 - BOUND_SEARCH.share));
  return async (runner: TaskRunner) => {
    const histograms = histogramsIn(await runner.run(request!));
    const bounds = budgets.flatMap(({ aggregate, sums }) =>
      sums.flatMap(({ sum, rho: own, bound: guess, source }, i) => {
        const histogram = source === 'unknown' ? histograms.get(aggregate.sumKeys[i]!) : undefined;
        const found = histogram && boundOf(histogram, unitNoise(own, setting.draws), cellsIn(aggregate));
        return histogram ? [[sum.label, found ?? guess] as const] : [];
      }),
    );
    return ask(await prepared(left, new Map(bounds)), runner, postgres);
  };
};
