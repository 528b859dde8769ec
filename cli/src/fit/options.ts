/** The options of `fit`. */
import { fitKinds } from '@scs/protocol/plan';
import type { FitOptions } from '@scs/client';
import { UsageError } from '@scs/client/errors';
import { fitSpecOf } from '@scs/client/fit';
import type { SqlSource } from '@scs/client/planner';
import { DEFAULT_BUDGET_PERCENT, expectationsIn } from '@scs/client/sql';
import { lacking, outputOption, type InvocationOf, type Options } from '../shell/command.ts';
import { GENESIS_OPTIONS, KUBE_OPTIONS } from '../shell/options.ts';
import { LOOKUP_OPTION } from '../sql/lookups.ts';
import { askOptions, option, sourceOption, TASK_OPTIONS, TODAY_OPTION, whole } from '../sql/options.ts';
import { NOTES_OPTION } from '../sql/notes-option.ts';
import { FILE_OPTIONS } from '../try/options.ts';

export const FIT_OPTIONS = {
  formula: {
    value: 'FORMULA',
    help: "a regression's outcome and terms, as in died ~ treated * sex + C(ward, ref='b') + vault",
  },
  label: { value: 'COLUMN', help: 'the column to predict; all others are features' },
  time: { value: 'COLUMN', help: 'the time until the event or the last contact; for poisson, the exposure time' },
  event: { value: 'COLUMN', help: 'whether the event happened' },
  by: { value: 'COLUMN', help: 'a listed column, whose values each get a curve' },
  until: { value: 'TIME', help: "where the follow-up ends (default: the end of the time's range)" },
  rounds: { value: 'N', help: 'from 4 to 16 (default: 8 for a predictor, 6 for linear, and otherwise 7)' },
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
    help: 'what people must have consented to: analytics (default), or training, which a predictor needs',
  },
  output: outputOption('text, json, csv, onnx, or model: the file that an audience scores with'),
  ...NOTES_OPTION,
  data: { value: 'PATH', help: 'fit to files on this machine, beside the fit without noise; one Vault, repeatable' },
  runs: {
    value: 'N',
    help: "with --data: draw the noise N times, and show each number's error, coverage and significance",
  },
  ...FILE_OPTIONS,
  ...TODAY_OPTION,
  ...TASK_OPTIONS,
  ...GENESIS_OPTIONS,
  ...KUBE_OPTIONS,
} satisfies Options;
export type FitInvocation = InvocationOf<typeof FIT_OPTIONS>;

const KINDS = fitKinds.filter((kind) => kind !== 'trees');

/** Parses the kind of the fit and its options. Throws UsageError. */
export const fitOptions = (invocation: FitInvocation): FitOptions => {
  const { positionals, text } = invocation;
  if (positionals[0] === 'trees')
    throw new UsageError('fit trees is removed. Use fit predictor, with the same statement.');
  const kind = KINDS.find((name) => name === positionals[0]);
  if (!kind) throw new UsageError(`Say what to fit: ${KINDS.join(', ')}. See kubectl symphony fit --help.`);
  const asking = askOptions(lacking(invocation, 'within', 'questions', 'bound', 'minimum'));
  const fit = fitSpecOf({
    kind,
    formula: text('formula'),
    risks: text('risks'),
    label: text('label'),
    time: text('time'),
    event: text('event'),
    by: text('by'),
    until: option(invocation, 'until', 'a whole number in the unit of --time, such as 1825', whole(1e9)),
    rounds: option(invocation, 'rounds', 'a number from 4 to 16', whole(16)),
  });
  return {
    ...asking,
    ...fit,
    expect: expectationsIn(invocation.texts('expect')),
    clip: invocation.flag('clip'),
  };
};

/** Reads the statement, which is the argument after the kind, or `-f`. Throws ScsError. */
export const fitStatement = (invocation: FitInvocation): Promise<SqlSource> =>
  sourceOption({ ...invocation, positionals: invocation.positionals.slice(1) }, 'fit');
