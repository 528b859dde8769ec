/**
 * Checks one expression of a plan: its names, types, constants and size, and finds its cuts.
 *
 * A cut is a place at which the plan tells an attribute's values apart. `day < '2024-03-01'` cuts
 * the days at March 1. `granularity.ts` later refuses cuts that are finer than the catalogue
 * allows. A trace says how a value follows from an attribute, as `day + 7` does, so that a
 * comparison of the value can be turned into cuts of the attribute (`lineage.ts`).
 */
import { checkTextCall } from './text.ts';
import { constantNumber } from '../constants.ts';
import type { Cut } from '../granularity.ts';
import {
  arithmeticTraces,
  comparisonCuts,
  comparisonRange,
  cutsOf,
  equalityTest,
  numberOf,
  periodTraces,
  selectionTraces,
  timestampTraces,
  type Traced,
} from '../lineage.ts';
import { isOfKind, isTextFunction, resultType, type FunctionName } from '../functions.ts';
import type { Constant, Expression } from '../plan-expressions.ts';
import { MAX_EXPRESSION_DEPTH, MAX_EXPRESSION_NODES } from '../plan.ts';
import { malformed, PlanError, tooLarge, type PlanPath } from '../problem.ts';
import type { Table, TableColumn } from '../tables.ts';
import { caseParts, type ColumnType } from '../types.ts';

/** All that the checker knows of a value. A column that is only renamed keeps the same object. */
export interface Checked extends Traced {
  readonly type: ColumnType;
  /** The depth of its expression, with that of each column that it uses. */
  readonly depth: number;
  /** It is an attribute, its calendar period or its whole units, so no condition decides its value. */
  readonly isAttribute: boolean;
  /** It has one value for each subject. */
  readonly perSubject: boolean;
  /** The attributes that the value is computed from: `a` and `b` for `a + b`. */
  readonly reads: ReadonlySet<TableColumn>;
  /** The attributes whose values it can pass on: both for `coalesce(a, b)`, none for `a + b`. */
  readonly shows: ReadonlySet<TableColumn>;
  /** The cuts that it makes. */
  readonly cuts: ReadonlySet<Cut>;
  /** The ranges of days that remain where it is true. */
  readonly ranges: readonly Cut[];
}

/** The counters and settings that all expressions of a plan share. */
interface PlanSize {
  nodes: number;
  /** The checker's work so far (`countSteps`). */
  steps: number;
  readonly hasTimestamps: boolean;
}

export interface Scope {
  readonly columns: ReadonlyMap<string, Checked>;
  readonly size: PlanSize;
}

export const emptySize = (tables: readonly Pick<Table, 'columns'>[]): PlanSize => ({
  nodes: 0,
  steps: 0,
  hasTimestamps: tables.some(({ columns }) => columns.some(({ type }) => type === 'timestamp')),
});

/** Cuts and traces can multiply with each operator, so the work of following them has a limit. */
const MAX_STEPS = 200_000;
const MAX_TRACES = 32;
const READS_PER_STEP = 8;
const LISTED_VALUES_PER_STEP = 16;
const MAX_TYPES_IN_MESSAGE = 8;

/** Adds the work of following this value to the plan's total. Throws above the limits. */
export const countSteps = ({ size }: Pick<Scope, 'size'>, { cuts, traces, reads }: Checked, path: PlanPath): void => {
  size.steps += traces.length + reads.size / READS_PER_STEP;
  for (const { kind, origin } of cuts) {
    const listedValues = kind === 'texts' ? (origin.column.values?.length ?? 0) : 0;
    size.steps += 1 + listedValues / LISTED_VALUES_PER_STEP;
  }
  if (size.steps > MAX_STEPS || traces.length > MAX_TRACES)
    throw tooLarge('the report has too many conditions to be checked; split it', path);
};

export const union = <T>(sets: readonly Iterable<T>[]): ReadonlySet<T> => new Set(sets.flatMap((set) => [...set]));

/** A value that is computed from `args`. It has no traces until the caller gives it some. */
export const derived = (type: ColumnType, args: readonly Checked[], cuts: readonly Cut[] = []): Checked => ({
  type,
  depth: 1 + Math.max(0, ...args.map(({ depth }) => depth)),
  isAttribute: false,
  perSubject: args.every(({ perSubject }) => perSubject),
  reads: union(args.map(({ reads }) => reads)),
  shows: new Set(),
  traces: [],
  cuts: union([cuts, ...args.map((arg) => arg.cuts)]),
  ranges: [],
});

