/**
 * Finds answers and bounds in the submitter's earlier Tasks, so that asking again is free.
 *
 * A `release` is a Task's opened result. In its plan, a `sums` statement answers an aggregate, and
 * a `lengths` statement has the histograms from which bounds are chosen. A planned sum's `length`
 * is its contribution bound.
 */
import { isDeepStrictEqual } from 'node:util';
import { rhoFor, type Note } from '@scs/protocol/core';
import type { BudgetPeriod } from '@scs/protocol/governance';
import { noiseDraws } from '@scs/protocol/plan';
import {
  isJoin,
  outputVectors,
  readAnswers,
  type OutputVector,
  type ReportPlan,
  type SumsStatement,
} from '@scs/protocol/sql';
import { total, Z95 } from '@scs/statistics/numbers';
import {
  boundText,
  centringAt,
  combinedAnswer,
  combinedEstimate,
  differBeyondNoise,
  releasedSum,
  rowCentringAt,
  type AggregateSource,
  type DerivableAnswer,
  type NormHistogram,
  type PrintableStatement,
  type StatementResult,
} from '@scs/statistics/answer';
import { isMeasured, statementKey, sumKey, type Report } from '@scs/planner';
import { withoutWeights } from '@scs/planner/formats';
import { BOUND_SEARCH } from '@scs/statistics/tuning';
import type { ImportCount } from '../../../result/facts.ts';
import { hasCappedPeople } from '../../output/capped.ts';
import { unitNoise } from '../bounds/sum-bound.ts';
import { inUnitOf, isShownDirectly, scaledSums, type AggregateBudget } from '../budget/split.ts';
import type { ReleasedTask, StoredTask } from '../runner.ts';

/** A question has this if it may add to earlier Tasks. */
export interface Adding {
  /** The asked Vaults, with their present import counts. */
  readonly vaults: readonly ImportCount[];
  /** The answer states its budget as a share of this rho. */
  readonly epochRho: number;
  readonly period: BudgetPeriod;
}

export interface ReleasedAnswer extends DerivableAnswer, AggregateSource {
  readonly release: ReleasedTask;
  readonly planned: SumsStatement;
  /** The bound of each sum. */
  readonly bounds: readonly number[];
  /** The earlier results whose numbers it holds too. */
  readonly combinedWith: readonly ReleasedTask[];
  /** The rho behind its numbers. */
  readonly rho: number;
  /** The same with the earlier answers that it has replaced, because their bounds were too low. */
  readonly paidRho: number;
}

/** A statement with the noised cells that feed it, and the rows that follow from them. */
export interface AnsweredStatement {
  readonly statement: PrintableStatement;
  /** One for each of its aggregates. */
  readonly answers: readonly ReleasedAnswer[];
  readonly result: StatementResult;
  /** Set if it was paid for just now, and its error is above the target. */
  readonly missedTarget?: Note | undefined;
  /** The same for the error of its median row, if that is far larger. */
  readonly smallCells?: Note | undefined;
  readonly adding?: Adding | undefined;
}

/** A statement with its released sums, before its rows are computed. */
export type StoredStatement = Pick<AnsweredStatement, 'statement' | 'answers'>;

/** A report, and the earlier Tasks that may help to answer it. The newest comes first. */
export interface History {
  readonly report: Report;
  readonly tasks: readonly StoredTask[];
}

/** A choice that depends on other questions' results must then be left to the scan. */
export const isLookedUp = ({ tasks }: History): boolean => tasks.some((task) => task.isLookedUp);

/** Memoizes `read` for each source, because every aggregate looks through all stored Tasks. */
export const readOnce = <Source extends object, Value>(read: (source: Source) => Value): typeof read => {
  const known = new WeakMap<Source, Value>();
  return (source) => {
    const value = known.get(source) ?? read(source);
    known.set(source, value);
    return value;
  };
};

/** For each statement of a plan, the key of the aggregate that it answers. */
export const aggregateKeys = readOnce((plan: ReportPlan) =>
  plan.statements.map((statement) => (statement.kind === 'sums' ? statementKey(plan, statement) : undefined)),
);

/** Splits a result's numbers by statement. With shared noise, there are fewer draws than Vaults. */
export const answersOf = (release: ReleasedTask): ReturnType<typeof readAnswers> =>
  readAnswers(release.plan, { ...release, vaults: noiseDraws(release) });

/** A sum's bound. A centred part has half of it in the plan, and a part of rows lacks the middle of each row. */
const boundAt = (planned: SumsStatement, index: number): number => {
  const lengthAt = (at: number): number => Number(planned.sums[at]!.length);
  const ofRows = rowCentringAt({ planned }, index);
  if (ofRows) return lengthAt(index) + Math.abs(ofRows.middle) * lengthAt(ofRows.whole);
  return lengthAt(index) * (centringAt({ planned }, index) ? 2 : 1);
};

