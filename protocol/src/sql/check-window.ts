/**
 * Checks a window (rules S2, B4, ADR 0111). It keeps every row, so no condition decides its work.
 * To sort rows by a value is to compare that value among them, and cuts it as a comparison does.
 */
import {
  checkCondition,
  checkExpression,
  countSteps,
  derived,
  refuseKeys,
  union,
  type Checked,
} from './check-expression.ts';
import { cutsWhere, MAX_JOINED_COLUMNS, named, type CheckedRelation } from './check-relation.ts';
import { movingTo, type Origin } from './granularity.ts';
import { comparisonCuts, obscured } from './lineage.ts';
import type { Expression } from './plan-expressions.ts';
import type { Relation, WindowFunction } from './plan.ts';
import { malformed, tooLarge, type PlanPath } from './problem.ts';
import { isNumber } from './types.ts';

/** Moves cuts and traces to origins that stand for other rows of the same attributes. */
const toOtherRows = () => {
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
  if (fn !== 'count' && isRanking !== (value === undefined))
    throw malformed(`${fn} ${isRanking ? 'takes no' : 'needs a'} value`, path);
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
  const combined = derived('integer', [sorting, value ?? sorting, filter ?? sorting]);
  // No later range of days can hide these cuts, because they apply to the rows outside of it too.
  const count = { ...combined, perSubject: false, cuts: new Set([...combined.cuts].map(toOtherRows())) };
  if (!value || call.fn === 'count') return count;
  refuseKeys([value], [...path, 'value']);
  if (call.fn === 'sum' && !isNumber(value.type)) throw malformed(`sum does not take ${value.type}`, path);
  const moveToOtherRows = toOtherRows();
  const ranges = input.conditions.flatMap((condition) => condition.ranges).map(moveToOtherRows);
  return {
    ...count,
    type: value.type,
    shows: call.fn === 'sum' ? count.shows : value.shows,
    traces: (call.fn === 'sum' ? obscured([value]) : value.traces).map(moveToOtherRows),
    cuts: union([count.cuts, value.traces.length > 0 ? ranges : []]),
  };
};

export const checkWindow = (
  { partition, order, functions }: Extract<Relation, { op: 'window' }>,
  input: CheckedRelation,
  path: PlanPath,
): CheckedRelation => {
  if (input.columns.size + functions.length > MAX_JOINED_COLUMNS)
    throw tooLarge(`the window has more than ${MAX_JOINED_COLUMNS} columns`, path);
  const keys = [
    ...partition.map((value, i) => checkSortKey(value, input, [...path, 'partition', i])),
    ...order.map(({ value }, i) => checkSortKey(value, input, [...path, 'order', i, 'value'])),
  ];
  const tieBreakers = input.uniqueBy ?? input.scanned ?? [];
  const sorting = derived(
    'integer',
    [...keys, ...tieBreakers, ...input.conditions],
    [...cutsWhere(input.conditions), ...tieBreakers.flatMap((tie) => comparisonCuts('lt', tie, tie, path))],
  );
  const results = functions.map((call, i) => {
    const result = checkFunction(call, input, sorting, [...path, 'functions', i]);
    countSteps(input, result, path);
    return [call.name, result] as const;
  });
  const [, rowNumber] = results[functions.findIndex(({ fn }) => fn === 'rowNumber')] ?? [];
  const partitionColumns = partition.map((value) =>
    value.op === 'column' ? input.columns.get(value.name) : undefined,
  );
  const numberedBy =
    rowNumber && partitionColumns.every((part) => part !== undefined) ? [...partitionColumns, rowNumber] : undefined;
  return { ...input, numberedBy, columns: named([...input.columns, ...results], path) };
};