export const columnIn = ({ columns }: Pick<Scope, 'columns'>, name: string, path: PlanPath): Checked => {
  const found = columns.get(name);
  if (!found)
    throw new PlanError('Malformed', `the input has no column ${name}`, path, { kind: 'missingColumn', column: name });
  return found;
};

export const refuseKeys = (values: readonly Checked[], path: PlanPath): void => {
  const [key] = values.find(({ type }) => type === 'key')?.reads ?? [];
  if (key)
    throw new PlanError(
      'KeyMisused',
      `${key.name} is a key, which can only be grouped by, joined on and counted`,
      path,
    );
};

export const checkConstant = (type: ColumnType, value: Constant, path: PlanPath): NonNullable<Traced['constant']> => {
  if (value === null || (type === 'text' && typeof value === 'string' && value.isWellFormed())) return { value };
  const number = type === 'key' ? undefined : constantNumber(type, value);
  if (type === 'key' || number === undefined)
    throw malformed(`${JSON.stringify(value)} is no constant of type ${type}`, path);
  return { value, number: numberOf(type, number) };
};

/** Caches each column's listed values as a set. */
const knownValues = new WeakMap<TableColumn, ReadonlySet<Constant>>();

/**
 * Refuses a constant that is not among the column's listed values. A misspelt value would silently
 * match nobody, and the budget would be spent.
 */
const checkKnownValues = (
  { isAttribute, shows: [column] }: Checked,
  values: readonly Constant[],
  path: PlanPath,
): void => {
  if (!isAttribute || !column?.values) return;
  const known = knownValues.get(column) ?? new Set<Constant>([null, ...column.values]);
  knownValues.set(column, known);
  const unknown = values.find((value) => !known.has(value));
  if (unknown !== undefined)
    throw new PlanError('UnknownValue', `${column.name} has no value ${JSON.stringify(unknown)}`, path);
};

export const checkComparison = (op: FunctionName, a: Checked, b: Checked, path: PlanPath): Checked => {
  if (op === 'eq' || op === 'ne' || op === 'same') {
    if (b.constant) checkKnownValues(a, [b.constant.value], path);
    if (a.constant) checkKnownValues(b, [a.constant.value], path);
  }
  return { ...derived('boolean', [a, b], comparisonCuts(op, a, b, path)), ranges: comparisonRange(op, a, b, path) };
};

const checkCall = (op: FunctionName, args: readonly Checked[], path: PlanPath): Checked => {
  if (op !== 'isNull') refuseKeys(args, path);
  const types = args.map((arg) => arg.type);
  const type = resultType(op, types);
  if (!type) throw malformed(`${op} does not take (${types.slice(0, MAX_TYPES_IN_MESSAGE).join(', ')})`, path);
  if (isOfKind(op, 'comparison')) return checkComparison(op, args[0]!, args[1]!, path);
  const value = derived(type, args);
  if (op === 'and') return { ...value, ranges: [...union(args.map(({ ranges }) => ranges))] };
  if (op === 'isNull') return value;
  if (isTextFunction(op)) return checkTextCall(op, args, value, path);
  if (isOfKind(op, 'selection')) {
    const results = op === 'case' ? caseParts(args).results : args;
    return { ...value, traces: selectionTraces(results), shows: union(results.map(({ shows }) => shows)) };
  }
  if ([type, ...types].includes('timestamp'))
    return { ...value, isAttribute: op === 'toDate' && args[0]!.isAttribute, traces: timestampTraces(op, type, args) };
  return { ...value, traces: arithmeticTraces(op, type, args) };
};

const checkIn = (value: Checked, list: readonly Constant[], path: PlanPath): Checked => {
  if (list.includes(null)) throw malformed('the list of "in" holds NULL', path);
  const constants = list.map((item) => checkConstant(value.type, item, path));
  checkKnownValues(value, list, path);
  return derived('boolean', [value], cutsOf(value, equalityTest(constants, true), path));
};

type Lookup = Extract<Expression, { op: 'lookup' }>;

/**
 * Checks a lookup whose keys are numbers or times. Consecutive days with the same result are not
 * told apart, as in a calendar of campaigns, so only the ends of each run are cuts.
 */
