import { expect, test } from 'vitest';
import { relationsIn } from '../algebra/tables-read.ts';
import { expectMeaning, lowered } from '../testing/few-rows.ts';

const BOTH = 'FROM sale a JOIN sale b USING (subject)';

test.each([
  [`DISTINCT subject ${BOTH} WHERE a.kind = 'tea' AND b.kind = 'milk'`, false],
  [`subject ${BOTH} WHERE b.size = 2`, true],
  [`subject ${BOTH} WHERE b.size = 2 GROUP BY subject`, false],
  [`min(a.n), max(a.n), bool_or(a.paid), count(DISTINCT a.size) ${BOTH} WHERE b.paid GROUP BY subject`, false],
  [`min(a.n), count(*) ${BOTH} WHERE b.paid GROUP BY subject`, true],
  [`subject ${BOTH} GROUP BY subject HAVING count(*) > 4`, true],
  [`DISTINCT subject ${BOTH} WHERE a.n < b.n`, false],
  [`DISTINCT subject ${BOTH} WHERE a.n >= b.i AND a.paid`, false],
  [`DISTINCT subject, a.i ${BOTH} WHERE b.n <= a.i`, false],
  [`DISTINCT subject, a.i, b.i ${BOTH} WHERE a.i < b.i`, true],
  [`DISTINCT subject ${BOTH} WHERE a.n <> b.n`, true],
  [`DISTINCT subject ${BOTH} WHERE -a.n < -b.n`, true],
  [
    `DISTINCT a.subject, a.i FROM sale a LEFT JOIN sale b ON a.subject = b.subject AND b.size = 2 WHERE b.subject IS NULL`,
    false,
  ],
  [
    `DISTINCT a.subject, a.i FROM sale a LEFT JOIN sale b ON a.subject = b.subject AND a.i < b.i WHERE b.subject IS NULL`,
    true,
  ],
  [`DISTINCT subject, a.i FROM sale a RIGHT JOIN sale b USING (subject) WHERE a.paid`, true],
])('SELECT %s pairs rows: %s', (text, pairs) => {
  expectMeaning(`SELECT ${text}`);
  expect(relationsIn([lowered(`SELECT ${text}`).relation]).some(({ operator }) => operator.op === 'product')).toBe(
    pairs,
  );
});
