import { expect, test } from 'vitest';
import { planned, postgres } from '../testing/few-rows.ts';

const over = (text: string) => planned(`WITH g AS (SELECT kind, sum(n) s, count(*) c FROM sale GROUP BY 1) ${text}`);

// Each column is written as its unit, its number of noised measures, and `direct` or `key`.
test.each([
  ['SELECT g.* FROM g, (SELECT 1) o', '0 direct key; cents 1 direct; rows 1 direct'],
  ['SELECT upper(kind), kind || kind, kind || c, 1 FROM g', '0 key; 0; 1; 0'],
  ['SELECT s::int, coalesce(s, 0), round(s), s - s, s + s FROM g', 'cents 1; cents 1; cents 1; cents 1; cents 1'],
  ['SELECT sqrt(s), s * s, s + c, g::text FROM g', '1; 1; 2; 2'],
  ['SELECT o.s FROM g, (SELECT 1 s) o', '0'],
  ['SELECT (SELECT s FROM g LIMIT 1), 1 IN (SELECT s FROM g)', 'cents 1 direct; 1'],
  ['SELECT rank() OVER w, abs(1) FROM g WHERE c > 1 WINDOW w AS (ORDER BY s)', '2; 0'],
  ['SELECT count(*) FROM g JOIN (SELECT 1) o ON c > 1', '1'],
  ['SELECT count(*) FROM (SELECT kind FROM g ORDER BY s LIMIT 1) top', '1'],
  ['SELECT count(*) FROM (SELECT kind FROM g ORDER BY s) every', '0'],
  ['SELECT s, s, s FROM g UNION SELECT s, c, 1 FROM g', 'cents 1 direct; 2 direct; cents 1'],
  ['VALUES (1), ((SELECT max(s) FROM g))', 'cents 1'],
  ['SELECT u, w FROM g, abs(s) u, abs(c) v(w)', '1; 1'],
])('%s has the columns %s', (text, columns) => {
  const texts = over(text).columns.map(({ unit, measures, direct, key }) =>
    [unit, String(measures.length), direct && 'direct', key && 'key'].filter(Boolean).join(' '),
  );
  expect(texts.join('; ')).toBe(columns);
});

test('the sums of a ratio are scaled alike, and its divisor can be kept positive', () => {
  const { blocks, postProcessing } = over('SELECT (s / c)::int FROM g');
  const cells = JSON.stringify([2, 0, -2].map((value1) => ({ value0: 6, value1 })));
  expect(blocks[0]!.related).toContainEqual([1, 2]);
  expect(postgres.query(postProcessing.sql, [cells]).rows.flat()).toEqual(['3', null, '-3']);
  expect(postgres.query(postProcessing.positiveSql!, [cells]).rows.flat()).toEqual(['3', null, null]);
  expect(over('SELECT s / 2, s * c FROM g').postProcessing.positiveSql).toBeUndefined();
});
