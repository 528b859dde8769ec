/** Generated records seldom fall on the few days on which the ISO calendar has another year. */
import { expect, test } from 'vitest';
import { constant } from '@scs/protocol/testing/sql/sql.ts';
import { compileExpression } from './expressions.ts';
import { evaluated } from './testing/evaluate.ts';

test.each([
  ['2017-01-01', 2016n, 52n],
  ['2017-01-02', 2017n, 1n],
  ['2021-01-03', 2020n, 53n],
  ['2024-12-29', 2024n, 52n],
  ['2024-12-30', 2025n, 1n],
])('%s is in the ISO year %s, week %s', (day, year, week) => {
  const parts = (['isoyear', 'week'] as const).map((part) =>
    compileExpression(new Map(), { op: 'datePart', part, value: constant('date', day) }),
  );
  expect(evaluated(1, () => parts)).toEqual([[year, week]]);
});
