/** Runs `try`: one report, the prompt or the console. */
import type { Note } from '@scs/protocol/core';
import { UsageError } from '@scs/client/core';
import type { SqlSource } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { Trial, type TrialOptions } from '@scs/trial';
import { briefNotes, FORMATS, printAnswer, type PrintableAnswer } from '@scs/client/sql';
import { lacking, quietIfInterrupted, type Invocation, type InvocationOf } from '../shell/command.ts';
import { formatOf } from '../shell/options.ts';
import { lookupsOption } from '../sql/lookups.ts';
import { askOptions, runsOption, sourceOption } from '../sql/options.ts';
import { openRecords } from './open.ts';
import type { TRY_OPTIONS } from './options.ts';
import { policyOption } from './policy.ts';
import { runPrompt } from './prompt.ts';
import type { TrialHooks } from './hooks.ts';
import { isBrief, printerOf } from '../sql/notes-option.ts';

/** Returns the statements to answer, or undefined if the user will type them. */
const sourceOf = async (invocation: Invocation<'file' | 'lookup', 'console'>): Promise<SqlSource | undefined> => {
  const { positionals, text, flag, terminal } = invocation;
  const isGiven = positionals.length > 0 || text('file') !== undefined;
  if (isGiven && flag('console')) throw new UsageError('Give a statement or --console, not both.');
  if (flag('console') && invocation.texts('lookup').length > 0)
    throw new UsageError('The console takes no --lookup. Write the list as VALUES.');
  if (/^\S+\.(csv|tsv|parquet|jsonl|xlsx|gz)$/i.test(positionals[0] ?? ''))
    throw new UsageError(`Give each file its own --data, as in --data ${positionals[0]}.`);
  if (isGiven) return sourceOption(invocation, 'try');
  return flag('console') || terminal ? undefined : { text: await invocation.input(), name: 'Standard input' };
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
      const printedWarnings = hooks.isBrief ? briefNotes(warnings) : warnings;
      // A trial spends nothing, so it does not matter how long the budget would last.
      for (const { code, text } of printedWarnings) if (code !== 'budget-pace') err(`Warning: ${text}`);
    },
  };
};

/** Opens the records and a trial on them. Disposing of the result closes the records. */
const openTrial = async (invocation: TryInvocation, source: SqlSource | undefined, hooks: TrialHooks) => {
  const policy = await policyOption(invocation);
  // PostgreSQL starts here while DuckDB reads in its threads. A failure shows at its first use.
  loadPostgres().catch(() => undefined);
  const opened = await openRecords(invocation, source?.text, hooks);
  using stack = new DisposableStack();
  const records = stack.use(opened.records);
  const trial = new Trial(records, policy ?? opened.policy, invocation.now);
  return Object.assign(stack.move(), { trial, records });
};

/** Answers the statements that the arguments give. Throws ScsError. */
export const tryReport = async (
  invocation: TryInvocation,
  lookups: SqlSource['lookups'],
  hooks: TrialHooks,
): Promise<PrintableAnswer> => {
  const options = trialOptions(invocation, hooks);
  const source = await sourceOption(invocation, 'try');
  using opened = await openTrial(invocation, source, hooks);
  return await opened.trial.ask({ ...source, lookups }, options);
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
  const options = trialOptions(invocation, hooks);
  const source = await sourceOf(invocation);
  const lookups = await lookupsOption(invocation);
  using opened = await openTrial(invocation, source, hooks);
  const { trial, records } = opened;
  const answer = async (one: SqlSource) =>
    printAnswer(printerOf(invocation), format, { ...(await trial.ask({ ...one, lookups }, options)), fileNotes });
  if (source) await answer(source);
  else if (invocation.flag('console') || !terminal)
    await (
      await import('@scs/console/trial')
    ).runTrialConsole({ ...invocation, opensBrowser: !invocation.flag('no-open') }, trial, records);
  else await runPrompt(invocation, terminal, trial, (text) => answer({ text, name: 'The statement' }));
};

export const runTry = quietIfInterrupted(run);