/** The rho of each noised vector that `isWanted` picks, in the order of the plan. */
export const rhoOfVectors = (
  { plan, epsilon }: ReleasedTask,
  isWanted: (vector: OutputVector) => boolean,
): number[] => {
  const vectors = outputVectors(plan);
  const perWeight = rhoFor(epsilon) / total(vectors.map(({ weight }) => weight));
  return vectors.filter(isWanted).map(({ weight }) => weight * perWeight);
};

const measuredBy = ({ sums, scaledDown, losses = [] }: SumsStatement) => [
  sums.map(({ of, length }) => [of, length]),
  scaledDown.map((count) => count.sums),
  losses.map(({ sum }) => sum),
];

/** Whether two statements of one aggregate differ only in their noise. */
export const measuresSame = (a: SumsStatement, b: SumsStatement): boolean =>
  isDeepStrictEqual(measuredBy(a), measuredBy(b));

const ownAnswers = readOnce((release: ReleasedTask): readonly (ReleasedAnswer | undefined)[] => {
  const answers = answersOf(release);
  return release.plan.statements.map((planned, i) => {
    if (planned.kind !== 'sums') return undefined;
    const { sums, scaledDown, clipped, losses = [] } = answers[i]!;
    const lossOfSum = new Map(planned.losses?.map(({ sum }, index) => [sum, losses[index]]));
    const rho = total(rhoOfVectors(release, ({ statement }) => statement === i));
    return {
      release,
      planned,
      combinedWith: [],
      rho,
      paidRho: rho,
      isJoined: isJoin(release.plan),
      site: release.chosen,
      joinSize: isJoin(release.plan) ? { vaults: release.vaults, sides: release.plan.sides.length } : undefined,
      sums,
      weights: planned.sums.map(({ of }) => withoutWeights(of, planned.dimensions).weights),
      scaledDown: scaledDown[0],
      scaledDownUnderFound: scaledDown[1],
      clipped,
      centredLosses: sums.map((_, index) => lossOfSum.get(index)),
      hasCappedPeople: hasCappedPeople(release),
      bounds: sums.map((_, index) => boundAt(planned, index)),
      histograms: release.histograms?.[i],
    };
  });
});

const ownAnswerTo = (key: string | undefined, release: ReleasedTask): ReleasedAnswer | undefined =>
  ownAnswers(release)[aggregateKeys(release.plan).lastIndexOf(key)];

/** Whether the noised numbers show that the data has changed between two results. */
export const contradicts = (release: ReleasedTask, earlier: ReleasedTask): boolean =>
  ownAnswers(release).some((own, i) => {
    const other = own && ownAnswerTo(aggregateKeys(release.plan)[i], earlier);
    if (!other || !measuresSame(other.planned, own.planned)) return false;
    return differBeyondNoise(own.sums, other.sums, release.threshold);
  });

const withEarlierAnswers = (own: ReleasedAnswer, key: string | undefined): ReleasedAnswer => {
  const { earlier = [] } = own.release;
  const paid = earlier.flatMap((one) => ownAnswerTo(key, one) ?? []);
  const same = paid.filter(({ planned }) => measuresSame(planned, own.planned));
  return {
    ...combinedAnswer([own, ...same]),
    combinedWith: same.map(({ release }) => release),
    rho: own.rho + total(same.map(({ rho }) => rho)),
    paidRho: own.rho + total(paid.map(({ rho }) => rho)),
  };
};

/** The answer to each statement of a result's plan, with those that it adds to. One that finds bounds has none. */
export const answersByIndex = readOnce((release: ReleasedTask): readonly (ReleasedAnswer | undefined)[] => {
  if (!release.earlier?.length) return ownAnswers(release);
  return ownAnswers(release).map((own, i) => own && withEarlierAnswers(own, aggregateKeys(release.plan)[i]));
});

export const answerIn = (release: ReleasedTask, key: string): ReleasedAnswer | undefined =>
  answersByIndex(release)[aggregateKeys(release.plan).lastIndexOf(key)];

export const histogramKeys = (plan: ReportPlan): string[] =>
  plan.statements.flatMap((statement) =>
    statement.kind === 'lengths' ? statement.histograms.map(({ of }) => sumKey(plan, statement, of)) : [],
  );

const ownHistograms = (release: ReleasedTask): NormHistogram[] => {
  const answers = answersOf(release);
  return release.plan.statements.flatMap((statement, i) => {
    if (statement.kind !== 'lengths') return [];
    return statement.histograms.map(({ of, edges }, j): NormHistogram => {
      const { weights } = withoutWeights(of, statement.dimensions);
      const histogram = { ...answers[i]!.histograms[j]!, edges: edges.map(Number) };
      return weights ? { ...histogram, weights } : histogram;
    });
  });
};

/** The histograms of a result, in the order of its plan, and combined with those that it adds to. */
export const histogramsByIndex = (release: ReleasedTask): NormHistogram[] => {
  const { plan, earlier = [] } = release;
  if (earlier.length === 0) return ownHistograms(release);
  const keys = histogramKeys(plan);
  const others = earlier.flatMap(ownHistograms);
  const otherKeys = earlier.flatMap((one) => histogramKeys(one.plan));
  return ownHistograms(release).map((own, i) => {
    const same = others.filter(
      ({ edges, weights }, at) =>
        otherKeys[at] === keys[i] && isDeepStrictEqual([edges, weights], [own.edges, own.weights]),
    );
    return same.length > 0 ? { ...own, ...combinedEstimate([own, ...same]) } : own;
  });
};

