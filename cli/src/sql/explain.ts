/** `--explain` and `--expect`, for `sql` and `try`. */
import type { AskOptions } from '@scs/client';
import { UsageError } from '@scs/client/core';
import { expectationsIn, explainLines, explanationOf, type ReportQuote } from '@scs/client/sql';
import type { Invocation } from '../shell/command.ts';

type Given = Invocation<'expect', 'explain'>;

/** Throws UsageError. */
export const expectOption = ({ texts, flag }: Given): AskOptions['expect'] => {
  if (texts('expect').length === 0) return undefined;
  if (!flag('explain')) throw new UsageError('--expect goes with --explain.');
  return expectationsIn(texts('expect'));
};

export const printExplanation = ({ texts, out, err }: Given, format: string, quote: ReportQuote): void => {
  if (texts('expect').length > 0 && !quote.isStored && !quote.forecasts.some(({ lifts }) => lifts))
    err('Warning: --expect changes nothing, because no column compares the sample_avg of two groups.');
  out(format === 'json' ? JSON.stringify(explanationOf(quote), null, 2) : explainLines(quote).join('\n'));
};
