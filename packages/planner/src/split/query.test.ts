import { expect, test } from 'vitest';
import { expectMeaning, lines, lowered, planned, refusal } from '../testing/few-rows.ts';

test.each(
  lines(`
  subject FROM sale UNION SELECT subject FROM person
  subject FROM sale INTERSECT SELECT subject FROM person
  subject FROM sale EXCEPT SELECT subject FROM person
  DISTINCT subject, kind FROM sale
  subject, size / 2 AS size, kind AS k FROM sale GROUP BY subject, size, k
  count(*) FROM sale GROUP BY subject HAVING sum(n) > 2
  i FROM (SELECT i, md5(code) FROM sale) s
`),
)('as in PostgreSQL: %s', (text) => expectMeaning(`SELECT ${text}`));

test("a table's key decides its other columns", () =>
  expectMeaning('SELECT total FROM invoice GROUP BY bill', 'SELECT total FROM invoice'));

test.each([
  ['kind, kind, size', [[0, 1]]],
  ['ROLLUP (kind, size)', [[0, 1], [0], []]],
  ['CUBE (kind, size)', [[0, 1], [0], [1], []]],
  ['paid, ROLLUP ((kind, size))', [[0, 1, 2], [0]]],
  ['DISTINCT ROLLUP (kind), ROLLUP (kind)', [[0], []]],
  ['GROUPING SETS (kind, (size, paid), ())', [[0], [1, 2], []]],
])('GROUP BY %s has the sets %j', (text, sets) =>
  expect(planned(`SELECT count(*) FROM sale GROUP BY ${text}`).aggregates.map(({ keys }) => keys)).toEqual(sets),
);

test.each([
  ['SqlUnsupported', 'subject FROM sale UNION ALL SELECT subject FROM person'],
  ['SqlUnsupported', 'subject FROM sale UNION SELECT age FROM person'],
  ['SqlUnsupported', '* FROM person UNION TABLE person'],
  ['SqlUnsupported', 'DISTINCT count(*) FROM sale GROUP BY subject'],
  ['SqlUnsupported', 'grouping(kind) FROM sale GROUP BY subject, kind'],
  ['SqlMixesPeople', 'i FROM sale OFFSET 1'],
  ['SqlUnknownName', 'i FROM (SELECT i, absent FROM sale) s'],
  ['SqlInvalid', 'i FROM (SELECT i, NOT n FROM sale) s'],
  ['SqlTooManyCells', '1 FROM sale GROUP BY CUBE (i, n, x, size), CUBE (kind, paid, grade)'],
  ['SqlUnsupported', '1 FROM (SELECT kind a, kind b FROM sale) s GROUP BY GROUPING SETS (a, b)'],
  ['SqlUnsupported', '1 FROM sale WHERE n IN (23851234567890123) GROUP BY n'],
  [
    'SqlMixesPeople',
    'max(c) FROM (SELECT size, count(*) OVER (ORDER BY size ROWS UNBOUNDED PRECEDING EXCLUDE CURRENT ROW) c FROM sale) s GROUP BY size',
  ],
])('%s: %s', (code, text) => expect(() => lowered(`SELECT ${text}`)).toThrow(refusal(code)));
