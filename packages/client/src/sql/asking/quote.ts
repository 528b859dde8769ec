/** The price of a report, its expected errors, and the reason why asking it would fail. */
import { noteOf, type Note } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { costProblem } from '@scs/protocol/sql';
import { missingText } from '@scs/protocol/task';
import { boundText } from '@scs/statistics/answer';
import { assemble, distinctAggregates, overOf, sumsStatement, type Report } from '@scs/planner';
import type { AskOptions } from '../../api/options.ts';
import { ScsError } from '../../errors.ts';
import type { KubeAccess } from '../../kube/client.ts';
import { prepare } from './ask.ts';
import { budgetRequestOf } from './budget-request.ts';
import { accuracyRefusal } from './budget/accuracy-refusal.ts';
import { paceWarning } from './budget/pace-warning.ts';
import { forecastIn, likelyRho } from './forecast.ts';
import { reportQuoteContext } from './join-quote-context.ts';
import type { Preparation } from './preparation.ts';
import { costOf, leftOutWarnings, obstacleTo, type Cost, type QuoteContext, type Terms } from './quote-context.ts';
import type { TaskRunner } from './runner.ts';
import { plannedRequests } from './tasks.ts';

export interface Quote {
  readonly preparation: Preparation;
  readonly quoteContext: QuoteContext;
  readonly cost: Cost;
  /** The reason why asking would fail. */
  readonly obstacle: ScsError | undefined;
  /** These say why the answer may be of little use, and which Vaults a join lacks. */
  readonly warnings: readonly Note[];
  readonly isStored: boolean;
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

/**
 * Prices a report, and pays nothing. Without a runner it finds no stored answer. Throws ScsError.
 */
export const quoteOf = async (
  report: Report,
  options: AskOptions,
  quoteContext: QuoteContext,
  now: Date,
  runner: Pick<TaskRunner, 'stored'> = { stored: () => Promise.resolve([]) },
): Promise<Quote> => {
  const preparation = await prepare(report, budgetRequestOf(options, quoteContext), quoteContext.setting, runner);
  const requests = plannedRequests(preparation);
  const cost = costOf(requests, quoteContext);
  const pace = paceWarning({ most: cost.rho, likely: () => likelyRho(preparation) }, quoteContext, options, now);
  return {
    preparation,
    quoteContext,
    cost,
    obstacle: obstacleTo(requests, quoteContext) ?? accuracyRefusal(preparation),
    warnings: [
      ...leftOutWarnings(quoteContext),
      ...roundedBounds(preparation),
      ...(pace ? [pace] : []),
      ...forecastIn(preparation, quoteContext).flatMap(({ warnings }) => warnings),
    ],
    isStored: requests.length === 0,
  };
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
