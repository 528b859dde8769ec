import { expect, test } from 'vitest';
import { expectMeaning, lines, lowered, refusal } from '../testing/few-rows.ts';

test.each(
  lines(`
  initcap(kind), kind || size, concat(size, kind), kind || kind, concat(paid, i), length(kind) / 2.0 FROM sale
  kind ~ 'e', kind ~ 'k', kind ~ '.', kind ~ 'z', concat(kind) = '', to_number(grade, '9') FROM sale
  to_char(day, 'YYYY-MM'), to_char(day, 'Dy'), to_char(day, 'DD'), day::text FROM sale WHERE day BETWEEN '2024-01-01' AND '2024-02-29'
  day::text FROM sale WHERE day BETWEEN '2024-01-01' AND '2024-05-31' OR day IS NULL
  to_char(at, 'YYYY') FROM sale WHERE at >= '2024-01-01' AND at < '2024-03-01'
  make_timestamp(2024, 1, 1, size::int - 1, 0, 0), make_date(2024, size::int, 1) FROM sale
  md5(code), gcd(n, 4) FROM sale WHERE code IN ('12') AND n BETWEEN 1 AND 127
  to_char(day, 'Q'), to_char(day, 'MM'), to_char(day, 'IW') FROM sale WHERE day IN ('2023-01-04', '2023-12-31', '2024-01-01', '2024-02-29')
  concat(day, size), array_position(ARRAY['ice', kind], 'tea'), concat(size, size::numeric) FROM sale WHERE day IN ('2024-01-31', '2024-02-01')
  sind(size * 90), gcd(size, 2), initcap(kind) IS NULL, sign(size - 2.5) FROM sale
  day - 10000 <@ daterange('1990-01-01', '1996-09-01') FROM sale WHERE day BETWEEN '2023-01-01' AND '2025-01-01'
  least(abs(n), 5) FROM sale WHERE n BETWEEN -100000 AND 100000
`),
)('as in PostgreSQL: %s', (text) => expectMeaning(`SELECT i, ${text}`));

test.each([
  ['SqlUnsupported', 'gcd(n, 4) FROM sale WHERE n BETWEEN 1 AND 128'],
  ['SqlUnsupported', "to_char(at, 'HH24') FROM sale"],
  ['SqlUnsupported', 'to_json(kind) FROM sale'],
  ['SqlUnsupported', 'make_interval(size::int) FROM sale'],
  ['SqlUnsupported', 'md5(code) FROM sale'],
  ['SqlNamesPerson', 'md5(bill) FROM sale'],
  ['SqlCellsUnknown', "day <@ daterange('1990-01-01', '1999-01-01') FROM sale"],
  ['SqlCellsUnknown', "day > ALL (ARRAY[date '1999-01-01']) FROM sale"],
  ['SqlUnsupported', 'generate_series(2, size) FROM sale WHERE size IS NOT NULL'],
  ['SqlUnsupported', 'n::text FROM sale WHERE n IN (23851234567890123)'],
  ['SqlCellsUnknown', "date_bin('36500 days', day::timestamp, '1990-01-01') FROM sale"],
  ['SqlUnsupported', "extract(epoch FROM p) FROM sale, (SELECT interval '1 month 1 hour' AS p) k"],
])('%s: %s', (code, text) => expect(() => lowered(`SELECT ${text}`)).toThrow(refusal(code)));

test.each([
  ['gcd(n, 4) FROM sale', "gcd() can't"],
  ['n & 4 FROM sale', "& can't"],
  ['generate_series(1, size) FROM sale', "generate_series() can't"],
  [
    'gcd(n, total) FROM sale JOIN invoice USING (bill) WHERE n BETWEEN 1 AND 127 AND total BETWEEN 1 AND 127',
    "gcd() can't",
  ],
])('the refusal of %s names the operation', (text, advice) =>
  expect(() => lowered(`SELECT ${text}`)).toThrow(refusal('SqlUnsupported', advice)),
);
