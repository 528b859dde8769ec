/**
 * Checks the operators of the person's part: their rows and groups never follow from a condition.
 */
import {
  checkComparison,
  checkCondition,
  checkExpression,
  columnIn,
  countSteps,
  derived,
  refuseKeys,
  union,
  type Checked,
  type Scope,
} from './check-expression.ts';
import { movingTo, type Cut, type Origin } from './granularity.ts';
import { obscured, type Trace } from './lineage.ts';
import type { Aggregate, Relation } from './plan.ts';
import { malformed, PlanError, tooLarge, type PlanPath } from './problem.ts';
import type { Table, TableColumn } from './tables.ts';
import { commonType, isNumber } from './types.ts';

export interface CheckedRelation extends Scope {
  /** The conditions that decide which rows count. */
  readonly conditions: readonly Checked[];
  /** Set if the relation has one row for each subject and each combination of these values. */
  readonly uniqueBy?: readonly Checked[];
  /** A window's partition and its row number, in which no two rows of a subject agree. */
  readonly numberedBy?: readonly Checked[] | undefined;
  /** The columns of the scan that its rows come from. */
  readonly scanned?: readonly Checked[];
  /** Set in the joiner, whose work is the same whatever it groups by. */
  readonly hasFixedWork?: boolean;
}
export const MAX_JOINED_COLUMNS = 256;
type RelationOf<Op extends Relation['op']> = Extract<Relation, { op: Op }>;

/** Returns the columns by name. Throws if two have the same name. */
export const named = (
  columns: readonly (readonly [string, Checked])[],
  path: PlanPath,
): ReadonlyMap<string, Checked> => {
  const twice = columns.find(([name], i) => columns.findIndex(([other]) => other === name) !== i);
  if (twice) throw malformed(`two columns are named ${twice[0]}`, path);
  return new Map(columns);
};

/** All scans share a column's origin, because a join can bring the same records together. */
const scannedOrigins = new WeakMap<TableColumn, Origin>();

const scannedTables = new WeakMap<TableColumn, string>();

/**
 * Returns the traces of a scanned column. If the tables have timestamps, every date is traced too,
 * so that comparing a date with a timestamp is known to fix no day.
 */
const tracesOf = (column: TableColumn, { hasTimestamps }: Scope['size']): readonly Trace[] => {
  const origin = scannedOrigins.get(column) ?? { column, aggregated: false };
  scannedOrigins.set(column, origin);
  if (column.type === 'timestamp')
    return [{ origin, form: 'linear', sign: 1, offset: 0, orFixed: false, hasTime: true }];
  if (column.type === 'date' && (column.minimumDays > 1 || hasTimestamps))
    return [{ origin, form: 'linear', sign: 1, offset: 0, orFixed: false }];
  return column.type === 'text' && column.minimumValues > 1 ? [{ origin, form: 'text' }] : [];
};

export const checkScan = (
  { columns }: RelationOf<'scan'>,
  table: Pick<Table, 'name' | 'columns'>,
  size: Scope['size'],
  path: PlanPath,
): CheckedRelation => {
  const scannedColumns = columns.map((name, i): readonly [string, Checked] => {
    const column = table.columns.find((candidate) => candidate.name === name);
    if (!column)
      throw new PlanError('UnknownColumn', `${table.name} has no column ${name}`, [...path, 'columns', i], {
        kind: 'missingColumn',
        column: name,
      });
    scannedTables.set(column, table.name);
    const itself = new Set([column]);
    const attribute = { isAttribute: true, perSubject: false, reads: itself, shows: itself };
    return [name, { ...derived(column.type, []), ...attribute, traces: tracesOf(column, size) }];
  });
  return {
    columns: named(scannedColumns, path),
    size,
    conditions: [],
    scanned: scannedColumns.map(([, value]) => value),
  };
};

export const checkGroupKey = (
  { isAttribute, perSubject }: Checked,
  { hasFixedWork }: CheckedRelation,
  path: PlanPath,
): void => {
  if (isAttribute || perSubject || hasFixedWork) return;
  const problem =
    'within one person, only columns and calendar periods can be grouped by or counted as distinct, because the work must not follow from a condition; group by the expression in the outermost query, or use FILTER';
  throw new PlanError('WorkDependsOnData', problem, path, { kind: 'groupedByCondition' });
};

