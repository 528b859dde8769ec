import { expect, test } from 'vitest';
import type { Contribution } from '@scs/protocol/sql';
import { column } from '../../algebra/value.ts';
import { expressionSql, functionSql, relationSql, typesOf } from '../../testing/as-sql.ts';
import { lines, planned, postgres, refusal, ROWS, stored } from '../../testing/few-rows.ts';

const sortedRows = (sql: string, divisors: readonly number[] = []): string[] =>
  postgres
    .query(`${ROWS} ${sql}`)
    .rows.map((row) => row.map((cell, i) => Number(cell) / (divisors[i] ?? 1)).join())
    .toSorted();
const acrossPeople = (of: Contribution) => {
  if (of.fn === 'people') return { ...of, fn: 'countDistinct', value: column('subject') } as const;
  return of.fn === 'sum' ? of : expect.unreachable();
};

// Each statement selects different counts and sums, and then its numeric keys. NULL counts as zero.
test.each(
  lines(`
  count(*), count(DISTINCT email), sum(n), sum(cost), count(cost), sum(x), sum(2) FROM contact JOIN sale USING (email)
  count(*), count(n), sum(cost), sum(coalesce(n, 9)), count(coalesce(n, 1)) FILTER (WHERE wave > 1) FROM contact LEFT JOIN sale USING (email)
  sum(n), count(DISTINCT email) FILTER (WHERE paid), wave, size FROM contact JOIN sale USING (email) WHERE cost > 5 AND i < 4 GROUP BY wave, size
  count(*), sum(n), sum(wave * size) FROM contact c LEFT JOIN sale s ON c.email = s.email AND wave < size AND paid
  sum(cost) FROM contact LEFT JOIN sale USING (email) WHERE size IS NULL
  count(DISTINCT bill) FROM contact JOIN sale USING (email)
  sum(CASE WHEN wave = size THEN n ELSE cost END), sum(n) FILTER (WHERE paid AND wave = 1) FROM contact JOIN sale USING (email)
  sum(n), count(DISTINCT bill), size FROM sale WHERE email IN (SELECT email FROM contact WHERE wave = 1) GROUP BY size
  sum(i) FROM sale s WHERE NOT EXISTS (SELECT FROM contact WHERE email = s.email AND wave = size)
  sum(i) FROM sale s WHERE EXISTS (SELECT FROM contact WHERE email = s.email AND wave + size = 4)
  sum(i), wave FROM sale s LEFT JOIN LATERAL (SELECT wave FROM contact WHERE email = s.email AND wave <= size ORDER BY 1 DESC LIMIT 1) c ON true GROUP BY wave
  sum(i), sum(w) FROM sale s, LATERAL (SELECT wave + 1 FROM contact WHERE email = s.email AND cost < 6 ORDER BY wave LIMIT 1) c(w)
  sum(i) FROM sale s WHERE (SELECT wave FROM contact WHERE email = s.email ORDER BY wave LIMIT 1) > 1
  sum(a), sum(b), sum(c) FROM (SELECT min(n) a, max(cost) b, count(DISTINCT size) FILTER (WHERE i > 1) c FROM contact JOIN sale USING (email) GROUP BY email) p
  sum(s), wave FROM (SELECT wave, sum(i) s FROM contact JOIN sale USING (email) GROUP BY email, wave HAVING count(*) > 2) p WHERE wave > 1 GROUP BY wave
  count(*), sum(a), sum(b) FROM (SELECT email, count(*) a FROM contact GROUP BY 1) c FULL JOIN (SELECT email, sum(i) b FROM sale GROUP BY 1) s USING (email)
  sum(t * 0.5), sum(round(-t)), sum(t + wave), count(*) FILTER (WHERE t > 0.3) FROM contact JOIN (SELECT email, sum(x) t FROM sale GROUP BY 1) s USING (email)
  sum(CASE WHEN t >= 3.5 THEN 1 ELSE t END), sum(round(t)), sum(t * 10) FROM contact JOIN (SELECT email, max(x) t FROM sale GROUP BY 1) s USING (email)
  sum(t) FROM contact JOIN (SELECT email, max(n) t FROM sale GROUP BY email, bill) s USING (email)
  count(*) FILTER (WHERE t = 3.5), count(*) FILTER (WHERE t <> 3.5), count(*) FILTER (WHERE t < wave), count(*) FILTER (WHERE t <= 0.25), count(t) FROM contact JOIN (SELECT email, max(x) t, count(x) k FROM sale GROUP BY 1) s USING (email)
  sum(t * 100), sum(t * 1000), sum(t * 105), sum(t * 210), sum(t * t), sum(round(t * 100)), sum(k) FROM contact JOIN (SELECT email, max(x) t, count(x) k FROM sale GROUP BY 1) s USING (email) WHERE t + 0.125 > wave
  sum(CASE WHEN wave = 1 THEN t WHEN wave = 2 THEN 0.5 ELSE 7 END), sum(t * 0.0001) FROM contact JOIN (SELECT email, max(x) t, count(x) k FROM sale GROUP BY 1) s USING (email)
  count(*) FROM contact c LEFT JOIN (SELECT email, size, sum(x) t FROM sale GROUP BY 1, 2) s ON c.email = s.email AND t > wave
  sum(m), sum(k) FROM (SELECT min(x) m, count(x) k FROM contact JOIN sale USING (email) GROUP BY email) p WHERE m < 0.5
  count(DISTINCT bill), sum(i) FROM (SELECT DISTINCT email FROM contact) c LEFT JOIN sale USING (email)
  sum(CASE WHEN wave = size THEN 1 WHEN wave < size THEN 10 ELSE 100 END), count(nullif(wave, size)) FROM contact LEFT JOIN sale USING (email)
  sum(i) FROM sale s, LATERAL (SELECT wave FROM contact WHERE email = s.email ORDER BY wave LIMIT 1) c WHERE wave > 1
  sum(i), count(one) FROM sale s LEFT JOIN LATERAL (SELECT 1 one FROM contact WHERE email = s.email AND wave = size LIMIT 1) c ON true
  count(*) FROM contact JOIN sale USING (email) WHERE extract(month FROM day) = wave
  count(*) FROM contact JOIN sale USING (email) WHERE day + wave::int > date_trunc('month', day)::date + 30
  count(DISTINCT bill), count(*), sum(cost), wave FROM contact JOIN sale USING (email) GROUP BY wave
  count(DISTINCT bill) FILTER (WHERE wave = 1), count(DISTINCT bill), sum(i), size FROM sale LEFT JOIN contact USING (email) GROUP BY size
  sum(k) FROM (SELECT count(DISTINCT bill) k, count(*) r FROM contact JOIN sale USING (email) GROUP BY email) p WHERE r > 1
  sum(i), count(*), wave FROM (SELECT i, wave, row_number() OVER (PARTITION BY email, i ORDER BY wave DESC) r FROM contact JOIN sale USING (email) WHERE wave <= size) p WHERE r = 1 GROUP BY wave
  sum(x), sum(wave) FROM (SELECT DISTINCT ON (email, size) x, wave FROM sale LEFT JOIN contact USING (email) ORDER BY email, size, wave, i) p
  sum(i), sum(wave) FROM (SELECT i, wave, row_number() OVER (PARTITION BY email ORDER BY wave + size DESC NULLS LAST, i) r FROM contact JOIN sale USING (email)) p WHERE r < 2
  sum(i * cost) FROM contact JOIN (SELECT DISTINCT ON (email) email, i FROM sale ORDER BY email, day) s USING (email)
  sum(t / wave), count(*) FILTER (WHERE t / 200 > 0.01) FROM (SELECT email, max(wave) wave FROM contact WHERE wave < 3 GROUP BY 1) c JOIN (SELECT email, sum(x) t FROM sale GROUP BY 1) s USING (email)
  count(*), sum(cost), sum(i), count(DISTINCT email) FROM contact FULL JOIN sale USING (email)
  count(*), count(c.email), count(s.email), sum(x) FROM contact c FULL JOIN sale s ON c.email = s.email AND wave = size
  count(*), sum(v), k FROM (SELECT email, x v, size k FROM sale UNION ALL SELECT email, cost, wave + 1 FROM contact) u GROUP BY k
  count(*) FROM (SELECT email, size FROM sale UNION SELECT email, wave FROM contact) u
  count(*), sum(cost), sum(i) FROM (SELECT cost, i, rank() OVER (PARTITION BY email, size ORDER BY wave) r FROM contact JOIN sale USING (email)) p WHERE r = 1
  sum(k), sum(m) FROM (SELECT count(*) OVER w k, max(cost) OVER w m FROM sale LEFT JOIN contact USING (email) WINDOW w AS (PARTITION BY email, size)) p
  sum(r) FROM contact JOIN (SELECT a.email, count(*) r FROM sale a JOIN sale b USING (bill) GROUP BY 1) s USING (email)
`),
)('slices and joiner together answer as PostgreSQL: %s', (text) => {
  const {
    relation,
    sums,
    dimensions,
    block: { measures },
  } = planned(`SELECT ${text}`).aggregates[0]!;
  const types = typesOf(relation);
  const keys = dimensions.map(({ value }) => expressionSql(value, types));
  const totals = measures.map((measure) =>
    functionSql({ ...acrossPeople(sums[measure.sums[0]!]!.of), name: 'total' }, types),
  );
  const split = `SELECT ${[...totals, ...keys].join()} FROM (${relationSql(relation, stored)}) GROUP BY (${keys.join()})`;
  expect(
    sortedRows(
      split,
      measures.map(({ divisor = 1 }) => divisor),
    ),
  ).toEqual(sortedRows(`SELECT ${text.replaceAll('email', 'subject')}`));
});

