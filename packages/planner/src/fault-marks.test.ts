import { expect, test } from 'vitest';
import { collectingFaults, type KnownFault } from './known-faults.ts';
import { SqlError } from './refusal.ts';
import { planned } from './testing/few-rows.ts';

const faultsOf = (rows: string): KnownFault[] => {
  const met = new Set<KnownFault>();
  try {
    collectingFaults(met, () => planned(`SELECT count(*) FROM ${rows}`));
  } catch (error) {
    // A text without a fault must be accepted, or it would show nothing.
    if (!(error instanceof SqlError) || met.size === 0) throw error;
  }
  return [...met];
};

const OWN = 'FROM sale WHERE subject = o.subject';
const labelled = (label: string): string =>
  `sale LEFT JOIN (SELECT subject, ${label} AS k FROM person) p USING (subject) WHERE k = 'yes'`;
const byBothSubjects = (join: string): string =>
  `(SELECT count(*) FROM sale s LEFT JOIN ${join} GROUP BY s.subject, v.subject) g`;

test.each<[KnownFault, string, string]>([
  ['literalColumns', labelled("'yes'"), labelled("'yes'::text")],
  ['arrayTests', "sale WHERE n <> ALL ('{}')", "sale WHERE n <> ALL ('{1}'::int[])"],
  ['dayFunctions', "sale WHERE day > ALL (ARRAY[date '1999-01-01'])", "sale WHERE to_char(day, 'Dy') = 'Mon'"],
  ['longDecimals', 'sale WHERE x <= 99999999.99', 'sale WHERE x <= 999999.990 OR x = 1e8 OR x = 99999999.5'],
  ['tinyFactors', 'sale WHERE n * 1e-12 > 1', 'sale WHERE n * 1e-9 > 1e-12'],
  ['longIntegers', 'sale WHERE n IN (23851234567890123) GROUP BY n', 'sale WHERE n IN (23851234567890123)'],
  [
    'absoluteValues',
    'sale WHERE n BETWEEN -50000 AND 50000 GROUP BY least(abs(n), 5)',
    'sale GROUP BY least(abs(n), 5)',
  ],
  ['collations', `sale WHERE kind COLLATE "unicode" < 'N'`, `sale WHERE kind COLLATE "C" < 'N'`],
  ['setFunctions', 'sale WHERE size > 0 GROUP BY generate_series(2, size)', 'sale GROUP BY gcd(2, size)'],
  [
    'intervalUnits',
    "sale JOIN (VALUES (1, interval '1 hour'), (2, '1 day')) v(n, d) USING (n) WHERE at - day < d",
    "sale JOIN (VALUES (1, interval '1 hour'), (2, '2 hours')) v(n, d) USING (n) WHERE at - day < d",
  ],
  [
    'correlatedRows',
    `sale o WHERE i = (SELECT DISTINCT ON (subject) i ${OWN} AND kind = o.kind ORDER BY subject, i)`,
    `sale o WHERE i = (SELECT DISTINCT ON (subject) i ${OWN} ORDER BY subject, i)`,
  ],
  [
    'hiddenNames',
    `sale o WHERE EXISTS (SELECT ${OWN} AND o.i > (SELECT count(*) FROM invoice WHERE bill = o.bill AND total > i))`,
    `sale o WHERE EXISTS (SELECT ${OWN} AND o.i > (SELECT count(*) FROM invoice WHERE bill = o.bill AND total > o.i))`,
  ],
  ['optionalSubjects', byBothSubjects('invoice v USING (bill)'), byBothSubjects('person v USING (subject)')],
  [
    'optionalSubjects',
    byBothSubjects('sale v ON v.subject = s.subject AND s.paid'),
    byBothSubjects('sale v USING (subject)'),
  ],
  [
    'mergedColumns',
    'sale FULL JOIN (SELECT email, wave + 5 AS size FROM contact) c USING (email, size) WHERE size IN (1, 6)',
    'sale FULL JOIN (SELECT email, wave AS size FROM contact) c USING (email, size) WHERE size = 1',
  ],
  ['ignoredClauses', 'sale GROUP BY DISTINCT ROLLUP (kind), ROLLUP (kind)', 'sale GROUP BY DISTINCT ROLLUP (kind)'],
  [
    'ignoredCasts',
    'sale GROUP BY width_bucket(n, ARRAY[2.4]::int[])',
    'sale GROUP BY width_bucket(n, ARRAY[2]::int[])',
  ],
  [
    'groupingSetKeys',
    '(SELECT kind a, kind b FROM sale) s GROUP BY CUBE (a, b)',
    'sale GROUP BY kind, CUBE (sale.kind)',
  ],
  ['groupingSetKeys', '(SELECT kind, kind AS k FROM sale GROUP BY CUBE (1, 2)) s', 'sale GROUP BY ROLLUP (kind), kind'],
  [
    'pairedExtremes',
    '(SELECT max(DISTINCT subject || kind) AS k FROM sale GROUP BY subject) s GROUP BY k',
    '(SELECT max(DISTINCT kind) AS k FROM sale GROUP BY subject) s GROUP BY k',
  ],
  [
    'carriedIntegers',
    'sale JOIN contact USING (email) WHERE n IN (2000000000001, 2000000000002) GROUP BY n',
    'sale JOIN contact USING (email) WHERE n IN (2000000000001, 2000000000002) GROUP BY wave',
  ],
])('%s marks %s, and not a similar text that was answered rightly', (fault, wrong, right) =>
  expect([wrong, right].map((rows) => faultsOf(rows).includes(fault))).toEqual([true, false]),
);
