/**
 * Checks scans, filters, projections and aggregates over one person's rows. The amount of work must
 * not depend on a condition, so no condition may decide the number of groups.
 *
 * The checks also collect what the rule of granularity needs (S2, granularity.ts). A *cut* is a
 * place where a condition divides an attribute's values, as `day < '2017-03-01'` does. A *trace*
 * says how a value depends on an attribute. Both name an *origin*, such as a record's day or a
 * subject's first day, and the cuts of one origin are judged together.
 */
import {
  checkCondition,
  checkExpression,
  columnIn,
  countSteps,
  derived,
  refuseKeys,
  union,
  type Checked,
  type Scope,
} from './expression.ts';
import { movingTo, type Cut, type Origin, type OriginMover } from '../granularity.ts';
import { obscured, type Trace } from '../lineage.ts';
import type { Aggregate, Relation } from '../plan.ts';
import { malformed, PlanError, type PlanPath } from '../problem.ts';
import type { Table, TableColumn } from '../tables.ts';
import { isNumber } from '../types.ts';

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
export type NamedColumn = readonly [name: string, value: Checked];

/** Returns the columns by name. Throws if two have the same name. */
export const named = (columns: readonly NamedColumn[], path: PlanPath): ReadonlyMap<string, Checked> => {
  const twice = columns.find(([name], i) => columns.findIndex(([other]) => other === name) !== i);
  if (twice) throw malformed(`two columns are named ${twice[0]}`, path);
  return new Map(columns);
};

/** All scans share a column's origin, because a join can bring the same records together. */
const scannedOrigins = new WeakMap<TableColumn, Origin>();

/** The name of each scanned column's table. */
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
  const scannedColumns = columns.map((name, i): NamedColumn => {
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
export const originCopier = (changes: Partial<Origin>): OriginMover => {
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

/**
 * Moves the cuts to copies of their origins. If a key ties the rows (`tiesRows`), the cuts also
 * stay on the originals, but ranges and gaps don't.
 */
export const copiedCuts = (cuts: readonly Cut[], copy: OriginMover, isTied: boolean): readonly Cut[] => {
  const copies = cuts.map(copy);
  if (!isTied) return copies;
  return [...copies, ...cuts.filter(({ kind }) => kind !== 'range' && kind !== 'gap')];
};

const checkAggregateFunction = (
  { fn, value: expression, filter }: Aggregate,
  input: CheckedRelation,
  isTied: boolean,
  path: PlanPath,
): Checked => {
  const value = expression && checkExpression(expression, input, [...path, 'value']);
  const conditions = [...input.conditions];
  if (filter) conditions.push(checkCondition(filter, input, [...path, 'filter']));
  const args = value ? [...conditions, value] : conditions;

  // Its cuts get origins of their own, so that two aggregates may use different ranges of days.
  const copy = originCopier({ aggregated: true });
  const cuts = [...cutsWhere(conditions), ...(value?.cuts ?? [])];
  const result = { ...derived('integer', args), cuts: new Set(copiedCuts(cuts, copy, isTied)) };
  if (fn === 'count') return result;
  if (!value) throw malformed(`${fn} needs a value`, path);
  if (fn === 'countDistinct') {
    checkGroupKey(value, input, [...path, 'value']);
    return result;
  }

  refuseKeys([value], [...path, 'value']);
  const copiedTraces = (traces: readonly Trace[]): readonly Trace[] => (isTied ? traces : traces.map(copy));
  if (fn === 'min' || fn === 'max')
    return { ...result, type: value.type, shows: value.shows, traces: copiedTraces(value.traces) };
  if (!isNumber(value.type)) throw malformed(`sum does not take ${value.type}`, path);
  return { ...result, type: value.type, traces: copiedTraces(obscured([value])) };
};

const checkGroupBy = (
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
    const result = checkAggregateFunction(aggregate, input, isTied, [...path, 'aggregates', i]);
    countSteps(input, result, path);
    return [aggregate.name, { ...result, perSubject: uniqueBy.length === 0 }] as const;
  });
  return { ...input, columns: named([...grouped, ...results], path), uniqueBy };
};

type Unary = RelationOf<'filter' | 'project' | 'aggregate'>;
/** Checks the operators with one input that both slices and the joiner have. */
export const checkUnary = (relation: Unary, input: CheckedRelation, path: PlanPath): CheckedRelation => {
  if (relation.op === 'aggregate') return checkGroupBy(relation, input, path);
  if (relation.op === 'filter')
    return { ...input, conditions: [...input.conditions, checkCondition(relation.where, input, [...path, 'where'])] };
  const columns = relation.columns.map(
    ({ name, value }, i) => [name, checkExpression(value, input, [...path, 'columns', i, 'value'])] as const,
  );
  return { ...input, columns: named(columns, path) };
};
