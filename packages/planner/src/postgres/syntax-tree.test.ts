import { expect, test } from 'vitest';
import { postgres } from '../testing/few-rows.ts';
import { as, outputName, targetsOf } from './syntax-tree.ts';

test.each([
  't.a, a AS b, abs(a), a::text, 1::text, 1, a + 1, nullif(a, 1), grouping(a)',
  'CASE WHEN true THEN a END, CASE WHEN true THEN 1 ELSE a END, (ARRAY[a])[1], coalesce(a), least(a), greatest(a)',
  'EXISTS (SELECT), (SELECT 1 AS b), 1 IN (SELECT a)',
])('%s are named as by PostgreSQL', (list) => {
  const text = `SELECT ${list} FROM (VALUES (1)) t(a) GROUP BY t.a`;
  expect(targetsOf(as('SelectStmt', postgres.parse(text)[0]!.stmt)!).map(outputName)).toEqual(
    postgres.query(text).fields.map(({ name }) => name),
  );
});
