/** `fit`: fits a model to a statement, in a group or on local files. */
import type { Note } from '@scs/protocol/core';
import { UsageError } from '@scs/client/errors';
import { fitExplainLines, fitExplanationOf, type FitQuote } from '@scs/client/fit';
import { checkFitFormat, FIT_FORMATS, printFit, type FitFormat } from '@scs/client/results';
import { defineCommand, type Invocation } from '../../shell/command.ts';
import { formatOf } from '../../shell/options.ts';
import { lookupsOption } from '../../sql/lookups.ts';
import { runsOption } from '../../sql/options.ts';
import { FIT_OPTIONS, fitOptions, fitStatement, type FitInvocation } from '../../fit/options.ts';
import { fitFiles, fitInGroup } from '../../fit/run.ts';
import { isBrief, printerOf } from '../../sql/notes-option.ts';
import type { TrialHooks } from '../../try/hooks.ts';

const explain = ({ out }: Invocation, format: FitFormat, quote: FitQuote): void =>
  out(format === 'json' ? JSON.stringify(fitExplanationOf(quote), null, 2) : fitExplainLines(quote).join('\n'));

const run = async (invocation: FitInvocation): Promise<void> => {
  const options = fitOptions(invocation);
  const format = formatOf(invocation, invocation.flag('explain') ? ['text', 'json'] : FIT_FORMATS);
  checkFitFormat(options, format);
  const source = { ...(await fitStatement(invocation)), lookups: await lookupsOption(invocation) };
  const hasFiles = invocation.texts('data').length > 0;
  if (hasFiles && runsOption(invocation) && !['text', 'json'].includes(format))
    throw new UsageError('--runs shows only in -o text and json.');
  const fileNotes: Note[] = [];
  const hooks: TrialHooks = {
    progress: invocation.err,
    isBrief: isBrief(invocation),
    onNotes: (notes) => fileNotes.push(...notes),
  };
  const outcome = hasFiles
    ? await fitFiles(invocation, source, options, hooks)
    : await fitInGroup(invocation, source, options);
  if ('quote' in outcome) explain(invocation, format, outcome.quote);
  else printFit(printerOf(invocation), format, { ...outcome.answer, fileNotes });
};

export const fit = defineCommand({
  usage: `kubectl symphony fit predictor|linear|logistic|poisson --label COLUMN "SELECT subject, ..." [--explain]
kubectl symphony fit survival --time COLUMN --event COLUMN [--by COLUMN] "SELECT subject, ..."
kubectl symphony fit cox --time COLUMN --event COLUMN "SELECT subject, ..."
kubectl symphony fit linear|logistic|poisson|cox --formula "died ~ treated * sex + age" "SELECT * FROM ..."`,
  about: `Fits a model to a statement with one row for each person. A fit that was made before is free.
fit predictor learns to predict a boolean, a listed text or a number from raw columns, with their missing values.
The regressions explain: listed columns become indicators, numbers need a range, and a person with a NULL is left out.
Intervals hold both sampling and noise.
fit survival draws Kaplan-Meier curves, and fit cox gives a hazard ratio for each other column, adjusted for the rest.
With an identifier such as email in place of subject, fit logistic matches people across Vaults. It then gives a
lookalike model without intervals, for the usage training.`,
  options: FIT_OPTIONS,
  arguments: 2,
  run,
});
