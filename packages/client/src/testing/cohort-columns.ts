/** Columns of a cohort and their released sums, without a planner. */
import type { RowColumn } from '@scs/planner';
import type { Cohort } from '../cohort/columns.ts';
import { stub } from './stubs.ts';

export const aNumber = (name: string, low: number, high: number, more: object = {}): RowColumn => {
  const values = { type: 'integer', low, high, nullable: false, ...more };
  return stub({ name, type: values.type, definition: name, values });
};

export const aList = (name: string, points: readonly string[], nullable = false): RowColumn =>
  aNumber(name, -Infinity, Infinity, { type: 'text', points, nullable });

export const aBoolean = (name: string, nullable = false): RowColumn =>
  aNumber(name, 0, 1, { type: 'boolean', points: [false, true], nullable });

export const aCohort = (...columns: RowColumn[]): Cohort => ({
  source: { text: ' ROWS; ', name: 'it' },
  subject: 'subject',
  columns,
  isPerPerson: true,
});

export const noised = (values: readonly number[], deviation = 0) => values.map((value) => ({ value, deviation }));

/** Each group has its people and then its sums. The group NULL holds those who lack a value. */
export const answerWithSums = (groups: Readonly<Record<string, readonly number[]>>, deviation = 0): never => {
  const rows = Object.values(groups);
  const sums = rows[0]!.map((_, i) => ({ values: rows.map((row) => row[i] ?? null), deviation }));
  const cells = Object.keys(groups).map((key) => (key === 'NULL' ? null : key));
  const columns = sums.map((_, i) => ({ measures: [{ measure: { statistic: { kind: 'sum' }, sums: [i] } }] }));
  return stub({
    statements: [
      { statement: { aggregates: [{ dimensions: [{ cells }] }], columns }, answers: [{ sums }], result: {} },
    ],
  });
};
