/** Prints a report's cost and accuracy before anything is paid. */
import { formatEpsilon, formatSym, textsOf } from '@scs/protocol/core';
import { noiseSharesText } from '@scs/protocol/plan';
import { personLossText } from '@scs/protocol/privacy';
import { needsCoins } from '@scs/protocol/governance';
import { formatRoughly } from '@scs/statistics/numbers';
import type { ExpectedError, Explanation } from '../../api/explanation.ts';
import { listed } from '../../task/vault-availability.ts';
import { needsEarlierTasks, type Preparation } from '../asking/preparation.ts';
import { forecastIn, likelyRho, type ColumnForecast, type StatementForecast } from '../asking/forecast.ts';
import { accuracyRefusal, expectedMiss } from '../asking/budget/missed-target.ts';
import { costOf, leftOutWarnings, obstacleTo, percentOfEpoch, type QuoteContext } from '../asking/quote-context.ts';
import type { Quote } from '../asking/quote.ts';
import { plannedRequests } from '../asking/tasks.ts';
import { carriedText } from './notes.ts';
import { headingOf, tableLines } from './text.ts';

export const errorText = ({ halfWidth, timesBound, bound, unit, percent }: ExpectedError): string => {
  const share = percent === undefined ? '' : ` (about ${formatRoughly(percent)}% of a typical cell)`;
  if (halfWidth === undefined) return `±${formatRoughly(timesBound)} times the most that one person adds${share}`;
  const limit = bound === undefined ? '' : `, where one person adds at most ${formatRoughly(bound)}`;
  return `±${formatRoughly(halfWidth)}${unit === undefined ? '' : ` ${unit}`}${share}${limit}`;
};

const columnRows = ({ name, isSum, sums }: ColumnForecast): (readonly [string, string])[] =>
  sums.map((sum, i) => [
    i === 0 ? name : '',
    isSum ? errorText(sum) : `${i === 0 ? 'from' : 'and '} ${sum.label} ${errorText(sum)}`,
  ]);

const statementLines = ({ statement, cells, storedIn, columns, warnings }: StatementForecast): string[] => {
  const rows = [['column', 'expected error in each cell, in 95 of 100 cases'] as const, ...columns.flatMap(columnRows)];
  const carried = carriedText(statement);
  const verb = statement.aggregates.some(({ isJoined }) => isJoined) ? 'carries' : 'is joined with';
  const stored = storedIn.length > 0 ? `, stored in ${storedIn.map((task) => `task/${task}`).join(' and ')}` : '';
  return [
    '',
    headingOf(statement),
    statement.preliminary?.some(({ purpose }) => purpose === 'keys')
      ? 'The cells are still to be found.'
      : `${cells} ${cells === 1 ? 'cell' : 'cells'}${stored}`,
    ...(columns.length > 0 ? tableLines([0, 1].map((i) => ({ cells: rows.map((row) => row[i]!) }))) : []),
    ...(carried ? [`A person's row ${verb} ${carried} in each Vault.`] : []),
    ...textsOf(warnings).map((warning) => `Warning: ${warning}`),
  ];
};

export const line = (name: string, value: string): string => `${name.padEnd(18)}${value}`;

const forecastLines = (preparation: Preparation, quoteContext: QuoteContext): string[] =>
  forecastIn(preparation, quoteContext).flatMap(statementLines);

const tasksText = (preparation: Preparation): string => {
  const { bounds, budgets, search, preliminary } = preparation;
  if (preliminary) {
    const aims = preliminary.map(({ purpose }) => (purpose === 'keys' ? 'find the cells' : 'answer a subquery'));
    return `up to ${plannedRequests(preparation).length}: preliminary ones ${[...new Set(aims)].join(' and ')}, and the last answers`;
  }
  if (search) {
    const requests = plannedRequests(preparation);
    const searching = requests.filter(({ purpose }) => purpose === 'keys').length > 1 ? 'two find' : 'one finds';
    return `${requests.length}: ${searching} the common values of free text${bounds ? ', a small one finds the bounds,' : ''} and one answers`;
  }
  if (budgets.length === 0) return 'none: every answer is stored';
  if (!bounds) return '1';
  const findsBounds = budgets.some(({ sums }) => sums.some(({ source }) => source === 'unknown'));
  return `2: a small one finds ${findsBounds ? 'the bounds' : 'how many people there are'}, and one answers`;
};

const targetLines = (preparation: Preparation, quoteContext: QuoteContext): string[] => {
  const { pricing, budgets } = preparation;
  if (!pricing || !budgets.some(({ aggregate }) => pricing.priced.has(aggregate.key))) return [];
  const likely = likelyRho(preparation);
  const cost =
    likely === undefined ? '' : `; by earlier answers this will take about ${percentOfEpoch(likely, quoteContext)}`;
  const miss = expectedMiss(preparation);
  return [
    line('target error', `${formatRoughly(100 * pricing.error)}% of a typical cell${cost}`),
    ...(miss ? [line('warning', miss)] : []),
  ];
};

