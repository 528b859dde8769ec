/**
 * Refuses a question whose limit can't buy a useful answer, or the accuracy that it must have. A
 * `limit` is the budget that one aggregate may take at most.
 *
 * Before a question, a cheap Task may buy a histogram of what each person adds to a sum. It finds
 * the sum's bound, and shows how large the cells are. So a question can be judged twice: by a
 * forecast before the histograms, and by the histograms afterwards.
 *
 * An error is expected in 95 of 100 cases, as a share of a typical cell. `pricing` has the target
 * error, and `isRequired` says that the user named it.
 */
import { ifSettable, mention, msg, type Message } from '@scs/protocol/core';
import { budgetName } from '@scs/protocol/governance';
import { populationOf } from '@scs/statistics/answer';
import { total, Z95 } from '@scs/statistics/numbers';
import { sizedAs, type PrivateAggregate, type Report } from '@scs/planner';
import { ALL_NOISE, TARGET_ERROR } from '@scs/statistics/tuning';
import { ScsError } from '../../../errors.ts';
import { possibleCellsIn, unitNoise } from '../bounds/sum-bound.ts';
import { bestCaseFactor, errorAt, knowsCells, leastError, type Knowledge } from './expected-error.ts';
import { priceAdvice } from './named-price.ts';
import { percent } from './rounding.ts';
import { evenBudget, type AggregateBudget, type Basis } from './split.ts';
import { areLarge, isEarlierBlurred, judgedFor, type Pricing } from './target-error.ts';

/** The parts of a preparation by which a question is judged. */
interface Judged extends Knowledge {
  readonly report: Report;
  readonly budgetRequest: { readonly rho: number };
  readonly limit: number;
  readonly reused: ReadonlyMap<string, unknown>;
  readonly pricing: Pricing | undefined;
  readonly budgets: readonly AggregateBudget[];
  readonly bounds: object | undefined;
}

/** A large budget, with which to test whether any error can be expected yet. */
const AMPLE_RHO = 1;

/**
 * Returns the error above which the aggregate is refused. While a histogram is missing, the error
 * is only a forecast from earlier results. If those are too noisy, nothing is refused yet.
 */
const allowedError = (limit: AggregateBudget, pricing: Pricing, knowledge: Knowledge): number => {
  const { error, toSize, isRequired } = pricing;
  const awaitingHistogram = [...limit.aggregate.sumKeys.entries()].filter(([i, key]) => {
    const needsBound = limit.sums[i]!.source === 'unknown';
    const needsSize = toSize.has(key);
    return (needsBound || needsSize) && !knowledge.known.histograms.has(key);
  });
  if (awaitingHistogram.some(([i]) => isEarlierBlurred(limit, i, knowledge))) return Infinity;
  if (!isRequired) return error * TARGET_ERROR.useless;
  return error * (awaitingHistogram.length > 0 ? TARGET_ERROR.refusalMargin : 1);
};

/**
 * Whether a sum's histogram shows that even its largest cell would be mostly noise. The cells are
 * taken to follow Zipf's law. Undefined without a histogram.
 */
const isNoise = ({ aggregate, sums }: AggregateBudget, index: number, basis: Basis): boolean | undefined => {
  const { known, setting } = basis;
  const histogram = known.histograms.get(aggregate.sumKeys[index]!);
  if (!histogram) return undefined;
  const { sum, rho, bound, source } = sums[index]!;
  // A sum that the statement bounds gets only a very noisy histogram. A bin that stands out shows
  // that people are there, but the lack of one proves little.
  if (source === 'statement') return histogram.values.every((people) => people! < Z95 * histogram.deviation);
  const { smooth, oddsOfNobody = 0 } = populationOf(histogram, sizedAs(sum));
  const meanAmount = total(smooth.map(({ amount }) => amount)) / smooth.length;
  // Under Zipf's law, the k-th cell is 1/k of the largest. n cells total about 1 + ln(n) times it.
  const largestCell = meanAmount / (1 + Math.log(possibleCellsIn(aggregate)));
  const halfWidth = Z95 * unitNoise(rho, setting.draws) * sum.sensitivity * bound;
  return oddsOfNobody > ALL_NOISE.odds || halfWidth > largestCell;
};

/**
 * Whether each measure has a sum with a histogram, and all such sums are noise. At least one bound
 * must come from a histogram, because the other histograms are too noisy to justify a refusal.
 */
const isAllNoise = ({ aggregate, rho }: AggregateBudget, knowledge: Knowledge): boolean => {
  const budget = evenBudget(aggregate, rho, knowledge);
  const { measures } = aggregate.block;
  const verdicts = measures.map(({ sums }) => sums.flatMap((index) => isNoise(budget, index, knowledge) ?? []));
  return (
    budget.sums.some(({ source }) => source === 'found') &&
    verdicts.every((ofSums) => ofSums.length > 0 && ofSums.every(Boolean))
  );
};

