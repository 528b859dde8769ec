import { expect, test } from 'vitest';
import { parseStatements } from '../parse/parse.ts';
import { contextOf } from '../plan-statement.ts';
import { findAll } from '../postgres/syntax-tree.ts';
import { postgres } from '../testing/few-rows.ts';
import { unusedTargets } from './unused-columns.ts';

test.each([
  ['SELECT 1 FROM (SELECT #) s', 'ab'],
  ['SELECT 1 FROM (SELECT #) s WHERE s.b', 'a'],
  ['SELECT 1 FROM (SELECT # ORDER BY a) s', 'b'],
  ['SELECT 1 FROM (SELECT # GROUP BY 2) s', 'a'],
  ['SELECT 1 FROM (SELECT DISTINCT #) s', ''],
  ['SELECT 1 FROM (SELECT DISTINCT ON (b) #) s', 'a'],
  ['SELECT * FROM (SELECT #) s', ''],
  ['SELECT s FROM (SELECT #) s', ''],
  ['SELECT 1 FROM (SELECT #) s WHERE s.* IS NULL', ''],
  ['SELECT 1 FROM (SELECT #) s(x)', ''],
  ['SELECT a FROM (SELECT * FROM (SELECT #) s) o', 'b'],
  ['SELECT a FROM (SELECT * FROM (SELECT #) s ORDER BY 2) o', ''],
  ['SELECT a FROM (SELECT 1 a FROM (SELECT #) s) o', 'ab'],
  ['SELECT 1 FROM (SELECT #) s JOIN u USING (a) JOIN v ON true', 'b'],
  ['SELECT 1 FROM (SELECT #) s NATURAL JOIN u', ''],
  ['SELECT 1 FROM ((SELECT #) s CROSS JOIN u) j', ''],
  ['WITH o AS (SELECT b FROM u), s AS (SELECT #) SELECT a FROM s', 'b'],
  ['WITH s AS (SELECT #) SELECT s FROM s', ''],
  ['WITH s(x) AS (SELECT #) SELECT 1 FROM s', ''],
])('%s leaves %j unread', (text, names) => {
  const parsed = parseStatements(text.replace('#', 'abs(a) a, b + 1 b, c c, unnest(x) d FROM t'), postgres)[0]!;
  const select = findAll('SelectStmt', parsed.select).find(({ targetList }) => targetList?.length === 4)!;
  expect(
    unusedTargets(select, contextOf(parsed, { postgres, tables: [] }, {}))
      .map(({ name }) => name)
      .join(''),
  ).toBe(names);
});
