/** Prints a report's cost and accuracy before anything is paid. */
import { formatEpsilon, formatSym } from '@scs/protocol/core';
import { noiseSharesText } from '@scs/protocol/plan';
import { personLossText } from '@scs/protocol/privacy';
import { needsCoins } from '@scs/protocol/governance';
import { formatRoughly } from '@scs/statistics/numbers';
import { escapeControls } from '@scs/runtime/escapes';
import type { ExpectedError, Explanation } from '../../api/explanation.ts';
import { listed } from '../../task/vault-availability.ts';
import { hasAllSumsStored, needsEarlierTasks, partsIn, type Preparation } from '../asking/preparation.ts';
import { likelyRho, type ColumnForecast, type StatementForecast } from '../asking/forecast.ts';
import { DEFAULT_ERROR } from '../asking/budget-request.ts';
import { expectedMiss } from '../asking/budget/missed-target.ts';
import { percentOfEpoch, shareOfBudget, type QuoteContext } from '../asking/quote-context.ts';
import { generalNotes, mayCostLess, type ReportQuote } from '../asking/quote.ts';
import { plannedRequests } from '../asking/tasks.ts';
import { liftLines, liftText } from './lift.ts';
import { carriedText } from './notes.ts';
import { headingOf, tableLines } from './text.ts';
import { messageIn, notesIn, textsIn, type Tool } from './tools.ts';
import { plainNote } from './json.ts';

export const errorText = ({ halfWidth, timesBound, bound, unit, percent }: ExpectedError): string => {
  const share = percent === undefined ? '' : ` (about ${formatRoughly(percent)}% of a typical cell)`;
  if (halfWidth === undefined) return `±${formatRoughly(timesBound)} times the most that one person adds${share}`;
  const limit = bound === undefined ? '' : `, where one person adds at most ${formatRoughly(bound)}`;
  const inUnit = unit === undefined ? '' : ` ${unit}`;
  return `±${formatRoughly(halfWidth)}${inUnit}${share}${limit}`;
};

/** A computed column has a row for each sum that it follows from. */
const columnRows = ({ name, isSum, sums }: ColumnForecast): { column: string; error: string }[] =>
  sums.map((sum, i) => {
    const column = i === 0 ? name : '';
    if (isSum) return { column, error: errorText(sum) };
    const conjunction = i === 0 ? 'from' : 'and ';
    return { column, error: `${conjunction} ${sum.label} ${errorText(sum)}` };
  });

const errorTableLines = (columns: readonly ColumnForecast[]): string[] => {
  const rows = columns.flatMap(columnRows);
  return tableLines([
    { cells: ['column', ...rows.map(({ column }) => column)] },
    { cells: ['expected error in each cell, in 95 of 100 cases', ...rows.map(({ error }) => error)] },
  ]);
};

const cellsText = ({ statement, cells, storedIn }: StatementForecast): string => {
  if (statement.preliminary?.some(({ purpose }) => purpose === 'keys')) return 'The cells are still to be found.';
  const count = cells === 1 ? '1 cell' : `${cells} cells`;
  const tasks = storedIn.map((task) => `task/${task}`);
  return tasks.length > 0 ? `${count}, stored in ${tasks.join(' and ')}` : count;
};

const statementLines = (forecast: StatementForecast, quoteContext: QuoteContext, tool: Tool): string[] => {
  const { statement, columns, warnings, lifts = [] } = forecast;
  const lines = ['', headingOf(statement), cellsText(forecast)];
  if (columns.length > 0) lines.push(...errorTableLines(columns));
  const carried = carriedText(statement);
  if (carried) {
    const verb = statement.aggregates.some(({ isJoined }) => isJoined) ? 'carries' : 'is joined with';
    lines.push(`A person's row ${verb} ${carried} in each Vault.`);
  }
  lines.push(...textsIn(tool, warnings).map((warning) => `Warning: ${warning}`));
  return [...lines, ...lifts.flatMap((lift) => liftLines(liftText(lift, quoteContext, tool))).map(escapeControls)];
};

export const line = (name: string, value: string): string => `${name.padEnd(18)}${escapeControls(value)}`;

const forecastLines = ({ forecasts, quoteContext }: ReportQuote, tool: Tool): string[] =>
  forecasts.flatMap((forecast) => statementLines(forecast, quoteContext, tool));

const tasksText = (preparation: Preparation): string => {
  const { bounds, budgets, search, preliminary, parts } = preparation;
  if (preliminary) {
    const aims = preliminary.map(({ purpose }) => (purpose === 'keys' ? 'find the cells' : 'answer a subquery'));
    return `up to ${plannedRequests(preparation).length}: preliminary ones ${[...new Set(aims)].join(' and ')}, and the last answers`;
  }
  if (search) {
    const requests = plannedRequests(preparation);
    const searching = requests.filter(({ purpose }) => purpose === 'keys').length > 1 ? 'two find' : 'one finds';
    return `${requests.length}: ${searching} the common values of free text${bounds ? ', a small one finds the bounds,' : ''} and ${parts ? 'each Vault is asked alone' : 'one answers'}`;
  }
  if (hasAllSumsStored(preparation)) return 'none: every answer is stored';
  if (parts) {
    const pooled = parts.at(-1)!.report.only ? '' : ', and all together for the numbers that are not by vault';
    return `${plannedRequests(preparation).length}: each Vault is asked alone${pooled}`;
  }
  if (!bounds) return '1';
  const findsBounds = budgets.some(({ sums }) => sums.some(({ source }) => source === 'unknown'));
  return `2: a small one finds ${findsBounds ? 'the bounds' : 'how many people there are'}, and one answers`;
};

