/**
 * Runs `try`, which answers SQL on this machine, from the user's files or from dummy data. It
 * prints one report, or opens a prompt or the browser's console.
 */
import type { Note } from '@scs/protocol/core';
import { UsageError } from '@scs/client/core';
import { withinLimit, type SqlSource } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { isAboutOutsideValues, Trial, type TrialOptions, type TrialRecords } from '@scs/trial';
import { briefNotes, FORMATS, printAnswer, type PrintableAnswer } from '@scs/client/sql';
import { lacking, quietIfInterrupted, type Invocation, type InvocationOf } from '../shell/command.ts';
import { formatOf } from '../shell/options.ts';
import { DATA_FILE_NAME, ownDataAdvice } from '../shell/suggestion.ts';
import { expectOption, printExplanation } from '../sql/explain.ts';
import { lookupsOption, modelsOption } from '../sql/lookups.ts';
import { askOptions, runsOption, sourceOption } from '../sql/options.ts';
import { openRecords, textToLoadFor } from './open.ts';
import type { TRY_OPTIONS } from './options.ts';
import { policyOption } from './policy.ts';
import { runPrompt } from './prompt.ts';
import type { TrialHooks } from './hooks.ts';
import { isBrief, printerOf } from '../sql/notes-option.ts';

/** Returns the statements to answer, or undefined if the user will type them. */
const sourceOf = async (
  invocation: Invocation<'file' | 'lookup' | 'model', 'console'>,
): Promise<SqlSource | undefined> => {
  const { positionals, text, flag, terminal } = invocation;
  const isGiven = positionals.length > 0 || text('file') !== undefined;
  if (isGiven && flag('console')) throw new UsageError('Give a statement or --console, not both.');
  if (flag('console') && invocation.texts('lookup').length > 0)
    throw new UsageError('The console takes no --lookup. Write the list as VALUES.');
  if (flag('console') && invocation.texts('model').length > 0)
    throw new UsageError('The console takes no --model. Leave out --console.');
  const [first = ''] = positionals;
  if (DATA_FILE_NAME.test(first)) throw new UsageError(ownDataAdvice(first));
  if (isGiven) return sourceOption(invocation, 'try');
  if (flag('console') || terminal) return undefined;
  return withinLimit({ text: await invocation.input(), name: 'Standard input' });
};

type TryInvocation = InvocationOf<typeof TRY_OPTIONS>;

const trialOptions = (invocation: TryInvocation, hooks: TrialHooks): TrialOptions => {
  const { err, signal } = invocation;
  return {
    ...askOptions(lacking(invocation, 'quorum', 'max-fee', 'name', 'fresh')),
    runs: runsOption(invocation),
    signal,
    onQuote: ({ preparation: { report }, warnings }) => {
      if (report.today) err(`current_date is ${report.today}.`);
      // The answer itself has the notes on values outside a range.
      const ofQuote = warnings.filter((note) => !isAboutOutsideValues(note));
      const printedWarnings = hooks.isBrief ? briefNotes(ofQuote) : ofQuote;
      // A trial spends nothing, so it does not matter how long the budget would last.
      for (const { code, text } of printedWarnings) if (code !== 'budget-pace') err(`Warning: ${text}`);
    },
  };
};

/** A trial and its records. Disposing of it closes the records. */
interface OpenTrial extends Disposable {
  readonly trial: Trial;
  readonly records: TrialRecords;
}

const openTrial = async (
  invocation: TryInvocation,
  source: SqlSource | undefined,
  hooks: TrialHooks,
): Promise<OpenTrial> => {
  const policy = await policyOption(invocation);
  // PostgreSQL starts here while DuckDB reads in its threads. A failure shows at its first use.
  loadPostgres().catch(() => undefined);
  const opened = await openRecords(invocation, source && (await textToLoadFor(source)), hooks);
  // The stack closes the records if the constructor throws. Otherwise the caller takes it over.
  using stack = new DisposableStack();
  const records = stack.use(opened.records);
  const trial = new Trial(records, policy ?? opened.policy, invocation.now);
  return Object.assign(stack.move(), { trial, records });
};

/** Answers the statements that the arguments give. Throws ScsError. */
export const tryReport = async (
  invocation: TryInvocation,
  own: Pick<SqlSource, 'lookups' | 'models'>,
  hooks: TrialHooks,
): Promise<PrintableAnswer> => {
  const options = trialOptions(invocation, hooks);
  const source = { ...(await sourceOption(invocation, 'try')), ...own };
  using opened = await openTrial(invocation, source, hooks);
  return await opened.trial.ask(source, options);
};

const runConsole = async (invocation: TryInvocation, { trial, records }: OpenTrial): Promise<void> => {
  const { runTrialConsole } = await import('@scs/console/trial');
  await runTrialConsole({ ...invocation, opensBrowser: !invocation.flag('no-open') }, trial, records);
};

const run = async (invocation: TryInvocation): Promise<void> => {
  const { terminal } = invocation;
  const format = formatOf(invocation, FORMATS);
  const fileNotes: Note[] = [];
  const hooks: TrialHooks = {
    progress: invocation.err,
    isBrief: isBrief(invocation),
    onNotes: (notes) => fileNotes.push(...notes),
  };
  const options = { ...trialOptions(invocation, hooks), expect: expectOption(invocation) };
  const source = await sourceOf(invocation);
  const explains = invocation.flag('explain');
  if (explains && (!source || format === 'csv' || options.runs))
    throw new UsageError('--explain takes a statement, and goes with neither --runs nor -o csv.');
  const lookups = await lookupsOption(invocation);
  const models = await modelsOption(invocation);
  using opened = await openTrial(invocation, source && { ...source, models }, hooks);

  const askAndPrint = async (statements: SqlSource): Promise<PrintableAnswer['trial']> => {
    const printer = printerOf(invocation);
    const answer = await opened.trial.ask({ ...statements, lookups, models }, options);
    printAnswer(printer, format, { ...answer, fileNotes });
    return answer.trial;
  };
  if (source && explains)
    printExplanation(invocation, format, await opened.trial.quote({ ...source, lookups, models }, options));
  else if (source) await askAndPrint(source);
  else if (invocation.flag('console') || !terminal) await runConsole(invocation, opened);
  else await runPrompt(invocation, terminal, opened.trial, (text) => askAndPrint({ text, name: 'The statement' }));
};

export const runTry = quietIfInterrupted(run);
