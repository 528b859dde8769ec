/**
 * Writes a date in the place of current_date and its kin (ADR 0066). The text with the date is
 * planned and signed, so it means the same on every later day.
 */
import type { ScanToken } from 'libpg-query';
import { DAY_MS } from '@scs/protocol/core';
import { formatDay, parseDay } from '@scs/protocol/sql';
import { UsageError } from '../errors.ts';
import type { Postgres } from '../postgres/postgres.ts';
import { as, findAll, functionName, walk } from '../postgres/syntax-tree.ts';
import { edited, type Edit, type EditedText } from './edits.ts';
import { CLOCK_FUNCTIONS, parseTrees } from './parse.ts';

const WEEKDAYS = ['sunday', 'monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday'];

/** `given` is a date, or a weekday for the latest one up to today in UTC. Throws UsageError. */
export const todayOf = (given: string | undefined, now: Date): string => {
  const weekday = given === undefined ? now.getUTCDay() : WEEKDAYS.indexOf(given.toLowerCase());
  if (weekday >= 0) return formatDay(Math.floor(now.getTime() / DAY_MS) - ((now.getUTCDay() - weekday + 7) % 7));
  if (parseDay(given!) !== undefined) return given!;
  throw new UsageError('--today takes a date such as 2017-12-25, or a weekday such as monday.');
};

const MAY_READ_THE_CLOCK = /current_|timestamp|now|today|tomorrow|yesterday|\bage\b/i;
const CLOCK_TYPES: Readonly<Record<string, string>> = {
  current_date: 'DATE',
  current_timestamp: 'TIMESTAMPTZ',
  localtimestamp: 'TIMESTAMP',
};
const DAYS_FROM_TODAY: Readonly<Record<string, number>> = { yesterday: -1, now: 0, today: 0, tomorrow: 1 };

/**
 * Describes a node that reads the clock. Tables hold whole days, so a time such as now() is the
 * start of the day.
 */
const clockIn = (node: object): { name: string; type: string; location: number; isCall: boolean } | undefined => {
  const value = as('SQLValueFunction', node);
  const call = as('FuncCall', node);
  if (call && CLOCK_FUNCTIONS.test(functionName(call)) && !call.args && !call.over)
    return { name: functionName(call), type: 'TIMESTAMPTZ', location: call.location ?? 0, isCall: true };
  const [, word = '', precision] = /^SVFOP_(\w+?)(_N)?$/.exec(value?.op ?? '') ?? [];
  const name = word.toLowerCase();
  const type = CLOCK_TYPES[word.toLowerCase()];
  return type === undefined ? undefined : { name, type, location: value!.location ?? 0, isCall: Boolean(precision) };
};

const editsOf = (trees: unknown, tokens: readonly ScanToken[], today: string): Edit[] => {
  const endOf = (location: number, isCall: boolean): number =>
    tokens.find(({ start, text }) => start >= location && (!isCall || text === ')'))!.end;
  const targets = findAll('ResTarget', trees);
  const sources = findAll('RangeFunction', trees);
  /** Keeps the name of a column, behind the parentheses that open between `from` and `start`. */
  const naming = (name: string, from: number, start: number, end: number): Edit => {
    const depth = tokens.filter((token) => token.start >= from && token.start < start && token.text === '(').length;
    const at = tokens.filter((token) => token.start >= end && token.text === ')')[depth - 1]?.end ?? end;
    const touchesWord = tokens.some((token) => token.start === at && /^\w/.test(token.text));
    return { start: at, end: at, text: ` AS ${name}${touchesWord ? ' ' : ''}` };
  };
  return walk(trees).flatMap((node): Edit[] => {
    const clock = clockIn(node);
    if (clock) {
      const { name, location: start, isCall, type } = clock;
      const end = endOf(start, isCall);
      const target = targets.find(({ val }) => val === node);
      const source = sources.find(({ functions }) => functions?.some((one) => as('List', one)?.items?.[0] === node));
      // FROM takes a function, but no literal.
      const text = source ? `coalesce(${type} '${today}')` : `${type} '${today}'`;
      const isUnnamed = source ? !source.alias && !source.is_rowsfrom && !source.ordinality : target && !target.name;
      return [{ start, end, text }, ...(isUnnamed ? [naming(name, target?.location ?? start, start, end)] : [])];
    }
    // With one argument, age() counts from today.
    const call = as('FuncCall', node);
    if (call && functionName(call) === 'age' && call.args?.length === 1) {
      const at = tokens.find(({ start, text }) => start >= (call.location ?? 0) && text === '(')?.end ?? 0;
      return [{ start: at, end: at, text: `DATE '${today}', ` }];
    }
    // A cast such as 'yesterday'::date.
    const { arg, typeName } = as('TypeCast', node) ?? {};
    const { sval, location: start = 0 } = as('A_Const', arg) ?? {};
    const word = sval?.sval?.trim().toLowerCase() ?? '';
    const isDay = /^(date|timestamp(tz)?)$/.test(as('String', typeName?.names?.at(-1))?.sval ?? '');
    if (!isDay || !Object.hasOwn(DAYS_FROM_TODAY, word)) return [];
    return [{ start, end: endOf(start, false), text: `'${formatDay(parseDay(today)! + DAYS_FROM_TODAY[word]!)}'` }];
  });
};

/** Undefined if the text does not read the clock. Throws Refusal. */
export const withToday = (given: string, today: string, postgres: Postgres): EditedText | undefined => {
  if (!MAY_READ_THE_CLOCK.test(given)) return undefined;
  const { trees, tokens } = parseTrees(given, postgres);
  return edited(given, editsOf(trees, tokens, today));
};
