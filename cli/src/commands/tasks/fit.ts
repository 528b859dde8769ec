/** `fit`: fits a model to a statement, in a group or on local files. */
import { fitKinds } from '@scs/protocol/plan';
import type { FitOptions } from '@scs/client';
import { isOffline } from '@scs/client/cluster';
import { UsageError } from '@scs/client/errors';
import { fitExplainLines, fitExplanationOf, fitSpecOf, type FitQuote } from '@scs/client/fit';
import type { SqlSource } from '@scs/client/planner';
import { DEFAULT_BUDGET_PERCENT, Session } from '@scs/client/sql';
import { checkFitFormat, FIT_FORMATS, printFit, type FitFormat } from '@scs/client/results';
import {
  defineCommand,
  lacking,
  outputOption,
  type Invocation,
  type InvocationOf,
  type Options,
} from '../../shell/command.ts';
import { formatOf, GENESIS_OPTIONS, KUBE_OPTIONS } from '../../shell/options.ts';
import { LOOKUP_OPTION, lookupsOption } from '../../sql/lookups.ts';
import {
  askOptions,
  option,
  progressPrinter,
  runsOption,
  sourceOption,
  TASK_OPTIONS,
  TODAY_OPTION,
  whole,
} from '../../sql/options.ts';

const OPTIONS = {
  formula: {
    value: 'FORMULA',
    help: "a regression's outcome and terms, as in died ~ treated * sex + C(ward, ref='b') + vault",
  },
  label: { value: 'COLUMN', help: 'the column to predict; all others are features' },
  time: { value: 'COLUMN', help: 'the time until the event or the last contact; for poisson, the exposure time' },
  event: { value: 'COLUMN', help: 'whether the event happened' },
  by: { value: 'COLUMN', help: 'a listed column, whose values each get a curve' },
  until: { value: 'TIME', help: "where the follow-up ends (default: the end of the time's range)" },
  rounds: { value: 'N', help: 'from 4 to 16 (default: 6 for linear and trees, and otherwise 7)' },
  risks: { value: 'COLUMN', help: 'for logistic: also give the adjusted risk difference and ratio of this feature' },
  clip: { help: 'find a limit for each skewed number, or one without a range, and fit the clipped values' },
  file: { short: 'f', value: 'FILE', help: 'the statement; - reads standard input' },
  ...LOOKUP_OPTION,
  explain: { help: 'spend nothing: show cost, the people needed and the expected intervals' },
  expect: {
    value: 'NAME=VALUE',
    help: 'for the forecast, as in people=5000, died=7%, age=61+-12 or ward[b]=2%; repeatable',
  },
  budget: { value: 'PERCENT', help: `spend this share of your budget (default ${DEFAULT_BUDGET_PERCENT}%)` },
  epsilon: { value: 'E', help: 'in place of --budget: epsilon of all rounds together in each Vault' },
  fresh: { help: 'fit again, although this fit is stored' },
  usage: {
    value: 'USAGE',
    help: 'what people must have consented to: analytics (default), or training, which trees need',
  },
  output: outputOption('text, json, csv, onnx, or model: the file that an audience scores with'),
  data: { value: 'PATH', help: 'fit to files on this machine, beside the fit without noise; one Vault, repeatable' },
  policy: { value: 'POLICY', help: 'with --data: production (default), study, or a file, as for try' },
  runs: {
    value: 'N',
    help: "with --data: draw the noise N times, and show each number's error, coverage and significance",
  },
  subject: { value: 'COLUMN', help: 'with --data: the column that names the person (default: guessed)' },
  identifier: { value: 'COLUMN', help: 'with --data: the column by which people are matched across Vaults' },
  catalogue: {
    value: 'FILE',
    formerly: 'table',
    help: 'with --data: a description of the tables, in place of the inferred one',
  },
  encoding: { value: 'NAME', help: 'with --data: of a CSV file that is neither UTF-8 nor UTF-16' },
  sheet: { value: 'NAME', help: 'with --data: the sheet of a workbook' },
  mapping: { value: 'MAPPING', help: 'with --data: settings that replace a guess, as for try' },
  ...TODAY_OPTION,
  ...TASK_OPTIONS,
  ...GENESIS_OPTIONS,
  ...KUBE_OPTIONS,
} satisfies Options;
type Given = InvocationOf<typeof OPTIONS>;

const expectationOf = (text: string): [name: string, value: string] => {
  const at = text.lastIndexOf('=');
  if (at < 1) throw new UsageError(`--expect takes NAME=VALUE, as in died=7%, and not ${text}.`);
  return [text.slice(0, at).trim(), text.slice(at + 1)];
};

