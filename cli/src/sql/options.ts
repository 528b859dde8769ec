/** The options with which a user says what a report may cost. */
import type { Progress } from '@scs/client';
import { readText, UsageError } from '@scs/client/core';
import { withinLimit, type SqlSource } from '@scs/client/planner';
import { option, whole } from '@scs/client/sql';
import type { Invocation, Options } from '../shell/command.ts';

export { askOptions, option, percentOption, todayOption, whole } from '@scs/client/sql';

export const BOUND_OPTIONS = {
  bound: {
    value: 'SUM=N',
    help: 'for SQL: the most that one person adds to a sum, such as "sum(spend)=20000"; repeatable',
  },
  today: {
    value: 'DAY',
    help: 'for SQL: current_date, as a date or a weekday such as monday for the latest (default: today in UTC)',
  },
} satisfies Options;
export const TODAY_OPTION = {
  today: {
    value: 'DAY',
    help: 'current_date, as a date or a weekday such as monday for the latest (default: today in UTC)',
  },
} satisfies Options;

export const TASK_OPTIONS = {
  keys: { value: 'FOLDER', help: "the submitter's key folder (or $SCS_KEYS)" },
  vaults: {
    value: 'CHOICE',
    help: 'ask only these Vaults: names, labels or the largest, such as "region=north, largest 10"',
  },
  quorum: { value: 'N', help: 'the fewest Vaults that must answer (default all)' },
  'max-fee': { value: 'SYM', help: 'refuse to pay more in all' },
  name: { value: 'NAME', help: 'the name of the Task' },
} satisfies Options;

export const EXPLAIN_OPTIONS = {
  explain: {
    help: 'spend nothing: show cost, privacy loss, the expected errors, and the effect that a lift can detect',
  },
  expect: {
    value: 'NAME=VALUE',
    help: 'with --explain, for a lift: people=20000, holdout=10%, rate=5%, lift=1.5 or amount=4+-12; repeatable',
  },
} satisfies Options;

export const QUESTIONS_OPTION = {
  questions: {
    value: 'N',
    help: 'how many questions the budget that is left must serve; sets the limit of each to 2/N of it',
  },
} satisfies Options;
export const MANIFEST_ACCURACY_OPTIONS = {
  within: {
    value: 'PERCENT',
    help: "for SQL: spend what this error takes, such as 5%; the manifest's epsilon is then the limit",
  },
  ...QUESTIONS_OPTION,
} satisfies Options;

/** The statement, or the statements of `-f`. Throws ScsError. */
export const sourceOption = async (invocation: Invocation<'file'>, command: string): Promise<SqlSource> => {
  const file = invocation.text('file');
  const text = invocation.positionals[0];
  if ((file === undefined) === (text === undefined))
    throw new UsageError(`Give one statement in quotes, or -f FILE. See kubectl symphony ${command} --help.`);
  if (text !== undefined) return withinLimit({ text, name: 'The statement' });
  if (file === '-') return withinLimit({ text: await invocation.input(), name: 'Standard input' });
  return withinLimit({ text: await readText(file!, 'SQL'), name: file! });
};

/** Throws UsageError. */
export const runsOption = (invocation: Invocation<'runs'>): number | undefined =>
  option(invocation, 'runs', 'a whole number up to 100000, such as 200', whole(100_000));

export const progressPrinter =
  ({ err }: Invocation) =>
  ({ task, state, why, seconds }: Progress): void =>
    err(`${seconds.toFixed(1).padStart(6)} s  task/${task} ${state}${why ? `: ${why}` : ''}`);
