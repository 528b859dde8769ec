/** The options with which a user says what a report may cost. */
import { formatEpsilon, formatSym, parseEpsilon, parseSym } from '@scs/protocol/core';
import { usages } from '@scs/protocol/governance';
import type { AskOptions, Progress } from '@scs/client';
import { readText, UsageError } from '@scs/client/core';
import { vaultsOption } from '@scs/client/sql';
import { todayOf, type SqlSource } from '@scs/client/planner';
import type { Invocation, Options } from '../shell/command.ts';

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

type Given<Text extends string, Flag extends string = never> = Pick<
  Invocation<Text, Flag>,
  'text' | 'texts' | 'flag' | 'now'
>;

const positive = (text: string, problem: string, most = Infinity): number => {
  const number = /^\d+(\.\d+)?$/.test(text) ? Number(text) : 0;
  if (number > 0 && number <= most) return number;
  throw new UsageError(problem);
};

/** Throws UsageError. */
export const boundsOption = (invocation: Given<'bound'>): Map<string, number> =>
  new Map(
    invocation.texts('bound').map((text) => {
      const [, name = '', length = ''] = /^(.+)=([^=]*)$/s.exec(text) ?? [];
      return [
        name,
        positive(length, '--bound takes a sum or a column and a number above 0, such as "sum(spend)=20000".', 1e18),
      ];
    }),
  );

/** Throws UsageError. */
export const option = <Name extends string, T>(
  invocation: Given<NoInfer<Name>>,
  name: Name,
  takes: string,
  parse: (text: string, problem: string) => T,
): T | undefined => {
  const [text, problem] = [invocation.text(name), `--${name} takes ${takes}.`];
  try {
    return text === undefined ? undefined : parse(text, problem);
  } catch (error) {
    throw error instanceof RangeError ? new UsageError(problem) : error;
  }
};

export const whole = (most: number) => (text: string, problem: string) =>
  positive(text.includes('.') ? '' : text, problem, most);

/** Throws UsageError. */
export const percentOption = <Name extends string>(
  invocation: Given<NoInfer<Name>>,
  name: Name,
  most: number,
): number | undefined =>
  option(invocation, name, 'a share of your budget, such as 5%', (text, problem) =>
    positive(text.endsWith('%') ? text.slice(0, -1).trim() : '', problem, most),
  );

export const QUESTIONS_OPTION = {
  questions: {
    value: 'N',
    help: 'how many questions the budget that is left must serve; each spends at most 4/N of it',
  },
} satisfies Options;
export const MANIFEST_ACCURACY_OPTIONS = {
  within: {
    value: 'PERCENT',
    help: "for SQL: spend what this error takes, such as 5%; the manifest's epsilon is then the limit",
  },
  ...QUESTIONS_OPTION,
} satisfies Options;

/** Throws UsageError. */
export const accuracyOf = (invocation: Given<'within' | 'questions'>): Pick<AskOptions, 'within' | 'questions'> => ({
  within: option(
    invocation,
    'within',
    "a number above 0 in the column's unit, such as 100, or a share of a typical cell, such as 2%",
    (text, problem): AskOptions['within'] =>
      text.endsWith('%') ? `${positive(text.slice(0, -1).trim(), problem, 100)}%` : positive(text, problem),
  ),
  questions: option(invocation, 'questions', 'a whole number, such as 200', whole(1_000_000)),
});

/** The statement, or the statements of `-f`. Throws ScsError. */
export const sourceOption = async (invocation: Invocation<'file'>, command: string): Promise<SqlSource> => {
  const [file, text] = [invocation.text('file'), invocation.positionals[0]];
  if ((file === undefined) === (text === undefined))
    throw new UsageError(`Give one statement in quotes, or -f FILE. See kubectl symphony ${command} --help.`);
  if (text !== undefined) return { text, name: 'The statement' };
  return file === '-'
    ? { text: await invocation.input(), name: 'Standard input' }
    : { text: await readText(file!, 'SQL'), name: file! };
};

/** Throws UsageError. */
export const runsOption = (invocation: Given<'runs'>): number | undefined =>
  option(invocation, 'runs', 'a whole number up to 100000, such as 200', whole(100_000));

/** The date for current_date. Throws UsageError. */
export const todayOption = ({ text, now }: Given<'today'>): string => todayOf(text('today'), now());

export const progressPrinter =
  ({ err }: Invocation) =>
  ({ task, state, why, seconds }: Progress): void =>
    err(`${seconds.toFixed(1).padStart(6)} s  task/${task} ${state}${why ? `: ${why}` : ''}`);

type AskOption =
  | 'usage'
  | 'budget'
  | 'epsilon'
  | 'vaults'
  | 'today'
  | 'minimum'
  | 'quorum'
  | 'max-fee'
  | 'name'
  | 'within'
  | 'questions'
  | 'bound';

/** Throws UsageError. */
export const askOptions = (invocation: Given<AskOption, 'fresh'>): AskOptions => {
  const usage = usages.find((name) => name === (invocation.text('usage') ?? 'analytics'));
  if (!usage) throw new UsageError(`--usage takes ${usages.join(', ')}.`);
  const budget = percentOption(invocation, 'budget', 100);
  const epsilon = option(invocation, 'epsilon', 'a number above 0, such as 0.5', (text, problem) => {
    positive(text, problem);
    return formatEpsilon(parseEpsilon(text));
  });
  if (budget !== undefined && epsilon !== undefined) throw new UsageError('Give --budget or --epsilon, not both.');
  todayOption(invocation);
  vaultsOption(invocation.text('vaults'));
  return {
    usage,
    budget,
    epsilon,
    ...accuracyOf(invocation),
    bounds: Object.fromEntries(boundsOption(invocation)),
    fresh: invocation.flag('fresh'),
    today: invocation.text('today'),
    minimum: option(invocation, 'minimum', 'a whole number of people, such as 20', whole(1_000_000)),
    vaults: invocation.text('vaults'),
    quorum:
      invocation.text('quorum') === 'all'
        ? undefined
        : option(invocation, 'quorum', 'a number of Vaults, or all', whole(1000)),
    maxFee: option(invocation, 'max-fee', 'an amount of SYM, such as 12.5', (text) => formatSym(parseSym(text))),
    name: invocation.text('name'),
  };
};
