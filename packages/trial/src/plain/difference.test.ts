import { expect, test } from 'vitest';
import { OTHER_KEY } from '@scs/client/planner';
import type { StatementResult } from '@scs/client/sql';
import { differenceOf, shapedLike } from './difference.ts';

const resultOf = (names: readonly string[], rows: readonly string[][]): StatementResult => ({
  columns: names.map((name) => ({
    name,
    type: name === 'key' ? 25 : 1700,
    noised: name !== 'key',
    unit: undefined,
    key: undefined,
  })),
  rows: rows.map((row) => row.map((text) => ({ text }))),
  cells: rows.length,
  suppressed: [],
  scaledDown: undefined,
  clipped: undefined,
});
type Counts = Record<string, number>;
const counts = (byKey: Counts) =>
  resultOf(
    ['key', 'n'],
    Object.entries(byKey).map((row) => row.map(String)),
  );

test.each<[Counts, Counts, RegExp]>([
  [{ a: 1_000_002 }, { a: 1_000_000 }, /1,000,002 as n for \(a\).* 1,000,000$/],
  [{ a: 1100, b: 15 }, { a: 1000, b: 10 }, /15 as n for \(b\).* 10$/],
  [{}, { a: 1 }, /^lack .*\(a\)/],
  [{ a: 1 }, {}, /\(a\).* lacks$/],
])('%j differs from the plain %j, most in %s', (own, plain, difference) => {
  expect(differenceOf(counts(own), counts(plain), true)).toMatch(difference);
});

test.each<[string, Counts, Counts, boolean]>([
  ['rounding', { a: 2_000_001, b: 1e-7 }, { a: 2_000_000, b: 0 }, true],
  ['a row about nobody', { a: 0 }, { b: 0 }, true],
  ['a value that a search missed', { [OTHER_KEY]: 5 }, { rare: 5 }, false],
])('%s is no difference', (_, own, plain, findsAll) => {
  expect(differenceOf(counts(own), counts(plain), findsAll)).toBeUndefined();
});

test.each([
  ['p[2]', '{10,20,30}', '20'],
  ['p[days]', '12 days -04:30:00', '11.8125'],
  ['p[days]', '-3 days', '-3'],
  ['p[days]', '00:22:30', '0.015625'],
])('the true %s of %s is %s', (name, plain, text) => {
  expect(shapedLike(resultOf(['p', name], []), [[plain]]).rows).toEqual([[{ text: plain }, { text }]]);
});

test('rows without a key are paired by the rank of their numbers', () => {
  const { rows } = shapedLike(resultOf(['n'], [['21'], ['9'], ['100']]), [['99'], ['20'], ['10']]);
  expect(rows.flat().map(({ text }) => text)).toEqual(['20', '10', '99']);
});
