/**
 * Prices all steps of a study, and finds all that would stop one of them. It pays nothing.
 *
 * A step's share is its part of the submitter's budget, in percent. A `Run` is a Task that exists
 * already, and a `RunNote` is the annotation that ties a Task to its step. `site` names one Vault
 * for a step that asks each Vault alone, and is undefined otherwise.
 */
import { PLANNER_VERSION } from '@scs/planner';
import { asMicroRho, asRho, epsilonFor, formatEpsilon, noteOf, type Note } from '@scs/protocol/core';
import { budgetName } from '@scs/protocol/governance';
import type { SqlSource } from '@scs/planner';
import type { AskOptions, FitOptions } from '../api/options.ts';
import { statedPeople } from '../cohort/expected.ts';
import { ScsError } from '../errors.ts';
import { vaultNamesOf, type FitQuote } from '../fit/quote.ts';
import type { BudgetRequest } from '../sql/asking/preparation.ts';
import { leftOutWarnings, ownersLimitRemark, peopleOf, type QuoteContext } from '../sql/asking/quote-context.ts';
import type { ReportQuote } from '../sql/asking/quote.ts';
import { plannedRequests } from '../sql/asking/tasks.ts';
import { inMicroRho, inPercent, unitsOf, type BudgetUnits } from './budget.ts';
import { cohortPeople, ownExpectations, statesExpectations, subgroupNeed } from './expectations.ts';
import { messageIn, notesIn } from '../sql/output/tools.ts';
import { errorAt, failingAt, percentOf, percentText, type StudyFile } from './file.ts';
import { lostSitesObstacle, type LostSites } from './lost-sites.ts';
import { sitesAsked, type PlannedStep, type PlannedStudy } from './plan.ts';
import { fitPrecision, sqlPrecision } from './precision.ts';
import {
  answeringRun,
  cohortKeyOf,
  digestOf,
  digestsOf,
  NOTE_FORMAT,
  shareOf,
  type Run,
  type RunNote,
} from './runs.ts';
import { microRhoOf, type Charge } from '../sql/asking/sites/charge.ts';
import { sharesOf, weightsByNeed, type Claim } from './shares.ts';

/** A `Session` and a trial both have these. */
export interface Quoter {
  quote(source: SqlSource, options: AskOptions): Promise<ReportQuote>;
  quoteFit(source: SqlSource, options: FitOptions): Promise<FitQuote>;
}

/** An answer that is still to be paid for. */
export interface Order extends Charge {
  readonly note: RunNote;
  readonly options: AskOptions & Pick<BudgetRequest, 'sumWeights' | 'ownPeriodOnly'>;
  readonly context: QuoteContext;
  /** In base units of SYM. */
  readonly price: bigint;
  /** The most Tasks that a Vault counts for it. Each round of a fit is one. */
  readonly tasks: number;
  readonly precision: readonly string[];
  /** The data that its forecast assumes. */
  readonly assumes?: string | undefined;
  readonly warnings: readonly Note[];
  readonly obstacle: ScsError | undefined;
}

export interface StepQuote {
  readonly step: PlannedStep;
  readonly percent: number;
  readonly state: 'new' | 'changed' | 'interrupted' | 'running' | 'done';
  readonly orders: readonly Order[];
}

/** A planned study, its Vaults, and the Tasks that it has run so far. */
export interface Standing {
  readonly study: PlannedStudy;
  readonly context: QuoteContext;
  /** The oldest comes first. */
  readonly runs: readonly Run[];
  /** Set where a cluster shows the Vaults. */
  readonly lost?: LostSites;
  /** A rehearsal has counted the people of each step, by the step's name. */
  readonly sizes?: ReadonlyMap<string, number>;
}

export interface StudyQuote extends Standing {
  readonly steps: readonly StepQuote[];
  readonly obstacles: readonly ScsError[];
  /** These concern the whole study. */
  readonly warnings: readonly Note[];
}

export const ordersOf = ({ steps }: Pick<StudyQuote, 'steps'>): Order[] => steps.flatMap(({ orders }) => orders);
export const priceOf = (quote: StudyQuote): bigint => ordersOf(quote).reduce((sum, { price }) => sum + price, 0n);

