import { expect, test } from 'vitest';
import { expectMeaning, lines, lowered, refusal } from '../testing/few-rows.ts';

test.each(
  lines(`
  date_trunc('week', day), date_trunc('MONTHS', at), date_trunc('day', at), date_trunc('day', day), date(at)
  date_trunc('quarter', at::timestamptz), extract(year FROM at), date_part('dow', day)
  extract(day FROM day - timestamp '2024-01-01'), extract(day FROM day)
  round(x), round(x::float), round(n), round(x, 1), round(n, -1), round(x, 0), round(x, 9), round(size / 2::float)
  trunc(x), trunc(x, 1), floor(x), ceil(x), ceiling(n), abs(x), mod(n, 4), sign(x), sign(n)
  width_bucket(n, 2, 12, 2), width_bucket(x, -1, 3, 4), width_bucket(size, 3, 1, 2)
  width_bucket(x, NULL::int, 10, 5), width_bucket(n, -1, NULL::int, 5)
  power(n, 2), pow(x, 2), power(x, 3), pow(n, '3'), sqrt(abs(n)), exp(x), ln(x + 3)
  log(n + 8), log(x + 3), log10(n + 8), log(2, n + 8), sqrt(size)
  extract(year FROM age(day, '2000-02-01')), date_part('month', age(day, '2000-02-01'))
  extract(year FROM age(day, at)), extract(month FROM age(day, at)), extract(month FROM age(at, day))
  x::int, x::float::bigint, n::smallint + 0, n::numeric, x::numeric(5, 1), x::numeric(5), x::numeric(20, 10)
  at::date, at::timestamp, at::timestamptz, at::timestamp(0), at::timestamp(1), day::timestamp, day::timestamptz
  code::varchar::text, code::varchar(2)::text, code::text, size::text, paid::int, paid::bool, grade::int
`),
)('as in PostgreSQL: %s', (text) => expectMeaning(`SELECT i, ${text} FROM sale`));

test.each([
  ['SqlUnsupported', 'age(day, at)'],
  ['SqlUnsupported', 'extract(day FROM age(day, at))'],
  ['SqlUnsupported', 'extract(year FROM age(n, n))'],
  ['SqlUnsupported', 'extract(year FROM age(day, day, day))'],
  ['SqlUnsupported', 'round(x, 10)'],
  ['SqlUnsupported', 'round(x, n)'],
  ['SqlUnsupported', 'floor(x, 1)'],
  ['SqlUnsupported', 'ceil(x, 1)'],
  ['SqlUnsupported', 'round(at)'],
  ['SqlUnsupported', 'abs(code)'],
  ['SqlUnsupported', 'date(n)'],
  ['SqlUnsupported', 'extract(year FROM n)'],
  ['SqlUnsupported', "date_trunc('day', n)"],
  ['SqlUnsupported', "date_trunc('day', at, 'UTC')"],
  ['SqlUnsupported', 'width_bucket(n, 1, 1, 2)'],
  ['SqlUnsupported', 'width_bucket(n, 1, 2, 0)'],
  ['SqlUnsupported', 'width_bucket(at, 1, 2, 2)'],
  ['SqlUnsupported', 'ln(x, x)'],
  ['SqlUnsupported', 'log10(x, x)'],
  ['SqlUnsupported', 'power(x, code)'],
])('%s: %s', (code, text) => expect(() => lowered(`SELECT ${text} FROM sale`)).toThrow(refusal(code)));

test('a cast of free text is NULL where it does not fit', () =>
  expectMeaning(
    'SELECT i, code::int, code::numeric FROM sale',
    'SELECT i, CASE i WHEN 3 THEN 12 END, CASE i WHEN 3 THEN 12 WHEN 5 THEN 1.5 END FROM sale',
  ));
