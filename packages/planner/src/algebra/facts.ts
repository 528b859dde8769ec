/**
 * Derives the set of values of an expression from what is known about a relation's rows.
 *
 * `valuesOf` reasons upward: if age lies in [0, 120], then age / 10 lies in [0, 12]. `assuming`
 * reasons downward: where extract(year FROM day) = 2017 holds, day lies in that year. Each needs
 * the other, because a branch of a CASE may assume its condition.
 */
import type { Expression } from '@scs/protocol/sql';
import { functionValues, mapped, MAX_COMBINATIONS, MICROS_A_DAY, withinDays } from './function-values.ts';
import {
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
  toPoint,
  union,
  within,
  without,
  type ValueSet,
} from './value-set.ts';
import { keyOf } from './value.ts';

/** The values of each column, and of each expression that a condition has narrowed, by `keyOf`. */
export type Facts = ReadonlyMap<string, ValueSet>;

type ExpressionOf<Op extends Expression['op']> = Extract<Expression, { op: Op }>;

/** The distance between two neighbouring decimals of a plan. */
const DECIMAL_STEP = 1e-9;

/** Wraps a function of days so that infinite bounds pass through. */
const finite =
  (apply: (day: number) => number) =>
  (day: number): number =>
    Number.isFinite(day) ? apply(day) : day;

/** `args` has a condition and a result for each branch, and then the result of ELSE. */
const caseValues = (args: readonly Expression[], facts: Facts): ValueSet => {
  const results: ValueSet[] = [];
  let remaining = facts;
  for (let i = 0; i + 1 < args.length; i += 2) {
    results.push(valuesOf(args[i + 1]!, assuming(remaining, args[i]!)));
    remaining = unless(remaining, args[i]!);
  }
  return [...results, valuesOf(args.at(-1)!, remaining)].reduce(union);
};

const lookupValues = ({ type, from, to }: ExpressionOf<'lookup'>, argument: ValueSet): ValueSet => {
  const isFreeText = argument.type === 'text' && !argument.points;
  const points = isFreeText ? undefined : pointsOf(argument, argument.points?.length);
  if (!points) return ofConstants(type, [...to, null]);
  // Two long numbers may be one point.
  const places = Map.groupBy(from.keys(), (i) => (from[i] === null ? null : toPoint(argument.type, from[i]!)));
  const inputs = argument.nullable ? [...points, null] : points;
  const outputs = inputs.flatMap((input) => places.get(input)?.map((i) => to[i]!) ?? null);
  return ofConstants(type, outputs);
};

