/** Derives the set of values of an expression from what is known about a relation's rows. */
import {
  DAY_MICROS,
  isRealFunction,
  isTime,
  MAX_TEXT_CHARACTERS,
  monthsBetween,
  type ColumnType,
  type Expression,
  type FunctionName,
} from '@scs/protocol/sql';
import { realValues } from './real-values.ts';
import {
  addMonths,
  anyOf,
  DATE_PARTS,
  dayOf,
  endOfPeriod,
  intersection,
  keeping,
  listOf,
  ofConstants,
  pointsOf,
  startOfPeriod,
  toConstant,
  toPoint,
  union,
  within,
  type ValueSet,
} from './value-set.ts';
import { keyOf } from './value.ts';

/** The values of each column, and of each expression that a condition has narrowed, by `keyOf`. */
export type Facts = ReadonlyMap<string, ValueSet>;

const MAX_COMBINATIONS = 40_000;
const DAY = Number(DAY_MICROS);

const roundHalfAway = (x: number): number => Math.sign(x) * Math.round(Math.abs(x));
/** Keeps floats from drifting off the nine digits that a plan's decimals have. */
const tidy = (x: number): number => (Math.abs(x) < 1e15 ? Number(x.toFixed(9)) + 0 : x);

/**
 * The image of two sets under a function that is monotonic in each argument. NaN stands for NULL.
 */
const image = (type: ColumnType, a: ValueSet, b: ValueSet, apply: (x: number, y: number) => number): ValueSet => {
  const nullable = a.nullable || b.nullable;
  const xs = pointsOf(a, MAX_COMBINATIONS);
  const ys = pointsOf(b, MAX_COMBINATIONS);
  if (xs && ys && xs.length * ys.length <= MAX_COMBINATIONS) {
    const results = xs.flatMap((x) => ys.map((y) => tidy(apply(Number(x), Number(y)))));
    return listOf(type, results.filter(Number.isFinite), nullable || !results.every(Number.isFinite));
  }
  const corners = [a.low, a.high].flatMap((x) => [b.low, b.high].map((y) => tidy(apply(x, y))));
  if (corners.some(Number.isNaN)) return anyOf(type, nullable);
  return { type, nullable, low: Math.min(...corners), high: Math.max(...corners) };
};

const ZERO = listOf('integer', [0], false);
const mapped = (type: ColumnType, set: ValueSet, apply: (x: number) => number): ValueSet =>
  image(type, set, ZERO, apply);
/** Wraps a function of days so that infinite bounds pass through. */
const finite = (apply: (day: number) => number) => (day: number) => (Number.isFinite(day) ? apply(day) : day);
const numberType = (...sets: readonly ValueSet[]): ColumnType =>
  sets.some(({ type }) => type === 'decimal') ? 'decimal' : sets[0]!.type;
const spansZero = ({ low, high }: ValueSet): boolean => low <= 0 && high >= 0;

/**
 * The values of `least` or `greatest`. NULLs are skipped, so an argument that may be NULL lets the
 * other one through.
 */
const extreme = (sets: readonly ValueSet[], pick: (x: number, y: number) => number): ValueSet =>
  sets.reduce((a, b) => {
    const both = a.type === 'text' || a.type === 'boolean' ? union(a, b) : image(numberType(a, b), a, b, pick);
    const all = [...(a.nullable ? [b] : []), ...(b.nullable ? [a] : [])].reduce(union, both);
    return { ...all, nullable: a.nullable && b.nullable };
  });

/**
 * Whether a divisor spans over five orders of magnitude. Its least value then gives a quotient far
 * above any real one, which is useless as a bound.
 */
const isWideDivisor = ({ low, high }: ValueSet): boolean => low > 0 && high > 1e5 * low && high < 1e15;

