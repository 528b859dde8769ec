/**
 * Lets PostgreSQL compute what a plan has no operator for. That works for constants, and for any
 * function of values from a short public list, whose results then go into the plan as a table.
 *
 * For initcap(size), where the catalogue lists 'small' and 'large', `evaluate` takes these steps:
 * 1. It makes the template initcap(v0), with a variable for each argument that is no constant.
 * 2. It lists the cases of each variable, here 'small' and 'large'.
 * 3. PostgreSQL computes the template for every combination of cases.
 * 4. The plan gets lookup(size, from ('small', 'large') to ('Small', 'Large')).
 */
import type { Node } from 'libpg-query';
import { quoteLiteral } from '@scs/protocol/core';
import { formatDay, isTime, MAX_LIST_LENGTH, periods, type Constant, type Expression } from '@scs/protocol/sql';
import type { Postgres, Rows } from '../postgres/postgres.ts';
import { as, columnNode, findAll, functionName, lastName, rewrite } from '../postgres/syntax-tree.ts';
import { isOpenValue, notForFreeText } from './free-text.ts';
import { valuesOf } from '../algebra/facts.ts';
import { Refusal } from '../refusal.ts';
import { findBinding, translate, type Scope } from '../bind/scope.ts';
import { DATE_PARTS, dayOf, pointsOf, startOfPeriod, toExactConstant } from '../algebra/value-set.ts';
import {
  call,
  constant,
  constantIn,
  DURATION,
  identifies,
  INSTANT,
  integer,
  isDay,
  isInterval,
  keyOf,
  literal,
  misusedIdentity,
  not,
  planType,
  type SqlType,
  type Value,
} from '../algebra/value.ts';
import { queryAt } from '../bind/sources.ts';
import { dated, isTimed, timed } from './timestamps.ts';
import { meetsFault } from '../known-faults.ts';

const TYPES_BY_OID: Readonly<Record<number, SqlType>> = {
  16: 'boolean',
  20: 'bigint',
  21: 'integer',
  23: 'integer',
  25: 'text',
  700: 'float8',
  701: 'float8',
  1043: 'text',
  1082: 'date',
  1114: 'timestamp',
  1184: 'timestamptz',
  1186: 'interval',
  1700: 'numeric',
};
/** A CASE of a plan has at most this many branches. */
const MAX_BRANCHES = 128;

/**
 * A refusal that a caller can overcome by finding the values of `needed.expression`, provided that
 * there are at most `needed.most`.
 */
export class UnknownValues extends Refusal {
  readonly needed: Pick<Scope, 'bindings'> & { readonly expression: Expression; readonly most: number };
  constructor({ code, wording, location }: Refusal, needed: UnknownValues['needed']) {
    super(code, wording, location);
    this.needed = needed;
  }
}

/** Reads an interval as its months and a rest, which is in days if whole, or else microseconds. */
const intervalOf = (text: string, postgres: Postgres, at: object): Value => {
  const parts = `SELECT extract(year FROM i) * 12 + extract(month FROM i), extract(day FROM i), (extract(epoch FROM i - date_trunc('month', i)) * 1000000)::bigint, i = date_trunc('day', i)`;
  const [months, days, micros, isWholeDays] = queryAt(
    postgres,
    `${parts} FROM CAST(${quoteLiteral(text)} AS interval) i`,
    at,
  ).rows[0]!;
  if (isWholeDays !== 't') return { expression: constant('integer', micros!), type: DURATION, months: Number(months) };
  return { expression: integer(Number(days)), type: 'interval', months: Number(months) };
};

/** The type of one column of PostgreSQL's answer. Throws Refusal if a plan has no such type. */
export const columnType = ({ fields }: Rows, index: number, at: object): SqlType => {
  const type = TYPES_BY_OID[fields[index]!.type];
  if (type) return type;
  const message = 'Only numbers, dates, texts and booleans can be used here. Cast it to one of them.';
  throw new Refusal('SqlUnsupported', message, at);
};

