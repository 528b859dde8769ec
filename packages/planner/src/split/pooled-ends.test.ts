import { expect, test } from 'vitest';
import { planned } from '../testing/few-rows.ts';
import { afterFindings, bins } from '../testing/findings.ts';

const totalOver = (window: string): string => `SELECT day, sum(count(*)) OVER (${window}) FROM sale GROUP BY 1`;
const DAYS = '(SELECT day, count(*) n FROM sale GROUP BY 1) d';

// The first search leaves the days from 1900-02-16 to 1900-08-15. The second numbers their weeks and days from 1.
test.each([
  ['ORDER BY day', bins([3, 4, 5], [17, 18]), '1900-03-04', '1900-03-25', { place: 0, beside: '1900-03-03' }],
  ['ORDER BY day DESC', bins([3, 4, 5], [33]), '1900-02-27', '1900-03-20', { place: 21, beside: '1900-03-21' }],
  ['ORDER BY day', bins([3, 4, 5], [25]), '1900-03-02', '1900-03-25', { place: 0, beside: '1900-03-01' }],
  ['ORDER BY day', bins([3, 4, 5], [9]), '1900-02-24', '1900-03-25', { place: 0, beside: '1900-02-23' }],
  ['ORDER BY day', bins([], []), '1900-02-16', '1900-08-16', { place: 0, beside: '1900-02-15' }],
])('a total with %s after %j has the cells %s to %s', (window, ends, first, last, shared) => {
  const { preliminary, aggregates } = afterFindings(totalOver(window), bins([2]), ends);
  const { dimensions, pooled } = aggregates[0]!;
  expect(preliminary).toEqual([]);
  expect([0, -2, -1].map((i) => dimensions[0]!.cells.at(i))).toEqual([first, last, null]);
  expect(pooled).toHaveLength(2);
  expect(pooled).toContainEqual({ dimension: 0, ...shared });
});

test.each([
  [totalOver('ORDER BY day'), true],
  [
    'SELECT at::date, kind, sum(sum(n)) OVER w FROM sale GROUP BY 1, 2 WINDOW w AS (PARTITION BY kind ORDER BY at::date)',
    true,
  ],
  ['WITH d AS (SELECT day, count(*) n FROM sale GROUP BY 1) SELECT sum(n) OVER (ORDER BY day) FROM d', true],
  ['SELECT DISTINCT d, count(*) OVER (ORDER BY d) FROM (SELECT min(day) d FROM sale GROUP BY subject) f', true],
  [
    'WITH f AS (SELECT min(day) AS day FROM sale WHERE n > 1 GROUP BY subject) SELECT DISTINCT day, count(*) OVER (ORDER BY day), count(*) OVER () FROM f',
    true,
  ],
  [`SELECT day, sum(n) OVER (ORDER BY day) / sum(n) OVER () FROM ${DAYS}`, true],
  [
    'WITH d AS (SELECT day, count(*) n FROM sale WHERE n > 1 GROUP BY 1) SELECT sum(n) OVER (ORDER BY day) FROM d',
    true,
  ],
  [totalOver("PARTITION BY date_trunc('month', day) ORDER BY day"), false],
  [`SELECT sum(n) OVER (PARTITION BY m ORDER BY day) FROM (SELECT *, extract(month FROM day) m FROM ${DAYS}) e`, false],
  [`SELECT sum(n) OVER (ORDER BY day) FROM ${DAYS} WHERE day >= '2026-03-01'`, false],
  [`SELECT sum(n) FILTER (WHERE day >= '2026-03-01') OVER (ORDER BY day) FROM ${DAYS}`, false],
  [`SELECT sum(n) OVER (ORDER BY day), sum(n) OVER (ORDER BY day ROWS 6 PRECEDING) FROM ${DAYS}`, false],
  [`${totalOver('ORDER BY day')} HAVING count(*) > 100`, false],
  ['SELECT day, sum(avg(n)) OVER (ORDER BY day) FROM sale GROUP BY 1', false],
  [totalOver(''), false],
  [totalOver('ORDER BY count(*)'), false],
  [totalOver('ORDER BY day ROWS 6 PRECEDING'), false],
  ['SELECT day, sum(count(DISTINCT subject)) OVER (ORDER BY day) FROM sale GROUP BY 1', false],
  [
    'SELECT day, avg(s) FROM (SELECT day, sum(n) OVER (PARTITION BY bill ORDER BY day) s FROM sale) t GROUP BY 1',
    false,
  ],
])('%s pools days: %s', (text, pools) =>
  expect(planned(text).preliminary!.map(({ share }) => share)).toEqual(pools ? [0.1, 0.2] : [0.2]),
);

test('a total from the greatest frequency down has one cell for the tail', () => {
  const text =
    'SELECT f, sum(count(*)) OVER (ORDER BY f DESC) FROM (SELECT count(*) f FROM sale GROUP BY subject) p GROUP BY 1';
  expect(afterFindings(text, bins([0]), bins([1, 2, 3])).aggregates).toMatchObject([
    { dimensions: [{ cells: ['1', '2', '3', '4'] }], pooled: [{ place: 3, beside: '5' }] },
  ]);
});
