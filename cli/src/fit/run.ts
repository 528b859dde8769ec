/** Quotes or runs a fit, in a group or on local files. */
import type { FitOptions } from '@scs/client';
import { isOffline } from '@scs/client/cluster';
import type { FitQuote, FitAnswer } from '@scs/client/fit';
import type { SqlSource } from '@scs/client/planner';
import { Session } from '@scs/client/sql';
import { printQuote } from '../sql/notes-option.ts';
import { progressPrinter, runsOption } from '../sql/options.ts';
import type { TrialHooks } from '../try/hooks.ts';
import { refuseFileOptions } from '../try/options.ts';
import type { FitInvocation } from './options.ts';

/** `--explain` gives a quote. */
export type FitOutcome = { readonly quote: FitQuote } | { readonly answer: FitAnswer };

const PROGRESS_MS = 5000;

/** Fits a model to the files of --data, on this machine. Throws ScsError. */
export const fitFiles = async (
  invocation: FitInvocation,
  source: SqlSource,
  options: FitOptions,
  hooks: TrialHooks,
): Promise<FitOutcome> => {
  const { signal } = invocation;
  const runs = runsOption(invocation);
  // Help and a group's fits must work where DuckDB is not installed.
  const { trialFitter } = await import('@scs/trial');
  const { policyOption } = await import('../try/policy.ts');
  const policy = await policyOption(invocation);
  const { openFiles } = await import('../try/open.ts');
  using records = await openFiles(invocation, source.text, hooks);
  const fitter = trialFitter(records, policy, invocation.now);
  if (invocation.flag('explain')) return { quote: await fitter.quoteFit(source, options) };

  let finishedRuns = 0;
  using _progress = setInterval(
    () => hooks.progress?.(runs ? `Fitting: run ${finishedRuns + 1} of ${runs}.` : 'Still fitting.'),
    PROGRESS_MS,
  );
  const onQuote = (quote: FitQuote) => printQuote(invocation, quote, quote.planned.today, hooks.tool);
  const answer = await fitter.fit(source, { ...options, onQuote, runs, signal, onRun: () => finishedRuns++ });
  return { answer };
};

/** Fits a model to the records in the group's Vaults. Throws ScsError. */
export const fitInGroup = async (
  invocation: FitInvocation,
  source: SqlSource,
  options: FitOptions,
): Promise<FitOutcome> => {
  refuseFileOptions(invocation);
  if (invocation.flag('explain')) {
    const session = new Session(invocation, { offline: isOffline(invocation) });
    return { quote: await session.quoteFit(source, options) };
  }
  const answer = await new Session(invocation).fit(source, {
    ...options,
    waitForApproval: true,
    onProgress: progressPrinter(invocation),
    onQuote: (quote) => printQuote(invocation, quote, quote.planned.today),
  });
  return { answer };
};