export const vaultsLine = ({ availability, vaults, quorum }: QuoteContext): string => {
  const names = availability
    ? listed(vaults.map(({ vault }) => vault))
    : `no cluster shows them, so ${vaults.length} of the largest size are assumed`;
  return line('Vaults', `${names}; ${quorum} must answer`);
};

export const explainLines = (preparation: Preparation, quoteContext: QuoteContext): string[] => {
  const requests = plannedRequests(preparation);
  const { price, rho, privacyLoss } = costOf(requests, quoteContext);
  const { availability, vaults, noiseShares, setting, leftRho } = quoteContext;
  const mayCostLess =
    (preparation.budgetRequest.within ?? preparation.pricing) !== undefined && needsEarlierTasks(preparation);
  const obstacle = obstacleTo(requests, quoteContext) ?? accuracyRefusal(preparation);
  const { join } = preparation.report;
  return [
    ...(preparation.report.today ? [line('current_date', preparation.report.today)] : []),
    line('Tasks', tasksText(preparation)),
    vaultsLine(quoteContext),
    ...(join ? [line('matched by', `${join.identifier.name}, of the people who consent to matching`)] : []),
    ...(needsCoins(quoteContext.policy)
      ? [line('price', `${availability && !mayCostLess ? '' : 'at most '}${formatSym(price)} SYM`)]
      : []),
    line(
      'budget',
      `${mayCostLess ? 'at most ' : ''}${percentOfEpoch(rho, quoteContext)} of your budget${availability ? `; ${percentOfEpoch(leftRho, quoteContext)} is left` : ''}`,
    ),
    ...targetLines(preparation, quoteContext),
    ...(noiseShares ? [line('shared noise', noiseSharesText(noiseShares, vaults.length))] : []),
    line('privacy loss', personLossText(privacyLoss, Math.max(1, vaults.length))),
    line('suppressed', `cells whose noised count of people is below ${setting.threshold}`),
    ...textsOf(leftOutWarnings(quoteContext)).map((warning) => line('warning', warning)),
    ...(obstacle ? [line('warning', obstacle.message)] : []),
    ...forecastLines(preparation, quoteContext),
  ];
};

/** For `resolve`, whose own lines are about one Task. */
export const manifestLines = (preparation: Preparation, quoteContext: QuoteContext): string[] => {
  const { price } = costOf(plannedRequests(preparation), quoteContext);
  const cost = price > 0n ? `cost ${quoteContext.availability ? '' : 'at most '}${formatSym(price)} SYM and ` : '';
  const sharing = needsEarlierTasks(preparation)
    ? `; ${(preparation.search ?? preparation.preliminary) ? 'all' : 'both'} ${cost}share the epsilon`
    : '';
  return [line('Tasks', `${tasksText(preparation)}${sharing}`), ...forecastLines(preparation, quoteContext)];
};

export const explainJson = (preparation: Preparation, quoteContext: QuoteContext): Explanation => {
  const requests = plannedRequests(preparation);
  const { price, rho, privacyLoss } = costOf(requests, quoteContext);
  const obstacle = obstacleTo(requests, quoteContext) ?? accuracyRefusal(preparation);
  const likely = likelyRho(preparation);
  return {
    tasks: requests.map(({ purpose, epsilon }) => ({ purpose, epsilon: formatEpsilon(epsilon) })),
    vaults: quoteContext.availability?.able.map(({ vault }) => vault) ?? null,
    quorum: quoteContext.quorum,
    price: formatSym(price),
    budget: {
      rho,
      epochRho: quoteContext.epochRho,
      leftRho: quoteContext.leftRho,
      ...(likely !== undefined && { likelyRho: likely }),
    },
    privacyLoss,
    threshold: quoteContext.setting.threshold,
    warnings: obstacle ? [obstacle.message] : textsOf(quoteContext.ruleWarnings ?? []),
    statements: forecastIn(preparation, quoteContext).map(({ statement, ...rest }) => ({
      title: statement.title,
      sql: statement.text,
      ...rest,
      warnings: textsOf(rest.warnings),
    })),
  };
};

/** Like `explainJson`, but with the quote's own obstacle, which may be the session's cap. */
export const explanationOf = (quote: Pick<Quote, 'preparation' | 'quoteContext' | 'obstacle'>): Explanation => ({
  ...explainJson(quote.preparation, quote.quoteContext),
  warnings: quote.obstacle ? [quote.obstacle.message] : textsOf(quote.quoteContext.ruleWarnings ?? []),
});
