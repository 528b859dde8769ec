/** Parses a question's options from texts: the plugin's flags, or the settings of a SQL client. */
import { formatEpsilon, formatSym, parseEpsilon, parseSym } from '@scs/protocol/core';
import { usages } from '@scs/protocol/governance';
import { todayOf } from '@scs/planner';
import type { AskOptions } from './api/options.ts';
import { UsageError } from './errors.ts';
import { vaultsOption } from './sql/asking/budget-request.ts';

export interface OptionTexts<Text extends string, Flag extends string = never> {
  readonly text: (name: Text) => string | undefined;
  readonly texts: (name: Text) => readonly string[];
  readonly flag: (name: Flag) => boolean;
  readonly now: () => Date;
}

/** Parses a number above 0 and up to `most`, or throws `problem` as a UsageError. */
const positive = (text: string, problem: string, most = Infinity): number => {
  const number = /^\d+(\.\d+)?$/.test(text) ? Number(text) : 0;
  if (number > 0 && number <= most) return number;
  throw new UsageError(problem);
};

/** Parses each `--bound NAME=NUMBER`. The name may contain "=" itself. Throws UsageError. */
export const boundsOption = (given: OptionTexts<'bound'>): Map<string, number> =>
  new Map(
    given.texts('bound').map((text) => {
      const [, name = '', length = ''] = /^(.+)=([^=]*)$/s.exec(text) ?? [];
      return [
        name,
        positive(length, '--bound takes a sum or a column and a number above 0, such as "sum(spend)=20000".', 1e18),
      ];
    }),
  );

/** Parses one option, if it is given. `takes` describes a valid value. Throws UsageError. */
export const option = <Name extends string, T>(
  given: OptionTexts<NoInfer<Name>>,
  name: Name,
  takes: string,
  parse: (text: string, problem: string) => T,
): T | undefined => {
  const text = given.text(name);
  const problem = `--${name} takes ${takes}.`;
  try {
    return text === undefined ? undefined : parse(text, problem);
  } catch (error) {
    throw error instanceof RangeError ? new UsageError(problem) : error;
  }
};

/** Returns a parser of the integers from 1 to `most`. */
export const whole = (most: number) => (text: string, problem: string) =>
  positive(text.includes('.') ? '' : text, problem, most);

/** Throws UsageError. */
export const percentOption = <Name extends string>(
  given: OptionTexts<NoInfer<Name>>,
  name: Name,
  most: number,
): number | undefined =>
  option(given, name, 'a share of your budget, such as 5%', (text, problem) =>
    positive(text.endsWith('%') ? text.slice(0, -1).trim() : '', problem, most),
  );

/** Throws UsageError. */
export const accuracyOf = (given: OptionTexts<'within' | 'questions'>): Pick<AskOptions, 'within' | 'questions'> => ({
  within: option(
    given,
    'within',
    "a number above 0 in the column's unit, such as 100, or a share of a typical cell, such as 2%",
    (text, problem): AskOptions['within'] =>
      text.endsWith('%') ? `${positive(text.slice(0, -1).trim(), problem, 100)}%` : positive(text, problem),
  ),
  questions: option(given, 'questions', 'a whole number, such as 200', whole(1_000_000)),
});

/** The date for current_date. Throws UsageError. */
export const todayOption = ({ text, now }: OptionTexts<'today'>): string => todayOf(text('today'), now());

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
export const askOptions = (given: OptionTexts<AskOption, 'fresh'>): AskOptions => {
  const usage = usages.find((name) => name === (given.text('usage') ?? 'analytics'));
  if (!usage) throw new UsageError(`--usage takes ${usages.join(', ')}.`);
  const budget = percentOption(given, 'budget', 100);
  const epsilon = option(given, 'epsilon', 'a number above 0, such as 0.5', (text, problem) => {
    positive(text, problem);
    return formatEpsilon(parseEpsilon(text));
  });
  if (budget !== undefined && epsilon !== undefined) throw new UsageError('Give --budget or --epsilon, not both.');
  // These two calls only validate. The options keep the texts.
  todayOption(given);
  vaultsOption(given.text('vaults'));
  return {
    usage,
    budget,
    epsilon,
    ...accuracyOf(given),
    bounds: Object.fromEntries(boundsOption(given)),
    fresh: given.flag('fresh'),
    today: given.text('today'),
    minimum: option(given, 'minimum', 'a whole number of people, such as 20', whole(1_000_000)),
    vaults: given.text('vaults'),
    quorum:
      given.text('quorum') === 'all' ? undefined : option(given, 'quorum', 'a number of Vaults, or all', whole(1000)),
    maxFee: option(given, 'max-fee', 'an amount of SYM, such as 12.5', (text) => formatSym(parseSym(text))),
    name: given.text('name'),
  };
};
