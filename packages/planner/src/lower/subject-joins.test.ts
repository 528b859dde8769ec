import { expect, test } from 'vitest';
import { expectMeaning, lines, lowered, refusal } from '../testing/few-rows.ts';

test.each(
  lines(`
  i, age FROM sale JOIN person USING (subject)
  i, age FROM person p JOIN sale s ON p.subject = s.subject AND age = n AND i > 1
  i, age, p.subject FROM sale s LEFT JOIN person p ON p.subject = s.subject AND age > 1 AND paid
  i, age FROM sale s LEFT JOIN person p ON p.subject = s.subject AND age = n
  i, age, s.subject FROM person p LEFT JOIN sale s ON p.subject = s.subject AND paid AND age > i
  i, total FROM invoice JOIN sale USING (bill)
  i, total FROM sale LEFT JOIN invoice USING (subject, bill)
  i, total FROM invoice LEFT JOIN sale USING (bill) WHERE i IS NULL OR i > 1
  i, total FROM sale s JOIN invoice v USING (subject) WHERE n = total AND i > 1
  a.i, b.i FROM sale a JOIN sale b ON a.subject = b.subject AND a.kind = b.kind AND a.i <= b.i
  a.i, b.i FROM sale a LEFT JOIN sale b ON a.bill = b.bill AND a.i < b.i WHERE a.i < 6
  i, c FROM sale LEFT JOIN (SELECT subject, kind, count(*) c FROM sale GROUP BY 1, 2) g USING (subject, kind)
  subject, i, age FROM sale FULL JOIN person USING (subject)
  * FROM person FULL JOIN (SELECT subject, 1 one FROM sale GROUP BY 1) g USING (subject)
  i, total FROM sale LEFT JOIN person p USING (subject) LEFT JOIN invoice v ON v.subject = p.subject
`),
)('as in PostgreSQL: %s', (text) => expectMeaning(`SELECT ${text}`));

test.each([
  ['SqlMixesPeople', 'sale JOIN person ON n = age'],
  ['SqlUnsupported', 'sale FULL JOIN invoice USING (bill)'],
  ['SqlUnsupported', 'sale s FULL JOIN person p ON s.subject = p.subject AND paid'],
  ['SqlUnsupported', 'sale LEFT JOIN person p USING (subject) FULL JOIN invoice v ON v.subject = p.subject'],
])('%s: %s', (code, text) => expect(() => lowered(`SELECT 1 FROM ${text}`)).toThrow(refusal(code)));
