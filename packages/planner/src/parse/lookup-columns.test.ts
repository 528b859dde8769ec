import { expect, test } from 'vitest';
import { as } from '../postgres/syntax-tree.ts';
import { lines, postgres, refusal } from '../testing/few-rows.ts';
import { columnsToSign } from './lookup-columns.ts';

const columns = ['a', 'b', 'c'].map((name) => ({ name, type: 'text' as const }));
/** The lookup k has the columns a, b and c. The table s.t has a. */
const signed = (text: string) =>
  columnsToSign(
    'k',
    { columns, rows: [] },
    as('SelectStmt', postgres.parse(text)[0]!.stmt)!,
    (table) => (table === 's.t' ? ['a'] : []),
    {},
  )
    .map((i) => columns[i]!.name)
    .join('');

test.each([
  ['SELECT t.a, x.b, c FROM s.t, k x', 'bc'],
  ['SELECT a FROM s.k', ''],
  ['SELECT (SELECT a || b FROM s.t) FROM k', 'b'],
  ["SELECT (SELECT a FROM s.t(vaults => 'x')), (SELECT b FROM f() b), (SELECT c FROM f() x(c)) FROM k", ''],
  ['SELECT (SELECT b FROM (SELECT 1 AS b) x) FROM k', ''],
  ['SELECT FROM k, LATERAL (SELECT b) x, (SELECT c) y', 'b'],
  ['SELECT FROM k JOIN LATERAL (SELECT b) x ON true', 'b'],
  ['SELECT FROM s.t NATURAL JOIN k', 'a'],
  ['SELECT j.c FROM (u JOIN k USING (b)) j, u JOIN v USING (a)', 'bc'],
  ['WITH w AS (SELECT k.* FROM u, k) SELECT w.b FROM w', 'b'],
  ['SELECT t.* FROM k, s.t WHERE EXISTS (SELECT * FROM k)', ''],
  ['SELECT a FROM k UNION SELECT b FROM k', 'ab'],
  ['SELECT FROM (SELECT DISTINCT ON (a) * FROM k) x', 'a'],
  ['SELECT *, a, b, c FROM k', 'abc'],
])('%s discloses %j', (text, names) => expect(signed(text)).toBe(names));

test.each(
  lines(`
  SELECT * FROM k
  SELECT FROM k x(y)
  WITH w(y) AS (TABLE k) SELECT
  SELECT FROM k NATURAL JOIN k x
  SELECT 1 IN (TABLE k)
  SELECT FROM (SELECT DISTINCT * FROM k) x
  SELECT FROM (SELECT * FROM k ORDER BY 2) x
  SELECT FROM (TABLE u UNION TABLE k) x
`),
)('%s would disclose columns that it does not name', (text) =>
  expect(() => signed(text)).toThrow(refusal('SqlUnsupported')),
);
