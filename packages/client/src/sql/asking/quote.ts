/** The price of a report, its expected errors, and the reason why asking it would fail. */
import { distinctNotes, noteOf, type Note } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { costProblem } from '@scs/protocol/sql';
import { missingText } from '@scs/protocol/task';
import { boundText } from '@scs/statistics/answer';
import {
  asksEachSite,
  assemble,
  checkLimits,
  choosePlan,
  distinctAggregates,
  formsOf,
  overOf,
  sumsStatement,
  type Report,
} from '@scs/planner';
import { loadPostgres } from '@scs/planner/postgres';
import { ScsError } from '../../errors.ts';
import type { KubeAccess } from '../../kube/client.ts';
import { differenceNote } from '../output/combination-notes.ts';
import { prepare } from './prepare.ts';
import { budgetRequestOf, type QuoteRequest } from './budget-request.ts';
import { accuracyRefusal } from './budget/accuracy-refusal.ts';
import { paceWarning } from './budget/pace-warning.ts';
import { forecastIn, isAllDrowned, likelyRho, type StatementForecast } from './forecast.ts';
import { reportQuoteContext } from './join-quote-context.ts';
import {
  hasAllSumsStored,
  hasGrownLimit,
  needsEarlierTasks,
  partsIn,
  withoutSums,
  type Preparation,
} from './preparation.ts';
import { costOf, obstacleTo, specOf, type QuoteContext, type Terms } from './quote-context.ts';
import type { ReleasedTask, StoredTask, TaskRunner } from './runner.ts';
import { sitesIn } from './sites/context.ts';
import { storedByText } from './stored/by-text.ts';
import { releasesBefore } from './stored/payments.ts';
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

const paidBefore = ({ payments }: Preparation): ReleasedTask[] =>
  (['answer', 'bounds'] as const).flatMap((purpose) => releasesBefore(purpose, payments));

/** Whether the quote is an upper limit, because the earlier Tasks decide the cost. */
export const mayCostLess = (preparation: Preparation): boolean =>
  partsIn(preparation).some(({ budgetRequest, pricing }) => (budgetRequest.within ?? pricing) !== undefined) &&
  needsEarlierTasks(preparation);

const isFree = (preparation: Preparation): boolean => hasAllSumsStored(preparation) && !needsEarlierTasks(preparation);

const NOTHING_STORED = { stored: () => Promise.resolve([]) };

/** The scan would meet these again, perhaps after another wait. */
const ENDS_QUESTION: ReadonlySet<string> = new Set([
  'Interrupted',
  'ClusterUnreachable',
  'ApprovalPending',
  'NoResult',
]);

/** Undefined unless the lookup finds every answer. Only the scan decides to pay, or to refuse. */
const prepareLookedUp = async (
  { report, budgetRequest, setting }: Pick<Preparation, 'report' | 'budgetRequest' | 'setting'>,
  { lookUp }: Pick<TaskRunner, 'lookUp'>,
): Promise<Preparation | undefined> => {
  if (!lookUp || budgetRequest.fresh) return undefined;
  try {
    const preparation = await prepare(report, budgetRequest, setting, { stored: (asked = report) => lookUp(asked) });
    return isFree(preparation) ? preparation : undefined;
  } catch (error) {
    if (error instanceof ScsError && !ENDS_QUESTION.has(error.code)) return undefined;
    throw error;
  }
};

/** Prepares the newest plans that the context allows, unless an earlier planner's answer to the text is stored. */
const prepareChosen = async (
  report: Report,
  options: QuoteRequest,
  context: QuoteContext,
  now: Date,
  runner: Pick<TaskRunner, 'stored' | 'lookUp'>,
): Promise<Preparation> => {
  const request = budgetRequestOf(options, context, now);
  const { joined } = context.terms;
  const setting = {
    ...context.setting,
    ...(joined && { joined }),
    ...(asksEachSite(report) && { sites: sitesIn(context) }),
  };
  const form = await choosePlan(formsOf(report), { fits: ({ planner }) => planner <= (context.planner ?? planner) });
  const question = { report: form, budgetRequest: request, setting };
  const lookedUp = await prepareLookedUp(question, runner);
  if (lookedUp) return lookedUp;
  const listed = new Set<StoredTask>();
  const stored: TaskRunner['stored'] = async (asked) => {
    const tasks = await runner.stored(asked);
    if (!asked?.only) for (const task of tasks) listed.add(task);
    return tasks;
  };
  const preparation = await prepare(form, request, setting, { stored });
  const found = request.fresh || isFree(preparation) ? undefined : await storedByText(preparation, [...listed]);
  return found ? { ...withoutSums(question), storedByText: found } : preparation;
};

/**
 * Prices a report, and pays nothing. Without a runner it finds no stored answer. Throws ScsError.
 */
export const quoteOf = async (
  report: Report,
  options: QuoteRequest,
  quoteContext: QuoteContext,
  now: Date,
  runner: Pick<TaskRunner, 'stored' | 'lookUp'> = NOTHING_STORED,
): Promise<ReportQuote> => {
  const preparation = await prepareChosen(report, options, quoteContext, now, runner);
  const requests = plannedRequests(preparation);
  const obstacle = obstacleTo(requests, quoteContext);
  const maySaveFees = Boolean(preparation.pricing?.sizedToSave.size) || hasGrownLimit(preparation);
  if (obstacle?.code === 'FeeAboveMaximum' && maySaveFees) {
    const setting = { ...quoteContext.setting, savesFees: true };
    return quoteOf(report, options, { ...quoteContext, setting }, now, runner);
  }
  if (requests.length > 0 && !quoteContext.setting.postProcess) checkLimits(report, await loadPostgres());
  const cost = costOf(requests, quoteContext);
  const pace = paceWarning({ most: cost.rho, likely: () => likelyRho(preparation) }, quoteContext, options, now);
  const forecasts = forecastIn(preparation, quoteContext);
  const notes = [
    ...partsIn(preparation).flatMap(roundedBounds),
    ...differenceNote(partsIn(preparation).flatMap(paidBefore)),
    // A limit that has grown falls again as the budget is used, so it foretells no shortage.
    ...(pace && !hasGrownLimit(preparation) ? [pace] : []),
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
    isAllNoise: notes.some(({ code }) => code === 'noise-expected') && isAllDrowned(preparation, quoteContext),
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
