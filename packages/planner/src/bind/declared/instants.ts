/**
 * A column with a `timeZone` is stored on that zone's clock, so its days and hours need no rule.
 * These rules move constants to that clock, and the column to others.
 */
import type { Node } from 'libpg-query';
import { noteOf, quoteLiteral } from '@scs/protocol/core';
import { as, findAll, integerNode, lastName } from '../../postgres/syntax-tree.ts';
import { Refusal } from '../../refusal.ts';
import { queryAt } from '../sources.ts';
import {
  alternativesIn,
  calledIn,
  callNode,
  isDifference,
  castIn,
  castNode,
  comparedIn,
  operandsOf,
  operationNode,
  operatorIn,
  textIn,
  textNode,
  typeAmong,
  withOperands,
  type Rule,
  type Typed,
  type Typing,
} from './typing.ts';

/** Two zones change their clocks 124 times in these years, and a CASE has 128 branches. */
const YEARS = { first: 2005, last: 2035 };

/** From this time on the first clock, the second is so many minutes ahead. */
type Offset = readonly [from: string, minutes: number];
const knownOffsets = new Map<string, readonly Offset[]>();

/** Asks PostgreSQL for each change of the offset between two zones, within YEARS. */
const offsetsBetween = (from: string, to: string, { postgres }: Typing, at: Node): readonly Offset[] => {
  const ahead = (time: string): string =>
    `(timezone(${quoteLiteral(to)}, timezone(${quoteLiteral(from)}, ${time})) - (${time}))`;
  const changes = (time: string, step: string): string => `${ahead(time)} <> ${ahead(`${time} - interval '${step}'`)}`;
  const start = `timestamp '${YEARS.first}-01-01'`;
  // Two zones may change on one day, and are then apart for some hours only.
  const ownChange = (zone: string): string =>
    `timezone(${quoteLiteral(zone)}, d) - timezone(${quoteLiteral(zone)}, d - interval '1 day') <> '24 hours'`;
  const sql = `SELECT t, extract(epoch FROM ${ahead('t')})::int / 60 FROM (SELECT ${start} AS t UNION
    SELECT t FROM generate_series(${start}, '${YEARS.last}-12-31', '1 day') d, generate_series(d - interval '2 days', d + interval '1 day', '15 minutes') t
    WHERE (${ownChange(from)} OR ${ownChange(to)}) AND ${changes('t', '15 minutes')}) changes ORDER BY t`;
  if (!knownOffsets.has(sql))
    knownOffsets.set(
      sql,
      queryAt(postgres, sql, at).rows.map(([time, minutes]) => [time!, Number(minutes)]),
    );
  return knownOffsets.get(sql)!;
};

const changesClock = (zone: string, typing: Typing, at: Node): boolean =>
  zone !== 'UTC' && offsetsBetween(zone, 'UTC', typing, at).length > 1;

const warn = ({ name, timeZone }: Typed, consequence: string, { warnings }: Typing): undefined =>
  void warnings.push(
    noteOf('clock-change', `${name} is stored on the clock of ${timeZone}, so ${consequence}.`, { columns: [name] }),
  );

/** The same instant on the clock of another zone. */
const onClock = (time: Node, type: Typed, to: string, typing: Typing): Node => {
  const { name, timeZone: from = 'UTC' } = type;
  if (from === to) return { ...time };
  const offsets = offsetsBetween(from, to, typing, time);
  const args = offsets.slice(1).map(([end], i) => ({
    CaseWhen: {
      expr: operationNode(time, '<', castNode(textNode(end), 'timestamp')),
      result: integerNode(offsets[i]![1]),
    },
  }));
  const last = integerNode(offsets.at(-1)![1]);
  if (args.length > 0) {
    if (!typing.mayListOffsets)
      throw new Refusal(
        'SqlUnsupported',
        `${name} is stored on the clock of ${from}, and can't be moved to that of ${to} in a table with an identifier or with finest. Add a column with timeZone: ${to} to the table.`,
        time,
      );
    const repeated = changesClock(from, typing, time) ? ', and in the hour that repeats when that clock goes back' : '';
    warn(type, `it may be an hour off here before ${YEARS.first} and after ${YEARS.last}${repeated}`, typing);
  }
  const minutes = args.length > 0 ? { CaseExpr: { args, defresult: last } } : last;
  return operationNode(time, '+', operationNode(minutes, '*', castNode(textNode('1 minute'), 'interval')));
};