const ofCall = (op: Exclude<FunctionName, 'case'>, sets: readonly ValueSet[]): ValueSet => {
  const a = sets[0]!;
  const b = sets[1] ?? ZERO;
  const type = numberType(a, b);
  if (isRealFunction(op)) return realValues(op, a, b);
  switch (op) {
    case 'add':
      return image(b.type === 'date' ? 'date' : type, a, b, (x, y) => x + y);
    case 'subtract':
      return image(isTime(b.type) ? 'integer' : type, a, b, (x, y) => x - y);
    case 'multiply':
      return image(type, a, b, (x, y) => (x === 0 || y === 0 ? 0 : x * y));
    case 'divide':
      if (spansZero(b)) return anyOf(type, true);
      if (type === 'decimal' && a.low >= 0 && isWideDivisor(b))
        return within(anyOf(type, a.nullable || b.nullable), 0, Infinity);
      return image(type, a, b, (x, y) => (type === 'integer' ? Math.trunc(x / y) : x / y));
    case 'modulo': {
      const reach = Math.max(-b.low, b.high) - (type === 'integer' ? 1 : 0);
      return within(anyOf(type, a.nullable || b.nullable || spansZero(b)), a.low < 0 ? -reach : 0, reach);
    }
    case 'negate':
      return mapped(type, a, (x) => -x);
    case 'abs':
      return spansZero(a) ? union(mapped(type, a, Math.abs), ZERO) : mapped(type, a, Math.abs);
    case 'toDecimal':
      return { ...a, type: 'decimal', points: pointsOf(a) };
    case 'round':
      return mapped('integer', a, roundHalfAway);
    case 'floor':
    case 'ceil':
    case 'trunc':
      return mapped('integer', a, Math[op]);
    case 'toTimestamp':
      return mapped('timestamp', a, (day) => day * DAY);
    case 'toDate':
      return mapped('date', a, (micros) => Math.floor(micros / DAY));
    case 'timeOfDay':
      return within(anyOf('integer', a.nullable), 0, DAY - 1);
    case 'addMonths':
      if (a.type === 'timestamp') {
        const days = ofCall(op, [ofCall('toDate', [a]), b]);
        return within(anyOf(a.type, days.nullable), days.low * DAY, (days.high + 1) * DAY - 1);
      }
      return image('date', a, b, (day, months) => (Number.isFinite(day) ? addMonths(day, months) : day));
    case 'monthsBetween':
    case 'yearsBetween':
      return image('integer', a, b, (x, y) =>
        Number.isFinite(x - y) ? Math.trunc(monthsBetween(x, y) / (op === 'yearsBetween' ? 12 : 1)) : x - y,
      );
    case 'lower':
    case 'upper':
    case 'trim':
    case 'substring':
    case 'right':
    case 'splitPart':
    case 'replace':
      return anyOf('text', a.nullable);
    case 'toNumber':
      return anyOf('decimal', true);
    case 'length':
      return within(anyOf('integer', a.nullable), 0, MAX_TEXT_CHARACTERS);
    case 'least':
      return extreme(sets, Math.min);
    case 'greatest':
      return extreme(sets, Math.max);
    case 'coalesce':
      return { ...sets.reduce(union), nullable: sets.every(({ nullable }) => nullable) };
    case 'isNull':
    case 'same':
      return anyOf('boolean', false);
    case 'and':
    case 'or':
    case 'not':
    case 'eq':
    case 'ne':
    case 'lt':
    case 'le':
    case 'gt':
    case 'ge':
    case 'like':
      return anyOf(
        'boolean',
        sets.some(({ nullable }) => nullable),
      );
  }
};

const ofCase = (args: readonly Expression[], facts: Facts): ValueSet => {
  const results: ValueSet[] = [];
  let remaining = facts;
  for (let i = 0; i + 1 < args.length; i += 2) {
    results.push(valuesOf(args[i + 1]!, assuming(remaining, args[i]!)));
    remaining = unless(remaining, args[i]!);
  }
  return [...results, valuesOf(args.at(-1)!, remaining)].reduce(union);
};

