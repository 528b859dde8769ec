import { afterAll, expect, test } from 'vitest';
import { loadPostgres } from '@scs/client/postgres';
import { Scratch } from '../files/scratch.ts';
import { inDuckDb, inPostgres } from './engines.ts';
import type { Pool } from './pool.ts';
import { plainStatement } from './statement.ts';

const postgres = await loadPostgres();
const scratch = await Scratch.open();
afterAll(() => scratch[Symbol.dispose]());

/** The table t has the rows 1 and 2, whatever number of `rows` the pool claims. */
const given = (text: string, rows = 2) => {
  const tables: Pool['tables'] = [
    { name: 't', select: 'FROM range(1, 3) r(x)', columns: [{ name: 'x', type: 'integer' }] },
  ];
  return [
    plainStatement(`SELECT ${text}`, [], postgres),
    { tables, rows, causes: () => Promise.resolve([]) },
    scratch.sql,
    postgres,
  ] as const;
};

test.each([
  ['x / 2 FROM t', [[0, 1]]],
  ['x FROM t ORDER BY 1 LIMIT 1', [[1], [1, 2]]],
  ['x FROM t ORDER BY 1 OFFSET 1', [[2], [1, 2]]],
  ['sum(x) / 2, sum(x::int) / 2, count(*) / 4, sum(count(*)) OVER () / 4 FROM t', [[1.5, 1, 0, 0.5]]],
  ['sum(x::int) OVER () / 2 FROM t', [[1, 1]]],
  ['sum(abs(x::int)) / 2, percentile_cont(0.25) WITHIN GROUP (ORDER BY x * 0.5) FROM t', [[1, 0.625]]],
  ['0.12345::numeric, 0.12345::numeric(3, 2), 7::int / 2, ~ 1', [[0.12345, 0.12, 3, -2]]],
  ["('abc' ~ 'b')::int, ('abc' = 'b')::int", [[1, 0]]],
  ["extract(day FROM date '2024-01-03') / 2, date_part('day', date '2024-01-03') / 2", [[1.5, 1.5]]],
  ...['year', 'month', 'day', 'hour', 'minute'].map((unit): [string, number[][]] => [
    `extract(${unit} FROM interval '3' ${unit})`,
    [[3]],
  ]),
  ['x FROM t a WHERE EXISTS (SELECT FROM t WHERE x > a.x AND NOT EXISTS (SELECT FROM t WHERE x / 2 > 1))', [[1]]],
  ['count(*) FROM (SELECT FROM t UNION ALL SELECT FROM t) s', [[4]]],
  ['count(*) FROM (SELECT FROM t) a, (SELECT FROM t) b', [[4]]],
  ["extract(day FROM interval '3 days')", [[3]]],
])('both engines answer %s with %j', async (text, results) => {
  for (const engine of [inPostgres, inDuckDb])
    expect((await engine(...given(text)))?.map((rows) => rows.flat().map(Number))).toEqual(results);
});

test.each([
  ['x FROM t', 100_000, true],
  ['x FROM t', 100_001, false],
  ['1 FROM t a, t b WHERE a.x < b.x AND a.x > ALL (SELECT generate_series(1, 900000000))', 2, false],
])('PostgreSQL takes %s on %i rows: %s', async (text, rows, takes) =>
  expect((await inPostgres(...given(text, rows))) !== undefined).toBe(takes),
);
