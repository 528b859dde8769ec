import { expect, test } from 'vitest';
import { expectMeaning, lines, lowered, refusal } from '../testing/few-rows.ts';

const LABELLED = "(SELECT subject, 'yes' AS label, NULL AS nothing FROM person)";
const OWN = 'FROM person WHERE subject = sale.subject';

test.each(
  lines(`
  coalesce(label, 'no'), label = 'yes', label IN ('yes'), label < kind, nothing = kind FROM sale LEFT JOIN ${LABELLED} k USING (subject)
  CASE label WHEN 'yes' THEN 1 END, label IS DISTINCT FROM 'yes' FROM ${LABELLED} k FULL JOIN sale USING (subject)
  label = 'yes', nullif(label, 'no'), label BETWEEN 'a' AND 'z' FROM sale JOIN ${LABELLED} k USING (subject)
  label = 'yes' FROM sale LEFT JOIN (SELECT subject, 'yes' AS label FROM invoice) k USING (subject)
  label = 'yes' FROM sale LEFT JOIN (SELECT subject, 'yes' AS label FROM invoice GROUP BY 1, 2) k USING (subject)
  label = 'yes' FROM stay LEFT JOIN (SELECT w, 'yes' AS label FROM ward) k USING (w)
  max('yes') = 'yes', min(NULL), bool_or('true'), bool_and(NULL) FROM sale GROUP BY subject
  max('yes') OVER (PARTITION BY subject) = 'yes', min('yes') OVER (PARTITION BY subject ORDER BY i) = 'yes' FROM sale
  coalesce((SELECT 'yes' ${OWN}), 'no'), (SELECT 'yes' ${OWN} HAVING count(*) > 0) = 'yes' FROM sale
  (SELECT 'yes' FROM ward WHERE w = stay.w) = 'yes', (SELECT 'yes' FROM (VALUES (1)) v(k) WHERE k = s) = 'yes' FROM stay
  (SELECT a = 'yes' AND b > 0 FROM (SELECT 'yes' AS a, n AS b) named) FROM sale
  (SELECT 1 WHERE false), coalesce((SELECT 1.5 WHERE false), n) / 2 FROM sale
  coalesce(v, n) / 2 FROM sale LEFT JOIN (SELECT 1 AS k, 1.5 AS v WHERE false) none ON k = i AND v > n
`),
)('a literal that becomes a column keeps its value: %s', (text) => expectMeaning(`SELECT ${text}`));

test.each(
  lines(`
  n = seven FROM (SELECT n, '7' AS seven FROM sale) s
  coalesce(nothing, 1) FROM ${LABELLED} k
  bool_or(n) FROM sale GROUP BY subject
`),
)('PostgreSQL refuses the types too: %s', (text) =>
  expect(() => lowered(`SELECT ${text}`)).toThrow(refusal('SqlInvalid')),
);
