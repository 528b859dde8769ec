/**
 * Says by how much an answer misses its target error, and what would meet it. Refuses a question
 * whose limit can't buy a useful answer, or the accuracy that it must have.
 */
import { noteOf, withAdvice, type Advice, type Note } from '@scs/protocol/core';
import { populationOf, type StatementResult } from '@scs/statistics/answer';
import { roundUp, total, Z95 } from '@scs/statistics/numbers';
import { sizedAs, type PlannedStatement } from '@scs/planner';
import { ALL_NOISE, BOUND_SEARCH, PACING, TARGET_ERROR } from '@scs/statistics/tuning';
import { ScsError } from '../../../errors.ts';
import { cellsIn, unitNoise } from '../bounds/sum-bound.ts';
import type { Preparation } from '../preparation.ts';
import type { AnsweredStatement } from '../stored/reuse.ts';
import { finalBudgets } from '../tasks.ts';
import {
  bestCaseFactor,
  errorAt,
  leastError,
  rhoForError,
  storedErrors,
  worstError,
  type Knowledge,
} from './expected-error.ts';
import { evenBudget, scaledSums, sharesOf, type AggregateBudget, type Basis } from './split.ts';
import { isEarlierBlurred, type Pricing } from './target-error.ts';

const roundedUp = (number: number): number => {
  const unit = 10 ** (Math.floor(Math.log10(number)) - 1);
  return Number((roundUp(number / unit) * unit).toPrecision(2));
};

const percent = (share: number): string => `${roundedUp(100 * share)}%`;

interface Miss {
  readonly error: number;
  /**
   * The error without the allowance for hidden outliers, which a clearer histogram ends at once.
   */
  readonly lasting?: number;
}

/** `missOf` gives the error 0 where it is not known. `spentRho` is that of all paid Tasks. */
const worstMiss = (preparation: Preparation, spentRho: number, missOf: (budget: AggregateBudget) => Miss) => {
  const { pricing, report } = preparation;
  if (!pricing) return undefined;
  const settledFor = pricing.error * (pricing.pacing && !pricing.isRequired ? PACING.stillUseful : 1);
  const [worst] = finalBudgets(preparation)
    .filter(({ aggregate }) => pricing.priced.has(aggregate.key))
    .map((budget) => ({ budget, ...missOf(budget) }))
    .filter(({ error }) => Number.isFinite(error) && error > TARGET_ERROR.missed * settledFor)
    .toSorted((a, b) => b.error - a.error);
  if (!worst) return undefined;
  const { budget, error, lasting = error } = worst;
  // Noise falls with the root of the budget, and relative to the answer with its people.
  const factor = Math.max(lasting / pricing.error, TARGET_ERROR.missed);
  const { share } = sharesOf(report.statements).find(({ aggregate }) => aggregate.key === budget.aggregate.key)!;
  const forAnswer = scaledSums(budget).length > 0 ? 1 - BOUND_SEARCH.share : 1;
  // Searches for keys and cells take their share of a larger budget too.
  const wholeRho = Math.max(budget.rho / share / forAnswer, spentRho);
  const needed = roundedUp((factor ** 2 * wholeRho) / pricing.epochRho);
  const people = `${roundedUp(factor)} times the people`;
  const isInReach = needed <= Math.min(1, pricing.taskRho / pricing.epochRho);
  const ways = isInReach ? `--budget ${percent(needed)}, or ${people}` : `${people}, as no budget is enough`;
  const remedy: Advice['remedy'] = isInReach
    ? { setting: 'budget', share: percent(needed) }
    : `Ask about groups with at least ${people}.`;
  return {
    text: `about ${percent(error)}. The target of ${percent(pricing.error)} takes ${lasting < error ? 'at least' : 'about'} ${ways}`,
    fault: `The error is about ${percent(error)}, and the target is ${percent(pricing.error)}.`,
    remedy,
  };
};

/** The warning for a quote, where earlier Tasks show that the limit is too low. */
export const expectedMiss = (preparation: Preparation): string | undefined => {
  const miss = worstMiss(preparation, 0, ({ aggregate, rho }) => ({
    error: errorAt(aggregate, rho, preparation) ?? 0,
  }));
  return miss && `The error will be ${miss.text}.`;
};

