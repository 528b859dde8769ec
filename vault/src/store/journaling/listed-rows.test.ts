import { expect, test } from 'vitest';
import { rolledBackTables } from '../../testing/subject-tables.ts';
import { accountsListedIn, listedRows } from './listed-rows.ts';

const { sql } = await rolledBackTables();

test.each([0, 1, 1001, 100_001])('B8: each of %i uncommitted rows is listed once, in order', async (count) => {
  await sql.run(`CREATE TEMP TABLE changed AS SELECT range AS id, true AS cell FROM range(${count})`);
  const entries = await Array.fromAsync(listedRows(sql, 'changed', 'id, cell'));
  const ids = entries.flatMap(accountsListedIn);
  expect([entries.length, ids.length]).toEqual([Math.ceil(count / 1000), count]);
  expect(ids.every((id, i) => id === BigInt(i))).toBe(true);
});
