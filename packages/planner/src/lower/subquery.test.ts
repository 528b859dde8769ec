import { expect, test } from 'vitest';
import { expectMeaning, lines, lowered, refusal } from '../testing/few-rows.ts';

const OWN = 'FROM sale WHERE subject = o.subject';

test.each(
  lines(`
  EXISTS (SELECT ${OWN} AND paid LIMIT 1), EXISTS (SELECT ${OWN} AND size = o.i AND o.paid)
  EXISTS (SELECT ${OWN} AND n > o.n), EXISTS (SELECT ${OWN} AND o.x >= n), EXISTS (SELECT ${OWN} AND n <> o.n)
  EXISTS (SELECT ${OWN} AND o.n > n), EXISTS (SELECT ${OWN} AND o.n < n), EXISTS (SELECT ${OWN} AND o.x <= n)
  EXISTS (SELECT ${OWN} GROUP BY kind HAVING count(*) > 1), EXISTS (SELECT count(*) ${OWN} HAVING sum(n) > 5)
  subject IN (SELECT subject FROM person), subject <> ALL (SELECT subject FROM sale WHERE paid)
  bill IN (SELECT bill FROM invoice), (subject, i) IN (SELECT subject, size FROM sale)
  n IN (SELECT i + 4 ${OWN}), i NOT IN (SELECT size ${OWN})
  subject IN (SELECT subject FROM sale WHERE n = 2 UNION ALL SELECT subject FROM person WHERE age = 7)
  (SELECT age FROM person WHERE subject = o.subject AND o.paid), (SELECT total FROM invoice WHERE bill = o.bill)
  (SELECT count(*) + 1 ${OWN} AND kind = o.kind), (SELECT max(n) ${OWN} HAVING count(*) > 1)
  (SELECT count(*) ${OWN} AND i < o.i), (SELECT sum(x) ${OWN} AND paid AND o.paid)
  EXISTS (SELECT ${OWN} AND i > o.i AND n >= o.n), EXISTS (SELECT ${OWN} AND n + o.n = 0)
  EXISTS (SELECT ${OWN} AND size = o.i AND size = o.size), (SELECT count(*) ${OWN} AND size = o.i AND size = o.size)
  (SELECT max(total) FROM invoice WHERE subject = o.subject AND o.x + 4.5 = total AND total > o.i)
  subject NOT IN (SELECT subject FROM sale WHERE kind <> o.kind), subject IN (SELECT subject FROM person WHERE o.paid)
  o.subject <> ALL (SELECT DISTINCT s.subject FROM sale s WHERE s.day < o.day AND s.n >= o.n)
  n NOT IN (SELECT n ${OWN} AND i < o.i), kind NOT IN (SELECT kind ${OWN} AND i > o.i), n IN (SELECT -n ${OWN} AND i <> o.i)
  size NOT IN (SELECT size ${OWN} AND (i > o.i + 1 OR paid <> o.paid))
  (n, x) IN (SELECT n, x ${OWN}), (n, size) NOT IN (SELECT n, size ${OWN} AND i <> o.i)
  (subject, kind) NOT IN (SELECT subject, kind FROM sale WHERE i > o.i)
  bill NOT IN (SELECT bill ${OWN} AND i > 2), bill NOT IN (SELECT bill ${OWN} AND i > 5), bill IN (SELECT bill ${OWN} AND i > o.i)
  bill IS NOT NULL AND bill NOT IN (SELECT bill FROM invoice WHERE total > o.n)
  n IN (VALUES (7), (NULL)), n IN (SELECT 1 WHERE false), EXISTS (SELECT 1), EXISTS (SELECT WHERE false), (SELECT 2)
  (SELECT count(*) ${OWN} LIMIT 1 OFFSET 0), (SELECT count(*) FROM invoice WHERE subject = o.subject GROUP BY ())
  (SELECT DISTINCT ON (subject, kind) i ${OWN} AND kind = o.kind ORDER BY subject, kind, i)
  i IN (SELECT max(i) OVER (PARTITION BY subject, kind) ${OWN} AND kind = o.kind)
  EXISTS (SELECT ${OWN} AND o.i > (SELECT max(i) - 1 FROM sale z WHERE z.subject = o.subject))
  extract(epoch FROM i * interval '1 day') IN (SELECT extract(epoch FROM at - at::date) ${OWN})
  '7' IN (SELECT n ${OWN}), '2024-01-31' IN (SELECT day ${OWN}), NULL IN (SELECT n ${OWN}), 'tea' IN (SELECT kind ${OWN})
`),
)('as in PostgreSQL: %s', (text) => expectMeaning(`SELECT i, ${text} FROM sale o`));

test.each([
  ['SqlInvalid', 'n IN (SELECT 1, 2)'],
  ['SqlInvalid', '(VALUES (1), (2))'],
  ['SqlInvalid', `(SELECT min(n), max(n) ${OWN})`],
  ['SqlUnsupported', `n > ALL (SELECT n ${OWN})`],
  ['SqlUnsupported', `n > ANY (SELECT n ${OWN})`],
  ['SqlUnsupported', `(SELECT n ${OWN})`],
  ['SqlUnsupported', `n IN (SELECT max(n) ${OWN} AND i < o.i)`],
  ['SqlMixesPeople', 'n NOT IN (SELECT n FROM sale WHERE i < o.i)'],
  ['SqlUnsupported', `EXISTS (SELECT ${OWN} AND i < o.i GROUP BY kind)`],
  ['SqlUnsupported', `EXISTS (SELECT count(*) ${OWN} AND i < o.i)`],
  ['SqlMixesPeople', `EXISTS (SELECT ${OWN} LIMIT 0)`],
  ['SqlMixesPeople', 'EXISTS (SELECT FROM sale WHERE n = o.n)'],
  ['SqlNamesPerson', `EXISTS (SELECT ${OWN} AND bill > o.bill)`],
  ['SqlUnsupported', `(SELECT count(*) ${OWN} LIMIT 0)`],
  ['SqlUnsupported', `(SELECT count(*) ${OWN} OFFSET 1)`],
  ['SqlUnsupported', `(SELECT DISTINCT ON (subject) i ${OWN} AND kind = o.kind ORDER BY subject, i)`],
  ['SqlUnsupported', `EXISTS (SELECT DISTINCT ON (subject) i ${OWN} AND i > o.i ORDER BY subject, i)`],
  ['SqlUnsupported', `i IN (SELECT max(i) OVER (PARTITION BY subject) ${OWN} AND kind = o.kind)`],
  [
    'SqlUnsupported',
    `EXISTS (SELECT ${OWN} AND o.i > (SELECT count(*) FROM invoice WHERE bill = o.bill AND total > i))`,
  ],
  ['SqlUnsupported', `i * interval '1 day' IN (SELECT at - day ${OWN})`],
  ['SqlUnsupported', `EXISTS (SELECT ${OWN} AND n + o.n > 0 ORDER BY count(*))`],
  ['SqlUnsupported', `EXISTS (SELECT generate_series(1, 0) ${OWN} AND n + o.n > 0)`],
])('%s: %s', (code, text) => expect(() => lowered(`SELECT ${text} FROM sale o`)).toThrow(refusal(code)));