test.each([
  ['sale', 'size > wave', undefined],
  ['sale(events => 2)', 'size > wave', 2],
  ['sale(events => 4)', 'size > wave', undefined],
  ['sale', 'n > wave AND n BETWEEN 1 AND 64', undefined],
  ['sale', 'n > wave AND n BETWEEN 1 AND 65', 16],
])('%s under %s is cut to %s groups', (table, where, limit) =>
  expect(
    planned(`SELECT count(*) FROM contact JOIN ${table} USING (email) WHERE ${where}`).aggregates[0]!.clipped
      ?.partials[0]?.limit,
  ).toBe(limit),
);

test.each(
  lines(`
  count(DISTINCT bill) FROM contact JOIN sale USING (email) WHERE wave < size
  count(*) FROM contact JOIN sale USING (email) WHERE length(code) > wave
  percentile_cont(0.5) WITHIN GROUP (ORDER BY size) FROM contact JOIN sale USING (email)
  count(*) FROM sale s, LATERAL (SELECT FROM contact WHERE email = s.email LIMIT 2) c
  count(*) FROM sale s, LATERAL (SELECT FROM contact WHERE email = s.email ORDER BY size LIMIT 1) c
  count(*) FROM sale s JOIN LATERAL (SELECT FROM contact WHERE email = s.email LIMIT 1) c ON paid
`),
)('no joiner answers %s', (text) => expect(() => planned(`SELECT ${text}`)).toThrow(refusal('SqlUnsupported')));