const derived = (expression: Expression, facts: Facts): ValueSet => {
  if (expression.op === 'column') return facts.get(keyOf(expression))!;
  if (expression.op === 'constant') return ofConstants(expression.type, [expression.value]);
  if ('args' in expression) {
    const { op, args } = expression;
    if (op === 'case') return ofCase(args, facts);
    const sets = args.map((argument) => valuesOf(argument, facts));
    return ofCall(op, sets);
  }
  const set = valuesOf(expression.value, facts);
  switch (expression.op) {
    case 'in':
      return anyOf('boolean', set.nullable);
    case 'lookup': {
      if (set.type === 'text' && !set.points) return ofConstants(expression.type, [...expression.to, null]);
      const results = new Map(expression.from.map((from, i) => [from, expression.to[i]!]));
      const points = pointsOf(set, set.points?.length);
      if (!points) return ofConstants(expression.type, [...expression.to, null]);
      const inputs = [...points.map((point) => toConstant(set.type, point)), ...(set.nullable ? [null] : [])];
      const outputs = inputs.map((input) => results.get(input) ?? null);
      return ofConstants(expression.type, outputs);
    }
    case 'dateTrunc': {
      const start = finite((day) => startOfPeriod(expression.period, day));
      return { ...mapped('date', set, start), period: expression.period };
    }
    case 'datePart': {
      const { of, cycle } = DATE_PARTS[expression.part];
      if (!cycle || pointsOf(set, MAX_COMBINATIONS)) return mapped('integer', set, finite(of));
      return within(anyOf('integer', set.nullable), ...cycle);
    }
  }
};

/** The values that an expression can take in rows with these facts. */
export const valuesOf = (expression: Expression, facts: Facts): ValueSet => {
  const set = derived(expression, facts);
  const known = expression.op === 'column' ? undefined : facts.get(keyOf(expression));
  return known ? intersection(set, known) : set;
};

/** Records that the expression lies in the set, and what follows from that for its argument. */
const restricted = (facts: Facts, expression: Expression, set: ValueSet): Facts => {
  if (expression.op === 'constant') return facts;
  const next = new Map(facts).set(keyOf(expression), set);
  if (expression.op === 'toDate' || expression.op === 'toTimestamp') {
    const time = valuesOf(expression.args[0]!, next);
    const [low, high] =
      expression.op === 'toDate' ? [set.low * DAY, (set.high + 1) * DAY - 1] : [set.low / DAY, set.high / DAY];
    return restricted(next, expression.args[0]!, {
      ...within(time, low, high),
      nullable: time.nullable && set.nullable,
    });
  }
  if (expression.op !== 'lookup' && expression.op !== 'dateTrunc' && expression.op !== 'datePart') return next;
  const argument = valuesOf(expression.value, next);
  if (expression.op === 'lookup') {
    const { from, to, type, keys = 'text' } = expression;
    const allowed = new Set(set.points);
    const inputs = from.filter((_, i) => to[i] !== null && allowed.has(toPoint(type, to[i]!)));
    return set.nullable || !set.points
      ? next
      : restricted(next, expression.value, intersection(argument, ofConstants(keys, inputs)));
  }
  let days = { ...argument, nullable: argument.nullable && set.nullable };
  if (expression.op === 'dateTrunc') {
    const end = finite((day) => endOfPeriod(expression.period, day));
    days = within(days, finite((day) => end(day - 1) + 1)(set.low), end(set.high));
  } else if (expression.part === 'year' || expression.part === 'isoyear') {
    const start = finite((year) =>
      expression.part === 'year' ? dayOf(year, 0) : startOfPeriod('week', dayOf(year, 0, 4)),
    );
    days = within(days, start(set.low), start(set.high + 1) - 1);
  }
  if (expression.op === 'datePart' && set.points)
    days = keeping(days, (day) => set.points!.includes(DATE_PARTS[expression.part].of(Number(day))));
  return restricted(next, expression.value, days);
};

