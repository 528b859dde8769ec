/** Says in a few lines how precise the answer of a statement or a fit will be. */
import { formatNumber } from '@scs/statistics/numbers';
import { widthText } from '../fit/output/explain.ts';
import type { FitQuote } from '../fit/quote.ts';
import { forecastIn } from '../sql/asking/forecast.ts';
import type { ReportQuote } from '../sql/asking/quote.ts';
import { errorText } from '../sql/output/explain.ts';

export const sqlPrecision = ({ preparation, quoteContext }: ReportQuote): string[] => {
  const columns = forecastIn(preparation, quoteContext).flatMap((statement) => statement.columns);
  return [...new Set(columns.flatMap(({ sums }) => sums.map((sum) => `${sum.label} ${errorText(sum)}`)))];
};

/** A formula begins with its exposure, so the first term stands for the model. */
export const fitPrecision = ({ forecast }: FitQuote): string[] =>
  forecast.forecasts.flatMap(({ people, intervals }) =>
    intervals
      .slice(0, 1)
      .map(
        ({ of, halfWidth, withoutNoise }) =>
          `${of} ${widthText(halfWidth)} with ${formatNumber(people)} people (${widthText(withoutNoise)} without noise)`,
      ),
  );