/** Identifies the Tasks that work towards one answer. Another text or share is another attempt. */
const attemptOf = (study: PlannedStudy, step: PlannedStep, site: string | undefined, percent: number): string =>
  digestOf(digestsOf(step).text, site ?? study.sites, cohortKeyOf(study), percent);

/** The bounds and keys that an interrupted step has found count towards its share. */
const paidTowards = (attempt: string, runs: readonly Run[]): number =>
  microRhoOf(runs.filter((run) => run.attempt === attempt && run.state !== 'failed' && !run.isWrong && !run.answers));

const weightsOf = ({ file, steps }: PlannedStudy): number[] => {
  if (!statesExpectations(file.spec)) return steps.map(({ weight }) => weight);
  return weightsByNeed(
    steps.map(({ weight, need, spec }) => {
      const isProposed = need !== undefined && spec.budget === undefined;
      return { weight, need: isProposed ? need * subgroupNeed(file.spec, spec) : undefined };
    }),
  );
};

/** A step's claim on the study's budget. An answered step keeps its share, and needs no more. */
const claimOf = ({ study, context, runs }: Standing, step: PlannedStep, weight: number): Claim => {
  const { spec, name } = step;
  const answers = sitesAsked(study, step).map((site) => answeringRun(study, step, site, runs));
  if (answers.every((run) => run !== undefined)) return { weight, settled: shareOf(answers[0]!), paid: Infinity };
  const earlier = new Map(runs.findLast(({ microRho }) => microRho > 0)?.shares);
  const settled = spec.budget === undefined ? earlier.get(name) : percentOf(spec.budget);
  const paid = paidTowards(attemptOf(study, step, undefined, settled ?? 0), runs);
  return { weight, settled, paid: inPercent(paid, unitsOf(context)) };
};

/** All steps on the cohort ask the same Vaults, even if another one has joined since the first. */
export const vaultsFor = ({ study, context }: Standing, step: PlannedStep, site: string | undefined): AskOptions => {
  const { sites, file } = study;
  if (site !== undefined) return { vaults: site };
  if (!step.isOnCohort || sites.length === 0) return { vaults: file.spec.vaults };
  const hasNewcomer = vaultNamesOf(context).some((vault) => !sites.includes(vault));
  return { vaults: hasNewcomer ? sites.join() : file.spec.vaults, quorum: sites.length };
};

type Forecast = Pick<ReportQuote, 'cost' | 'quoteContext' | 'obstacle' | 'warnings'> &
  Pick<Order, 'tasks' | 'precision' | 'assumes'>;

/** The people that a step's forecast is for. `assumes` is set if their number is a guess. */
const sizeOf = (
  { study, sizes }: Standing,
  { name, spec, where }: PlannedStep,
): { people?: number; assumes?: string } => {
  const ofCohort = cohortPeople(study.file.spec);
  const stated = statedPeople(ownExpectations(spec)) ?? (where === undefined ? ofCohort : undefined);
  const people = stated ?? sizes?.get(name);
  if (people) return { people };
  return ofCohort ? { people: ofCohort, assumes: 'its subgroup has all people of the cohort' } : {};
};

type FitStep = Extract<PlannedStep, { kind: 'fit' }>;

const forecastFit = async (
  standing: Standing,
  step: FitStep,
  options: AskOptions,
  quoter: Quoter,
): Promise<Forecast> => {
  const { people, assumes } = sizeOf(standing, step);
  // If the cohort has a column `people`, that name in `expect` would mean the column.
  const isNameTaken = standing.study.rows.columns.some(({ name }) => name === 'people');
  const expect: NonNullable<FitOptions['expect']> =
    people === undefined || isNameTaken ? { ...step.options.expect } : { people, ...step.options.expect };
  const quote = await quoter.quoteFit(step.source, { ...step.options, ...options, expect });
  return {
    ...quote,
    tasks: quote.planned.training.rounds,
    precision: fitPrecision(quote),
    assumes: [assumes, messageIn('study', quote.forecast.assumes)].filter(Boolean).join('; '),
  };
};