/** Rounding to whole people adds this much noise, and makes a histogram short enough to carry. */
const ROUNDING = 0.3;

const inWholePeople = ({ values, deviation, ...rest }: NormHistogram): NormHistogram => ({
  // Adding 0 turns -0 into 0.
  values: values.map((people) => Math.round(people ?? 0) + 0),
  deviation: Math.hypot(deviation, ROUNDING),
  ...rest,
});

/** The histograms of a result, by the keys of their sums. */
export const histogramsIn = (release: ReleasedTask): Map<string, NormHistogram> => {
  const keys = histogramKeys(release.plan);
  return new Map(histogramsByIndex(release).map((histogram, i) => [keys[i]!, inWholePeople(histogram)]));
};

/**
 * A stored answer counts as equally accurate if it had this share of the budget. The rest went to
 * its search for bounds, and 0.01 allows for rounded weights.
 */
export const SAME_BUDGET = 1 - BOUND_SEARCH.share - 0.01;
/** Budgets are rounded, so a stored half width may exceed the wanted one by this factor. */
const WITHIN_TOLERANCE = 1.001;

/**
 * Whether the stored statement has every bound that the user or the statement fixes, and counted
 * the clipped people of each sum that may have clipped any.
 */
export const hasFittingBounds = (stored: SumsStatement, wanted: AggregateBudget): boolean =>
  wanted.sums.every(({ sum, bound, source }, i) => {
    const storedBound = boundAt(stored, i);
    const isFixed = (source === 'given' || source === 'statement') && isMeasured(wanted.aggregate, i);
    if (isFixed && storedBound !== Number(boundText(bound))) return false;
    const clipsNobody = !scaledSums(wanted).includes(i) || storedBound >= sum.maxNorm;
    const countsClippedPeople = stored.scaledDown[0]?.sums.includes(i) === true;
    return clipsNobody || countsClippedPeople;
  });

interface WantedAccuracy {
  readonly budget: AggregateBudget;
  /** A new answer would have the noise of this many Vaults. */
  readonly draws: number;
  /** The half width that counts and sums must have, if the user named one. */
  readonly within: number | undefined;
}

/** Whether the stored sum at `index`, whose noise has this deviation, is as good as a new one. */
const isSumAccurate = (stored: SumsStatement, index: number, deviation: number, wanted: WantedAccuracy): boolean => {
  const { budget, draws, within } = wanted;
  const { aggregate } = budget;
  const { sum, rho, centredNoise = 1 } = budget.sums[index]!;
  const onlySuppresses = !isMeasured(aggregate, index) && aggregate.block.measures.length > 0;
  if (onlySuppresses) return true;
  if (within !== undefined && isShownDirectly(aggregate, index))
    return Z95 * deviation <= inUnitOf(sum, within) * WITHIN_TOLERANCE;
  // A part that was stored without centring stays free at the budget that bought it.
  const gain = centringAt({ planned: stored }, index) ? centredNoise : 1;
  return deviation / boundAt(stored, index) <= gain * unitNoise(rho * SAME_BUDGET, draws) * sum.sensitivity;
};

type StoredSums = Pick<ReleasedAnswer, 'sums' | 'planned'> & Partial<Pick<ReleasedAnswer, 'rho' | 'paidRho'>>;

const isAccurate = (answer: StoredSums, wanted: WantedAccuracy): boolean => {
  const { rho = 1, paidRho = rho } = answer;
  // A budget is met also by the answers that this one has replaced. Otherwise each asking would pay again.
  const credit = wanted.within === undefined ? Math.sqrt(rho / paidRho) : 1;
  return answer.sums.every((_, i) =>
    isSumAccurate(answer.planned, i, credit * releasedSum(answer, i).deviation, wanted),
  );
};

/** The newest stored answer that is at least as accurate as one of this budget. */
export const storedAnswer = async (
  tasks: readonly StoredTask[],
  wanted: AggregateBudget,
  draws: number,
  within?: number,
): Promise<ReleasedAnswer | undefined> => {
  const { aggregate } = wanted;
  const accuracy = { budget: wanted, draws, within };
  for (const { plan, epsilon, addsTo, open } of tasks.filter(({ onlyLends }) => !onlyLends)) {
    const place = aggregateKeys(plan).lastIndexOf(aggregate.key);
    const stored = plan.statements[place];
    if (stored?.kind !== 'sums' || !hasFittingBounds(stored, wanted)) continue;
    const { sums } = readAnswers(plan, { epsilon, vaults: draws })[place]!;
    if (!addsTo && !isAccurate({ sums, planned: stored }, accuracy)) continue;
    const release = await open();
    const answer = release && answerIn(release, aggregate.key);
    // Only its result tells whether a Task shared its noise as well as a new one would.
    if (answer && isAccurate(answer, accuracy)) return answer;
  }
  return undefined;
};
