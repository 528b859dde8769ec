import { DuckDBInstance } from '@duckdb/node-api';
import { afterAll, expect, test } from 'vitest';
import { sqlOn } from './sql.ts';

const instance = await DuckDBInstance.create(':memory:');
const sql = sqlOn(await instance.connect(), 'memory');
afterAll(() => instance.closeSync());

// DuckDB hands out rows in chunks of 2,048.
test.each([0, 1, 2048, 2049, 5000])('all of %i rows are read, with and without parameters', async (count) => {
  const expected = Array.from({ length: count }, (_, i) => ({ n: BigInt(i) }));
  expect(await sql.rows(`FROM range(${count}) t(n)`)).toEqual(expected);
  expect(await sql.rows('FROM range($count::BIGINT) t(n)', { count })).toEqual(expected);
});
