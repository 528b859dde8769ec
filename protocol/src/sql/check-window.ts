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

/** `sorting` stands for all that decides which rows the window has, and their order. */
const checkFunction = (of: WindowFunction, input: CheckedRelation, sorting: Checked, path: PlanPath): Checked => {
  checkArguments(of, path);
  const value = of.value && checkExpression(of.value, input, [...path, 'value']);
  const filter = of.filter && checkCondition(of.filter, input, [...path, 'filter']);
  const all = derived('integer', [sorting, value ?? sorting, filter ?? sorting]);
  // No later range of days can hide these cuts, because they apply to the rows outside of it too.
  const count = { ...all, perSubject: false, cuts: new Set([...all.cuts].map(toOtherRows())) };
  if (!value || of.fn === 'count') return count;
  refuseKeys([value], [...path, 'value']);
  if (of.fn === 'sum' && !isNumber(value.type)) throw malformed(`sum does not take ${value.type}`, path);
  const moved = toOtherRows();
  const ranges = input.conditions.flatMap((condition) => condition.ranges).map(moved);
  return {
    ...count,
    type: value.type,
    shows: of.fn === 'sum' ? count.shows : value.shows,
    traces: (of.fn === 'sum' ? obscured([value]) : value.traces).map(moved),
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
  const ties = input.uniqueBy ?? input.scanned ?? [];
  const sorting = derived(
    'integer',
    [...keys, ...ties, ...input.conditions],
    [...cutsWhere(input.conditions), ...ties.flatMap((tie) => comparisonCuts('lt', tie, tie, path))],
  );
  const results = functions.map((of, i) => {
    const result = checkFunction(of, input, sorting, [...path, 'functions', i]);
    countSteps(input, result, path);
    return [of.name, result] as const;
  });
  const [, number] = results[functions.findIndex(({ fn }) => fn === 'rowNumber')] ?? [];
  const parts = partition.map((value) => (value.op === 'column' ? input.columns.get(value.name) : undefined));
  const numberedBy = number && parts.every((part) => part !== undefined) ? [...parts, number] : undefined;
  return { ...input, numberedBy, columns: named([...input.columns, ...results], path) };
};