const forecastStep = async (
  standing: Standing,
  step: PlannedStep,
  options: AskOptions,
  quoter: Quoter,
): Promise<Forecast> => {
  if (step.kind === 'fit') return forecastFit(standing, step, options, quoter);
  const { study, context } = standing;
  const size = sizeOf(standing, step);
  const quote = await quoter.quote(step.source, options);
  const { cost, quoteContext } = quote;
  const tasks = plannedRequests(quote.preparation).length;
  if (step.kind === 'sql') {
    const warnings = quote.warnings.filter(({ code }) => code !== 'budget-pace');
    return { ...quote, tasks, precision: sqlPrecision(quote), warnings };
  }
  const allPeople = size.people ?? peopleOf(context)?.fewest;
  const people = allPeople ? allPeople / sitesAsked(study, step).length : undefined;
  return {
    ...quote,
    tasks,
    precision: [step.analysis.precision({ rho: cost.rho, draws: quoteContext.setting.draws, people })],
    assumes: size.assumes,
    // The other warnings are about the sums of a statement that the analyst did not write.
    warnings: [
      ...study.rows.warnings,
      ...step.warnings,
      ...(step.analysis.warnings ?? []),
      ...leftOutWarnings(quoteContext),
    ],
  };
};

const orderFor = async (standing: Standing, step: PlannedStep, note: RunNote, quoter: Quoter): Promise<Order> => {
  const { study, context, runs } = standing;
  const microRho = inMicroRho(shareOf(note), unitsOf(context)) - paidTowards(note.attempt, runs);
  if (microRho < 1)
    throw new ScsError(
      'BudgetTooSmall',
      "No budget is left for this step. Raise the study's budget, or lower the other shares.",
    );
  const options = {
    usage: study.file.spec.usage,
    epsilon: formatEpsilon(epsilonFor(asRho(microRho))),
    ownPeriodOnly: true,
    ...vaultsFor(standing, step, note.site),
    ...(step.kind === 'comparison' && { sumWeights: step.analysis.sumWeights }),
  };
  const forecast = await forecastStep(standing, step, options, quoter);
  const { cost, quoteContext, obstacle, tasks, precision, assumes, warnings } = forecast;
  return {
    note,
    site: note.site,
    options,
    context: quoteContext,
    microRho: asMicroRho(cost.rho),
    price: cost.price,
    tasks,
    precision,
    assumes,
    // These two are dropped, because approvals and remaining budget are checked for the whole
    // study.
    warnings: notesIn(
      'study',
      warnings.filter(({ code }) => code !== 'approval-lacking'),
    ),
    obstacle: obstacle?.code === 'BudgetExhausted' ? undefined : obstacle,
  };
};

const stateOf = ({ study, runs }: Standing, step: PlannedStep, orders: readonly Order[]): StepQuote['state'] => {
  if (sitesAsked(study, step).some((site) => answeringRun(study, step, site, runs)?.state === 'running'))
    return 'running';
  if (orders.length === 0) return 'done';
  const last = runs.findLast((run) => run.step === step.name);
  if (!last || last.isWrong) return 'new';
  return last.attempt === attemptOf(study, step, last.site, shareOf(orders[0]!.note)) ? 'interrupted' : 'changed';
};

/** Says why the orders don't fit into the study's total, if they don't. */
export const totalObstacle = (
  file: StudyFile,
  runs: readonly Run[],
  orders: readonly Order[],
  units: BudgetUnits,
): ScsError | undefined => {
  const all = microRhoOf([...runs, ...orders]);
  if (orders.length === 0 || all <= inMicroRho(percentOf(file.spec.budget), units)) return undefined;
  const spent = inPercent(microRhoOf(runs), units);
  const needed = inPercent(all, units);
  const steps = [...new Set(orders.map(({ note }) => note.step))].join(', ');
  const message = `The study has spent ${percentText(spent)}, and needs ${percentText(needed - spent)} more for ${steps}. Raise its budget to ${Math.ceil(needed)}%, or give those steps a smaller one.`;
  return errorAt(file, ['budget'], new ScsError('StudyExhausted', message));
};

