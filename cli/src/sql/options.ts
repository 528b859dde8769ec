/** The options with which a user says what a report may cost. */
import { formatEpsilon, formatSym, parseEpsilon, parseSym } from '@scs/protocol/core';
import { usages } from '@scs/protocol/governance';
import type { AskOptions, Progress } from '@scs/client';
import { readText, UsageError } from '@scs/client/core';
import { vaultsOption } from '@scs/client/sql';
import { todayOf, type SqlSource } from '@scs/client/planner';
import type { Invocation } from '../shell/command.ts';

export const BOUND_HELP = `  --bound SUM=N         for SQL: the most that one person adds to a sum, such as "sum(spend)=20000"; repeatable
  --today DAY           for SQL: current_date, as a date or a weekday such as monday for the latest (default: today in UTC)`;
export const TODAY_HELP =
  '  --today DAY           current_date, as a date or a weekday such as monday for the latest (default: today in UTC)';

export const TASK_HELP = `  --keys FOLDER         the submitter's key folder (or $SCS_KEYS)
  --vaults CHOICE       ask only these Vaults: names, labels or the largest, such as "region=north, largest 10"
  --quorum N            the fewest Vaults that must answer (default all)
  --max-fee SYM         refuse to pay more in all
  --name NAME           the name of the Task`;

type Given = Pick<Invocation, 'text' | 'texts' | 'flag' | 'now'>;

const positive = (text: string, problem: string, most = Infinity): number => {
  const number = /^\d+(\.\d+)?$/.test(text) ? Number(text) : 0;
  if (number > 0 && number <= most) return number;
  throw new UsageError(problem);
};

/** Throws UsageError. */
export const boundsOption = (invocation: Given): Map<string, number> =>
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
export const option = <T>(
  invocation: Given,
  name: string,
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
export const percentOption = (invocation: Given, name: string, most: number): number | undefined =>
  option(invocation, name, 'a share of your budget, such as 5%', (text, problem) =>
    positive(text.endsWith('%') ? text.slice(0, -1).trim() : '', problem, most),
  );

export const QUESTIONS_HELP =
  '  --questions N         how many questions the budget that is left must serve; one takes at most four even shares';
export const MANIFEST_ACCURACY_HELP = `  --within PERCENT      for SQL: spend what this error takes, such as 5%; the manifest's epsilon is then the limit
${QUESTIONS_HELP}`;

/** Throws UsageError. */
export const accuracyOf = (invocation: Given): Pick<AskOptions, 'within' | 'questions'> => ({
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
export const sourceOption = async (invocation: Invocation, command: string): Promise<SqlSource> => {
  const [file, text] = [invocation.text('file'), invocation.positionals[0]];
  if ((file === undefined) === (text === undefined))
    throw new UsageError(`Give one statement in quotes, or -f FILE. See kubectl symphony ${command} --help.`);
  if (text !== undefined) return { text, name: 'The statement' };
  return file === '-'
    ? { text: await invocation.input(), name: 'Standard input' }
    : { text: await readText(file!, 'SQL'), name: file! };
};

/** Throws UsageError. */
export const runsOption = (invocation: Given): number | undefined =>
  option(invocation, 'runs', 'a whole number up to 100000, such as 200', whole(100_000));

/** The date for current_date. Throws UsageError. */
export const todayOption = ({ text, now }: Given): string => todayOf(text('today'), now());

export const progressPrinter =
  ({ err }: Invocation) =>
  ({ task, state, why, seconds }: Progress): void =>
    err(`${seconds.toFixed(1).padStart(6)} s  task/${task} ${state}${why ? `: ${why}` : ''}`);

/** Throws UsageError. */
export const askOptions = (invocation: Given): AskOptions => {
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
