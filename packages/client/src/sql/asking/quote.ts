/** The price of a report, its expected errors, and the reason why asking it would fail. */
import { distinctNotes, noteOf, remembered, type Note } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { costProblem } from '@scs/protocol/sql';
import { missingText } from '@scs/protocol/task';
import { boundText } from '@scs/statistics/answer';
import {
  asksEachSite,
  assemble,
  choosePlan,
  distinctAggregates,
  formsOf,
  overOf,
  preliminariesOf,
  SqlError,
  sumsStatement,
  type Report,
} from '@scs/planner';
import { ignoring, ScsError } from '../../errors.ts';
import type { KubeAccess } from '../../kube/client.ts';
import { prepare } from './ask.ts';
import { budgetRequestOf, type QuoteRequest } from './budget-request.ts';
import { accuracyRefusal } from './budget/accuracy-refusal.ts';
import { paceWarning } from './budget/pace-warning.ts';
import { forecastIn, likelyRho, type StatementForecast } from './forecast.ts';
import { reportQuoteContext } from './join-quote-context.ts';
import { hasAllSumsStored, needsEarlierTasks, partsIn, type Preparation } from './preparation.ts';
import { costOf, obstacleTo, specOf, type QuoteContext, type Terms } from './quote-context.ts';
import type { TaskRunner } from './runner.ts';
import { sitesIn } from './sites/context.ts';
import { plannedRequests } from './tasks.ts';
import { deprecationsIn, lastingNotes, quoteAt, type Quote } from '../quote/quote.ts';

export interface ReportQuote extends Quote {
  readonly preparation: Preparation;
  /** One for each statement. Their warnings are among the quote's. */
  readonly forecasts: readonly StatementForecast[];
}

/** Returns a note for each of the user's bounds that was moved onto an approval's grid. */
const roundedBounds = ({ budgets, known }: Preparation): Note[] =>
  budgets.flatMap(({ aggregate, sums }) =>
    sums
      .filter(({ source, bound }, i) => source === 'given' && bound !== known.given.get(aggregate.sumKeys[i]!))
      .map(({ sum, bound }) =>
        noteOf(
          'bound-rounded',
          `The bound of ${sum.label} is ${boundText(bound)}, the next one that approvals allow.`,
          { columns: [sum.label] },
        ),
      ),
  );

/** Whether the quote is an upper limit, because the earlier Tasks decide the cost. */
export const mayCostLess = (preparation: Preparation): boolean =>
  partsIn(preparation).some(({ budgetRequest, pricing }) => (budgetRequest.within ?? pricing) !== undefined) &&
  needsEarlierTasks(preparation);

const isFree = (preparation: Preparation): boolean => hasAllSumsStored(preparation) && !needsEarlierTasks(preparation);

const NOTHING_STORED = { stored: () => Promise.resolve([]) };

/** A bound, a budget or a subquery's answer may suit only some planners' plans. */
const unlessUnsuited = (error: unknown): undefined =>
  error instanceof SqlError ? undefined : ignoring('Usage', 'BudgetTooSmall', 'SqlTooLarge')(error);

const keysOf = ({ aggregates }: Report['statements'][number]): string => aggregates.map(({ key }) => key).join();

/**
 * Whether an older form saves budget by the statements that it has stored. Each other statement must have the same sums
 * in both forms, because the newer planner may have corrected it.
 */
const savesBudget = (older: Preparation, newer: Preparation, context: QuoteContext): boolean => {
  const rhoOf = (preparation: Preparation): number => costOf(plannedRequests(preparation), context).rho;
  return (
    older.reused.size > newer.reused.size &&
    older.report.statements.every(
      (one, i) =>
        one.aggregates.every(({ key }) => older.reused.has(key)) || keysOf(one) === keysOf(newer.report.statements[i]!),
    ) &&
    rhoOf(older) < rhoOf(newer)
  );
};

