import { expect, test } from 'vitest';
import { expectMeaning, lines, lowered, refusal } from '../testing/few-rows.ts';

test.each(
  lines(`
  * FROM person NATURAL JOIN invoice
  * FROM person RIGHT JOIN invoice USING (subject)
  j.* FROM (person JOIN invoice USING (subject)) j WHERE j.age = j.total
  * FROM (VALUES (7), (3)) v(t), person p, invoice b WHERE total = t AND b.subject = p.subject
  * FROM person, (SELECT 10 AS limit_age) c WHERE age > limit_age
  * FROM (SELECT 7 AS age) c JOIN person USING (age)
  age / 2 FROM person JOIN (VALUES (7.0), (7.5)) v(age) USING (age)
  n / 4 FROM sale LEFT JOIN (SELECT subject, max(x) n FROM sale GROUP BY 1) m USING (subject, n)
  * FROM person LEFT JOIN (SELECT 7 AS a) c ON a = age
  * FROM person p(who, years) WHERE years > 7
  * FROM (WITH old(who) AS (SELECT * FROM person WHERE age > 7), sale AS (TABLE old) TABLE sale) s
  age FROM (person JOIN invoice USING (subject)) j(subject, total, b, age)
  age FROM person, (SELECT) one
  at + p, at - day < p FROM sale LEFT JOIN (SELECT subject, interval '1 month' AS p FROM person) k USING (subject)
  count(*) OVER (PARTITION BY s.subject, v.subject) FROM sale s LEFT JOIN invoice v USING (bill)
`),
)('as in PostgreSQL: %s', (text) => expectMeaning(`SELECT ${text}`));

test.each([
  ['SqlUnsupported', '(SELECT 7 AS age) c LEFT JOIN person USING (age)'],
  ['SqlUnsupported', 'person FULL JOIN (SELECT 7 AS age) c USING (age)'],
  ['SqlUnsupported', 'person, LATERAL (SELECT age) l'],
  ['SqlUnknownName', 'person, sale, absent'],
  ['SqlInvalid', 'sale JOIN invoice USING (subject) WHERE bill IS NULL'],
  ['SqlUnsupported', 'person, (SELECT FROM generate_series(1, 3)) three'],
])('%s: %s', (code, text) => expect(() => lowered(`SELECT 1 FROM ${text}`)).toThrow(refusal(code)));
