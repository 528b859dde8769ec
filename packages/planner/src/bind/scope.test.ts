import { test } from 'vitest';
import { expectMeaning, expectRefusal, lines } from '../testing/few-rows.ts';

test.each([
  ['sum(^ages) FROM person', 'SqlUnknownName', 'Did you mean age?'],
  ['sum(^unheard) FROM person', 'SqlUnknownName', 'The columns are subject, age. The column that names the person'],
  ['sum(^q.age) FROM person', 'SqlUnknownName', 'FROM has no table q.'],
  ['count(*) FROM (SELECT ^q.* FROM person) p', 'SqlUnknownName', 'FROM has no table q.'],
  ['count(*) FROM sale WHERE kind = ^tea', 'SqlUnknownName', "'tea', in single quotes"],
  ['sum(^age) FROM person a JOIN person b USING (subject)', 'SqlInvalid', 'column age. Write b.age.'],
  ['sum(n) FROM (SELECT ^n FROM sale GROUP BY subject) p', 'SqlInvalid', 'n has several values'],
  ['count(*) FROM sale GROUP BY ^2', 'SqlInvalid', 'has 1 columns'],
  ['count(*) FROM sale GROUP BY ^0', 'SqlInvalid', 'has 1 columns'],
  ['count(^subject) FROM sale s LEFT JOIN person p ON s.subject = p.subject', 'SqlInvalid', 'Write p.subject'],
])('SELECT %s gives %s', (text, code, reason) => expectRefusal(`SELECT ${text}`, code, reason));

test.each(
  lines(`
  s.i IN (1, 2), count(*) FROM sale s GROUP BY subject, i IN (1, 2)
  i > (SELECT 2), count(*) FROM sale GROUP BY subject, i > (SELECT 2)
  p.*, v.* FROM person p LEFT JOIN invoice v USING (subject)
`),
)('as in PostgreSQL: %s', (text) => expectMeaning(`SELECT ${text}`));
