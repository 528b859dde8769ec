/**
 * A column with a `timeZone` is stored on that zone's clock, so its days and hours need no rule.
 * These rules move constants to that clock, and the column to others.
 *
 * A plan knows no zones. So for a column on Berlin's clock, `t AT TIME ZONE 'UTC'` becomes
 *
 *   t + CASE WHEN t < (first change) THEN -60 WHEN t < (second change) THEN -120 ... END * 1 minute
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
  castIn,
  castNode,
  comparedIn,
  operandsOf,
  operationNode,
  operatorIn,
  textIn,
  textNode,
  withOperands,
} from './expression-nodes.ts';
import { isDifference, typeAmong, type Rule, type Typed, type Typing } from './typing.ts';

/** Two zones change their clocks 124 times in these years, and a CASE has 128 branches. */
const YEARS = { first: 2005, last: 2035 };

const DATE_START = /^\d+-\d+-/;
/** Matches the rest of a time that has only digits and separators, or a word such as now. */
const WITHOUT_OFFSET = /^[\d :.T]*$|now|today|tomorrow|yesterday/i;
/** Matches an interval with hours, minutes or seconds, such as '3 h' or '01:30'. */
const SHORTER_THAN_DAYS = /\d *(h|min|s)|:/i;
/** The name in messages for an instant that comes from no column. */
const UNNAMED = 'The time';

/** From this time on the first clock, the second is so many minutes ahead. */
interface Offset {
  readonly since: string;
  readonly minutes: number;
}
const knownOffsets = new Map<string, readonly Offset[]>();

/**
 * Selects the first offset and each change of it. The query finds the days on which either zone
 * changes its clock, and tries each quarter of an hour around them.
 *
 * In the SQL, `d` is a day and `t` a time on the clock of `from`. `ahead` gives how far the clock
 * of `to` is ahead at a time. `ownChange` holds if the day before `d` did not last 24 hours in a
 * zone.
 */
const offsetsSql = (from: string, to: string): string => {
  const ahead = (time: string): string =>
    `(timezone(${quoteLiteral(to)}, timezone(${quoteLiteral(from)}, ${time})) - (${time}))`;
  const stepBefore = "t - interval '15 minutes'";
  const offsetChanges = `${ahead('t')} <> ${ahead(stepBefore)}`;
  const start = `timestamp '${YEARS.first}-01-01'`;
  // Two zones may change on one day, and are then apart for some hours only.
  const ownChange = (zone: string): string =>
    `timezone(${quoteLiteral(zone)}, d) - timezone(${quoteLiteral(zone)}, d - interval '1 day') <> '24 hours'`;
  return `SELECT t, extract(epoch FROM ${ahead('t')})::int / 60 FROM (SELECT ${start} AS t UNION
    SELECT t FROM generate_series(${start}, '${YEARS.last}-12-31', '1 day') d, generate_series(d - interval '2 days', d + interval '1 day', '15 minutes') t
    WHERE (${ownChange(from)} OR ${ownChange(to)}) AND ${offsetChanges}) changes ORDER BY t`;
};

/** Asks PostgreSQL for each change of the offset between two zones, within YEARS. */
const offsetsBetween = (from: string, to: string, { postgres }: Typing, at: Node): readonly Offset[] => {
  const sql = offsetsSql(from, to);
  if (!knownOffsets.has(sql)) {
    const { rows } = queryAt(postgres, sql, at);
    const offsets = rows.map(([since, minutes]) => ({ since: since!, minutes: Number(minutes) }));
    knownOffsets.set(sql, offsets);
  }
  return knownOffsets.get(sql)!;
};

const changesClock = (zone: string, typing: Typing, at: Node): boolean =>
  zone !== 'UTC' && offsetsBetween(zone, 'UTC', typing, at).length > 1;

const warn = ({ name, timeZone }: Typed, consequence: string, { warnings }: Typing): void => {
  warnings.push(
    noteOf('clock-change', `${name} is stored on the clock of ${timeZone}, so ${consequence}.`, { columns: [name] }),
  );
};

/** An expression for the minutes of the offset that holds at this time. */
const offsetAt = (time: Node, offsets: readonly Offset[]): Node => {
  const last = integerNode(offsets.at(-1)!.minutes);
  if (offsets.length === 1) return last;
  const branches = offsets.slice(1).map((next, i) => ({
    CaseWhen: {
      expr: operationNode(time, '<', castNode(textNode(next.since), 'timestamp')),
      result: integerNode(offsets[i]!.minutes),
    },
  }));
  return { CaseExpr: { args: branches, defresult: last } };
};

