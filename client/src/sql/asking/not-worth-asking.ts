/** Refuses a question whose limit can't buy the accuracy that it must have (ADR 0097). */
import { ScsError } from '../../errors.ts';
import { hopeFor, leastError, type Knowledge } from './accuracy.ts';
import { errorAt, isPrecedentBlurred, rhoForError, type Aiming } from './aim.ts';
import { BOUNDS_SHARE, rhoOf, type AggregateBudget } from './budget.ts';
import type { Precedent } from './precedents.ts';
import type { Preparation } from './preparation.ts';

/** A precedent is of other days, so it must be this far off to refuse an error that is named. */
const PRECEDENT_MARGIN = 1.15;
/**
 * Under a ration, a question is refused above so many times the error aimed at. A paid histogram
 * gets more room than a forecast, so that it seldom refuses what the forecast let through.
 */
const USELESS = { byForecast: 2.5, byHistogram: 2.75 };
const OTHER_WAYS = 'coarser cells or a longer period';

const roundedUp = (number: number): number => {
  const unit = 10 ** (Math.floor(Math.log10(number)) - 1);
  return Number((Math.ceil(number / unit) * unit).toPrecision(2));
};
const percent = (share: number): string => `${roundedUp(100 * share)}%`;

const errorWithin = (limit: AggregateBudget, { people }: Aiming, knowledge: Knowledge): number => {
  const rho = rhoOf([limit]);
  const atBest = people ? leastError(limit.aggregate, rho, people.most, knowledge.setting) : 0;
  return errorAt(limit.aggregate, rho, knowledge) ?? atBest;
};

/** The error above which it is refused. While a histogram is to come, that is a forecast. */
const allowedError = (limit: AggregateBudget, aiming: Aiming, knowledge: Knowledge): number => {
  const { error, toSize, isRequired } = aiming;
  const toCome = [...limit.aggregate.sumKeys.entries()].filter(
    ([i, key]) => (limit.sums[i]!.source === 'unknown' || toSize.has(key)) && !knowledge.known.histograms.has(key),
  );
  if (toCome.some(([i]) => isPrecedentBlurred(limit, i, knowledge))) return Infinity;
  if (isRequired) return error * (toCome.length > 0 ? PRECEDENT_MARGIN : 1);
  return error * (toCome.length > 0 ? USELESS.byForecast : USELESS.byHistogram);
};

const adviceFor = (limit: AggregateBudget, wanted: number, aiming: Aiming, preparation: Preparation): string => {
  const { aggregate } = limit;
  if (errorAt(aggregate, aiming.epochRho, preparation) === undefined)
    return 'The Vaults hold too few people for it. It needs a larger --budget or coarser cells.';
  const needed = rhoForError(aggregate, wanted, aiming.epochRho, preparation);
  // The aggregate keeps its part of the report's budget, and new bounds may be due.
  const budget = (preparation.budgetRequest.rho * needed) / rhoOf([limit]) / (1 - BOUNDS_SHARE) / aiming.epochRho;
  return needed < aiming.epochRho && budget < 1
    ? `About --budget ${percent(budget)} would give ±${percent(wanted)}. It needs less with ${OTHER_WAYS}.`
    : `It needs a larger --budget, ${OTHER_WAYS}.`;
};

const leastChargeRefusal = ({ ration, leastCharge, epochRho }: Aiming, tasks: number): ScsError | undefined =>
  ration && tasks * leastCharge > ration.cap
    ? new ScsError(
        'AccuracyUnreachable',
        `The policy charges this at least ${percent((tasks * leastCharge) / epochRho)} of your budget, and one of ${ration.questions} questions may take ${percent(ration.cap / epochRho)}. Lower --questions, and ask several statements as one report.`,
      )
    : undefined;

const withGuesses = (preparation: Preparation): Preparation => {
  const guessed = [...preparation.guesses].map(([key, histogram]) => [key, { histogram }] as const);
  return { ...preparation, precedents: new Map<string, Precedent>([...preparation.precedents, ...guessed]) };
};

/** Undefined if the question may be asked, as far as is known yet. */
export const notWorthAsking = (given: Preparation): ScsError | undefined => {
  const preparation = withGuesses(given);
  const { aiming, budgets, bounds, report, budgetRequest } = preparation;
  if (!aiming || budgets.length === 0 || (!aiming.isRequired && !aiming.ration)) return undefined;
  const tooDear = leastChargeRefusal(aiming, bounds ? 2 : 1);
  if (tooDear) return tooDear;
  for (const limit of budgets.filter(({ aggregate }) => aiming.priced.has(aggregate.key))) {
    const error = errorWithin(limit, aiming, preparation);
    const isKnown = errorAt(limit.aggregate, 1, preparation) !== undefined;
    const hope = isKnown && !aiming.isRequired ? hopeFor(limit.aggregate, preparation) : 1;
    if (error <= hope * allowedError(limit, aiming, preparation)) continue;
    const index = report.statements.findIndex(({ aggregates }) =>
      aggregates.some(({ key }) => key === limit.aggregate.key),
    );
    const subject = report.statements.length > 1 ? `Statement ${index + 1}` : 'This';
    const atBest = isKnown ? '' : ' at best';
    const outcome = error < 1 ? `have an error of ±${percent(error)}${atBest}` : 'be mostly noise';
    const taker = aiming.ration ? `one of ${aiming.ration.questions} questions` : 'it';
    return new ScsError(
      'AccuracyUnreachable',
      `${subject} would ${outcome} with the ${percent(budgetRequest.rho / aiming.epochRho)} of your budget that ${taker} may take. ${adviceFor(limit, aiming.error, aiming, preparation)}`,
    );
  }
  return undefined;
};
