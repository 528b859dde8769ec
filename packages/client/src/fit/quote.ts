/** A fit's Task and price, and the reason why fitting would fail or be of no use. */
import type { Catalogue } from '@scs/protocol/catalogue';
import {
  advisingNote,
  asRho,
  explain,
  fitEpsilonFor,
  formatEpsilon,
  formatSym,
  mention,
  MORE_BUDGET,
  msg,
  parseEpsilon,
  rhoOfEpsilon,
  wordingOf,
  type MicroEpsilon,
  type Note,
} from '@scs/protocol/core';
import { onlyPredicts, type Plan } from '@scs/protocol/plan';
import { privacyLoss } from '@scs/protocol/privacy';
import type { TaskSpec } from '@scs/protocol/resources';
import { priceOf, resolveTerms, specProblem } from '@scs/protocol/rules';
import { costProblem, encodeSqlPlan, priceFactorOf } from '@scs/protocol/sql';
import { formatNumber } from '@scs/statistics/numbers';
import type { PlannedFit } from '@scs/planner';
import type { FitNoise } from '@scs/statistics/fit';
import type { FitOptions } from '../api/options.ts';
import { ScsError, UsageError } from '../errors.ts';
import { budgetRequestOf, termsOf } from '../sql/asking/budget-request.ts';
import { peopleOf, specTermsOf, type Cost, type QuoteContext, type Terms } from '../sql/asking/quote-context.ts';
import { expectedPeople } from './expectations.ts';
import { forecastOf, type FitForecast } from './forecast.ts';
import { statementWarnings } from '../sql/asking/statement-warnings.ts';
import { deprecationsIn, quoteAt, UNSIGNED, type Quote, type UnsignedSpec } from '../sql/quote/quote.ts';

export interface FitQuote extends Quote {
  readonly planned: Pick<PlannedFit, 'today'> & { readonly training: { readonly rounds: number } };
  readonly noise: Pick<FitNoise, 'vaults'>;
  readonly forecast: FitForecast;
  /** The Task that holds this fit already. */
  readonly storedIn?: string | undefined;
}

/** The quote of a fit within each Vault, which is a Task of the class train. */
export interface TrainingQuote extends FitQuote {
  readonly planned: PlannedFit;
  /** The signing adds the rest. */
  readonly spec: Omit<TaskSpec, 'submitter' | 'resultKey' | 'deadlineSeconds'>;
  /** The plan of all rounds together, as the masters will resolve it. */
  readonly plan: Plan;
  readonly noise: FitNoise;
}

type PeopleRange = NonNullable<ReturnType<typeof peopleOf>>;

export const fitTerms = (planned: Pick<PlannedFit, 'vaults'>, options: FitOptions): Terms =>
  termsOf(options, undefined, planned, onlyPredicts(options.kind) ? 'prediction' : 'fit');

/** Empty where no cluster shows the Vaults. */
export const vaultNamesOf = ({ availability }: QuoteContext): string[] =>
  availability?.able.map(({ vault }) => vault).toSorted() ?? [];

export const namesBudget = ({ budget, epsilon }: FitOptions): boolean => (budget ?? epsilon) !== undefined;

/** The fit's epsilon in millionths: the given one, or else the one with rho = epsilon^2 / 2. */
const epsilonOf = (options: FitOptions, quoteContext: QuoteContext): MicroEpsilon => {
  const { maxRho } = budgetRequestOf(options, quoteContext);
  return options.epsilon === undefined ? fitEpsilonFor(maxRho) : parseEpsilon(options.epsilon);
};

const unpricedSpec = (planned: PlannedFit, epsilon: MicroEpsilon, quoteContext: QuoteContext): UnsignedSpec => ({
  ...specTermsOf(quoteContext, formatEpsilon(epsilon)),
  class: 'train',
  sql: planned.source.text,
  sqlPlan: encodeSqlPlan(planned.plan),
  fit: planned.fit,
});

const resolvedPlan = (spec: TaskSpec, { policy }: QuoteContext, catalogue: Catalogue): Plan => {
  const problem = specProblem(spec, policy);
  if (problem) throw new ScsError('SpecInvalid', explain({ code: 'SpecInvalid', problem }));
  const resolution = resolveTerms(spec, catalogue, policy, 0);
  if (!resolution.ok) throw new ScsError(resolution.rejection.code, explain(resolution.rejection));
  return resolution.value.plan;
};