const checkNumberLookup = (value: Checked, { from, to, type, keys }: Lookup, path: PlanPath): Checked => {
  if (value.type !== keys) throw malformed(`a lookup of ${keys} does not take ${value.type}`, path);
  const numbers = from.flatMap((key) => checkConstant(value.type, key, path).number ?? []);
  const distinctKeys = new Set(from.flatMap((key) => (key === null ? [] : [constantNumber(keys, key)])));
  if (from.length !== to.length || distinctKeys.size !== from.length)
    throw malformed('lookup needs one result for each key', path);
  for (const result of to) checkConstant(type, result, path);
  const results = new Map(numbers.map((number, i) => [number, to[i]]));
  const isContinuous = keys === 'decimal' || keys === 'timestamp';
  const differsFromNeighbour = (number: number, neighbour: number): boolean =>
    isContinuous || (results.get(neighbour) ?? null) !== results.get(number);
  const runStarts = numbers.filter((number) => differsFromNeighbour(number, number - 1));
  const runEnds = numbers.filter((number) => differsFromNeighbour(number, number + 1));
  return derived(type, [value], cutsOf(value, { below: runStarts, above: runEnds, classOf: String }, path));
};

const checkTextLookup = (value: Checked, { from, to, type }: Lookup, path: PlanPath): Checked => {
  if (value.type !== 'text') throw malformed(`lookup does not take ${value.type}`, path);
  if (from.length !== to.length || new Set(from).size !== from.length)
    throw malformed('lookup needs one result for each text', path);
  for (const text of from) checkConstant('text', text, path);
  for (const result of to) checkConstant(type, result, path);
  const results = new Map(from.map((text, i) => [text, to[i]]));
  return derived(
    type,
    [value],
    cutsOf(value, { below: [], above: [], classOf: (text) => results.get(text) ?? null }, path),
  );
};

/**
 * Whether the expression is a decimal attribute in units of its last digit, as `round(price * 100)` is. It tells the
 * same rows apart as the attribute does. A smaller factor could make it a threshold.
 */
const isAttributeInUnits = (expression: Expression, scope: Scope): boolean => {
  if (expression.op !== 'round') return false;
  const scaled = expression.args[0]!;
  const [operand, factor] = scaled.op === 'multiply' ? scaled.args : [scaled];
  const value = operand?.op === 'column' ? scope.columns.get(operand.name) : undefined;
  if (value?.type !== 'decimal' || !value.isAttribute) return false;
  const [attribute] = value.shows;
  const units = factor?.op === 'constant' ? Number(factor.value) : Number(!factor);
  return attribute?.places !== undefined && units === 10 ** attribute.places;
};

const checkNode = (expression: Expression, scope: Scope, path: PlanPath): Checked => {
  if (expression.op === 'column') return columnIn(scope, expression.name, path);
  if (expression.op === 'constant')
    return { ...derived(expression.type, []), constant: checkConstant(expression.type, expression.value, path) };
  if ('args' in expression) {
    const args = expression.args.map((arg, i) => checkExpression(arg, scope, [...path, 'args', i]));
    const result = checkCall(expression.op, args, path);
    return isAttributeInUnits(expression, scope) ? { ...result, isAttribute: true } : result;
  }
  const value = checkExpression(expression.value, scope, [...path, 'value']);
  refuseKeys([value], path);
  if (expression.op === 'in') return checkIn(value, expression.list, path);
  if (expression.op === 'lookup')
    return expression.keys ? checkNumberLookup(value, expression, path) : checkTextLookup(value, expression, path);
  if (value.type !== 'date') throw malformed(`${expression.op} does not take ${value.type}`, path);
  const type = expression.op === 'dateTrunc' ? 'date' : 'integer';
  const part = expression.op === 'dateTrunc' ? expression.period : expression.part;
  return { ...derived(type, [value]), isAttribute: value.isAttribute, traces: periodTraces(value, part) };
};

export const checkExpression = (expression: Expression, scope: Scope, path: PlanPath): Checked => {
  scope.size.nodes += 1;
  if (scope.size.nodes > MAX_EXPRESSION_NODES)
    throw tooLarge(`the expressions have more than ${MAX_EXPRESSION_NODES} parts; split the report`, path);
  const value = checkNode(expression, scope, path);
  countSteps(scope, value, path);
  if (value.depth > MAX_EXPRESSION_DEPTH)
    throw tooLarge(
      `the expression, with the columns that it uses, is more than ${MAX_EXPRESSION_DEPTH} levels deep`,
      path,
    );
  return value;
};

export const checkCondition = (expression: Expression, scope: Scope, path: PlanPath): Checked => {
  const value = checkExpression(expression, scope, path);
  if (value.type !== 'boolean') throw malformed(`a condition is of type boolean, not ${value.type}`, path);
  return value;
};