/** The same instant on the clock of another zone. */
const onClock = (time: Node, type: Typed, to: string, typing: Typing): Node => {
  const { name, timeZone: from = 'UTC' } = type;
  if (from === to) return { ...time };
  const offsets = offsetsBetween(from, to, typing, time);
  if (offsets.length > 1) {
    if (!typing.mayListOffsets)
      throw new Refusal(
        'SqlUnsupported',
        `${name} is stored on the clock of ${from}, and can't be moved to that of ${to} in a table with an identifier or with finest. Add a column with timeZone: ${to} to the table.`,
        time,
      );
    const repeated = changesClock(from, typing, time) ? ', and in the hour that repeats when that clock goes back' : '';
    warn(type, `it may be an hour off here before ${YEARS.first} and after ${YEARS.last}${repeated}`, typing);
  }
  const oneMinute = castNode(textNode('1 minute'), 'interval');
  return operationNode(time, '+', operationNode(offsetAt(time, offsets), '*', oneMinute));
};

/**
 * Rewrites a constant with an offset as a time on the zone's clock. PostgreSQL reads a constant
 * without an offset in the session's zone.
 */
const constantOnClock = (constant: Node, zone: string, { postgres }: Typing): Node => {
  const text = textIn(constant);
  if (text === undefined || WITHOUT_OFFSET.test(text.replace(DATE_START, ''))) return constant;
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
    return asInstant(castNode(constantOnClock(operand, timeZone, typing), 'timestamp'), UNNAMED, timeZone, typing);
  const isUnixTime = calledIn(node) === 'to_timestamp' && operandsOf(node).length === 1;
  return isUnixTime ? asInstant(callNode('timezone', textNode(timeZone), node), UNNAMED, timeZone, typing) : undefined;
};

/** Puts all operands of a comparison, a CASE or the like on one clock. */
const comparisons: Rule = (node, typing) => {
  const operands = [comparedIn(node), alternativesIn(node)].find((own) => typeAmong(own, typing)?.timeZone);
  const zone = operands && typeAmong(operands, typing)?.timeZone;
  if (!zone) return undefined;
  return withOperands(node, operands, (operand) => {
    const type = typing.types.get(operand);
    return type?.timeZone ? onClock(operand, type, zone, typing) : constantOnClock(operand, zone, typing);
  });
};

/** extract(epoch FROM t) counts seconds on the clock of UTC. */
const epochs: Rule = (node, typing) => {
  if (!typing.timeZone || !['extract', 'date_part'].includes(calledIn(node))) return undefined;
  const [field, time] = operandsOf(node);
  if (!time || textIn(field)?.toLowerCase() !== 'epoch') return undefined;
  const type = typing.types.get(time);
  if (!type?.timeZone) return undefined;
  return withOperands(node, [time], () => onClock(time, type, 'UTC', typing));
};

/** AT TIME ZONE gives an instant's time on a clock, and the instant of a time on that clock. */
const conversions: Rule = (node, typing) => {
  const { timeZone } = typing;
  if (!timeZone || calledIn(node) !== 'timezone') return undefined;
  const [zoneArgument, time] = operandsOf(node);
  const namedZone = textIn(zoneArgument);
  if (namedZone === undefined || !time) return undefined;
  const type = typing.types.get(time);
  if (type?.timeZone) return onClock(time, type, namedZone, typing);
  const name = lastName(findAll('ColumnRef', time)[0]?.fields);
  if (!name) return asInstant(callNode('timezone', textNode(timeZone), node), UNNAMED, timeZone, typing);
  return asInstant(onClock(time, { name, timeZone: namedZone }, timeZone, typing), name, timeZone, typing);
};

const hasIntervalShorterThanDays = (operands: readonly Node[], { types }: Typing): boolean => {
  const untyped = operands.filter((operand) => !types.has(operand));
  const texts = findAll('A_Const', untyped).map(({ sval }) => sval?.sval);
  return SHORTER_THAN_DAYS.test(texts.join());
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
  // `mayListOffsets` says whether the plan may hold a CASE of offsets, as at the top of this file.
  // Without one, a difference is taken on the stored clock. Hours are always added on that clock.
  const subtractsTimes = isDifference(node, typing);
  const staysOnClock = subtractsTimes ? !typing.mayListOffsets : hasIntervalShorterThanDays(operands, typing);
  if (staysOnClock && changesClock(zone, typing, node))
    warn(type, 'a span of time across a change of that clock is an hour off', typing);
  if (!subtractsTimes) return undefined;

  // The clock of UTC never changes, so a difference on it is the time that has passed.
  const common = typing.mayListOffsets && changesClock(zone, typing, node) ? 'UTC' : zone;
  return withOperands(node, operands, (operand) => {
    const time = as('A_Const', operand) ? castNode(constantOnClock(operand, zone, typing), 'timestamp') : operand;
    return onClock(time, { ...type, timeZone: typing.types.get(operand)?.timeZone ?? zone }, common, typing);
  });
};

export const INSTANT_RULES = [typedConstants, comparisons, epochs, conversions, durations];