/** The values of one column of PostgreSQL's answer. */
export const columnValues = (answer: Rows, index: number, postgres: Postgres, at: object): Value[] => {
  const type = columnType(answer, index, at);
  return answer.rows.map(({ [index]: text = null }) =>
    type === 'interval' && text ? intervalOf(text, postgres, at) : literal(text, type, at),
  );
};

export const evaluateSql = (sql: string, postgres: Postgres, at: object, parameters?: readonly string[]): Value[] =>
  columnValues(queryAt(postgres, `SELECT ${sql}`, at, parameters), 0, postgres, at);

export const isConstantNode = (node: Node, { functions }: Postgres): boolean =>
  findAll('ColumnRef', node).length + findAll('SubLink', node).length === 0 &&
  findAll('FuncCall', node).every((one) => !one.over && functions.get(functionName(one)) !== 'aggregate');

/** An argument of the function, with the cases that the plan tells apart. */
interface Variable {
  readonly type: SqlType;
  /** The expression that the plan branches on, and its value in each case. */
  readonly selector: Expression;
  readonly cases: readonly Constant[];
  /** The argument's value in each case. */
  readonly samples: readonly Constant[];
}

const sqlTypeName = (type: SqlType): string => (type === 'unknown' ? 'text' : type);

/** One result for each combination of samples. The last variable changes fastest. Throws Refusal. */
const tabulate = (
  template: Node,
  variables: readonly Pick<Variable, 'type' | 'samples'>[],
  postgres: Postgres,
  at: Node,
): Value[] => {
  // Parameter $1 holds the samples of v0, and so on. Each becomes a table of values (v0) and their
  // positions (n0). The tables' cross join gives the combinations.
  const lists = variables.map(
    ({ type }, i) =>
      `(SELECT v::${sqlTypeName(type)} AS v${i}, n AS n${i} FROM json_array_elements_text($${i + 1}) WITH ORDINALITY t(v, n)) t${i}`,
  );
  const order = variables.map((_, i) => `n${i}`);
  const from = variables.length === 0 ? '' : ` FROM ${lists.join(', ')} ORDER BY ${order.join(', ')}`;
  const parameters = variables.map(({ samples }) => JSON.stringify(samples));
  const answer = queryAt(
    postgres,
    `SELECT ${[postgres.deparse(template), ...order].join(', ')}${from}`,
    at,
    parameters,
  );
  // A function such as generate_series may give no row for one combination, and two for the next.
  const combinations = variables.reduce((product, { samples }) => product * samples.length, 1);
  const answered = new Set(answer.rows.map((row) => row.slice(1).join()));
  const results = columnValues(answer, 0, postgres, at);
  if (results.length === combinations && answered.size < combinations) meetsFault('setFunctions');
  if (results.length !== combinations || answered.size < combinations) throw notComputable(at);
  return results;
};

/** The calendar repeats after so many years. */
const YEARS_OF_CYCLE = 28;
const CALENDAR_CYCLE = Array.from(
  { length: dayOf(2000 + YEARS_OF_CYCLE, 0) - dayOf(2000, 0) },
  (_, i) => dayOf(2000, 0) + i,
);

