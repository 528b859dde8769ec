import { expect, test } from 'vitest';
import { expectMeaning, lines, lowered, refusal } from '../testing/few-rows.ts';

test.each(
  lines(`
  n = 7, n <> 7, n < 2, n <= 2, n > 2, n >= 2, n = x, '7' = n, n = NULL
  n + 1, n - x, n * x, n / 2, n / 2.0, n::numeric / 2, n % 4, -n, +n, n ^ 2, n ^ 2.0, n + '1', n::float / 2
  kind = 'tea', 'tea' <> kind, kind < 'milk', 'milk' <= kind, code = '12', code >= 'E', kind = code
  n IN (7, 0), n NOT IN (7, NULL), n IN (x, 7.5), x IN (2, 2.5), kind NOT IN ('tea', 'ice')
  n = ANY (ARRAY[7, 2]), n <> ALL ('{7,2}'), size > ANY (ARRAY[1, 2]), size = ALL (ARRAY[1, 2])
  n BETWEEN 0 AND 7, n NOT BETWEEN 0 AND 2, n BETWEEN SYMMETRIC 7 AND 0, n BETWEEN 7 AND 0
  kind BETWEEN 'a' AND 'milk', code BETWEEN '1' AND '2', kind LIKE '%e%', kind NOT ILIKE '%'
  n IS DISTINCT FROM 7, n IS NOT DISTINCT FROM x, nullif(n, 7), nullif(n, 0), nullif(size, 0), nullif(size, 1)
  day + 1, 1 + day, day - 1, day - date '2024-01-01', day - '2024-01-01', day - timestamp '2024-01-01'
  day + interval '1 month', day - interval '1 month 2 days', interval '2 days' + day
  day + i * interval '1 month', at - interval '1 year' * i, day + i * interval '1 day', day + 2 * interval '1 month'
  day < timestamp '2024-01-31 12:00', day <= timestamp '2024-01-31 12:00', day = timestamp '2024-01-31 12:00'
  day > timestamp '2024-01-31 12:00', day >= timestamp '2024-01-31 12:00', day < at, day = 'Jan 31, 2024'
  day BETWEEN timestamp '2024-01-01 12:00' AND timestamp '2024-01-31 12:00'
  at + '90 minutes', at - '2024-01-01', at - day > '2 months', at::timestamptz < '2024-01-01 02:00+02'
  n <> ALL ('{}'), kind = ANY (ARRAY[]::text[]), i = ANY ('{}'), n <> ALL (NULL::int[]), n = ANY (NULL)
  n = ANY ('{1.5}'::numeric[]), day = ANY ('{2024-01-31 12:00}'::timestamp[]), x = ANY ('{2}'::int[])
  x + 123456789 - 0.13 = 123456789.12, n / 1e9 > 0, x + 1e-12 > 1
`),
)('as in PostgreSQL: %s', (text) => expectMeaning(`SELECT i, ${text} FROM sale`));

test.each([
  ['SqlInvalid', 'kind = 1', "kind = 'tea'"],
  ['SqlInvalid', 'grade > 9', 'grade::int'],
  ['SqlInvalid', 'code = day', 'code is text'],
  ['SqlInvalid', 'code = n', "'1'"],
  ['SqlInvalid', 'at = 1', "'2017-01-31'"],
  ['SqlInvalid', 'at - day > 1', "interval '2 days'"],
  ['SqlInvalid', 'paid = 1', '::int'],
  ['SqlInvalid', 'paid = day', 'Cast'],
  ['SqlInvalid', 'NOT n', 'bigint'],
  ['SqlUnsupported', "day = 'today'", 'current_date'],
  ['SqlUnsupported', "at < 'now'", 'current_date'],
  ['SqlUnsupported', "least(at - day, interval '1 month')", 'Months'],
  ['SqlUnknownName', "kind LIKE 'T%'", 'ILIKE'],
  ['SqlUnknownName', "kind IS NOT DISTINCT FROM 'Tea'", "'tea'"],
  ['SqlNamesPerson', "bill IN ('a')", 'bill'],
  ['SqlUnsupported', 'n * 1e-12', 'reciprocal'],
  ['SqlUnsupported', 'n / 1.5e-9', 'reciprocal'],
])('%s: %s', (code, text, advice) => expect(() => lowered(`SELECT ${text} FROM sale`)).toThrow(refusal(code, advice)));

test('a number beside a text of digits is a code', () =>
  expectMeaning('SELECT i, grade = 10, code IN (12) FROM sale', "SELECT i, grade = '10', code = '12' FROM sale"));

test.each([
  ['code = 12', ['number-compared-with-text']],
  ["grade = 10, grade <> '9', at - day < '30 days'", []],
  ["at - day < '1 month'", ['month-of-thirty-days']],
  ["grade > '9'", ['digits-ordered-as-text']],
  ["'10' < grade", ['digits-ordered-as-text']],
  ["grade BETWEEN '1' AND '9'", ['digits-ordered-as-text']],
  ["grade > '1', grade < 'a', kind > '9'", []],
  ["kind IN ('tea', 'beer')", ['value-matches-nothing']],
])('%s warns of %j', (text, codes) =>
  expect(lowered(`SELECT ${text} FROM sale`).warnings.map(({ code }) => code)).toEqual(codes),
);

test.each([
  ['n + n, n - 1, -n', 'cents'],
  ['n + x, n * 2, n / n', undefined],
  ['day - day', 'days'],
])('%s have the unit %s', (text, unit) =>
  expect(new Set(lowered(`SELECT ${text} FROM sale`).values.map((value) => value.unit))).toEqual(new Set([unit])),
);
