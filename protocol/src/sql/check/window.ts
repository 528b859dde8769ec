/**
 * Checks a window (rules S2, B4). A window keeps every row, so no condition decides its work.
 *
 * The check collects cuts and traces for the rule of granularity (granularity.ts). A cut is a place
 * where the plan divides an attribute's values, and a trace says how a value depends on an
 * attribute. Both name an origin: the attribute in a certain set of rows. Sorting by a value
 * compares it between rows, and so makes the same cuts as a comparison.
 */
import { checkCondition, checkExpression, countSteps, derived, refuseKeys, union, type Checked } from './expression.ts';
import { cutsWhere, MAX_JOINED_COLUMNS, named, type CheckedRelation, type NamedColumn } from './relation.ts';
import { movingTo, type Origin, type OriginMover } from '../granularity.ts';
import { comparisonCuts, obscured } from '../lineage.ts';
import type { Expression } from '../plan-expressions.ts';
import type { Relation, WindowFunction } from '../plan.ts';
import { malformed, tooLarge, type PlanPath } from '../problem.ts';
import { isNumber } from '../types.ts';

type Window = Extract<Relation, { op: 'window' }>;

/** Moves cuts and traces to origins that stand for other rows of the same attributes. */
const toOtherRows = (): OriginMover => {
  const others = new Map<Origin, Origin>();
  return movingTo((origin) => {
    const other = others.get(origin) ?? { ...origin, rowsOf: origin.rowsOf ?? origin };
    others.set(origin, other);
    return other;
  });
};

const checkSortKey = (expression: Expression, input: CheckedRelation, path: PlanPath): Checked => {
  const value = checkExpression(expression, input, path);
  if (!value.isAttribute) refuseKeys([value], path);
  return { ...value, cuts: union([value.cuts, comparisonCuts('lt', value, value, path)]) };
};

const checkArguments = ({ fn, value, filter, frame }: WindowFunction, path: PlanPath): void => {
  const isRanking = fn === 'rowNumber' || fn === 'rank' || fn === 'denseRank';
  const picksRow = fn === 'first' || fn === 'last';
  if (isRanking && value) throw malformed(`${fn} takes no value`, path);
  if (!isRanking && fn !== 'count' && !value) throw malformed(`${fn} needs a value`, path);
  if (filter && (isRanking || picksRow)) throw malformed(`${fn} takes no filter`, path);
  if (frame.peers && (picksRow || frame.start || frame.end)) throw malformed('this frame takes no peers', path);
  if ((frame.start ?? -Infinity) > (frame.end ?? Infinity)) throw malformed('a frame ends before it starts', path);
};

/**
 * Checks one function of the window, and returns its column. `sorting` stands for all that decides
 * which rows the window has, and their order.
 */
const checkFunction = (call: WindowFunction, input: CheckedRelation, sorting: Checked, path: PlanPath): Checked => {
  checkArguments(call, path);
  const value = call.value && checkExpression(call.value, input, [...path, 'value']);
  const filter = call.filter && checkCondition(call.filter, input, [...path, 'filter']);
  const args = [sorting, value, filter].filter((arg) => arg !== undefined);
  const combined = derived('integer', args);
  // The function reads other rows than the current one. So its cuts still count where a later
  // filter limits the current row to a range of days.
  const cuts = new Set([...combined.cuts].map(toOtherRows()));
  const result = { ...combined, perSubject: false, cuts };
  if (!value || call.fn === 'count') return result;

  refuseKeys([value], [...path, 'value']);
  const isSum = call.fn === 'sum';
  if (isSum && !isNumber(value.type)) throw malformed(`sum does not take ${value.type}`, path);
  // The value comes from rows that passed the input's conditions, so their ranges move with it.
  const moveToOtherRows = toOtherRows();
  const ranges = input.conditions.flatMap((condition) => condition.ranges).map(moveToOtherRows);
  const traces = isSum ? obscured([value]) : value.traces;
  return {
    ...result,
    type: value.type,
    shows: isSum ? result.shows : value.shows,
    traces: traces.map(moveToOtherRows),
    cuts: union([cuts, value.traces.length > 0 ? ranges : []]),
  };
};

/** Checks PARTITION BY and ORDER BY, and returns the `sorting` that each function depends on. */
const checkSorting = ({ partition, order }: Window, input: CheckedRelation, path: PlanPath): Checked => {
  const keys = [
    ...partition.map((value, i) => checkSortKey(value, input, [...path, 'partition', i])),
    ...order.map(({ value }, i) => checkSortKey(value, input, [...path, 'order', i, 'value'])),
  ];
  const tieBreakers = input.uniqueBy ?? input.scanned ?? [];
  const tieCuts = tieBreakers.flatMap((column) => comparisonCuts('lt', column, column, path));
  return derived(
    'integer',
    [...keys, ...tieBreakers, ...input.conditions],
    [...cutsWhere(input.conditions), ...tieCuts],
  );
};

/**
 * Returns the partition's columns and the row number, which together identify a subject's row.
 * Undefined if the window numbers no rows, or is partitioned by more than plain columns.
 */
const numberingColumns = (
  { partition, functions }: Window,
  columns: ReadonlyMap<string, Checked>,
): readonly Checked[] | undefined => {
  const rowNumber = functions.find(({ fn }) => fn === 'rowNumber');
  if (!rowNumber) return undefined;
  const names: string[] = [];
  for (const key of partition) {
    if (key.op !== 'column') return undefined;
    names.push(key.name);
  }
  return [...names, rowNumber.name].map((name) => columns.get(name)!);
};

export const checkWindow = (window: Window, input: CheckedRelation, path: PlanPath): CheckedRelation => {
  if (input.columns.size + window.functions.length > MAX_JOINED_COLUMNS)
    throw tooLarge(`the window has more than ${MAX_JOINED_COLUMNS} columns`, path);
  const sorting = checkSorting(window, input, path);
  const results = window.functions.map((call, i): NamedColumn => {
    const result = checkFunction(call, input, sorting, [...path, 'functions', i]);
    countSteps(input, result, path);
    return [call.name, result];
  });
  const columns = named([...input.columns, ...results], path);
  return { ...input, numberedBy: numberingColumns(window, columns), columns };
};
