/**
 * Writes a date in the place of current_date and its kin (docs/design/clients.md, "One session for every tool"). The
 * text with the date is planned and signed, so it means the same on every later day.
 */
import type { RangeFunction, ResTarget, ScanToken } from 'libpg-query';
import { DAY_MS, mention, msg } from '@scs/protocol/core';
import { formatDay, parseDay } from '@scs/protocol/sql';
import { UsageError } from '../errors.ts';
import type { Postgres } from '../postgres/postgres.ts';
import { as, findAll, functionName, lastName, walk } from '../postgres/syntax-tree.ts';
import { edited, type Edit, type EditedText } from './edits.ts';
import { CLOCK_FUNCTIONS, parseTrees } from './parse.ts';

const WEEKDAYS = ['sunday', 'monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday'];

/** `given` is a date, or a weekday for the latest one up to today in UTC. Throws UsageError. */
export const todayOf = (given: string | undefined, now: Date): string => {
  const weekday = given === undefined ? now.getUTCDay() : WEEKDAYS.indexOf(given.toLowerCase());
  if (weekday >= 0) {
    const daysAgo = (now.getUTCDay() - weekday + WEEKDAYS.length) % WEEKDAYS.length;
    return formatDay(Math.floor(now.getTime() / DAY_MS) - daysAgo);
  }
  if (parseDay(given!) !== undefined) return given!;
  throw new UsageError(msg`${mention('today')} takes a date such as 2017-12-25, or a weekday such as monday.`);
};

const MAY_READ_THE_CLOCK = /current_|timestamp|now|today|tomorrow|yesterday|\bage\b/i;
const CLOCK_TYPES: Readonly<Record<string, string>> = {
  current_date: 'DATE',
  current_timestamp: 'TIMESTAMPTZ',
  localtimestamp: 'TIMESTAMP',
};
const DAYS_FROM_TODAY: Readonly<Record<string, number>> = { yesterday: -1, now: 0, today: 0, tomorrow: 1 };

/** The parser's name of a keyword, such as SVFOP_CURRENT_DATE. With `_N` it has a precision. */
const VALUE_FUNCTION = /^SVFOP_(\w+?)(_N)?$/;

interface ClockReading {
  readonly name: string;
  readonly type: string;
  readonly location: number;
  /** Whether it ends with parentheses, as now() and current_timestamp(3) do. */
  readonly isCall: boolean;
}

/**
 * Describes a node that reads the clock. Tables hold whole days, so a time such as now() is the
 * start of the day.
 */
const clockIn = (node: object): ClockReading | undefined => {
  const value = as('SQLValueFunction', node);
  const call = as('FuncCall', node);
  if (call && CLOCK_FUNCTIONS.test(functionName(call)) && !call.args && !call.over)
    return { name: functionName(call), type: 'TIMESTAMPTZ', location: call.location ?? 0, isCall: true };
  const [, word = '', precision] = VALUE_FUNCTION.exec(value?.op ?? '') ?? [];
  const name = word.toLowerCase();
  const type = CLOCK_TYPES[name];
  return type === undefined ? undefined : { name, type, location: value!.location ?? 0, isCall: Boolean(precision) };
};

interface ParsedText {
  readonly tokens: readonly ScanToken[];
  /** The items of all select lists. */
  readonly targets: readonly ResTarget[];
  /** The functions in all FROM clauses. */
  readonly sources: readonly RangeFunction[];
}

/** The end of the token at `location`, or for a call the end of its closing parenthesis. */
const endOf = (tokens: readonly ScanToken[], location: number, isCall: boolean): number =>
  tokens.find(({ start, text }) => start >= location && (!isCall || text === ')'))!.end;

/**
 * Adds `AS name`, so that a replaced column keeps its name. The column starts at `from`. In
 * `(current_date)` the alias goes behind the parentheses.
 */
const aliasEdit = (name: string, from: number, { start, end }: Edit, tokens: readonly ScanToken[]): Edit => {
  const depth = tokens.filter((token) => token.start >= from && token.start < start && token.text === '(').length;
  const closing = tokens.filter((token) => token.start >= end && token.text === ')');
  const at = closing[depth - 1]?.end ?? end;
  const touchesWord = tokens.some((token) => token.start === at && /^\w/.test(token.text));
  return { start: at, end: at, text: ` AS ${name}${touchesWord ? ' ' : ''}` };
};

/** Replaces current_date, now() and the like by a literal. */
const clockEdits = (node: object, { tokens, targets, sources }: ParsedText, today: string): Edit[] | undefined => {
  const clock = clockIn(node);
  if (!clock) return undefined;
  const { name, location: start, isCall, type } = clock;
  const target = targets.find(({ val }) => val === node);
  const source = sources.find(({ functions }) => functions?.some((one) => as('List', one)?.items?.[0] === node));
  // FROM takes a function, but no literal.
  const text = source ? `coalesce(${type} '${today}')` : `${type} '${today}'`;
  const replacement = { start, end: endOf(tokens, start, isCall), text };
  const isUnnamed = source ? !source.alias && !source.is_rowsfrom && !source.ordinality : target && !target.name;
  if (!isUnnamed) return [replacement];
  return [replacement, aliasEdit(name, target?.location ?? start, replacement, tokens)];
};

/** With one argument, age() counts from today. */
const ageEdits = (node: object, { tokens }: ParsedText, today: string): Edit[] | undefined => {
  const call = as('FuncCall', node);
  if (!call || functionName(call) !== 'age' || call.args?.length !== 1) return undefined;
  const at = tokens.find(({ start, text }) => start >= (call.location ?? 0) && text === '(')?.end ?? 0;
  return [{ start: at, end: at, text: `DATE '${today}', ` }];
};

/** Replaces the word in a cast such as 'yesterday'::date. */
const castEdits = (node: object, { tokens }: ParsedText, today: string): Edit[] | undefined => {
  const { arg, typeName } = as('TypeCast', node) ?? {};
  const { sval, location: start = 0 } = as('A_Const', arg) ?? {};
  const word = sval?.sval?.trim().toLowerCase() ?? '';
  const isDay = ['date', 'timestamp', 'timestamptz'].includes(lastName(typeName?.names));
  if (!isDay || !Object.hasOwn(DAYS_FROM_TODAY, word)) return undefined;
  const day = formatDay(parseDay(today)! + DAYS_FROM_TODAY[word]!);
  return [{ start, end: endOf(tokens, start, false), text: `'${day}'` }];
};

/** Undefined if the text does not read the clock. Throws Refusal. */
export const withToday = (given: string, today: string, postgres: Postgres): EditedText | undefined => {
  if (!MAY_READ_THE_CLOCK.test(given)) return undefined;
  const { trees, tokens } = parseTrees(given, postgres);
  const parsed = { tokens, targets: findAll('ResTarget', trees), sources: findAll('RangeFunction', trees) };
  const edits = walk(trees).flatMap(
    (node) => clockEdits(node, parsed, today) ?? ageEdits(node, parsed, today) ?? castEdits(node, parsed, today) ?? [],
  );
  return edited(given, edits);
};
