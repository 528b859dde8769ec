import { expect, test } from 'vitest';
import { expectMeaning, lines, lowered, refusal } from '../testing/few-rows.ts';

test.each(
  lines(`
  count(*), count(n), count(DISTINCT n), count(subject), count(DISTINCT subject), count(DISTINCT bill) FROM sale GROUP BY 1
  sum(n), sum(n::int), sum(x), avg(n), avg(x::float), avg(i), sum(at - day), avg(at - day) FROM sale GROUP BY 1
  min(n), max(day), bool_and(paid), every(paid), bool_or(paid), max(i) FILTER (WHERE paid) FROM sale GROUP BY 1
  sum(CASE WHEN paid THEN n END), sum(CASE WHEN paid THEN n ELSE 1 END), sum(CASE n WHEN 7 THEN 1 END) FROM sale GROUP BY 1
  sum(CASE WHEN paid THEN 1 WHEN n = 0 THEN 2 END), count(DISTINCT CASE WHEN paid THEN subject END) FROM sale GROUP BY 1
  count(DISTINCT (subject, i)), count(DISTINCT kind || '-' || subject::text), count(DISTINCT concat(subject, i)) FROM sale GROUP BY 1
  kind, 1, date_trunc('year', day), count(*) FROM sale GROUP BY 1, 2, 3, 4 HAVING min(i) > 1
  paid, count(*) FROM (SELECT sale.*, p.subject AS known FROM sale LEFT JOIN person p ON p.subject = sale.subject AND i > 1) s GROUP BY 1, 2, known
`),
)('as in PostgreSQL: %s', (text) => expectMeaning(`SELECT subject, ${text}`));

test.each([
  ['SqlUnsupported', 'stddev(n)'],
  ['SqlUnsupported', 'sum(DISTINCT n)'],
  ['SqlUnsupported', 'count(DISTINCT (n, x))'],
  ['SqlUnsupported', 'count(DISTINCT (subject, n, x))'],
  ['SqlInvalid', 'count()'],
  ['SqlInvalid', 'max(n, x)'],
  ['SqlInvalid', 'sum(paid)'],
  ['SqlInvalid', "sum(interval '1 month')"],
  ['SqlInvalid', 'n'],
  ['SqlNamesPerson', 'sum(subject)'],
  ['SqlNamesPerson', 'max(bill)'],
  ['SqlUnsupported', 'any_value(n ORDER BY i)'],
  ['SqlNamesPerson', 'max(DISTINCT subject || kind)'],
])('%s: %s', (code, text) => expect(() => lowered(`SELECT ${text} FROM sale GROUP BY subject`)).toThrow(refusal(code)));

test('DISTINCT may follow a GROUP BY that dropped the subject of an outer join', () =>
  expectMeaning('SELECT DISTINCT s.subject FROM sale s LEFT JOIN person USING (subject) GROUP BY s.subject, s.kind'));