const NEGATED = { eq: 'ne', ne: 'eq', lt: 'ge', le: 'gt', gt: 'le', ge: 'lt' } as const;
const MIRRORED = { eq: 'eq', ne: 'ne', lt: 'gt', le: 'ge', gt: 'lt', ge: 'le' } as const;
type Comparison = keyof typeof NEGATED;
const isComparison = (op: string): op is Comparison => op in NEGATED;

/** Narrows `set` to the values that can satisfy the comparison with some value of `other`. */
const compared = (set: ValueSet, op: Comparison, other: ValueSet): ValueSet => {
  if (op === 'eq') return intersection(set, { ...other, nullable: true });
  if (op === 'ne') return other.points?.length === 1 ? keeping(set, (point) => point !== other.points![0]) : set;
  const step = set.type === 'decimal' ? 1e-9 : 1;
  const above = (x: number): number => (set.type === 'decimal' ? x : Math.floor(x)) + step;
  if (op === 'lt' || op === 'le') return within(set, -Infinity, op === 'le' ? other.high : -above(-other.high));
  return within(set, op === 'ge' ? other.low : above(other.low), Infinity);
};

/** Keeps what holds in every one of the alternatives. */
const either = (alternatives: readonly Facts[]): Facts =>
  alternatives.reduce((a, b) => {
    const shared = [...a].filter(([key]) => b.has(key));
    return new Map(shared.map(([key, set]) => [key, set === b.get(key) ? set : union(set, b.get(key)!)]));
  });

/** The facts about rows in which the condition has this outcome, or is NULL if `orNull`. */
const narrowed = (facts: Facts, condition: Expression, outcome: boolean, orNull: boolean): Facts => {
  const restrict = (known: Facts, expression: Expression, narrow: (set: ValueSet) => ValueSet): Facts => {
    const set = valuesOf(expression, known);
    return restricted(known, expression, { ...narrow(set), nullable: set.nullable && orNull });
  };
  if (condition.op === 'in')
    return restrict(facts, condition.value, (set) => {
      const listed = ofConstants(set.type, condition.list);
      const points = new Set(listed.points);
      return outcome ? intersection(set, listed) : keeping(set, (point) => !points.has(point));
    });
  if (!('args' in condition)) return restrict(facts, condition, (set) => keeping(set, (point) => point === outcome));
  const { op, args } = condition;
  const left = args[0]!;
  const right = args[1]!;
  if (op === 'not') return narrowed(facts, left, !outcome, orNull);
  if (op === 'isNull') {
    const set = valuesOf(left, facts);
    return restricted(facts, left, outcome ? listOf(set.type, [], true) : { ...set, nullable: false });
  }
  if (op === 'and' || op === 'or') {
    if ((op === 'and') !== outcome) return either(args.map((argument) => narrowed(facts, argument, outcome, orNull)));
    return args.reduce((known, argument) => narrowed(known, argument, outcome, orNull), facts);
  }
  if (!isComparison(op)) return facts;
  const holds = outcome ? op : NEGATED[op];
  const bound = (known: Facts, expression: Expression, comparison: Comparison, other: Expression): Facts => {
    const limits = valuesOf(other, known);
    return orNull && limits.nullable ? known : restrict(known, expression, (set) => compared(set, comparison, limits));
  };
  return bound(bound(facts, left, holds, right), right, MIRRORED[holds], left);
};

/** The facts about the rows for which the condition is true. */
export const assuming = (facts: Facts, condition: Expression): Facts =>
  new Map(narrowed(facts, condition, true, false)).set(keyOf(condition), listOf('boolean', [true], false));

/** The facts about the rows for which the condition is false or NULL. */
export const unless = (facts: Facts, condition: Expression): Facts => narrowed(facts, condition, false, true);

export const isAlwaysTrue = (condition: Expression, facts: Facts): boolean => {
  if ('args' in condition && condition.op === 'or' && condition.args.some((one) => isAlwaysTrue(one, facts)))
    return true;
  const { nullable, points } = valuesOf(condition, facts);
  return !nullable && !points?.includes(false);
};