/** Gives each origin a copy, so that later cuts of the copy don't meet those of the original. */
export const originCopier = (changes: Partial<Origin>) => {
  const copies = new Map<Origin, Origin>();
  const copyOf = (origin: Origin): Origin => {
    const copy = copies.get(origin) ?? {
      ...origin,
      ...changes,
      ...(origin.rowsOf && { rowsOf: copyOf(origin.rowsOf) }),
    };
    copies.set(origin, copy);
    return copy;
  };
  return movingTo(copyOf);
};

/** The cuts of rows that satisfy all these conditions. */
export const cutsWhere = (conditions: readonly Checked[]): readonly Cut[] => [
  ...union(conditions.flatMap(({ cuts, ranges }) => [cuts, ranges])),
];

/**
 * Whether rows that agree in this key may all be of one day, or of one value. Conditions on any of
 * those rows then cut the attribute together, as conditions on a single record do.
 */
export const tiesRows = ({ type, isAttribute, traces }: Checked): boolean =>
  type === 'key' || (isAttribute && traces.length > 0);
export const withoutRanges = (cuts: Iterable<Cut>): readonly Cut[] =>
  [...cuts].filter(({ kind }) => kind !== 'range' && kind !== 'gap');

const checkAggregation = (
  { fn, value: expression, filter }: Aggregate,
  input: CheckedRelation,
  isTied: boolean,
  path: PlanPath,
): Checked => {
  const value = expression && checkExpression(expression, input, [...path, 'value']);
  const conditions = [...input.conditions, ...(filter ? [checkCondition(filter, input, [...path, 'filter'])] : [])];
  const args = [...conditions, ...(value ? [value] : [])];
  // Its cuts get origins of their own, so that two aggregates may use different ranges of days.
  const copy = originCopier({ aggregated: true });
  const cuts = [...cutsWhere(conditions), ...(value?.cuts ?? [])];
  const count = { ...derived('integer', args), cuts: union([cuts.map(copy), isTied ? withoutRanges(cuts) : []]) };
  const carried = (traces: readonly Trace[]): readonly Trace[] => (isTied ? traces : traces.map(copy));
  if (fn === 'count') return count;
  if (!value) throw malformed(`${fn} needs a value`, path);
  if (fn === 'countDistinct') {
    checkGroupKey(value, input, [...path, 'value']);
    return count;
  }
  refuseKeys([value], [...path, 'value']);
  if (fn !== 'sum') return { ...count, type: value.type, shows: value.shows, traces: carried(value.traces) };
  if (!isNumber(value.type)) throw malformed(`sum does not take ${value.type}`, path);
  return { ...count, type: value.type, traces: carried(obscured([value])) };
};

const checkAggregate = (
  { keys, aggregates }: RelationOf<'aggregate'>,
  input: CheckedRelation,
  path: PlanPath,
): CheckedRelation => {
  const grouped = keys.map((name, i) => {
    const key = columnIn(input, name, [...path, 'keys', i]);
    checkGroupKey(key, input, [...path, 'keys', i]);
    return [name, key] as const;
  });
  const uniqueBy = grouped.map(([, key]) => key).filter(({ perSubject }) => !perSubject);
  const isTied = uniqueBy.some((key) => tiesRows(key) || (input.hasFixedWork && key.traces.length > 0));
  const results = aggregates.map((aggregate, i) => {
    const result = checkAggregation(aggregate, input, isTied, [...path, 'aggregates', i]);
    countSteps(input, result, path);
    return [aggregate.name, { ...result, perSubject: uniqueBy.length === 0 }] as const;
  });
  return { ...input, columns: named([...grouped, ...results], path), uniqueBy };
};

type Unary = RelationOf<'filter' | 'project' | 'aggregate'>;
/** Checks the operators with one input that both slices and the joiner have. */
export const checkUnary = (relation: Unary, input: CheckedRelation, path: PlanPath): CheckedRelation => {
  if (relation.op === 'aggregate') return checkAggregate(relation, input, path);
  if (relation.op === 'filter')
    return { ...input, conditions: [...input.conditions, checkCondition(relation.where, input, [...path, 'where'])] };
  const columns = relation.columns.map(
    ({ name, value }, i) => [name, checkExpression(value, input, [...path, 'columns', i, 'value'])] as const,
  );
  return { ...input, columns: named(columns, path) };
};

