import { expect, test } from 'vitest';
import { aTable, series } from '../testing/tables.ts';
import { candidatesFor } from './candidates.ts';

const candidates = (type: string, ...constants: string[]) =>
  candidatesFor(aTable(`x: ${type}`).columns[0]!, constants, '2023-12-31');
const valuesOf = (type: string, ...constants: string[]) =>
  candidates(type, ...constants).all.flatMap(({ value }) => value ?? []);

test.each([
  ['boolean', 'boolean', 'true=1 false=0 null=null', 2],
  ['{ trueFor: [y, j] }', 'boolean', 'true=y false=dummy', 2],
  ['[a, b]', 'text', 'a=a b=b null=null', 2],
  ['{ values: [a], otherwise: rest }', 'text', 'a=a rest=dummy', 2],
  ['{ groups: { hot: [tea, coffee], cold: [ice] }, otherwise: rest }', 'text', 'hot=tea cold=ice rest=dummy', 3],
  ['{ below: child, bands: { adult: 18, old: 65 } }', 'text', 'child=17 adult=18 old=65 null=null', 3],
  ['{ values: [1.5, 2], places: 2 }', 'numeric', '1.5=150 2=200 null=null', 2],
  ['{ type: integer, range: [3, 5], nullable: false }', 'bigint', '3=3 4=4 5=5', 3],
  ['key', 'text', '1=1 2=2 3=3 4=4 5=5 null=null', 5],
])('%s has candidates of type %s: %s', (definition, type, pairs, usual) => {
  const { all, ...rest } = candidates(definition);
  expect(all.map(({ value, stored }) => `${value}=${stored}`).join(' ')).toBe(pairs);
  expect(rest).toEqual({ type, usual });
});

test.each([
  ['integer', [], 0, 100],
  ['integer', ['400', '-30.25', 'x900', '900x'], -61, 800],
  ['{ type: integer, range: [10, 20] }', ['10', '20', '400'], 10, 20],
  ['{ type: integer, measure: { low: 0, high: 500, grid: [0, 50, 500] } }', [], 0, 500],
])('%s beside %j reaches from %d to %d', (type, constants, low, high) => {
  const numbers = valuesOf(type, ...constants).map(Number);
  expect([Math.min(...numbers), Math.max(...numbers)]).toEqual([low, high]);
});

test('a constant and its neighbours join the even steps', () =>
  expect(valuesOf('{ type: decimal, places: 2, range: [100, 200] }', '107.25')).toEqual([
    ...series(101, (i) => `${100 + i}.00`),
    '107.24',
    '107.25',
    '107.26',
  ]));

test.each([
  [[], '2022-01-01', '2023-12-31'],
  [['12018', '20180', '2018-13-45'], '2022-01-01', '2023-12-31'],
  [['2018'], '2017-12-27', '2019-06-29'],
  [['2018-12-31 10:00'], '2017-12-27', '2019-06-29'],
])('days beside %j reach from %s to %s', (constants, first, last) => {
  const days = valuesOf('date', ...constants).toSorted();
  expect([candidates('date').type, days[0], days.at(-1)]).toEqual(['date', first, last]);
});

test('timestamps cover each day and hour, and are stored in microseconds', () => {
  const times = valuesOf('timestamp');
  expect(times.map((time) => time.slice(0, 10))).toEqual(valuesOf('date'));
  expect(new Set(times.map((time) => time.slice(11, 13))).size).toBe(24);
  const { type, all } = candidates('timestamp');
  expect([type, all[0]!.stored]).toEqual(['timestamp', String(Date.UTC(2023, 11, 31) * 1000)]);
});

test('a pattern gives texts that match it', () =>
  expect(valuesOf('text', 'e_1%')).toEqual([
    ...series(20, (i) => `x ${i + 1}`),
    'e01',
    'E01',
    'e010',
    'e01.1',
    'e_1%',
  ]));

test('a hashed column has ten raw values for each group', () =>
  expect(candidates('{ hash: 3 }').all).toEqual(series(30, (i) => ({ value: null, stored: `dummy ${i}` }))));