const targetLines = (preparation: Preparation, quoteContext: QuoteContext, tool: Tool): string[] => {
  const { pricing, budgets } = preparation;
  if (!pricing || !budgets.some(({ aggregate }) => pricing.priced.has(aggregate.key))) return [];
  const likely = likelyRho(preparation);
  const atLimit = pricing.toSize.size > 0 ? '; the errors below are those of the whole limit' : '';
  const cost =
    likely === undefined
      ? atLimit
      : `; by earlier answers this will take about ${percentOfEpoch(likely, quoteContext)}`;
  const target = pricing.isRequired ? `${formatRoughly(100 * pricing.error)}%` : DEFAULT_ERROR;
  const miss = expectedMiss(preparation);
  return [
    line('target error', `${target} of a typical cell${cost}`),
    ...(miss ? [line('warning', messageIn(tool, miss))] : []),
  ];
};

export const vaultsLine = ({ availability, vaults, quorum }: QuoteContext): string => {
  const names = availability
    ? listed(vaults.map(({ vault }) => vault))
    : `no cluster shows them, so ${vaults.length} of the largest size are assumed`;
  return line('Vaults', `${names}; ${quorum} must answer`);
};

const costLines = ({ cost: { price, rho }, preparation, quoteContext }: ReportQuote): string[] => {
  const { availability, policy, leftRho } = quoteContext;
  const isLimit = mayCostLess(preparation);
  const lines: string[] = [];
  if (needsCoins(policy)) {
    const amount = `${formatSym(price)} SYM`;
    lines.push(line('price', availability && !isLimit ? amount : `at most ${amount}`));
  }
  const atMost = isLimit ? 'at most ' : '';
  const left = availability ? `; ${percentOfEpoch(leftRho, quoteContext)} is left` : '';
  lines.push(line('budget', `${atMost}${shareOfBudget(rho, quoteContext)}${left}`));
  return lines;
};

export const explainLines = (quote: ReportQuote, tool: Tool = 'command'): string[] => {
  const { preparation, quoteContext, cost, obstacle } = quote;
  const { today, join } = preparation.report;
  const { vaults, noiseShares, setting } = quoteContext;

  const lines: string[] = [];
  if (today) lines.push(line('current_date', today));
  lines.push(line('Tasks', tasksText(preparation)), vaultsLine(quoteContext));
  if (join) lines.push(line('matched by', `${join.identifier.name}, of the people who consent to matching`));
  lines.push(...costLines(quote), ...targetLines(partsIn(preparation)[0] ?? preparation, quoteContext, tool));
  if (noiseShares && partsIn(preparation).some(({ report }) => !report.only))
    lines.push(line('shared noise', noiseSharesText(noiseShares, vaults.length)));
  lines.push(
    line('privacy loss', personLossText(cost.privacyLoss, Math.max(1, vaults.length))),
    line('suppressed', `cells whose noised count of people is below ${setting.threshold}`),
    ...notesIn(tool, generalNotes(quote)).map(({ severity, text }) =>
      line(severity === 'info' ? 'note' : 'warning', text),
    ),
  );
  if (obstacle) lines.push(line('warning', messageIn(tool, obstacle.wording)));
  return [...lines, ...forecastLines(quote, tool)];
};

/** For `resolve`, whose own lines are about one Task. */
export const manifestLines = (quote: ReportQuote): string[] => {
  const { preparation, quoteContext } = quote;
  const { price } = quote.cost;
  const atMost = quoteContext.availability ? '' : 'at most ';
  const cost = price > 0n ? `cost ${atMost}${formatSym(price)} SYM and ` : '';
  const allOrBoth = preparation.search || preparation.preliminary ? 'all' : 'both';
  const sharing = needsEarlierTasks(preparation) ? `; ${allOrBoth} ${cost}share the epsilon` : '';
  return [line('Tasks', `${tasksText(preparation)}${sharing}`), ...forecastLines(quote, 'submit')];
};

export const explanationOf = (quote: ReportQuote, tool: Tool = 'command'): Explanation => {
  const { preparation, quoteContext, obstacle } = quote;
  const { price, rho, privacyLoss } = quote.cost;
  const likely = likelyRho(preparation);
  return {
    tasks: plannedRequests(preparation).map(({ purpose, epsilon, only }) => ({
      purpose,
      epsilon: formatEpsilon(epsilon),
      ...(only && { vaults: only }),
    })),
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
    warnings: obstacle ? [messageIn(tool, obstacle.wording)] : textsIn(tool, quoteContext.ruleWarnings ?? []),
    allNotes: notesIn(tool, quote.warnings).map(plainNote),
    statements: quote.forecasts.map(({ statement, ...rest }) => ({
      title: statement.title,
      sql: statement.text,
      ...rest,
      warnings: textsIn(tool, rest.warnings),
    })),
  };
};