/** The half width of a column's intervals over its typical cell. An open side does not count. */
const printedError = ({ rows }: StatementResult, column: number, mostSkew: number): number => {
  const cells = rows.flatMap((row) => {
    const { text, interval } = row[column]!;
    const value = Number(text ?? NaN);
    const { low = NaN, high = NaN } = interval?.unbiased ?? interval ?? {};
    const sides = [value - low, high - value].filter(Number.isFinite);
    return sides.length > 0
      ? [{ value, halfWidth: Math.min(total(sides) / sides.length, mostSkew * (Math.min(...sides) || Infinity)) }]
      : [];
  });
  return Math.hypot(...cells.map(({ halfWidth }) => halfWidth)) / Math.hypot(...cells.map(({ value }) => value));
};

/**
 * The note for a statement that was paid for. A computed column has the error of its sums, because
 * a difference near zero has no relative error. No figure describes a number that is marked as
 * biased.
 */
export const missedTarget = (
  preparation: Preparation,
  { aggregates, columns }: PlannedStatement,
  { answers, result }: AnsweredStatement,
  spentRho: number,
): Note | undefined => {
  if (result.rows.flat().some(({ mayBeBiased }) => mayBeBiased)) return undefined;
  const miss = worstMiss(preparation, spentRho, (budget) => {
    const index = aggregates.findIndex(({ key }) => key === budget.aggregate.key);
    const aggregate = aggregates[index];
    if (!aggregate || result.suppressed.length === result.cells) return { error: 0 };
    const shown = [...columns.keys()].filter(
      (i) => columns[i]!.direct && columns[i]!.measures[0]?.block === aggregate.block,
    );
    const worstPrinted = (mostSkew: number): number =>
      Math.max(0, ...shown.map((column) => printedError(result, column, mostSkew)).filter(Number.isFinite));
    const error = worstPrinted(Infinity);
    const direct = new Set(shown.flatMap((i) => columns[i]!.measures.map(({ measure }) => measure)));
    const others = aggregate.block.measures.filter((measure) => error === 0 || !direct.has(measure));
    const withOthers = { ...aggregate, block: { ...aggregate.block, measures: others } };
    const ofSums = others.length > 0 ? (worstError(withOthers, storedErrors(aggregate, answers[index]!)) ?? 0) : 0;
    if (ofSums >= error) return { error: ofSums };
    return { error, lasting: scaledSums(budget).length > 0 ? worstPrinted(TARGET_ERROR.mostSkew) : error };
  });
  return miss && withAdvice(noteOf('target-missed', `The error is ${miss.text}.`), miss.fault, miss.remedy);
};

const OTHER_WAYS = 'coarser cells or a longer period';

/** The error above which it is refused. While a histogram is to come, that is a forecast. */
const allowedError = (limit: AggregateBudget, pricing: Pricing, knowledge: Knowledge): number => {
  const { error, toSize, isRequired } = pricing;
  const toCome = [...limit.aggregate.sumKeys.entries()].filter(
    ([i, key]) => (limit.sums[i]!.source === 'unknown' || toSize.has(key)) && !knowledge.known.histograms.has(key),
  );
  if (toCome.some(([i]) => isEarlierBlurred(limit, i, knowledge))) return Infinity;
  if (isRequired) return error * (toCome.length > 0 ? TARGET_ERROR.refusalMargin : 1);
  return error * (toCome.length > 0 ? PACING.useless.byForecast : PACING.useless.byHistogram);
};

const adviceFor = (limit: AggregateBudget, pricing: Pricing, preparation: Preparation): string => {
  const { aggregate } = limit;
  if (errorAt(aggregate, pricing.epochRho, preparation) === undefined)
    return 'The Vaults hold too few people for it. It needs a larger --budget or coarser cells.';
  const needed = rhoForError(aggregate, pricing.error, pricing.epochRho, preparation);
  // The aggregate keeps its part of the report's budget, and new bounds may be due.
  const budget = (preparation.budgetRequest.rho * needed) / limit.rho / (1 - BOUND_SEARCH.share) / pricing.epochRho;
  return needed < pricing.epochRho && budget < 1
    ? `About --budget ${percent(budget)} would give ±${percent(pricing.error)}. It needs less with ${OTHER_WAYS}.`
    : `It needs a larger --budget, ${OTHER_WAYS}.`;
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
  // A histogram that only sizes a sum is too cheap to show that nobody is there. It can only
  // object.
  if (source === 'statement') return histogram.values.every((people) => people! < Z95 * histogram.deviation);
  const { smooth, oddsOfNobody = 0 } = populationOf(histogram, sizedAs(sum));
  const largestCell = total(smooth.map(({ amount }) => amount)) / smooth.length / (1 + Math.log(cellsIn(aggregate)));
  return oddsOfNobody > ALL_NOISE.odds || Z95 * unitNoise(rho, setting.draws) * sum.sensitivity * bound > largestCell;
};

