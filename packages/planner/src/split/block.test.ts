import { expect, test } from 'vitest';
import { expectRefusal, planned, postgres, refusal } from '../testing/few-rows.ts';
import { afterFindings, bins } from '../testing/findings.ts';

const CELLS = [
  { key0: 'tea', grouped0: 0, grouped1: 1, value0: 1, shown0: 30 },
  { key0: 'ice', grouped0: 1, grouped1: 0, value0: 2, shown0: 20 },
  { key0: 'milk', grouped0: 1, grouped1: 1, value0: 2, shown0: 10 },
];

// A simulation changes the values, while the shown numbers go on to choose and order the rows.
test.each([
  ['upper(kind), count(*) + 1 FROM sale GROUP BY kind HAVING count(*) > 10 ORDER BY 2', 'ICE,3 TEA,2'],
  ['kind FROM sale GROUP BY 1 ORDER BY count(*) LIMIT 1', 'milk'],
  ["'tea' FROM sale GROUP BY ROLLUP (1) ORDER BY 1", 'ice milk tea'],
  ['DISTINCT count(*) FROM sale GROUP BY kind ORDER BY count(*)', '1 2'],
  ['grouping(kind, size) FROM sale GROUP BY CUBE (kind, size)', '1 2 3'],
  ['sum(count(*)) OVER w FROM sale GROUP BY kind WINDOW w AS (ORDER BY kind)', '2 4 5'],
  ['c, 4 / (count(*) - 1) FROM sale, (SELECT 7 c) s GROUP BY kind', '7, 7,4 7,4'],
  ['avg(at - day) FROM sale GROUP BY kind LIMIT 1', '1 day,1'],
])('SELECT %s shows %s', (text, rows) =>
  expect(postgres.query(planned(`SELECT ${text}`).postProcessing.sql, [JSON.stringify(CELLS)]).rows.join(' ')).toBe(
    rows,
  ),
);

test('a person is in each cell at most once', () =>
  expect(planned('SELECT count(*) FROM sale GROUP BY size').aggregates).toMatchObject([
    { dimensions: [{ cells: ['1', '2', '3', null] }], sums: [{ maxNorm: 2 }, { maxNorm: Infinity }] },
  ]));

test.each([
  ['count(*) DESC LIMIT 3', true],
  ['count(DISTINCT subject) DESC LIMIT 3', true],
  ['count(*) LIMIT 3', undefined],
  ['count(*) DESC', undefined],
  ['count(n) DESC LIMIT 3', undefined],
  ['count(*) FILTER (WHERE paid) DESC LIMIT 3', undefined],
  ['sum(n) DESC LIMIT 3', undefined],
])('free text in the order of %s is a top list: %s', (order, is) => {
  const { searched, isTopList } = planned(`SELECT code FROM sale GROUP BY 1 ORDER BY ${order}`).aggregates[0]!;
  expect([searched, isTopList]).toEqual([[0], is]);
});

test.each([
  ['SqlCellsUnknown', '1 FROM sale GROUP BY at'],
  ['SqlUnsupported', '1 FROM sale GROUP BY at - day'],
  ['SqlInvalid', '1 FROM sale WHERE i > 8 GROUP BY i'],
  ['SqlInvalid', 'grouping(size) FROM sale GROUP BY kind'],
  ['SqlInvalid', 'size FROM sale GROUP BY kind'],
  ['SqlNamesPerson', 'bill FROM sale GROUP BY kind'],
  ['SqlTooManyCells', '1 FROM sale GROUP BY i, size, kind, grade, paid, n > 0, x > 0'],
])('%s: %s', (code, text) => expect(() => planned(`SELECT ${text}`)).toThrow(refusal(code)));

// A join across Vaults searches no values, so each key needs its limits.
test.each([
  [
    'GROUP BY ^x',
    'SqlCellsUnknown',
    'has fractions. Make it whole and bound it, as in CASE WHEN x IS NOT NULL THEN least(greatest(floor(x), LOW), HIGH) END.',
  ],
  ['WHERE x BETWEEN 0 AND 1 GROUP BY ^x', 'SqlCellsUnknown', 'has fractions'],
  ['WHERE n BETWEEN 1 AND 99999 GROUP BY ^n', 'SqlTooManyCells', 'possible values'],
  ['GROUP BY ^vault', 'SqlCellsUnknown', 'FROM sale(vaults'],
  ['GROUP BY ^at', 'SqlCellsUnknown', 'Timestamps are too many'],
  ['WHERE n BETWEEN 1 AND 257 GROUP BY ^n, i, size', 'SqlTooManyCells', '257 x 8 x 4 = 8224 cells'],
])('a join with %s gives %s', (rest, code, reason) =>
  expectRefusal(`SELECT count(DISTINCT email) FROM sale ${rest}`, code, reason),
);

test.each(['WHERE n > 0 GROUP BY n', 'WHERE n < 0 GROUP BY n', 'GROUP BY n'])(
  'a join with %s finds its cells first',
  (rest) => expect(planned(`SELECT count(DISTINCT email) FROM sale ${rest}`).preliminary).toHaveLength(2),
);

// A Task has 8192 numbers, and a cell takes two. Each other key counts with a cell for NULL.
test.each([
  ['n', 2000],
  ['n, i', 453],
  ['n, code', 339],
  ['ROLLUP (n, i)', 370],
  ['n, day', 62],
])('GROUP BY %s has room for %i found values', (keys, room) =>
  expect(() => afterFindings(`SELECT count(*) FROM sale GROUP BY ${keys}`, bins([30]))).toThrow(`the ${room} values`),
);