const allNoiseRefusal = (preparation: Judged, { epochRho, period }: Pricing): Message | undefined => {
  const { budgets, budgetRequest } = preparation;
  // Under a lowered limit, the histogram can miss people whom the usual limit would show.
  if (preparation.limit < budgetRequest.rho) return undefined;
  if (!budgets.every((limit) => isAllNoise(limit, preparation))) return undefined;
  const share = percent(preparation.limit / epochRho);
  const cells = budgets.some(({ aggregate }) => possibleCellsIn(aggregate) > 1) ? ', ask for coarser cells,' : '';
  return msg`Too few people add to this, so it would probably be all noise with ${share} of ${budgetName(period)}. Loosen its conditions${cells} or give a larger ${mention('budget')}.${ifSettable(msg` With ${mention('budget', share)} it is asked anyway.`)}`;
};

/** Refuses if the policy's least charge alone is more than `--questions` gives a question. */
const leastChargeRefusal = ({ bounds, limit }: Judged, pricing: Pricing): Message | undefined => {
  const { questions, leastCharge, epochRho, period } = pricing;
  const charge = (bounds ? 2 : 1) * leastCharge;
  if (questions === undefined || charge <= limit) return undefined;
  return msg`The policy charges this at least ${percent(charge / epochRho)} of ${budgetName(period)}, and one of ${questions} questions may take ${percent(limit / epochRho)}. Lower ${mention('questions')}, and ask several statements as one report.`;
};

const statementName = ({ statements }: Report, aggregate: PrivateAggregate): string => {
  const index = statements.findIndex(({ aggregates }) => aggregates.some(({ key }) => key === aggregate.key));
  return statements.length > 1 ? `Statement ${index + 1}` : 'This';
};

/** Whether an earlier answer alone foretells an error that is allowed, whatever the new histograms say. */
const isVouchedFor = ({ aggregate, rho }: AggregateBudget, { error }: Pricing, knowledge: Knowledge): boolean => {
  if (!knowsCells(aggregate, knowledge)) return false;
  const withoutHistograms = { ...knowledge, known: { ...knowledge.known, histograms: new Map() } };
  return (errorAt(aggregate, rho, withoutHistograms) ?? Infinity) <= error * TARGET_ERROR.useless;
};

/** Refuses if the aggregate's error would be too large even with all of its limit. */
const largeErrorRefusal = (limit: AggregateBudget, pricing: Pricing, preparation: Judged): Message | undefined => {
  const { aggregate, rho } = limit;
  const errorBySizeBands = pricing.people ? leastError(aggregate, rho, pricing.people.most, preparation.setting) : 0;
  const error = errorAt(aggregate, rho, preparation) ?? errorBySizeBands;
  const isSizeKnown = errorAt(aggregate, AMPLE_RHO, preparation) !== undefined;
  // The guess of the cells' size is cautious. Unless the user named the error, the question is
  // refused only if the largest plausible cells would miss it too.
  const bestCase = isSizeKnown && !pricing.isRequired ? bestCaseFactor(aggregate, preparation) : 1;
  if (error <= bestCase * allowedError(limit, pricing, preparation)) return undefined;
  // A histogram can be unlucky too. But a named error is a promise, which the histogram must support.
  if (!pricing.isRequired && isVouchedFor(limit, pricing, preparation)) return undefined;

  const subject = statementName(preparation.report, aggregate);
  const atBest = isSizeKnown ? '' : ' at best';
  const outcome = error < 1 ? `have an error of ±${percent(error)}${atBest}` : 'be mostly noise';
  const share = percent(preparation.limit / pricing.epochRho);
  const taker = pricing.questions === undefined ? 'it' : `one of ${pricing.questions} questions`;
  const advice = priceAdvice(limit, error, pricing, preparation);
  return msg`${subject} would ${outcome} with the ${share} of ${budgetName(pricing.period)} that ${taker} may take. ${advice}`;
};

const refusalText = (preparation: Judged): Message | undefined => {
  const { pricing, budgets, reused, report } = preparation;
  if (!pricing || budgets.length === 0) return undefined;
  const tooExpensive = pricing.mayStop ? leastChargeRefusal(preparation, pricing) : undefined;
  if (tooExpensive) return tooExpensive;
  const refusals = budgets.map((limit) => {
    const { key } = limit.aggregate;
    // Among few people, a Task that only saves budget is too noisy to refuse by.
    const isJudged = pricing.mayStop && pricing.priced.has(key) && (areLarge(pricing) || !pricing.sizedToSave.has(key));
    return isJudged ? largeErrorRefusal(limit, pricing, judgedFor(pricing, preparation)) : undefined;
  });
  if (pricing.isRequired) return refusals.find(Boolean);
  // One narrow statement must not cost a report its other answers, nor one small Vault the other Vaults' rows.
  if (reused.size > 0 || report.only) return undefined;
  return refusals.every(Boolean) ? refusals[0] : allNoiseRefusal(preparation, pricing);
};

/** Undefined if the question may be asked, as far as is known yet. */
export const accuracyRefusal = (preparation: Judged & { readonly parts?: readonly Judged[] }): ScsError | undefined => {
  if (preparation.parts) return preparation.parts.map(accuracyRefusal).find(Boolean);
  const text = refusalText(preparation);
  return text === undefined ? undefined : new ScsError('AccuracyUnreachable', text);
};