const costOfFit = (planned: PlannedFit, plan: Plan, { policy, vaults }: QuoteContext): Cost => {
  const spending = { microRho: plan.microRho, vaults: Math.max(1, vaults.length), overlapBound: plan.overlapBound };
  return {
    price: priceOf(policy, vaults, { ...plan, priceFactor: priceFactorOf(planned.plan) }),
    rho: asRho(plan.microRho),
    privacyLoss: privacyLoss(spending, policy.privacy.deltaExponent),
  };
};

const noiseOfFit = (epsilon: MicroEpsilon, { vaults, noiseShares, setting }: QuoteContext): FitNoise => ({
  vaults: Math.max(1, vaults.length),
  noiseShares,
  microRho: rhoOfEpsilon(epsilon),
  threshold: setting.threshold,
});

const ASSUMED_PEOPLE: PeopleRange = { fewest: 10_000, most: 1_000_000 };

/** A forecast is for both ends of the range. A tenth of the upper end replaces a lower end of 0. */
const forecastSizes = ({ fewest, most }: PeopleRange): number[] => [
  ...new Set([fewest || Math.round(most / 10), most]),
];

export const tooFewWarning = (needed: number, most: number): Note =>
  advisingNote('too-few-people', {
    fault: `At this budget the fit needs about ${formatNumber(needed)} people, and there are at most ${formatNumber(most)}.`,
    remedies: msg`Expect much noise. Fewer columns help, and so does a larger ${mention('budget')}, up to the limit of one Task.`,
    remedy: MORE_BUDGET,
  });

/** With less than this part of the people that it needs, a fit is mostly noise. */
const HOPELESS = 0.1;

/** Too few people give a warning. A hopeless fit is refused, unless the user names its budget. */
const checkPeople = (
  people: PeopleRange | undefined,
  { peopleNeeded }: FitForecast,
  options: FitOptions,
): { obstacle?: ScsError; warnings: Note[] } => {
  const hasTooFew = people !== undefined && people.most < peopleNeeded;
  if (!hasTooFew) return { warnings: [] };
  const warning = tooFewWarning(peopleNeeded, people.most);
  if (people.most < HOPELESS * peopleNeeded && !namesBudget(options))
    return { obstacle: new ScsError('TooFewPeople', wordingOf(warning)), warnings: [] };
  return { warnings: [warning] };
};

/** `known` is the number of people, where it is known. Pays nothing. Throws ScsError. */
export const fitQuoteOf = async (
  planned: PlannedFit,
  options: FitOptions,
  quoteContext: QuoteContext,
  catalogue: Catalogue,
  known = peopleOf(quoteContext),
): Promise<TrainingQuote> => {
  if (options.clip)
    throw new UsageError(msg`The limits of ${mention('clip')} cost budget, so explain the fit without it.`);
  const tooExpensive = costProblem(planned.plan);
  if (tooExpensive) throw new ScsError('SqlTooLarge', explain({ code: 'SpecInvalid', problem: tooExpensive }));

  const epsilon = epsilonOf(options, quoteContext);
  const unpriced = unpricedSpec(planned, epsilon, quoteContext);
  const plan = resolvedPlan({ ...UNSIGNED, ...unpriced }, quoteContext, catalogue);
  const cost = costOfFit(planned, plan, quoteContext);
  const noise = noiseOfFit(epsilon, quoteContext);

  const expected = expectedPeople(planned, options.expect);
  const people = expected === undefined ? known : { fewest: expected, most: expected };
  const forecast = await forecastOf(planned, noise, forecastSizes(people ?? ASSUMED_PEOPLE), options.expect);
  const peopleCheck = checkPeople(people, forecast, options);
  const notes = [...statementWarnings(planned, quoteContext), ...deprecationsIn(unpriced, quoteContext)];
  const quote = quoteAt(cost, quoteContext, [...notes, ...peopleCheck.warnings]);
  const spec = { ...unpriced, maxFee: formatSym(cost.price) };
  return { ...quote, obstacle: quote.obstacle ?? peopleCheck.obstacle, planned, spec, plan, noise, forecast };
};
