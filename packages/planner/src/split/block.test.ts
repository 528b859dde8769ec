import { expect, test } from 'vitest';
import { planned, postgres, refusal } from '../testing/few-rows.ts';

const CELLS = [
  { key0: 'tea', grouped0: 0, grouped1: 1, value0: 1, shown0: 30 },
  { key0: 'ice', grouped0: 1, grouped1: 0, value0: 2, shown0: 20 },
  { key0: 'milk', grouped0: 1, grouped1: 1, value0: 2, shown0: 10 },
];

// A simulation changes the values, while the shown numbers go on to choose and order the rows.
test.each([
  ['upper(kind), count(*) + 1 FROM sale GROUP BY kind HAVING count(*) > 10 ORDER BY 2', 'ICE,3 TEA,2'],
  ['kind FROM sale GROUP BY 1 ORDER BY count(*) LIMIT 1', 'milk'],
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
  ['SqlTooManyCells', '1 FROM sale GROUP BY i, size, kind, grade, paid'],
])('%s: %s', (code, text) => expect(() => planned(`SELECT ${text}`)).toThrow(refusal(code)));
