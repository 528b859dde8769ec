import { expect, test } from 'vitest';
import { expectMeaning, lines, lowered, refusal } from '../testing/few-rows.ts';

test.each(
  lines(`
  0, -1, 1.5, true, false, '', 'a', NULL, 1 + 2, 3000000000
  paid AND n > 0, paid OR n > 0, NOT paid, paid AND NULL, n IS NULL, n IS NOT NULL, subject IS NULL
  paid IS TRUE, paid IS NOT TRUE, paid IS FALSE, paid IS NOT FALSE, paid IS UNKNOWN, paid IS NOT UNKNOWN
  CASE WHEN n > 2 THEN x WHEN n > 0 THEN 1 END, CASE kind WHEN 'tea' THEN 'a' ELSE 'b' END, CASE WHEN paid THEN NULL END
  CASE WHEN n < 0 THEN 'low' WHEN n < 5 THEN n::text END, CASE WHEN paid THEN at::timestamptz ELSE at END
  CASE WHEN paid THEN subject END, coalesce(CASE WHEN paid THEN subject END, subject)
  coalesce(n), coalesce(n, x, 1), least(n, x), greatest(n, 1), coalesce(kind, 'none'), least(day, at)
  kind COLLATE "unicode" = 'tea', kind COLLATE "C" < 'N', upper((kind || 'é') COLLATE "C")
`),
)('as in PostgreSQL: %s', (text) => expectMeaning(`SELECT i, ${text} FROM sale`));

test.each([
  ['SqlNamesPerson', 'coalesce(subject, 1)'],
  ['SqlUnsupported', 'CASE WHEN n < 5 THEN n::text END'],
  ['SqlInvalid', 'CASE WHEN n THEN 1 END'],
  ['SqlUnsupported', 'kind COLLATE "unicode" < \'N\''],
  ['SqlUnsupported', 'code < \'a\' COLLATE "unicode"'],
  ['SqlUnsupported', 'n::numeric(3, -10)'],
  ['SqlUnsupported', "x::numeric(5, '1')"],
])('%s: %s', (code, text) => expect(() => lowered(`SELECT ${text} FROM sale`)).toThrow(refusal(code)));

test('a choice keeps a unit that all its columns share', () =>
  expect(lowered('SELECT coalesce(n, 0), coalesce(n, x) FROM sale').values.map(({ unit }) => unit)).toEqual([
    'cents',
    undefined,
  ]));