const optionsOf = (invocation: Given): FitOptions => {
  const { positionals, text } = invocation;
  const kind = fitKinds.find((name) => name === positionals[0]);
  if (!kind) throw new UsageError(`Say what to fit: ${fitKinds.join(', ')}. See kubectl symphony fit --help.`);
  const asking = askOptions(lacking(invocation, 'within', 'questions', 'bound', 'minimum'));
  const fit = fitSpecOf(
    {
      kind,
      formula: text('formula'),
      risks: text('risks'),
      label: text('label'),
      time: text('time'),
      event: text('event'),
      by: text('by'),
      until: option(invocation, 'until', 'a whole number in the unit of --time, such as 1825', whole(1e9)),
      rounds: option(invocation, 'rounds', 'a number from 4 to 16', whole(16)),
    },
    '--',
  );
  return {
    ...asking,
    ...fit,
    expect: Object.fromEntries(invocation.texts('expect').map(expectationOf)),
    clip: invocation.flag('clip'),
    usage: text('usage') === undefined ? undefined : asking.usage,
  };
};

interface Request {
  readonly source: SqlSource;
  readonly options: FitOptions;
  readonly format: FitFormat;
}

const explain = ({ out }: Invocation, format: FitFormat, quote: FitQuote): void =>
  out(format === 'json' ? JSON.stringify(fitExplanationOf(quote), null, 2) : fitExplainLines(quote).join('\n'));

const warn = ({ err }: Invocation, { planned, warnings }: FitQuote): void => {
  if (planned.today) err(`current_date is ${planned.today}.`);
  for (const warning of warnings) err(`Warning: ${warning}`);
};

const PROGRESS_MS = 5000;

const fitFiles = async (invocation: Given, { source, options, format }: Request): Promise<void> => {
  const { err, frames, signal } = invocation;
  const runs = runsOption(invocation);
  if (runs && !['text', 'json'].includes(format)) throw new UsageError('--runs shows only in -o text and json.');
  // Help and a group's fits must work where DuckDB is not installed.
  const { trialFitter } = await import('@scs/trial');
  const policy = await (await import('../../try/policy.ts')).policyOption(invocation);
  using records = await (await import('../../try/open.ts')).openFiles(invocation, source.text);
  const fitter = trialFitter(records, policy, invocation.now);
  if (invocation.flag('explain')) return explain(invocation, format, await fitter.quoteFit(source, options));
  let done = 0;
  // Python would show these lines as warnings, after the wait.
  using _progress = frames
    ? undefined
    : setInterval(() => err(runs ? `Fitting: run ${done + 1} of ${runs}.` : 'Still fitting.'), PROGRESS_MS);
  const onQuote = (quote: FitQuote) => warn(invocation, quote);
  printFit(invocation, format, await fitter.fit(source, { ...options, onQuote, runs, signal, onRun: () => done++ }));
};

const FILE_OPTIONS = ['policy', 'runs', 'subject', 'identifier', 'catalogue', 'encoding', 'sheet', 'mapping'] as const;

const fitInGroup = async (invocation: Given, { source, options, format }: Request): Promise<void> => {
  const ofFiles = FILE_OPTIONS.find(invocation.text);
  if (ofFiles) throw new UsageError(`--${ofFiles} is about files. Give them with --data.`);
  if (invocation.flag('explain')) {
    const session = new Session(invocation, { offline: isOffline(invocation) });
    return explain(invocation, format, await session.quoteFit(source, options));
  }
  const answer = await new Session(invocation).fit(source, {
    ...options,
    waitForApproval: true,
    onProgress: progressPrinter(invocation),
    onQuote: (quote) => warn(invocation, quote),
  });
  printFit(invocation, format, answer);
};

const run = async (invocation: Given): Promise<void> => {
  const options = optionsOf(invocation);
  const format = formatOf(invocation, invocation.flag('explain') ? ['text', 'json'] : FIT_FORMATS);
  checkFitFormat(options, format);
  const statement = await sourceOption({ ...invocation, positionals: invocation.positionals.slice(1) }, 'fit');
  const source = { ...statement, lookups: await lookupsOption(invocation) };
  await (invocation.texts('data').length > 0 ? fitFiles : fitInGroup)(invocation, { source, options, format });
};

export const fit = defineCommand({
  usage: `kubectl symphony fit linear|logistic|poisson|trees --label COLUMN "SELECT subject, ..." [--explain]
kubectl symphony fit survival --time COLUMN --event COLUMN [--by COLUMN] "SELECT subject, ..."
kubectl symphony fit cox --time COLUMN --event COLUMN "SELECT subject, ..."
kubectl symphony fit linear|logistic|poisson|cox --formula "died ~ treated * sex + age" "SELECT * FROM ..."`,
  about: `Fits a model to a statement with one row for each person. Listed columns become indicators, and numbers need a range.
A person with a NULL is left out. Intervals hold both sampling and noise. A fit that was made before is free.
fit survival draws Kaplan-Meier curves, and fit cox gives a hazard ratio for each other column, adjusted for the rest.
With an identifier such as email in place of subject, fit logistic matches people across Vaults. It then gives a
lookalike model without intervals, for the usage training.`,
  options: OPTIONS,
  arguments: 2,
  run,
});