/** Prepares the plans whose answer is stored, wholly or in part, or else the newest that the context allows. */
const prepareChosen = async (
  report: Report,
  options: QuoteRequest,
  context: QuoteContext,
  runner: Pick<TaskRunner, 'stored'>,
): Promise<Preparation> => {
  const request = budgetRequestOf(options, context);
  const { joined } = context.terms;
  const setting = {
    ...context.setting,
    ...(joined && { joined }),
    ...(asksEachSite(report) && { sites: sitesIn(context) }),
  };
  const prepared = remembered((form: Report) => prepare(form, request, setting, runner));
  const sought = new Set<string>();
  const searched: Preparation[] = [];
  const isPaid = async (form: Report): Promise<boolean> => {
    // The same keys would find the same answers, unless a preliminary answer changes the keys.
    const keys = JSON.stringify(distinctAggregates(form.statements).map(({ key }) => key));
    if (sought.has(keys) && preliminariesOf(form).length === 0) return false;
    sought.add(keys);
    const preparation = await prepared(form).catch(unlessUnsuited);
    if (preparation) searched.push(preparation);
    return preparation !== undefined && isFree(preparation);
  };
  const fits = ({ planner }: Report): boolean => planner <= (context.planner ?? planner);
  const mayBePaid = runner !== NOTHING_STORED && !request.fresh;
  const chosen = await prepared(await choosePlan(formsOf(report), { isPaid: mayBePaid ? isPaid : undefined, fits }));
  // The owners' approvals may hold only the chosen form.
  if (setting.needsApproval) return chosen;
  return searched.find((other) => fits(other.report) && savesBudget(other, chosen, context)) ?? chosen;
};

/**
 * Prices a report, and pays nothing. Without a runner it finds no stored answer. Throws ScsError.
 */
export const quoteOf = async (
  report: Report,
  options: QuoteRequest,
  quoteContext: QuoteContext,
  now: Date,
  runner: Pick<TaskRunner, 'stored'> = NOTHING_STORED,
): Promise<ReportQuote> => {
  const preparation = await prepareChosen(report, options, quoteContext, runner);
  const requests = plannedRequests(preparation);
  const obstacle = obstacleTo(requests, quoteContext);
  if (obstacle?.code === 'FeeAboveMaximum' && preparation.pricing?.sizedToSave.size) {
    const setting = { ...quoteContext.setting, savesFees: true };
    return quoteOf(report, options, { ...quoteContext, setting }, now, runner);
  }
  const cost = costOf(requests, quoteContext);
  const pace = paceWarning({ most: cost.rho, likely: () => likelyRho(preparation) }, quoteContext, options, now);
  const forecasts = forecastIn(preparation, quoteContext);
  const notes = [
    ...partsIn(preparation).flatMap(roundedBounds),
    ...(pace ? [pace] : []),
    ...requests.flatMap((request) => deprecationsIn(specOf(request, quoteContext), quoteContext)),
    ...forecasts.flatMap(({ warnings }) => warnings),
  ];
  const leastCost = mayCostLess(preparation) ? costOf(requests.slice(0, 1), quoteContext) : cost;
  return {
    ...quoteAt(cost, quoteContext, notes, leastCost.rho),
    obstacle: obstacle ?? accuracyRefusal(preparation),
    preparation,
    forecasts,
    isStored: requests.length === 0,
  };
};

/** The notes that concern no single statement. */
export const generalNotes = ({ warnings, forecasts = [] }: Quote & Partial<ReportQuote>): Note[] =>
  distinctNotes(
    warnings,
    forecasts.flatMap((forecast) => forecast.warnings),
  );

/** The lasting notes of the answering Task, without those of statements that are reused whole. */
export const notesOfTask = (quote: ReportQuote): Note[] => {
  const asked = quote.forecasts.filter(({ storedIn }) => storedIn.length === 0);
  const warnings = distinctNotes([...generalNotes(quote), ...asked.flatMap((forecast) => forecast.warnings)]);
  return lastingNotes({ ...quote, warnings });
};

/** Throws ScsError if the masters would find the report too expensive. */
export const checkCost = (report: Report): void => {
  const drafts = distinctAggregates(report.statements).map((aggregate) => sumsStatement(aggregate));
  const problem = drafts.length > 0 && costProblem(assemble(overOf(report), drafts));
  if (problem) throw new ScsError('SqlTooLarge', `${problem.charAt(0).toUpperCase()}${problem.slice(1)}.`);
};

/** Throws ScsError if the cluster shows Vaults, and they can't answer the report together. */
export const checkVaults = async (report: Report, policy: Policy, terms: Terms, kube: KubeAccess): Promise<void> => {
  const { availability } = await reportQuoteContext(report, policy, terms, kube);
  if (!availability || availability.able.length > 0) return;
  const tables = report.tables.map(({ name }) => name).join(' and ');
  throw new ScsError(
    'QuorumUnreachable',
    `No Vault offers ${tables} for ${terms.usage}: ${missingText(availability.unable)}. See kubectl symphony tables.`,
  );
};
