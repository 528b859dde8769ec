/**
 * Lets a repeated question borrow the histograms behind its last answer, so that it needs no first
 * Task. That answer is the lender. It may be of another period, and may itself have borrowed them.
 */
import { encodeSqlPlan, type ReportPlan } from '@scs/protocol/sql';
import { assemble, isOfPlainSums, overOf, statementPlan, sumsStatement, type PrivateAggregate } from '@scs/planner';
import {
  clippedCountGap,
  plainSum,
  populationOf,
  withHiddenPeople,
  type EstimatedSum,
  type NormHistogram,
} from '@scs/statistics/answer';
import { Z95 } from '@scs/statistics/numbers';
import { BORROWING, BOUND_CHOICE } from '@scs/statistics/tuning';
import { histogramTest, unknownSums } from '../bounds/search.ts';
import type { Setting } from '../bounds/sum-bound.ts';
import { estimatesIn } from '../budget/expected-error.ts';
import type { AggregateBudget } from '../budget/split.ts';
import { weightsFrom } from './earlier-breakdowns.ts';
import { openIfAtHand } from './earlier-results.ts';
import { areNearPeriods, shapeOf } from './periods.ts';
import { answersByIndex, readOnce, type History, type ReleasedAnswer } from './reuse.ts';

/** Both maps go by the key of a sum. */
export interface Borrowed {
  readonly histograms: Map<string, NormHistogram>;
  /** The bounds of the counts that only suppress, whose histograms no answer carries. */
  readonly peopleBounds: Map<string, number>;
}

const statementsIn = readOnce((plan: ReportPlan) =>
  plan.statements.map((statement) => {
    const text = statement.kind === 'sums' ? encodeSqlPlan(statementPlan(plan, statement)) : '';
    return { text, shape: shapeOf(text) };
  }),
);

/** The newest answer to the same question for a near period. */
const lenderOf = async ({ report, tasks }: History, aggregate: PrivateAggregate) => {
  const wanted = statementsIn(assemble(overOf(report), [sumsStatement(aggregate)]))[0]!;
  for (const task of tasks) {
    const place = statementsIn(task.plan).findIndex(
      ({ text, shape }) => shape === wanted.shape && areNearPeriods(text, wanted.text),
    );
    const release = place < 0 ? undefined : await openIfAtHand(task);
    if (release) return answersByIndex(release)[place];
  }
  return undefined;
};

/** Whether doubt about the clipping, and not the noise, makes the sum's intervals wide. */
const isWide = ({ noised, value, interval }: EstimatedSum): boolean => {
  const shown = [...noised.values.keys()].filter((cell) => noised.values[cell] !== null);
  const halfWidths = shown.map(interval).map(({ low, high }) => (high - low) / 2);
  const { timesNoise, share } = BORROWING.widest;
  const noise = Z95 * noised.deviation * Math.sqrt(shown.length);
  return Math.hypot(...halfWidths) > Math.max(timesNoise * noise, share * Math.hypot(...shown.map(value)));
};

/** Whether the lender's count of clipped people agrees with its histograms, and they left its intervals narrow. */
const hasServedWell = (aggregate: PrivateAggregate, answer: ReleasedAnswer): boolean => {
  const estimated = { aggregate, answer, sums: estimatesIn(aggregate, answer), hiddenPeople: 0 };
  const served = answer.sums.flatMap((_, i) => {
    const histogram = answer.histograms?.[i];
    if (!histogram) return [];
    const { sum, bound } = plainSum(aggregate, answer, i);
    return [{ estimate: withHiddenPeople(estimated, i), bound, population: populationOf(histogram, sum) }];
  });
  if (served.some(({ estimate }) => estimate.noEstimate || isWide(estimate))) return false;
  const count = answer.scaledDownUnderFound ?? answer.scaledDown;
  return !count || clippedCountGap(served, count) <= BORROWING.disagrees;
};

/** The histogram behind the lender's sum, unless it is too old or the sum has grown or shrunk too far from it. */
const lentHistogram = (
  aggregate: PrivateAggregate,
  lender: ReleasedAnswer,
  index: number,
): NormHistogram | undefined => {
  const histogram = lender.histograms?.[index];
  if (!histogram) return undefined;
  const lastSize = Math.hypot(...plainSum(aggregate, lender, index).released.values.map(Number));
  const { times, size } = histogram.borrowed ?? { times: 0, size: lastSize };
  const isAlike = Math.max(lastSize, size) <= BORROWING.growth * Math.min(lastSize, size);
  return isAlike && times < BORROWING.mostTimes ? { ...histogram, borrowed: { times: times + 1, size } } : undefined;
};

/** A bound that was raised only because its noise was harmless says nothing about the people. */
const peopleBoundOf = ({ sums, bounds }: ReleasedAnswer, { threshold }: Setting): number | undefined =>
  BOUND_CHOICE.suppressionMargin * sums[0]!.deviation > 1.05 * threshold ? bounds[0] : undefined;

/**
 * Borrows for each aggregate all the histograms that it lacks, or none. A variance or a percentile
 * depends too much on the heaviest people to borrow. `mayWeigh` is set if a new histogram may get
 * weights, which one without them must not prevent.
 */
export const borrowedFor = async (
  history: History,
  budgets: AggregateBudget[],
  own: ReadonlyMap<string, NormHistogram>,
  setting: Setting,
  mayWeigh: boolean,
): Promise<Borrowed> => {
  const borrowed: Borrowed = { histograms: new Map(), peopleBounds: new Map() };
  const isUsable = histogramTest(budgets, setting);
  for (const budget of budgets) {
    const { aggregate } = budget;
    const missing = unknownSums(budget).filter((key) => !own.has(key));
    if (missing.length === 0 || aggregate.isJoined || !aggregate.block.measures.every(isOfPlainSums)) continue;
    const lender = await lenderOf(history, aggregate);
    if (!lender) continue;
    const weights = await weightsFrom(history, mayWeigh ? [budget] : []);
    const lent = missing.flatMap((key) => {
      const histogram = lentHistogram(aggregate, lender, aggregate.sumKeys.indexOf(key));
      const fits = histogram && isUsable(key, histogram) && (histogram.weights || !weights.has(key));
      return fits ? [{ key, histogram }] : [];
    });
    if (lent.length < missing.length || !hasServedWell(aggregate, lender)) continue;
    for (const { key, histogram } of lent) borrowed.histograms.set(key, histogram);
    const peopleBound = peopleBoundOf(lender, setting);
    if (peopleBound) borrowed.peopleBounds.set(aggregate.sumKeys[0]!, peopleBound);
  }
  return borrowed;
};
