import { expect, test } from 'vitest';
import { limitUnder, withLimit } from './row-limit.ts';
import { aHistogram } from './testing/made-up.ts';

test.each([
  [undefined, 10, false],
  [{ vaults: 2, sides: 2 }, 10, true],
  [{ vaults: 1, sides: 2 }, 10, true],
  [{ vaults: 4, sides: 2 }, 90, true],
])('in the join %o, a norm of 10 over two tables has the limit %i', (join, limit, isLimitAssumed) => {
  const declared = { norm: 10, rows: 5, tables: 2 };
  expect(withLimit({ declared }, join)).toEqual({ declared, limit, isLimitAssumed });
  expect(withLimit({}, join)).toEqual({});
});

test.each([
  [true, { 4: 900 }, 4],
  [true, { 5: 40 }, 4],
  [true, { 5: 41 }, Infinity],
  [false, { 5: 900 }, 4],
])('a limit of 4 (assumed: %s) becomes, beside the bins %o, %d', (isLimitAssumed, people, limit) => {
  expect(limitUnder({ limit: 4, isLimitAssumed }, aHistogram(people, 10))).toBe(limit);
});
