/** Checks that a snapshot has the columns that a plan reads, with fitting types (rules S2, X3). */
import {
  sourcesRead,
  tablesRead,
  type Plan,
  type PlanFeature,
  type PlanInput,
  type PlanMeasure,
  type PlanPredicate,
  type PlanWhere,
  type QueryPlan,
} from '@scs/protocol/plan';
import { TABLE_COLUMN, type ColumnSource } from '@scs/protocol/sql';
import { failed, type ExecutorOutcome } from './fault.ts';
import type { Columns } from './statement.ts';

/** Sums of these types can't overflow, because fewer than 2^63 rows are added in 128 bits. */
const SUMMABLE = new Set(['TINYINT', 'SMALLINT', 'INTEGER', 'BIGINT', 'UTINYINT', 'USMALLINT', 'UINTEGER']);
const INTEGERS = new Set([...SUMMABLE, 'HUGEINT', 'UBIGINT']);
/**
 * Whether values of the type have one canonical text. Floats are excluded, because their text, and
 * so their bucket, is not the same everywhere (X3).
 */
export const hasOneText = (type: string): boolean => type === 'VARCHAR' || type === 'DATE' || INTEGERS.has(type);

/** Subjects are names, or the numbers that a Vault gives them. */
export const identifiesSubjects = (type: string): boolean => type === 'VARCHAR' || INTEGERS.has(type);

const DAY = /^\d{4}-\d{2}-\d{2}$/;
const isDay = (text: string): boolean => {
  const time = DAY.test(text) ? Date.parse(`${text}T00:00:00Z`) : Number.NaN;
  return !Number.isNaN(time) && new Date(time).toISOString().startsWith(text);
};

type Fault = ExecutorOutcome<never> | undefined;

/**
 * Checks that a column exists and that its type fits. `rule` ends the sentence that names an unfit
 * type.
 */
const columnFault = (column: string, columns: Columns, fits: (type: string) => boolean, rule: string): Fault => {
  const type = columns.get(column);
  if (type === undefined) return failed('ColumnMissing', `The snapshot has no column ${column}.`);
  return fits(type) ? undefined : failed('ColumnTypeUnfit', `Column ${column} is ${type}${rule}.`);
};

const firstFault = <Item>(items: readonly Item[], faultOf: (item: Item) => Fault): Fault =>
  items.map(faultOf).find((fault) => fault !== undefined);

/** Checks a column of dates, and the days that the plan compares it with. */
const dateFault = (column: string, columns: Columns, days: readonly string[] = []): Fault => {
  const fault = columnFault(column, columns, (type) => type === 'DATE', ', but days need DATE');
  if (fault) return fault;
  return days.every(isDay) ? undefined : failed('PlanUnfit', `The days on ${column} are no dates.`);
};

const rangeFault = (column: string, columns: Columns): Fault =>
  columnFault(column, columns, (type) => INTEGERS.has(type), '; only integers have ranges');

const textFault = (column: string, columns: Columns, use: 'hashed' | 'compared' | 'grouped'): Fault =>
  columnFault(column, columns, hasOneText, `; only text, integers and dates are ${use}`);

const measureFault = ({ column }: Pick<PlanMeasure, 'column'>, columns: Columns): Fault =>
  columnFault(column, columns, (type) => SUMMABLE.has(type), '; only integers are measured');

const predicateFault = (predicate: PlanPredicate, columns: Columns): Fault => {
  if (predicate.op === 'days') return dateFault(predicate.column, columns, [predicate.from, predicate.until]);
  if (predicate.op === 'range') return rangeFault(predicate.column, columns);
  return textFault(predicate.column, columns, predicate.op === 'hash' ? 'hashed' : 'compared');
};

const whereFault = (where: PlanWhere, columns: Columns): Fault =>
  firstFault(where.flat(), (predicate) => predicateFault(predicate, columns));

const subjectFault = (columns: Columns): Fault => {
  const type = columns.get('subject');
  if (type !== undefined && identifiesSubjects(type)) return undefined;
  return failed('ColumnMissing', 'The snapshot has no column subject of text or integers.');
};

const groupFault = ({ column, cells }: QueryPlan['group'], columns: Columns): Fault => {
  if (column !== undefined) return textFault(column, columns, 'grouped');
  if (cells.length === 1 && cells[0]?.values === undefined) return undefined;
  return failed('PlanUnfit', 'Without a group column there is one cell.');
};

/** The kinds of derivation whose stored column holds integers. */
const STORED_NUMBERS = new Set(['number', 'listedNumbers', 'nullableBoolean', 'timestamp']);

/** Checks the stored column from which a column of the plan's SQL is derived. */
const sourceFault = ({ derivation }: ColumnSource, columns: Columns): Fault => {
  const column = derivation.from;
  if (STORED_NUMBERS.has(derivation.kind)) return measureFault({ column }, columns);
  if (derivation.kind === 'threshold') return rangeFault(column, columns);
  if (derivation.kind !== 'aggregate') return textFault(column, columns, 'compared');
  return derivation.unit === 'day' ? dateFault(column, columns) : measureFault({ column }, columns);
};

const identifierFault = (identifier: string, columns: Columns): Fault =>
  columns.get(identifier) === 'UUID'
    ? undefined
    : failed('ColumnMissing', `The snapshot has no column ${identifier} with digests of identifiers.`);

const tablesFault = (plan: Plan, columns: Columns): Fault =>
  tablesRead(plan).length === 1 || columns.get(TABLE_COLUMN) === 'VARCHAR'
    ? undefined
    : failed('ColumnMissing', `The plan reads several tables, and the snapshot has no column ${TABLE_COLUMN}.`);

const sqlFault = (plan: Plan, columns: Columns): Fault =>
  tablesFault(plan, columns) ?? firstFault(sourcesRead(plan), (source) => sourceFault(source, columns));

const queryFault = ({ group, measures = [], where }: QueryPlan, columns: Columns): Fault =>
  groupFault(group, columns) ??
  firstFault(measures, (measure) => measureFault(measure, columns)) ??
  whereFault(where, columns);

const jobFault = (plan: Plan, columns: Columns): Fault => {
  switch (plan.kind) {
    case 'report':
    case 'rows':
      return sqlFault(plan, columns);
    case 'join':
      return identifierFault(plan.join.identifier, columns) ?? sqlFault(plan, columns);
    case 'compute':
      return whereFault(plan.where, columns);
    case 'query':
      return queryFault(plan, columns);
  }
};

/**
 * Returns undefined if the snapshot has the columns that the plan reads. The answer depends only on
 * types, never on anyone's values (B4).
 */
export const planColumnsFault = (plan: Plan, columns: Columns): Fault =>
  subjectFault(columns) ?? jobFault(plan, columns);

export const featureFault = ({ kind, column = '', where, until }: PlanFeature, columns: Columns): Fault => {
  const fault = whereFault(where, columns);
  if (fault || kind === 'count' || kind === 'column') return fault;
  if (kind === 'sum') return measureFault({ column }, columns);
  return dateFault(column, columns, until === undefined ? [] : [until]);
};

export const inputFault = (input: PlanInput, columns: Columns): Fault => {
  if (input.kind === 'group') return whereFault(input.groups, columns);
  return input.kind === 'day' ? dateFault(input.column, columns) : measureFault(input, columns);
};
