/** Finds answers and bounds in the submitter's earlier Tasks, so that asking again is free. */
import { noiseDraws } from '@scs/protocol/plan';
import { isJoin, readAnswers, type ReportPlan, type SumsStatement } from '@scs/protocol/sql';
import { Z95 } from '../../answer/gaussian.ts';
import type { AggregateSource } from '../../presentation/printable.ts';
import type { DerivableAnswer } from '../../answer/estimate/roll-up.ts';
import { boundText, type NormHistogram } from '../../answer/clipping/histogram.ts';
import { withoutWeights } from '../../cell-weights.ts';
import { hasCappedPeople } from '../../output/capped.ts';
import { statementKey, sumKey } from '../../planner/assemble/assemble.ts';
import { isMeasured } from '../../planner/assemble/sums-statements.ts';
import { BOUND_SEARCH } from '../../tuning.ts';
import { unitNoise } from '../bounds/sum-bound.ts';
import { inUnitOf, isShownDirectly, scaledSums, type AggregateBudget } from '../budget/split.ts';
import type { ReleasedTask, StoredTask } from '../runner.ts';

export interface ReleasedAnswer extends DerivableAnswer, AggregateSource {
  readonly release: ReleasedTask;
  readonly planned: SumsStatement;
  /** The bound of each sum. */
  readonly bounds: readonly number[];
}

export const answersOf = (release: ReleasedTask) =>
  readAnswers(release.plan, { ...release, vaults: noiseDraws(release) });

/** The answer to each statement of a result's plan. One that finds bounds has none. */
export const answersByIndex = (release: ReleasedTask): (ReleasedAnswer | undefined)[] => {
  const answers = answersOf(release);
  const isJoined = isJoin(release.plan);
  return release.plan.statements.map((planned, i) => {
    if (planned.kind !== 'sums') return undefined;
    const { sums, scaledDown, clipped } = answers[i]!;
    const bounds = planned.sums.map(({ length }) => Number(length));
    return {
      release,
      planned,
      isJoined,
      sums,
      weights: planned.sums.map(({ of }) => withoutWeights(of, planned.dimensions).weights),
      scaledDown: scaledDown[0],
      scaledDownUnderFound: scaledDown[1],
      clipped,
      hasCappedPeople: hasCappedPeople(release),
      bounds,
      histograms: release.histograms?.[i],
    };
  });
};

/** The answers of a result, by the keys of their aggregates. */
export const answersIn = (release: ReleasedTask): Map<string, ReleasedAnswer> =>
  new Map(
    answersByIndex(release).flatMap((answer) => (answer ? [[statementKey(release.plan, answer.planned), answer]] : [])),
  );

export const histogramKeys = (plan: ReportPlan): string[] =>
  plan.statements.flatMap((statement) =>
    statement.kind === 'lengths' ? statement.histograms.map(({ of }) => sumKey(plan, statement, of)) : [],
  );

/** The histograms of a result, in the order of its plan. */
export const histogramsByIndex = (release: ReleasedTask): NormHistogram[] => {
  const answers = answersOf(release);
  return release.plan.statements.flatMap((statement, i) =>
    statement.kind === 'lengths'
      ? statement.histograms.map(({ of, edges }, j) => {
          const { weights } = withoutWeights(of, statement.dimensions);
          return { ...answers[i]!.histograms[j]!, edges: edges.map(Number), ...(weights && { weights }) };
        })
      : [],
  );
};

/** Rounding to whole people adds this much noise, and makes a histogram short enough to carry. */
const ROUNDING = 0.3;

const inWholePeople = ({ values, deviation, ...rest }: NormHistogram): NormHistogram => ({
  values: values.map((people) => Math.round(people ?? 0) + 0),
  deviation: Math.hypot(deviation, ROUNDING),
  ...rest,
});

/** The histograms of a result, by the keys of their sums. */
export const histogramsIn = (release: ReleasedTask): Map<string, NormHistogram> => {
  const keys = histogramKeys(release.plan);
  return new Map(histogramsByIndex(release).map((histogram, i) => [keys[i]!, inWholePeople(histogram)]));
};

/** The first answer spent a part of the same budget on bounds, and weights are rounded. */
const SAME_BUDGET = 1 - BOUND_SEARCH.share - 0.01;

const isAccurateEnough = (
  stored: SumsStatement,
  deviations: readonly number[],
  wanted: AggregateBudget,
  draws: number,
  within?: number,
): boolean => {
  const { aggregate, sums } = wanted;
  const reportsScaling = scaledSums(wanted).every(
    (index) =>
      Number(stored.sums[index]!.length) >= sums[index]!.sum.maxNorm || stored.scaledDown[0]?.sums.includes(index),
  );
  const needsNoSum = aggregate.block.measures.length === 0;
  return (
    reportsScaling &&
    sums.every(({ sum, rho, bound, source }, i) => {
      if (!isMeasured(aggregate, i) && !needsNoSum) return true;
      const isFixed = (source === 'given' || source === 'statement') && isMeasured(aggregate, i);
      if (isFixed && stored.sums[i]!.length !== boundText(bound)) return false;
      if (within !== undefined && isShownDirectly(aggregate, i))
        return Z95 * deviations[i]! <= inUnitOf(aggregate.sums[i]!, within) * 1.001;
      return deviations[i]! / Number(stored.sums[i]!.length) <= unitNoise(rho * SAME_BUDGET, draws) * sum.sensitivity;
    })
  );
};

/**
 * For each budget, by its aggregate's key, the newest stored answer that is at least as accurate.
 */
export const storedAnswers = async (
  tasks: readonly StoredTask[],
  budgets: readonly AggregateBudget[],
  draws: number,
  within?: number,
): Promise<Map<string, ReleasedAnswer>> => {
  const found = new Map<string, ReleasedAnswer>();
  for (const { plan, epsilon, open } of tasks) {
    if (found.size === budgets.length) break;
    const fittingWith = (ofStored: number): string[] =>
      plan.statements.flatMap((statement, i) => {
        const key = statement.kind === 'sums' ? statementKey(plan, statement) : undefined;
        const wanted = budgets.find(({ aggregate }) => aggregate.key === key && !found.has(key));
        if (!wanted || statement.kind !== 'sums') return [];
        const deviations = readAnswers(plan, { epsilon, vaults: ofStored })[i]!.sums.map(({ deviation }) => deviation);
        return isAccurateEnough(statement, deviations, wanted, draws, within) ? [wanted.aggregate.key] : [];
      });
    const release = fittingWith(draws).length > 0 ? await open() : undefined;
    // Only its result tells whether a Task shared its noise as well as a new one would.
    const fitting = release ? fittingWith(Math.max(draws, noiseDraws(release))) : [];
    for (const [key, answer] of release ? answersIn(release) : []) if (fitting.includes(key)) found.set(key, answer);
  }
  return found;
};