/**
 * Rewrites a constant with an offset as a time on the zone's clock. PostgreSQL reads a constant
 * without an offset in the session's zone.
 */
const clockOf = (constant: Node, zone: string, { postgres }: Typing): Node => {
  const text = textIn(constant);
  if (text === undefined || /^[\d :.T]*$|now|today|tomorrow|yesterday/i.test(text.replace(/^\d+-\d+-/, '')))
    return constant;
  const sql = `SELECT set_config('TimeZone', ${quoteLiteral(zone)}, true), ${quoteLiteral(text)}::text::timestamptz::timestamp`;
  return textNode(queryAt(postgres, sql, constant).rows[0]![1]!, constant);
};

const asInstant = (node: Node, name: string, timeZone: string, { types }: Typing): Node => {
  types.set(node, { name, timeZone });
  return node;
};

/** Puts casts to timestamptz, and to_timestamp(seconds), on the clock of the statement's zone. */
const typedConstants: Rule = (node, typing) => {
  const { timeZone } = typing;
  const [operand] = operandsOf(node);
  if (!timeZone || !operand || typing.types.get(operand)?.timeZone) return undefined;
  if (castIn(node) === 'timestamptz')
    return asInstant(castNode(clockOf(operand, timeZone, typing), 'timestamp'), 'The time', timeZone, typing);
  const isUnixTime = calledIn(node) === 'to_timestamp' && operandsOf(node).length === 1;
  return isUnixTime
    ? asInstant(callNode('timezone', textNode(timeZone), node), 'The time', timeZone, typing)
    : undefined;
};

/** Puts all operands of a comparison, a CASE or the like on one clock. */
const comparisons: Rule = (node, typing) => {
  const operands = [comparedIn(node), alternativesIn(node)].find((own) => typeAmong(own, typing)?.timeZone);
  const zone = operands && typeAmong(operands, typing)?.timeZone;
  if (!zone) return undefined;
  return withOperands(node, operands, (operand) => {
    const type = typing.types.get(operand);
    return type?.timeZone ? onClock(operand, type, zone, typing) : clockOf(operand, zone, typing);
  });
};

/** AT TIME ZONE gives an instant's time on a clock, and the instant of a time on that clock. */
const conversions: Rule = (node, typing) => {
  const [first, time] = operandsOf(node);
  const word = textIn(first);
  if (word === undefined || !time || !typing.timeZone) return undefined;
  const type = typing.types.get(time);
  const isEpoch = /^(extract|date_part)$/.test(calledIn(node)) && word.toLowerCase() === 'epoch';
  if (isEpoch && type?.timeZone) return withOperands(node, [time], () => onClock(time, type, 'UTC', typing));
  if (calledIn(node) !== 'timezone') return undefined;
  if (type?.timeZone) return onClock(time, type, word, typing);
  const name = lastName(findAll('ColumnRef', time)[0]?.fields);
  const moved = name
    ? onClock(time, { name, timeZone: word }, typing.timeZone, typing)
    : callNode('timezone', textNode(typing.timeZone), node);
  return asInstant(moved, name || 'The time', typing.timeZone, typing);
};

/**
 * Handles + and - with an instant. Days and months follow the clock, but hours are time that has
 * passed.
 */
const durations: Rule = (node, typing) => {
  const operands = /^[-+]$/.test(operatorIn(node)) ? operandsOf(node) : [];
  const type = typeAmong(operands, typing);
  const zone = type?.timeZone;
  if (!zone) return undefined;
  const warnOfChange = (): undefined =>
    changesClock(zone, typing, node)
      ? warn(type, 'a span of time across a change of that clock is an hour off', typing)
      : undefined;
  if (!isDifference(node, typing)) {
    const units = findAll(
      'A_Const',
      operands.filter((one) => !typing.types.has(one)),
    ).map(({ sval }) => sval?.sval);
    return /\d *(h|min|s)|:/i.test(units.join()) ? warnOfChange() : undefined;
  }
  if (!typing.mayListOffsets) warnOfChange();
  const common = typing.mayListOffsets && changesClock(zone, typing, node) ? 'UTC' : zone;
  return withOperands(node, operands, (operand) => {
    const time = as('A_Const', operand) ? castNode(clockOf(operand, zone, typing), 'timestamp') : operand;
    return onClock(time, { ...type, timeZone: typing.types.get(operand)?.timeZone ?? zone }, common, typing);
  });
};

export const INSTANT_RULES = [typedConstants, comparisons, conversions, durations];
