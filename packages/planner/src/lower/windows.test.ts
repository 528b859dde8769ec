import { expect, test } from 'vitest';
import { expectMeaning, lines, lowered, refusal } from '../testing/few-rows.ts';

test.each(
  lines(`
  row_number() OVER w, rank() OVER (p ORDER BY n), dense_rank() OVER (p ORDER BY n), rank() OVER (p ORDER BY n DESC)
  rank() OVER (p ORDER BY n NULLS FIRST), rank() OVER (PARTITION BY subject, kind, 1 ORDER BY subject, kind, i)
  lag(n) OVER w, lead(kind) OVER w, lag(n, 2) OVER w, lead(n, 1, 0.5) OVER w, lag(n, -1) OVER w, lag(n, 0) OVER w
  first_value(x) OVER w, last_value(x) OVER w, last_value(n) OVER (p ORDER BY n), first_value(x) OVER (w ROWS 1 PRECEDING)
  first_value(x) OVER (w RANGE BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING)
  last_value(x) OVER (w RANGE BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING)
  sum(x) OVER (p ORDER BY n), avg(n) OVER w, count(*) FILTER (WHERE paid) OVER w, bool_and(paid) OVER w
  sum(i) OVER (w ROWS BETWEEN 2 PRECEDING AND 1 PRECEDING), sum(i) OVER (w ROWS BETWEEN 1 FOLLOWING AND 2 FOLLOWING)
  max(n) OVER p, count(n) OVER (PARTITION BY subject), sum(i) OVER (PARTITION BY subject, kind), count(*) OVER (p ROWS CURRENT ROW)
  lag(i * interval '1 day', 1, interval '1 hour') OVER w, lead(day, 1, at) OVER w
`),
)('as in PostgreSQL: %s', (text) =>
  expectMeaning(`SELECT i, ${text} FROM sale WINDOW p AS (PARTITION BY subject), w AS (p ORDER BY i)`),
);

test.each(
  lines(`
  ON (subject) subject, i FROM sale ORDER BY subject, x DESC NULLS LAST
  ON (1, k) subject, kind AS k, i FROM sale ORDER BY 1, k, 3 DESC
  subject, rank() OVER (PARTITION BY subject ORDER BY n) FROM sale
`),
)('SELECT DISTINCT %s', (text) => expectMeaning(`SELECT DISTINCT ${text}`));

test.each([
  ['SqlMixesPeople', 'sum(n) OVER (PARTITION BY kind)'],
  ['SqlMixesPeople', 'DISTINCT ON (kind) i'],
  ['SqlUnsupported', 'lag(n, i) OVER w'],
  ['SqlUnsupported', 'lag(n, 1000001) OVER w'],
  ['SqlUnsupported', 'sum(n) OVER (w RANGE 1 PRECEDING)'],
  ['SqlUnsupported', 'sum(n) OVER (w ROWS 1 PRECEDING EXCLUDE TIES)'],
  ['SqlUnsupported', 'rank() OVER (PARTITION BY subject ORDER BY i USING <)'],
  ['SqlUnsupported', 'ntile(2) OVER w'],
  ['SqlUnsupported', 'count(DISTINCT n) OVER w'],
  ['SqlInvalid', 'rank(n) OVER w'],
  ['SqlInvalid', 'lag() OVER w'],
  ['SqlInvalid', 'lag(n) FILTER (WHERE paid) OVER w'],
  ['SqlNamesPerson', 'lag(bill) OVER w'],
  ['SqlUnknownName', 'rank() OVER v'],
])('%s: %s', (code, text) =>
  expect(() => lowered(`SELECT ${text} FROM sale WINDOW w AS (PARTITION BY subject ORDER BY i)`)).toThrow(
    refusal(code),
  ),
);