const isSameAttribute = (a: Checked, b: Checked): boolean =>
  a.isAttribute && b.isAttribute && [...a.shows].some((column) => b.shows.has(column));

/**
 * Whether the two keys are the same column, or columns of different tables. Two tables may name one
 * thing differently, as in visit.id = result.visit.
 */
const areKeysOfOneThing = ({ reads: [a] }: Checked, { reads: [b] }: Checked): boolean =>
  a === b || (a !== undefined && b !== undefined && scannedTables.get(a) !== scannedTables.get(b));

export const checkJoinKey = (left: Checked, right: Checked, { size }: Scope, path: PlanPath): Checked => {
  if (left.type !== 'key' && right.type !== 'key') {
    if (!commonType([left.type, right.type])) throw malformed(`${left.type} can't be joined with ${right.type}`, path);
    return isSameAttribute(left, right) ? derived('boolean', [left, right]) : checkComparison('eq', left, right, path);
  }
  // A table may link to itself, as in visit.id = visit.previous.
  if (left.type !== right.type || !(size.pairsValues || areKeysOfOneThing(left, right)))
    throw new PlanError('KeyMisused', 'a key can only be joined with the same key', path);
  return derived('boolean', [left, right]);
};

/** Returns the left and the right column of each equality in `on`. */
export const pairsOn = (on: RelationOf<'product'>['on'], a: Scope, b: Scope, path: PlanPath): [Checked, Checked][] =>
  on.map(({ left, right }, i) => [columnIn(a, left, [...path, 'on', i]), columnIn(b, right, [...path, 'on', i])]);

export const checkWidth = (left: Scope, right: Scope, path: PlanPath): void => {
  if (left.columns.size + right.columns.size >= MAX_JOINED_COLUMNS)
    throw tooLarge(`the join has more than ${MAX_JOINED_COLUMNS} columns`, path);
};

export const checkJoin = (
  { on, matched }: RelationOf<'join'>,
  left: CheckedRelation,
  right: CheckedRelation,
  path: PlanPath,
): CheckedRelation => {
  const pairs = pairsOn(on, left, right, path);
  if (!right.uniqueBy?.every((key) => pairs.some((pair) => pair[1] === key))) {
    const problem =
      'this join could multiply rows; group one side by subject and by exactly the columns that it is joined on';
    throw new PlanError('WorkDependsOnData', problem, path);
  }
  if (pairs.some(([a, b]) => a.type === 'decimal' && b.type === 'integer' && b.isAttribute)) {
    const problem = 'this join could multiply rows, as decimals saturate; round the decimal to an integer';
    throw new PlanError('WorkDependsOnData', problem, path);
  }
  checkWidth(left, right, path);
  const copy = originCopier({});
  const equalities = pairs.map(([a, b], i) => checkJoinKey(a, b, left, [...path, 'on', i]));
  const isTied = pairs.some(([, key]) => tiesRows(key));
  const cutsFromRight = (cuts: readonly Cut[]): readonly Cut[] => [
    ...cuts.map(copy),
    ...(isTied ? withoutRanges(cuts) : []),
  ];
  const isSameRecord = pairs.some(([a, b]) => tiesRows(b) && (b.type === 'key' || isSameAttribute(a, b)));
  const match: Checked = {
    ...derived('boolean', [...equalities, ...right.conditions]),
    perSubject: pairs.every(([key]) => key.perSubject),
    cuts: union([cutsWhere(equalities), cutsFromRight(cutsWhere(right.conditions))]),
  };
  // A column of the right side is NULL where its conditions fail, so it is no attribute any more.
  const joined = [...right.columns].map(([name, value]): readonly [string, Checked] => {
    const cuts = union([match.cuts, cutsFromRight([...value.cuts])]);
    const column = {
      ...derived(value.type, [value, match]),
      perSubject: match.perSubject,
      shows: value.shows,
      traces: isSameRecord ? value.traces : value.traces.map(copy),
      cuts,
    };
    countSteps(left, column, path);
    return [name, column];
  });
  countSteps(left, match, path);
  return { ...left, columns: named([...left.columns, ...joined, [matched, match]], path) };
};
