import { expect, test } from 'vitest';
import { keyOf } from '../algebra/value.ts';
import { expressionSql } from '../testing/as-sql.ts';
import { lowered, postgres, ROWS } from '../testing/few-rows.ts';
import { inWholeNumbers } from './integer-division.ts';

test.each([
  ['floor(n::numeric / 2) + 1', true],
  ['floor(n::numeric / 7)', true],
  ['floor(i::numeric / size)', true],
  ['floor(n::numeric / -2)', false],
  ['floor(n::numeric / 2.5)', false],
  ['ceil(n::numeric / 2)', false],
])('%s keeps its values, and loses its fractions: %s', (text, loses) => {
  const {
    values,
    relation: { facts },
  } = lowered(`SELECT ${text} FROM sale`);
  const whole = inWholeNumbers(values[0]!.expression, facts);
  expect(
    postgres.query(`${ROWS} SELECT i FROM sale WHERE ${text} IS DISTINCT FROM ${expressionSql(whole, facts)}`).rows,
  ).toEqual([]);
  expect(!/decimal/i.test(keyOf(whole))).toBe(loses);
});