/** Says that the submitter's budget in the Vaults is too small for the orders, if it is. */
const remainingBudgetObstacle = (
  file: StudyFile,
  orders: readonly Order[],
  units: BudgetUnits,
): ScsError | undefined => {
  // Without a quorum, `leftRho` is zero whatever the Vaults have left.
  const answerable = orders.filter(({ context }) => context.vaults.length >= context.quorum);
  const left = asMicroRho(Math.min(...answerable.map(({ context }) => context.leftRho)));
  const needed = microRhoOf(orders);
  if (needed <= left) return undefined;
  const leftRoundedDown = Math.floor(10 * inPercent(left, units)) / 10;
  const tightest = answerable.find(({ context }) => asMicroRho(context.leftRho) === left);
  const remark = tightest ? ownersLimitRemark(tightest.context) : '';
  const message = `The steps need ${percentText(inPercent(needed, units))} of ${budgetName(orders[0]?.context.policy)}, and ${leftRoundedDown}% is left. Ask for less, or wait until budget comes back.${remark}`;
  return errorAt(file, ['budget'], new ScsError('BudgetExhausted', message));
};

/** Each step's share by its name, in percent of the submitter's budget. */
const stepShares = (standing: Standing): Map<string, number> => {
  const { study, context, runs } = standing;
  const claims = weightsOf(study).map((weight, i) => claimOf(standing, study.steps[i]!, weight));
  const spentPercent = inPercent(microRhoOf(runs), unitsOf(context));
  const percents = sharesOf(claims, percentOf(study.file.spec.budget), spentPercent);
  return new Map(study.steps.map(({ name }, i) => [name, percents[i]!]));
};

const obstaclesTo = (orders: readonly Order[], { study: { file }, context, runs }: Standing): ScsError[] => {
  const units = unitsOf(context);
  return [
    ...orders.map(({ note, obstacle }) => obstacle && errorAt(file, ['steps', note.step], obstacle)),
    totalObstacle(file, runs, orders, units),
    remainingBudgetObstacle(file, orders, units),
  ].filter((obstacle) => obstacle !== undefined);
};

const repeatedSteps = (steps: readonly StepQuote[], runs: readonly Run[]): Note[] => {
  const names = steps
    .filter(({ step, orders }) => orders.length > 0 && runs.some((run) => run.step === step.name && run.isWrong))
    .map(({ step }) => step.name);
  const text = `These steps are asked and paid for again, because a known fault of an earlier release may have made their stored answers wrong: ${names.join(', ')}.`;
  return names.length > 0 ? [noteOf('steps-repeated', text)] : [];
};

/** Prices an order for each missing answer. A lost site hides other obstacles. Throws ScsError. */
export const quoteStudy = async (standing: Standing, quoterFor: (note: RunNote) => Quoter): Promise<StudyQuote> => {
  const { study, runs, lost = [] } = standing;
  const shares = stepShares(standing);
  const studyNote = { shares: [...shares], cohort: cohortKeyOf(study), sites: [...study.sites], format: NOTE_FORMAT };
  const steps: StepQuote[] = [];
  let firstLostSite: ScsError | undefined;
  for (const step of study.steps) {
    const percent = shares.get(step.name)!;
    const openSites = sitesAsked(study, step).filter((site) => !answeringRun(study, step, site, runs));
    const orders: Order[] = [];
    for (const site of openSites) {
      const attempt = attemptOf(study, step, site, percent);
      const note = { ...studyNote, step: step.name, planner: PLANNER_VERSION, site, attempt };
      const lostSite = lostSitesObstacle(study, step, site, lost);
      firstLostSite ??= lostSite;
      // A step that names a Vault which is gone can't even be priced.
      const fail = lostSite ? () => Promise.reject(lostSite) : failingAt(study.file, ['steps', step.name]);
      orders.push(await orderFor(standing, step, note, quoterFor(note)).catch(fail));
    }
    steps.push({ step, percent, orders, state: stateOf(standing, step, orders) });
  }
  const obstacles = firstLostSite ? [firstLostSite] : obstaclesTo(ordersOf({ steps }), standing);
  return { ...standing, steps, obstacles, warnings: repeatedSteps(steps, runs) };
};

/** Throws all obstacles as one ScsError. */
export const checkRunnable = ({ obstacles }: StudyQuote): void => {
  const [first] = obstacles;
  if (first)
    throw new ScsError(first.code, [...obstacles.map(({ message }) => message), 'This has cost nothing.'].join('\n'));
};