/** These read only fields of the calendar, so one cycle shows what decides them. Others may compare with any day. */
const CALENDAR_FUNCTION = /^(to_char|extract|date_part|date_trunc|isfinite)\(/;

/** Bins repeat too, but the cycle shows that only if it holds many. */
const areShortBins = (node: Node, results: readonly Value[]): boolean =>
  nameOf(node) === 'date_bin()' && new Set(results.map(({ expression }) => keyOf(expression))).size > YEARS_OF_CYCLE;

/** A way to put days into groups, such as by their month. */
interface DayGrouping {
  /** Computes a day's group in the plan. */
  readonly selector: Expression;
  /** Computes the same here. */
  readonly groupOf: (day: number) => string;
}

/** The longest period comes first. */
const periodGroupings = (value: Expression): DayGrouping[] =>
  periods.toReversed().map((period) => ({
    selector: { op: 'dateTrunc', period, value },
    groupOf: (day) => formatDay(startOfPeriod(period, day)),
  }));

const partGroupings = (value: Expression): DayGrouping[] =>
  (['quarter', 'month', 'isodow', 'week', 'day'] as const).map((part) => ({
    selector: { op: 'datePart', part, value },
    groupOf: (day) => String(DATE_PARTS[part].of(day)),
  }));

/**
 * The first day of each group, if all days of a group give the same result. `results` has one for
 * each day.
 */
const sampleDays = (
  { groupOf }: DayGrouping,
  days: readonly number[],
  results: readonly Value[],
): Map<string, string> | undefined => {
  const samples = new Map<string, string>();
  for (const [group, indices] of Map.groupBy(days.keys(), (i) => groupOf(days[i]!))) {
    const distinctResults = new Set(indices.map((i) => constantIn(results[i]!.expression)));
    if (distinctResults.size > 1) return undefined;
    samples.set(group, formatDay(days[indices[0]!]!));
  }
  return samples;
};

/**
 * Finds the period or the part of a date that decides the function, as for to_char(day, 'YYYY-MM').
 */
const dayVariable = (template: Node, { expression: value, type }: Value, scope: Scope, at: Node): Variable => {
  const set = valuesOf(value, scope.relation.facts);
  const listed = pointsOf(set)?.map(Number);
  const days = listed ?? CALENDAR_CYCLE;
  const results = tabulate(template, [{ type, samples: days.map(formatDay) }], scope.context.postgres, at);
  const nulls = set.nullable || days.length === 0 ? [null] : [];

  // Without a list of days, only the parts that repeat, such as the month, have known cases.
  const eachDay: DayGrouping = { selector: value, groupOf: formatDay };
  const groupings = listed ? [...periodGroupings(value), ...partGroupings(value), eachDay] : partGroupings(value);
  const seemsDecided = (grouping: DayGrouping): boolean => sampleDays(grouping, days, results) !== undefined;
  const trustsSamples = listed !== undefined || CALENDAR_FUNCTION.test(nameOf(at)) || areShortBins(at, results);
  if (!trustsSamples && [...groupings, ...periodGroupings(value)].some(seemsDecided)) meetsFault('dayFunctions');
  for (const grouping of trustsSamples ? groupings : []) {
    const samples = sampleDays(grouping, days, results);
    if (!samples || samples.size >= MAX_BRANCHES) continue;
    return {
      type,
      selector: grouping.selector,
      cases: [...samples.keys(), ...nulls],
      samples: [...samples.values(), ...nulls],
    };
  }

  // None of these fits, so the first day of each period, or else each day, becomes a case.
  const { selector } = periodGroupings(value).find((grouping) => trustsSamples && seemsDecided(grouping)) ?? eachDay;
  const starts = pointsOf(valuesOf(selector, scope.relation.facts));
  if (!starts) throw new UnknownValues(missingRange(scope, at), { ...scope, expression: selector, most: Infinity });
  const cases = [...starts.map((day) => formatDay(Number(day))), ...nulls];
  return { type, selector, cases, samples: cases };
};

/** The cases of an argument with few known values. Undefined if it has too many. */
const listedVariable = (
  { expression, type, source }: Value,
  scope: Scope,
  isCondition: boolean,
  at: Node,
): Variable | undefined => {
  const set = valuesOf(expression, scope.relation.facts);
  const catalogueValues = isCondition ? source?.values : undefined;
  const most = set.type === 'text' ? MAX_LIST_LENGTH : MAX_BRANCHES - 1;
  const points = catalogueValues ?? pointsOf(set, most);
  if (!points) return undefined;
  const cases = points.map((point) => toExactConstant(set.type, point, at));
  if (set.nullable || points.length === 0) cases.push(null);
  return { type, selector: expression, cases, samples: cases };
};

/**
 * Maps one variable's cases to the results. A condition becomes IN or NOT IN, whichever is shorter.
 */
const lookup = ({ selector: value, cases }: Variable, results: readonly Value[]): Expression => {
  const to = results.map(({ expression }) => constantIn(expression) ?? null);
  const isFractional = results.some(({ expression }) => expression.op === 'constant' && expression.type === 'decimal');
  const type = isFractional ? 'decimal' : planType(results[0]!.type);
  // IN gives NULL for a NULL, and for nothing else.
  const isLikeIn = type === 'boolean' && cases.every((from, i) => (from === null) === (to[i] === null));
  if (!isLikeIn) return { op: 'lookup', value, from: cases, to, type };
  const matching = cases.filter((_, i) => to[i] === true);
  const others = cases.filter((_, i) => to[i] === false);
  return matching.length <= others.length || others.length === 0
    ? { op: 'in', value, list: matching }
    : not({ op: 'in', value, list: others });
};

/** Looks up more days than a CASE has branches. NULL, if it is a case, is the last. */
const dayLookup = (variable: Variable, results: readonly Value[]): Expression => {
  const { selector, cases } = variable;
  const days = cases.filter((day) => day !== null);
  const table = lookup({ ...variable, cases: days }, results.slice(0, days.length));
  const ofDay = table.op === 'lookup' ? { ...table, keys: 'date' as const } : table;
  if (days.length === cases.length) return ofDay;
  return call('case', call('isNull', selector), results.at(-1)!.expression, ofDay);
};

/** Builds the nested CASEs and lookups that pick a result by the variables' values. */
const branches = ([variable, ...others]: readonly Variable[], results: readonly Value[], scope: Scope): Expression => {
  if (!variable) return results[0]!.expression;
  if (others.length === 0 && planType(variable.type) === 'text') return lookup(variable, results);
  const { selector, cases } = variable;
  if (others.length === 0 && cases.length > MAX_BRANCHES) return dayLookup(variable, results);
  const { type } = valuesOf(selector, scope.relation.facts);
  const size = results.length / cases.length;
  const args = cases.flatMap((one, i) => [
    one === null || type === 'key' ? call('isNull', selector) : call('eq', selector, constant(type, one)),
    branches(others, results.slice(i * size, (i + 1) * size), scope),
  ]);
  // The cases are complete, so the last one needs no condition.
  return cases.length === 1 ? args[1]! : call('case', ...args.toSpliced(-2, 1));
};

/** The advice names the day that the node uses, which may be a person's first day. */
export const missingRange = ({ context, bindings }: Scope, at: Node): Refusal => {
  const used = findAll('ColumnRef', at).flatMap((reference) => findBinding(reference, bindings) ?? []);
  const usedDay = used.find(({ value, ungrouped }) => (isDay(value.type) || value.type === INSTANT) && !ungrouped);
  const day = usedDay?.name ?? context.report.table!.columns.find(({ type }) => isTime(type))?.name;
  const message = `A series, or a function of days, needs a first and a last day, because its values can't come from the data. Add WHERE ${day} BETWEEN 'YYYY-MM-DD' AND 'YYYY-MM-DD', with your days.`;
  return new Refusal('SqlCellsUnknown', message, at);
};

const nameOf = (node: Node): string => {
  if ('FuncCall' in node) return `${functionName(node.FuncCall)}()`;
  return lastName(as('A_Expr', node)?.name) || 'This expression';
};

const UNIX_TIMES =
  "to_timestamp() can't be computed on private rows. Import the column as a timestamp, with the mapping's timeZone and dateFormat: unix-seconds, unix-millis, unix-micros or unix-nanos, and leave out to_timestamp().";

const notComputable = (node: Node): Refusal => {
  if (nameOf(node) === 'to_timestamp()') return new Refusal('SqlUnsupported', UNIX_TIMES, node);
  const message = `${nameOf(node)} can't be computed on private rows, unless its arguments have few known values. Use arithmetic, CASE, date_trunc or extract, give WHERE a range of days, or apply it to the aggregated result.`;
  return new Refusal('SqlUnsupported', message, node);
};

/** The operator and functions with which statements build the label of a group. */
const LABEL_FUNCTION = /^(\|\||concat|format|to_char|make_date)/;
/** The fields of `to_char` for hours, minutes, seconds, their fractions, and AM or PM. */
const TIME_OF_DAY_FIELD = /HH|MI|SS|[MU]S|FF|[AP]\.?M/i;

const makesLabel = (node: Node): boolean => 'TypeCast' in node || LABEL_FUNCTION.test(nameOf(node));

/** Whether it is `to_char` with a format that has no time of day. */
const printsDayOnly = (node: Node): boolean => {
  const print = as('FuncCall', node);
  const format = print && functionName(print) === 'to_char' ? as('A_Const', print.args?.[1])?.sval?.sval : undefined;
  return format !== undefined && !TIME_OF_DAY_FIELD.test(format);
};

const READS_CASE = /^(lower|upper|initcap|casefold)\(|\*$/;

/** Replaces each argument that is no constant by v0, v1 and so on. Equal arguments share a name. */
const templateOf = (node: Node, scope: Scope): { template: Node; values: Value[] } => {
  const { postgres } = scope.context;
  const values: Value[] = [];
  const template = rewrite(node, (part) => {
    if (part === node || 'List' in part || 'A_ArrayExpr' in part) return undefined;
    if (isConstantNode(part, postgres)) return part;
    const given = translate(part, scope);
    const value = printsDayOnly(node) ? dated(given, 'timestamp') : given;
    if (identifies(value)) throw misusedIdentity(value, part);
    if (isOpenValue(value, scope)) throw notForFreeText(nameOf(node), node);
    if (isInterval(value.type)) throw notComputable(node);
    const known = values.findIndex(
      (other) => other.type === value.type && keyOf(other.expression) === keyOf(value.expression),
    );
    const arg = columnNode(`v${known >= 0 ? known : values.push(value) - 1}`);
    if (!('CollateClause' in part)) return arg;
    // A variable has no collation of its own, and under "C" only ASCII letters have a case.
    if (READS_CASE.test(nameOf(node))) meetsFault('collations');
    return { CollateClause: { ...part.CollateClause, arg } };
  });
  return { template, values };
};

/** Lists the cases of each argument. Throws Refusal if they are unknown or too many. */
const variablesOf = (node: Node, template: Node, values: readonly Value[], scope: Scope): Variable[] => {
  const isLike = as('A_Expr', node)?.kind?.endsWith('LIKE') ?? false;
  return values.map((value) => {
    const isSingleDay = values.length === 1 && isDay(value.type) && value.expression.op !== 'constant';
    const variable = isSingleDay
      ? dayVariable(template, value, scope, node)
      : listedVariable(value, scope, isLike, node);
    if (!variable && makesLabel(node))
      throw new UnknownValues(notComputable(node), { ...scope, expression: value.expression, most: MAX_BRANCHES - 1 });
    if (!variable || variable.cases.length === 0) throw notComputable(node);
    return variable;
  });
};

/** Computes the node's own function or operator in PostgreSQL, for all values of its arguments. */
export const evaluate = (node: Node, scope: Scope): Value => {
  const { template, values } = templateOf(node, scope);
  const variables = variablesOf(node, template, values, scope);
  const combinations = variables.reduce((product, { cases }) => product * cases.length, 1);
  // Only the last variable can become a lookup, which has room for a whole list and NULL.
  const hasLongCase = variables.slice(0, -1).some(({ cases }) => cases.length > MAX_BRANCHES);
  if (combinations > MAX_LIST_LENGTH + 1 || hasLongCase) throw notComputable(node);
  const tabulated = tabulate(template, variables, scope.context.postgres, node);
  const results = tabulated.some(isTimed) ? tabulated.map(timed) : tabulated;
  if (combinations > 1 && isInterval(results[0]!.type)) throw notComputable(node);
  return { ...results[0]!, expression: branches(variables, results, scope) };
};
