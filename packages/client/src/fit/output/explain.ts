/** Prints a fit's cost and the expected width of its intervals, before anything is paid. */
import { formatSym, spellOut } from '@scs/protocol/core';
import { personLossText } from '@scs/protocol/privacy';
import { needsCoins } from '@scs/protocol/governance';
import { formatNumber } from '@scs/statistics/numbers';
import type { FitExplanation } from '../../api/explanation.ts';
import { percentOfEpoch, shareOfBudget } from '../../sql/asking/quote-context.ts';
import { line, vaultsLine } from '../../sql/output/explain.ts';
import { tableLines, type TextColumn } from '../../sql/output/text.ts';
import type { FitForecast } from '../forecast.ts';
import type { FitQuote } from '../quote.ts';
import { messageIn, textsIn, type Tool } from '../../sql/output/tools.ts';

export const fitExplanationOf = (quote: FitQuote, tool: Tool = 'command'): FitExplanation => {
  const { planned, cost, forecast, obstacle, warnings, storedIn } = quote;
  const { availability, epochRho, leftRho } = quote.quoteContext;
  return {
    ...(storedIn !== undefined && { storedIn }),
    rounds: planned.training.rounds,
    vaults: availability?.able.map(({ vault }) => vault) ?? null,
    price: formatSym(cost.price),
    budget: { rho: cost.rho, epochRho, leftRho },
    privacyLoss: cost.privacyLoss,
    warnings: [...(obstacle ? [messageIn(tool, obstacle.wording)] : []), ...textsIn(tool, warnings)],
    ...forecast,
    assumes: messageIn(tool, forecast.assumes),
  };
};

export const widthText = (halfWidth: number): string =>
  halfWidth < Infinity ? `±${halfWidth.toLocaleString('en-US', { maximumSignificantDigits: 2 })}` : 'unbounded';

export const forecastColumns = ({ forecasts }: FitForecast): TextColumn[] => {
  const names = forecasts[0]?.intervals.map(({ of }) => of);
  const columns = forecasts.flatMap(({ people, intervals }) => [
    { cells: [`${formatNumber(people)} people`, ...intervals.map(({ halfWidth }) => widthText(halfWidth))] },
    { cells: ['without noise', ...intervals.map(({ withoutNoise }) => widthText(withoutNoise))] },
  ]);
  return names ? [{ cells: ['expected interval', ...names] }, ...columns] : [];
};

export const peopleNeededText = ({ peopleNeeded, forecasts }: FitForecast): string => {
  const aim = forecasts.length > 0 ? 'noise at most doubles the intervals' : 'noise hardly weakens the model';
  return `about ${formatNumber(peopleNeeded)}, so that ${aim}`;
};

export const forecastLines = (forecast: FitForecast): string[] => [
  line('people needed', peopleNeededText(forecast)),
  ...(forecast.forecasts.length > 0 ? ['', ...tableLines(forecastColumns(forecast))] : []),
  '',
  `This assumes that ${spellOut(forecast.assumes)}.`,
];

export const fitExplainLines = (quote: FitQuote): string[] => {
  const { quoteContext, noise } = quote;
  const { storedIn, rounds, price, budget, warnings, vaults } = fitExplanationOf(quote);
  const left = vaults ? `; ${percentOfEpoch(budget.leftRho, quoteContext)} is left` : '';
  return [
    ...(storedIn
      ? [line('stored', `task/${storedIn} has this fit for free. The lines below are those of --fresh`)]
      : []),
    line('rounds', String(rounds)),
    vaultsLine(quoteContext),
    ...(needsCoins(quoteContext.policy) ? [line('price', `${vaults ? '' : 'at most '}${price} SYM`)] : []),
    line('budget', `${shareOfBudget(budget.rho, quoteContext)} for ${quoteContext.terms.usage}${left}`),
    line('privacy loss', personLossText(quote.cost.privacyLoss, noise.vaults)),
    ...warnings.map((warning) => line('warning', warning)),
    ...forecastLines(quote.forecast),
  ];
};
