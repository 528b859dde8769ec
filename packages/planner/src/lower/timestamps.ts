/**
 * Arithmetic of timestamps (`INSTANT`) and their differences (`DURATION`), which a plan counts in
 * microseconds. It counts dates and the type `interval` in days, and `timed` converts those.
 */
import { DAY_MICROS, type Expression, type FunctionName } from '@scs/protocol/sql';
import {
  and,
  call,
  constant,
  constantIn,
  DURATION,
  INSTANT,
  integer,
  isDay,
  isInterval,
  isNumber,
  isWhole,
  type SqlType,
  type Value,
} from '../algebra/value.ts';
import { meetsFault } from '../known-faults.ts';

const DAY = Number(DAY_MICROS);
const MICROS_IN: Readonly<Record<string, number>> = { day: DAY, hour: DAY / 24, minute: 60_000_000, second: 1_000_000 };
/** The length of the next larger unit. A field of a time is the remainder within that unit. */
const MICROS_AROUND: Readonly<Record<string, number | undefined>> = { hour: DAY, minute: DAY / 24, second: 60_000_000 };

export const isTimed = ({ type }: Value): boolean => type === INSTANT || type === DURATION;

export const isZoned = ({ type, hasZone = false }: Value): boolean => hasZone || type === 'timestamptz';

/** A day as its midnight, or an interval of days in microseconds. Other values stay as they are. */
export const timed = (value: Value): Value => {
  const { expression, type, months = 0 } = value;
  const fixed = constantIn(expression);
  if (isDay(type)) {
    if (fixed === undefined) return { expression: call('toTimestamp', expression), type: INSTANT };
    return { expression: constant('timestamp', fixed && `${fixed} 00:00:00`), type: INSTANT };
  }
  if (type !== 'interval') return value;
  if (fixed === undefined) {
    if (months) meetsFault('intervalUnits');
    return { expression: call('multiply', expression, integer(DAY)), type: DURATION, months };
  }
  return { expression: constant('integer', fixed && String(BigInt(fixed) * DAY_MICROS)), type: DURATION, months };
};

/** The date of a timestamp. Other values stay as they are. */
export const dated = (value: Value, type: SqlType = 'date'): Value => {
  if (value.type !== INSTANT) return value;
  const fixed = constantIn(value.expression);
  if (fixed === undefined) return { expression: call('toDate', value.expression), type };
  return { expression: constant('date', fixed && String(fixed).slice(0, 'YYYY-MM-DD'.length)), type };
};

/**
 * Adds to a time, or subtracts from it. One operand must be in microseconds (`isTimed`). Undefined
 * if the plan has no such operator.
 */
export const timeArithmetic = (op: FunctionName, left: Value, right: Value): Value | undefined => {
  if (op === 'add' && isInterval(left.type) && !isInterval(right.type)) return timeArithmetic(op, right, left);
  const { expression: time, type } = timed(left);
  const { expression: other, type: otherType, months } = timed(right);
  if (type !== INSTANT || (op !== 'add' && op !== 'subtract')) return undefined;
  if (otherType === INSTANT && op === 'subtract') return { expression: call(op, time, other), type: DURATION };
  if (otherType !== DURATION) return undefined;
  let moved = time;
  if (months) moved = call('addMonths', time, integer(op === 'add' ? months : -months));
  return { expression: constantIn(other) === '0' ? moved : call(op, moved, other), type, hasZone: isZoned(left) };
};

/** Sums, multiples and parts of intervals without months. Undefined for anything else. */
export const intervalArithmetic = (op: FunctionName, left: Value, right: Value): Value | undefined => {
  if (op === 'multiply' && isNumber(left.type) && isInterval(right.type)) return intervalArithmetic(op, right, left);
  const scales = (op === 'multiply' || op === 'divide') && isNumber(right.type);
  const adds = (op === 'add' || op === 'subtract') && isInterval(right.type);
  if (!isInterval(left.type) || left.months || right.months || !(scales || adds)) return undefined;
  const staysWhole = adds || (op === 'multiply' && isWhole(right.type));
  if (staysWhole && !isTimed(left) && !isTimed(right))
    return { expression: call(op, left.expression, right.expression), type: 'interval' };
  const a = timed(left).expression;
  const b = timed(right).expression;
  return { expression: staysWhole ? call(op, a, b) : call('round', call(op, call('toDecimal', a), b)), type: DURATION };
};

