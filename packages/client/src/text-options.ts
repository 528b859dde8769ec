/** Parses a question's options from texts: the plugin's flags, or the settings of a SQL client. */
import {
  formatEpsilon,
  formatSym,
  mention,
  msg,
  parseEpsilon,
  parseSym,
  SETTINGS,
  type Message,
} from '@scs/protocol/core';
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

/** Parses an option's text. For an invalid one, it throws RangeError or a UsageError `problem`. */
type Parser<T> = (text: string, problem: Message) => T;

const DECIMAL = /^\d+(\.\d+)?$/;
/** Splits at the last "=", because the name may contain one itself. */
const NAME_AND_VALUE = /^(.+)=([^=]*)$/s;
const MAX_BOUND = 1e18;

/** Parses a number above 0 and up to `most`, or throws `problem` as a UsageError. */
const parsePositive = (text: string, problem: Message, most = Infinity): number => {
  const number = Number(text);
  if (DECIMAL.test(text) && number > 0 && number <= most) return number;
  throw new UsageError(problem);
};

/** For example, `5%` gives 5. */
const parsePercent = (text: string, problem: Message, most: number): number => {
  if (!text.endsWith('%')) throw new UsageError(problem);
  return parsePositive(text.slice(0, -1).trim(), problem, most);
};

const parseTargetError = (text: string, problem: Message): AskOptions['within'] =>
  text.endsWith('%') ? `${parsePercent(text, problem, 100)}%` : parsePositive(text, problem);

/** Parses each `--bound NAME=NUMBER`. Throws UsageError. */
export const boundsOption = (given: OptionTexts<'bound'>): Map<string, number> => {
  const problem = msg`${mention('bound')} takes a sum or a column and a number above 0, such as "sum(spend)=20000".`;
  const bounds = new Map<string, number>();
  for (const text of given.texts('bound')) {
    const match = NAME_AND_VALUE.exec(text);
    if (!match) throw new UsageError(problem);
    const [, name, bound] = match;
    bounds.set(name!, parsePositive(bound!, problem, MAX_BOUND));
  }
  return bounds;
};

/** Parses one option, if it is given. `takes` describes a valid value. Throws UsageError. */
export const option = <Name extends string, T>(
  given: OptionTexts<NoInfer<Name>>,
  name: Name,
  takes: string,
  parse: Parser<T>,
): T | undefined => {
  const text = given.text(name);
  const setting = [...SETTINGS.task, ...SETTINGS.accuracy].find((one) => one === name);
  // Only the plugin has other options than these.
  const problem = msg`${setting ? mention(setting) : `--${name}`} takes ${takes}.`;
  try {
    return text === undefined ? undefined : parse(text, problem);
  } catch (error) {
    throw error instanceof RangeError ? new UsageError(problem) : error;
  }
};

/** Returns a parser of the integers from 1 to `most`. */
export const whole =
  (most: number): Parser<number> =>
  (text, problem) => {
    if (text.includes('.')) throw new UsageError(problem);
    return parsePositive(text, problem, most);
  };

/** Throws UsageError. */
export const percentOption = <Name extends string>(
  given: OptionTexts<NoInfer<Name>>,
  name: Name,
  most: number,
): number | undefined =>
  option(given, name, 'a share of your budget, such as 5%', (text, problem) => parsePercent(text, problem, most));

/** Throws UsageError. */
export const accuracyOf = (given: OptionTexts<'within' | 'questions'>): Pick<AskOptions, 'within' | 'questions'> => ({
  within: option(
    given,
    'within',
    "a number above 0 in the column's unit, such as 100, or a share of a typical cell, such as 2%",
    parseTargetError,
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
  const usage = usages.find((name) => name === given.text('usage'));
  if (usage !== given.text('usage')) throw new UsageError(msg`${mention('usage')} takes ${usages.join(', ')}.`);
  const budget = percentOption(given, 'budget', 100);
  const epsilon = option(given, 'epsilon', 'a number above 0, such as 0.5', (text, problem) => {
    parsePositive(text, problem); // Only validates, because an epsilon is kept as an exact decimal.
    return formatEpsilon(parseEpsilon(text));
  });
  if (budget !== undefined && epsilon !== undefined)
    throw new UsageError(msg`Give ${mention('budget')} or ${mention('epsilon')}, not both.`);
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
