import { expect, test } from 'vitest';
import { loadPostgres } from '@scs/client/postgres';
import { aTable } from '../testing/tables.ts';
import { wishesFor, type Condition } from './conditions.ts';

const postgres = await loadPostgres();
const table = aTable(
  'n: [1, 2, 3], k: [a, b], code: text, day: date, at: timestamp, big: integer, price: { type: decimal, places: 2 }',
);
const wishes = (text: string) => wishesFor(table, `SELECT ${text}`, '2024-01-01', postgres);
const textOf = (condition: Condition): string =>
  condition.kind === 'among'
    ? `${condition.column.name}:${condition.fitting.map(({ value }) => String(value)).join()}`
    : `${condition.kind}(${condition.parts.map(textOf).join(' ')})`;

test.each([
  ['count(*) FROM t CROSS JOIN u', []],
  ['FROM t WHERE t.n > 1', ['n:2,3']],
  ['FROM t WHERE NOT n > 1', ['n:1']],
  ['FROM t WHERE n IS NULL', ['n:null']],
  ["FROM t WHERE n = 1 AND k = 'a'", ['all(n:1 k:a)']],
  ["FROM t WHERE n = 1 OR k = 'a'", ['any(n:1 k:a)']],
  ["FROM t WHERE NOT (n = 1 AND k = 'a')", ['any(n:2,3 k:b)']],
  ['count(*) FILTER (WHERE n = 2), CASE WHEN n = 3 THEN 1 END FROM t JOIN u ON n = 1', ['n:1', 'n:2', 'n:3']],
  ["FROM t WHERE code = 'E11' AND big = 777 AND price = 1.23", ['all(code:E11 big:777 price:1.23)']],
  ['FROM t WHERE n = big OR n = 9 OR other = 1 OR unknown(n)', []],
])('SELECT %s asks for %j', (text, conditions) => expect(wishes(text).conditions.map(textOf)).toEqual(conditions));

test('a day counts for each column of time, and another constant only for its own column', () => {
  const { candidates } = wishes("FROM t WHERE renamed = '1990-05-05' AND big = 7777 AND code = 'x'");
  const having = (start: string) =>
    [...candidates]
      .filter(([, { all }]) => all.some(({ value }) => value?.startsWith(start)))
      .map(([{ name }]) => name);
  expect(having('1990-05-05').toSorted()).toEqual(['at', 'day']);
  expect(having('7777')).toEqual(['big']);
});
