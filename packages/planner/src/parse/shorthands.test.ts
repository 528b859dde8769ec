import { expect, test } from 'vitest';
import { expectMeaning, lines, lowered, planned, refusal } from '../testing/few-rows.ts';

test.each(
  lines(`
  (n, size) = (7, 2), (n, size) <> (7, 2), (n, size) IN ((7, 1), (0, 3)), (n, size) NOT IN ((7, 1), (0, NULL))
  width_bucket(n, ARRAY[0, 2, 7]), width_bucket(x, ARRAY[2.5]::numeric[])
  width_bucket(n, ARRAY[2.4]::int[])
  width_bucket(n, ARRAY[2.44]::numeric(3, 0)[]), width_bucket(kind, ARRAY['j', 'n']::text[])
  width_bucket(at, ARRAY['2024-02-29 10:00']::date[]), width_bucket(day, ARRAY['2024-02-29 10:00']::timestamp[])
`),
)('as in PostgreSQL: %s', (text) => expectMeaning(`SELECT i, ${text} FROM sale`));

test.each([
  ['SqlUnsupported', '(n, x) < (1, 2)'],
  ['SqlUnsupported', '(n, x) IS DISTINCT FROM (1, 2)'],
  ['SqlUnsupported', '(n, x) IN ((1, 2), (1, 2, 3))'],
])('%s: %s', (code, text) => expect(() => lowered(`SELECT ${text} FROM sale`)).toThrow(refusal(code)));

test('each percentile of an array gets a column', () =>
  expect(
    planned('SELECT percentile_cont(ARRAY[0.1, 0.9]) WITHIN GROUP (ORDER BY i) FROM sale').columns.map(
      ({ name }) => name,
    ),
  ).toEqual(['percentile_cont', 'percentile_cont[1]', 'percentile_cont[2]']));