/** PostgreSQL compares intervals as if each month had 30 days. */
export const withoutMonths = (value: Value): Value => {
  const { expression, type, months } = value;
  if (!months) return value;
  const unitsPerDay = type === DURATION ? DAY_MICROS : 1n;
  const ofMonths = BigInt(30 * months) * unitsPerDay;
  const fixed = constantIn(expression);
  // A join makes a column of a constant interval.
  if (typeof fixed !== 'string')
    return { expression: call('add', expression, constant('integer', String(ofMonths))), type };
  return { expression: constant('integer', String(BigInt(fixed) + ofMonths)), type };
};

/** An interval as a number of days. Other values stay as they are. */
export const inDays = (value: Value): Value => {
  if (!isInterval(value.type) || value.months) return value;
  const { expression, type } = value;
  const days = type === DURATION ? call('divide', call('toDecimal', expression), integer(DAY)) : expression;
  return { expression: days, type: 'numeric', unit: 'days' };
};

const MICROSECOND_DIGITS = 6;

/** The cast to timestamp(digits). PostgreSQL rounds halves away from the start of 2000. */
export const roundedTime = (time: Expression, digits: number): Expression => {
  const unit = 10 ** (MICROSECOND_DIGITS - digits);
  const since2000 = call('subtract', time, constant('timestamp', '2000-01-01 00:00:00'));
  const rest = call('modulo', since2000, integer(unit));
  // The division of integers gives 0 below half a unit, and else 1 or -1.
  const roundedRest = call('multiply', call('divide', rest, integer(unit / 2)), integer(unit));
  return call('add', time, call('subtract', roundedRest, rest));
};

/**
 * The whole months of age(to, from). The last month counts only once the starting time of day is
 * reached: from 5 January at 10:00 to 5 February at 09:00 is 0 months.
 */
export const monthsBetweenTimes = (to: Value, from: Value): Expression => {
  const end = timed(to).expression;
  const start = timed(from).expression;
  const days = [to, from].map((time) => dated(time).expression);
  const isSameDay = call('eq', ...days.map((value): Expression => ({ op: 'datePart', part: 'day', value })));
  const fallsShort = (early: Expression, late: Expression): Expression =>
    and(isSameDay, call('lt', early, late), call('lt', call('timeOfDay', late), call('timeOfDay', early)));
  const excess = call('case', fallsShort(start, end), integer(1), fallsShort(end, start), integer(-1), integer(0));
  return call('subtract', call('monthsBetween', ...days), excess);
};

/** `date_trunc` to hours, minutes or seconds. */
export const truncatedTime = (field: string, value: Value): Value | undefined => {
  if (value.type !== INSTANT || !MICROS_AROUND[field]) return undefined;
  const unit = integer(MICROS_IN[field]!);
  const units = call('divide', call('timeOfDay', value.expression), unit);
  return {
    expression: call('add', timed(dated(value)).expression, call('multiply', units, unit)),
    type: INSTANT,
    hasZone: value.hasZone,
  };
};

const inSeconds = (micros: Expression): Expression => call('multiply', micros, constant('decimal', '0.000001'));

const SECONDS_IN_DAY = 86_400;

const epochSeconds = ({ expression, type, months }: Value): Expression | undefined => {
  if (type === 'interval' && !months) return call('multiply', expression, integer(SECONDS_IN_DAY));
  if (type === INSTANT) return inSeconds(call('subtract', expression, constant('timestamp', '1970-01-01 00:00:00')));
  if (type === DURATION && months) meetsFault('intervalUnits');
  return type === DURATION && !months ? inSeconds(expression) : undefined;
};

/** The fields of `extract` that no date has. Undefined for the others. */
export const timeField = (field: string, value: Value): Expression | undefined => {
  const { expression, type } = value;
  if (field === 'epoch') return epochSeconds(value);
  if (!isTimed(value) || !Object.hasOwn(MICROS_IN, field) || (field === 'day' && type === INSTANT)) return undefined;
  const micros = type === INSTANT ? call('timeOfDay', expression) : expression;
  const around = MICROS_AROUND[field];
  const rest = around ? call('modulo', micros, integer(around)) : micros;
  return field === 'second' ? inSeconds(rest) : call('divide', rest, integer(MICROS_IN[field]!));
};