/** The values that follow from those of the expression's operands. */
const derived = (expression: Expression, facts: Facts): ValueSet => {
  if (expression.op === 'column') return facts.get(keyOf(expression))!;
  if (expression.op === 'constant') return ofConstants(expression.type, [expression.value]);
  if ('args' in expression) {
    const { op, args } = expression;
    if (op === 'case') return caseValues(args, facts);
    const sets = args.map((argument) => valuesOf(argument, facts));
    return functionValues(op, sets);
  }
  const set = valuesOf(expression.value, facts);
  switch (expression.op) {
    case 'in':
      return anyOf('boolean', set.nullable);
    case 'lookup':
      return lookupValues(expression, set);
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

/** The inputs that the lookup maps to one of the results. */
const inputsGiving = (results: ValueSet, { from, to, type, keys }: ExpressionOf<'lookup'>): ValueSet => {
  const allowed = new Set(results.points);
  const inputs = from.filter((_, i) => to[i] !== null && allowed.has(toPoint(type, to[i]!)));
  return ofConstants(keys ?? 'text', inputs);
};

/** Keeps the days whose period begins within the bounds of `starts`. */
const daysTruncatedTo = (starts: ValueSet, { period }: ExpressionOf<'dateTrunc'>, days: ValueSet): ValueSet => {
  const periodEnd = finite((day) => endOfPeriod(period, day));
  const firstStartFrom = finite((day) => periodEnd(day - 1) + 1);
  return within(days, firstStartFrom(starts.low), periodEnd(starts.high));
};

/** Keeps the days whose year, month or the like may be among `numbers`. */
const daysWithPart = (numbers: ValueSet, { part }: ExpressionOf<'datePart'>, days: ValueSet): ValueSet => {
  const { low, high, points } = numbers;
  let kept = days;
  if (part === 'year' || part === 'isoyear') {
    // An ISO year begins with the week of 4 January.
    const yearStart = finite((year) => (part === 'year' ? dayOf(year, 0) : startOfPeriod('week', dayOf(year, 0, 4))));
    kept = within(days, yearStart(low), yearStart(high + 1) - 1);
  }
  return points ? keeping(kept, (day) => points.includes(DATE_PARTS[part].of(Number(day)))) : kept;
};

/** Records that the expression lies in the set, and what follows from that for its argument. */
const restricted = (facts: Facts, expression: Expression, set: ValueSet): Facts => {
  if (expression.op === 'constant') return facts;
  const next = new Map(facts).set(keyOf(expression), set);
  if (expression.op === 'toDate' || expression.op === 'toTimestamp') {
    const time = valuesOf(expression.args[0]!, next);
    const kept =
      expression.op === 'toDate'
        ? withinDays(time, set)
        : within(time, set.low / MICROS_A_DAY, set.high / MICROS_A_DAY);
    return restricted(next, expression.args[0]!, { ...kept, nullable: time.nullable && set.nullable });
  }
  if (expression.op !== 'lookup' && expression.op !== 'dateTrunc' && expression.op !== 'datePart') return next;
  const argument = valuesOf(expression.value, next);
  if (expression.op === 'lookup') {
    if (set.nullable || !set.points) return next;
    return restricted(next, expression.value, intersection(argument, inputsGiving(set, expression)));
  }
  const days = { ...argument, nullable: argument.nullable && set.nullable };
  if (expression.op === 'dateTrunc') return restricted(next, expression.value, daysTruncatedTo(set, expression, days));
  return restricted(next, expression.value, daysWithPart(set, expression, days));
};

const NEGATED = { eq: 'ne', ne: 'eq', lt: 'ge', le: 'gt', gt: 'le', ge: 'lt' } as const;
const MIRRORED = { eq: 'eq', ne: 'ne', lt: 'gt', le: 'ge', gt: 'lt', ge: 'le' } as const;
type Comparison = keyof typeof NEGATED;
const isComparison = (op: string): op is Comparison => op in NEGATED;

/** Narrows `set` to the values that can satisfy the comparison with some value of `other`. */
const compared = (set: ValueSet, op: Comparison, other: ValueSet): ValueSet => {
  if (op === 'eq') return intersection(set, { ...other, nullable: true });
  if (op === 'ne') return other.points?.length === 1 ? without(set, other.points) : set;
  if (op === 'le') return within(set, -Infinity, other.high);
  if (op === 'ge') return within(set, other.low, Infinity);
  const nextAbove = (x: number): number => (set.type === 'decimal' ? x + DECIMAL_STEP : Math.floor(x) + 1);
  const nextBelow = (x: number): number => -nextAbove(-x);
  return op === 'lt' ? within(set, -Infinity, nextBelow(other.high)) : within(set, nextAbove(other.low), Infinity);
};

/** Keeps what holds in every one of the alternatives. */
const either = (alternatives: readonly Facts[]): Facts =>
  alternatives.reduce((a, b) => {
    const shared = [...a].filter(([key]) => b.has(key));
    return new Map(shared.map(([key, set]) => [key, set === b.get(key) ? set : union(set, b.get(key)!)]));
  });

/** Narrows an operand of a condition. It can be NULL only if the condition may be (`orNull`). */
const narrowOperand = (
  facts: Facts,
  operand: Expression,
  orNull: boolean,
  narrow: (set: ValueSet) => ValueSet,
): Facts => {
  const set = valuesOf(operand, facts);
  return restricted(facts, operand, { ...narrow(set), nullable: set.nullable && orNull });
};

/** Narrows the left operand of `left op right`. */
const narrowLeft = (facts: Facts, left: Expression, op: Comparison, right: Expression, orNull: boolean): Facts => {
  const limits = valuesOf(right, facts);
  // Beside a NULL, the comparison is NULL for every left value.
  if (orNull && limits.nullable) return facts;
  return narrowOperand(facts, left, orNull, (set) => compared(set, op, limits));
};

/** The facts about rows in which the condition has this outcome, or is NULL if `orNull`. */
const narrowed = (facts: Facts, condition: Expression, outcome: boolean, orNull: boolean): Facts => {
  if (condition.op === 'in')
    return narrowOperand(facts, condition.value, orNull, (set) => {
      const listed = ofConstants(set.type, condition.list);
      return outcome ? intersection(set, listed) : without(set, listed.points ?? []);
    });
  if (!('args' in condition))
    return narrowOperand(facts, condition, orNull, (set) => keeping(set, (point) => point === outcome));
  const { op, args } = condition;
  const left = args[0]!;
  const right = args[1]!;
  if (op === 'not') return narrowed(facts, left, !outcome, orNull);
  if (op === 'isNull') {
    const set = valuesOf(left, facts);
    return restricted(facts, left, outcome ? listOf(set.type, [], true) : { ...set, nullable: false });
  }
  if (op === 'and' || op === 'or') {
    const oneOperandDecides = op === 'or' ? outcome : !outcome;
    if (oneOperandDecides) return either(args.map((argument) => narrowed(facts, argument, outcome, orNull)));
    return args.reduce((known, argument) => narrowed(known, argument, outcome, orNull), facts);
  }
  if (!isComparison(op)) return facts;
  const holds = outcome ? op : NEGATED[op];
  const withLeftNarrowed = narrowLeft(facts, left, holds, right, orNull);
  return narrowLeft(withLeftNarrowed, right, MIRRORED[holds], left, orNull);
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
