/** Holds a result without noise and bounds against that of PostgreSQL. */
import { expect } from 'vitest';
import { isNumberColumn } from '@scs/statistics/internal/answer/result.ts';
import type { LocalGroup } from '@scs/trial';
import type { Reference } from './purchases.ts';

type Row = readonly (string | null)[];

export const expectSameResult = (
  sql: string,
  { columns, rows, suppressed }: Awaited<ReturnType<LocalGroup['truth']>>[number],
  truth: Awaited<ReturnType<Reference['rows']>>,
  emptySumsAreZero = false,
): void => {
  expect(
    columns.map(({ name, type }) => [name, type]),
    sql,
  ).toEqual(truth.names.map((name, i) => [name, truth.types[i]]));
  // An aggregate over nobody is suppressed, so its counts are NULL where PostgreSQL has 0.
  const isOfNobody = suppressed.some((keys) => keys.length === 0);
  const agrees = (ours: (typeof rows)[number], theirs: Row): boolean =>
    ours.every(({ text, interval }, i) => {
      const expected = theirs[i] ?? (emptySumsAreZero && text === '0' ? '0' : null);
      if (text === null || expected === null || !isNumberColumn(columns[i]!))
        return text === expected || (isOfNobody && text === null && Number(expected) === 0);
      if (/^(median|percentile)/.test(columns[i]!.name))
        return interval!.low <= Number(expected) && Number(expected) <= interval!.high;
      return Math.abs(Number(text) - Number(expected)) <= 1e-6 * Math.max(1, Math.abs(Number(expected)));
    });
  const unmatched = [...truth.rows];
  const isOrdered = /ORDER BY [^()]*$/.test(sql);
  const surplus = rows.filter((row) => {
    const at = unmatched.findIndex((other, i) => (i === 0 || !isOrdered) && agrees(row, other));
    return at < 0 || !unmatched.splice(at, 1);
  });
  expect({ surplus: surplus.map((row) => row.map(({ text }) => text)), missing: unmatched }, sql).toEqual({
    surplus: [],
    missing: [],
  });
};
