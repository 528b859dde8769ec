import { expect, test } from 'vitest';
import { aTable, series } from '../testing/tables.ts';
import type { Condition } from './conditions.ts';
import { seededRandom } from './random.ts';
import { rowMaker } from './rows.ts';

const column = aTable('x: text').columns[0]!;
const twin = { ...column, name: 'twin' };
const all = ['usual', 'a', 'b', 'c'].map((value) => ({ value, stored: value }));
const among = (...values: string[]): Condition => ({
  kind: 'among',
  column,
  fitting: all.filter(({ value }) => values.includes(value)),
});

test.each<[string, Condition[], Record<string, number>]>([
  ['no condition', [], { usual: 0.98, null: 0.02 }],
  ['one condition', [among('a')], { a: 0.6, usual: 0.4, null: 0.01 }],
  ['AND', [{ kind: 'all', parts: [among('a', 'b'), among('b', 'c')] }], { b: 0.6, usual: 0.4, null: 0.01 }],
  ['OR', [{ kind: 'any', parts: [among('a'), among('c')] }], { a: 0.3, c: 0.3, usual: 0.4, null: 0.01 }],
  ['contradicting clauses', [among('a'), among('c')], { a: 0.42, c: 0.42, usual: 0.16, null: 0 }],
])('the shares of values under %s', (_, conditions, shares) => {
  const candidates = new Map([column, twin].map((one) => [one, { type: 'text', all, usual: 1 }]));
  const rows = series(3000, rowMaker({ candidates, conditions }, seededRandom(1)));
  const groups = Map.groupBy(rows, (row) => String(row.get(column.attribute.derivation.from)));
  expect(new Set(groups.keys())).toEqual(new Set(Object.keys(shares)));
  for (const [value, { length }] of groups) expect(Math.abs(length / rows.length - shares[value]!)).toBeLessThan(0.1);
});
