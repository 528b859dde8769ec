/** Refuses a question whose limit can't buy a useful answer, or the accuracy that it must have. */
import { ScsError } from '../../../errors.ts';
import { Z95 } from '../../answer/gaussian.ts';
import { total } from '../../answer/clipping/histogram.ts';
import { populationOf } from '../../answer/clipping/tail.ts';
import { sizedAs } from '../../planner/assemble/sums-statements.ts';
import { ALL_NOISE, BOUND_SEARCH, PACING, TARGET_ERROR } from '../../tuning.ts';
import { cellsIn, unitNoise } from '../bounds/sum-bound.ts';
import type { Preparation } from '../preparation.ts';
import type { EarlierResult } from '../stored/earlier-results.ts';
import { bestCaseFactor, errorAt, leastError, rhoForError, type Knowledge } from './expected-error.ts';
import { percent } from './missed-target.ts';
import { evenBudget, rhoOf, type AggregateBudget } from './split.ts';
import { isEarlierBlurred, type Pricing } from './target-error.ts';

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

const adviceFor = (limit: AggregateBudget, wanted: number, pricing: Pricing, preparation: Preparation): string => {
  const { aggregate } = limit;
  if (errorAt(aggregate, pricing.epochRho, preparation) === undefined)
    return 'The Vaults hold too few people for it. It needs a larger --budget or coarser cells.';
  const needed = rhoForError(aggregate, wanted, pricing.epochRho, preparation);
  // The aggregate keeps its part of the report's budget, and new bounds may be due.
  const budget =
    (preparation.budgetRequest.rho * needed) / rhoOf([limit]) / (1 - BOUND_SEARCH.share) / pricing.epochRho;
  return needed < pricing.epochRho && budget < 1
    ? `About --budget ${percent(budget)} would give ±${percent(wanted)}. It needs less with ${OTHER_WAYS}.`
    : `It needs a larger --budget, ${OTHER_WAYS}.`;
};

const withGuesses = (preparation: Preparation): Preparation => {
  const guessed = [...preparation.guesses].map(([key, histogram]) => [key, { histogram }] as const);
  return { ...preparation, earlier: new Map<string, EarlierResult>([...preparation.earlier, ...guessed]) };
};

/**
 * Whether a sum's histogram shows that even its largest cell would be mostly noise. The cells are
 * taken to follow Zipf's law. Undefined without a histogram.
 */
const isNoise = (
  { aggregate, sums }: AggregateBudget,
  index: number,
  { known, setting }: Knowledge,
): boolean | undefined => {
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

const isAllNoise = (limit: AggregateBudget, knowledge: Knowledge): boolean => {
  const { aggregate } = limit;
  const budget = evenBudget(aggregate, rhoOf([limit]), knowledge.known, knowledge.setting);
  const { measures } = aggregate.block;
  const verdicts = measures.map(({ sums }) => sums.flatMap((index) => isNoise(budget, index, knowledge) ?? []));
  return (
    budget.sums.some(({ source }) => source === 'found') &&
    verdicts.every((ofSums) => ofSums.length > 0 && ofSums.every(Boolean))
  );
};

const allNoiseRefusal = (preparation: Preparation, { epochRho }: Pricing): ScsError | undefined => {
  const { budgets, reused, budgetRequest } = preparation;
  if (reused.size > 0 || !budgets.every((limit) => isAllNoise(limit, preparation))) return undefined;
  const limit = percent(budgetRequest.rho / epochRho);
  const cells = budgets.some(({ aggregate }) => cellsIn(aggregate) > 1) ? ', ask for coarser cells,' : '';
  return new ScsError(
    'AccuracyUnreachable',
    `Too few people add to this, so it would probably be all noise with ${limit} of your budget. Loosen its conditions${cells} or give a larger --budget. With --budget ${limit} it is asked anyway.`,
  );
};

/** Undefined if the question may be asked, as far as is known yet. */
export const accuracyRefusal = (given: Preparation): ScsError | undefined => {
  const preparation = withGuesses(given);
  const { pricing, budgets, bounds, report, budgetRequest } = preparation;
  if (!pricing || budgets.length === 0) return undefined;
  if (!pricing.isRequired && !pricing.pacing) return allNoiseRefusal(preparation, pricing);
  const { pacing, epochRho } = pricing;
  const charge = (bounds ? 2 : 1) * pricing.leastCharge;
  if (pacing && charge > pacing.cap)
    return new ScsError(
      'AccuracyUnreachable',
      `The policy charges this at least ${percent(charge / epochRho)} of your budget, and one of ${pacing.questions} questions may take ${percent(pacing.cap / epochRho)}. Lower --questions, and ask several statements as one report.`,
    );
  for (const limit of budgets.filter(({ aggregate }) => pricing.priced.has(aggregate.key))) {
    const rho = rhoOf([limit]);
    const least = pricing.people ? leastError(limit.aggregate, rho, pricing.people.most, preparation.setting) : 0;
    const error = errorAt(limit.aggregate, rho, preparation) ?? least;
    const isKnown = errorAt(limit.aggregate, 1, preparation) !== undefined;
    const bestCase = isKnown && !pricing.isRequired ? bestCaseFactor(limit.aggregate, preparation) : 1;
    if (error <= bestCase * allowedError(limit, pricing, preparation)) continue;
    const index = report.statements.findIndex(({ aggregates }) =>
      aggregates.some(({ key }) => key === limit.aggregate.key),
    );
    const subject = report.statements.length > 1 ? `Statement ${index + 1}` : 'This';
    const atBest = isKnown ? '' : ' at best';
    const outcome = error < 1 ? `have an error of ±${percent(error)}${atBest}` : 'be mostly noise';
    const taker = pacing ? `one of ${pacing.questions} questions` : 'it';
    return new ScsError(
      'AccuracyUnreachable',
      `${subject} would ${outcome} with the ${percent(budgetRequest.rho / epochRho)} of your budget that ${taker} may take. ${adviceFor(limit, pricing.error, pricing, preparation)}`,
    );
  }
  return pricing.isRequired ? undefined : allNoiseRefusal(preparation, pricing);
};