const isAllNoise = ({ aggregate, rho }: AggregateBudget, knowledge: Knowledge): boolean => {
  const budget = evenBudget(aggregate, rho, knowledge);
  const { measures } = aggregate.block;
  const verdicts = measures.map(({ sums }) => sums.flatMap((index) => isNoise(budget, index, knowledge) ?? []));
  return (
    budget.sums.some(({ source }) => source === 'found') &&
    verdicts.every((ofSums) => ofSums.length > 0 && ofSums.every(Boolean))
  );
};

const allNoiseRefusal = (preparation: Preparation, { epochRho }: Pricing): string | undefined => {
  const { budgets, reused, budgetRequest } = preparation;
  if (reused.size > 0 || !budgets.every((limit) => isAllNoise(limit, preparation))) return undefined;
  const limit = percent(budgetRequest.rho / epochRho);
  const cells = budgets.some(({ aggregate }) => cellsIn(aggregate) > 1) ? ', ask for coarser cells,' : '';
  return `Too few people add to this, so it would probably be all noise with ${limit} of your budget. Loosen its conditions${cells} or give a larger --budget. With --budget ${limit} it is asked anyway.`;
};

const refusalText = (preparation: Preparation): string | undefined => {
  const { pricing, budgets, bounds, report, budgetRequest } = preparation;
  if (!pricing || budgets.length === 0) return undefined;
  if (!pricing.isRequired && !pricing.pacing) return allNoiseRefusal(preparation, pricing);
  const { pacing, epochRho } = pricing;
  const charge = (bounds ? 2 : 1) * pricing.leastCharge;
  if (pacing && charge > pacing.cap)
    return `The policy charges this at least ${percent(charge / epochRho)} of your budget, and one of ${pacing.questions} questions may take ${percent(pacing.cap / epochRho)}. Lower --questions, and ask several statements as one report.`;
  for (const limit of budgets.filter((one) => pricing.priced.has(one.aggregate.key))) {
    const { aggregate, rho } = limit;
    const least = pricing.people ? leastError(aggregate, rho, pricing.people.most, preparation.setting) : 0;
    const error = errorAt(aggregate, rho, preparation) ?? least;
    const isKnown = errorAt(aggregate, 1, preparation) !== undefined;
    const bestCase = isKnown && !pricing.isRequired ? bestCaseFactor(aggregate, preparation) : 1;
    if (error <= bestCase * allowedError(limit, pricing, preparation)) continue;
    const index = report.statements.findIndex(({ aggregates }) => aggregates.some(({ key }) => key === aggregate.key));
    const subject = report.statements.length > 1 ? `Statement ${index + 1}` : 'This';
    const atBest = isKnown ? '' : ' at best';
    const outcome = error < 1 ? `have an error of ±${percent(error)}${atBest}` : 'be mostly noise';
    const taker = pacing ? `one of ${pacing.questions} questions` : 'it';
    return `${subject} would ${outcome} with the ${percent(budgetRequest.rho / epochRho)} of your budget that ${taker} may take. ${adviceFor(limit, pricing, preparation)}`;
  }
  return pricing.isRequired ? undefined : allNoiseRefusal(preparation, pricing);
};

/** Undefined if the question may be asked, as far as is known yet. */
export const accuracyRefusal = (preparation: Preparation): ScsError | undefined => {
  const text = refusalText({ ...preparation, earlier: new Map([...preparation.earlier, ...preparation.guesses]) });
  return text === undefined ? undefined : new ScsError('AccuracyUnreachable', text);
};
