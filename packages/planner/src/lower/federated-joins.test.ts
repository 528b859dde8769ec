import { expect, test } from 'vitest';
import { withTableFile } from '@scs/client/internal/tables/table-file.ts';
import { planReport } from '../plan-report.ts';
import { expectRefusal, planned, postgres } from '../testing/few-rows.ts';

// The answers of these joins are tested in split-join.test.ts.
test.each([
  ['LEFT JOIN contact c ON c.email = s.email AND wave + size IN (SELECT 1)', 'SqlUnsupported', 'Compute this in WITH'],
  [', LATERAL (SELECT ^rank() OVER () # LIMIT 1) c', 'SqlUnsupported', 'Compute this in WITH'],
  [', LATERAL (SELECT # LIMIT 1 OFFSET 1) c', 'SqlUnsupported', 'picks one row'],
  [', LATERAL (SELECT # ORDER BY wave FETCH FIRST 1 ROW WITH TIES) c', 'SqlUnsupported', 'picks one row'],
  [', LATERAL (SELECT max(wave) # LIMIT 1) c', 'SqlUnsupported', 'picks one row'],
  [', LATERAL (SELECT DISTINCT wave # LIMIT 1) c', 'SqlUnsupported', 'picks one row'],
  [', LATERAL (SELECT email LIMIT 1) c', 'SqlUnsupported', 'picks one row'],
  ['JOIN LATERAL (SELECT wave size # LIMIT 1) c USING (size)', 'SqlUnsupported', 'picks one row'],
  ['JOIN LATERAL (SELECT # LIMIT 1) c ON false', 'SqlUnsupported', 'picks one row'],
  ['FULL JOIN LATERAL (SELECT # LIMIT 1) c ON true', 'SqlUnsupported', 'picks one row'],
  [', LATERAL (SELECT # ORDER BY ^wave USING < LIMIT 1) c', 'SqlUnsupported', 'own columns'],
  [', LATERAL (SELECT # ORDER BY ^email LIMIT 1) c', 'SqlNamesPerson', ''],
  [
    ', LATERAL (SELECT FROM ^contact WHERE s.email = s.email AND wave = size LIMIT 1) c',
    'SqlMixesPeople',
    'b.email = a.email',
  ],
  [', LATERAL (SELECT FROM ^contact WHERE email <> s.email LIMIT 1) c', 'SqlMixesPeople', ''],
  ['WHERE EXISTS (SELECT # AND cost + n > 0 OFFSET 1)', 'SqlUnsupported', 'EXISTS or has ORDER BY'],
  [
    'JOIN (SELECT DISTINCT ON (email) * FROM contact ORDER BY email, ^vault) c USING (email)',
    'SqlUnsupported',
    'vaults =>',
  ],
  ['JOIN contact USING (email) WHERE n > 17000000000000000 AND n < cost', 'SqlUnsupported', 'keeps 15 digits'],
])('sale %s gives %s', (rest, code, reason) =>
  expectRefusal(`SELECT count(*) FROM sale s ${rest.replace('#', 'FROM contact WHERE email = s.email')}`, code, reason),
);

test('the rows of one chosen Vault may be ordered by it', () => {
  const first = "SELECT DISTINCT ON (email) email FROM contact(vaults => 'alder/main') ORDER BY email, vault";
  expect(() => planned(`SELECT count(*) FROM sale JOIN (${first}) c USING (email)`)).not.toThrow();
});

test("the merged column of a FULL JOIN has both sides' values", () => {
  const from = 'sale FULL JOIN (SELECT email, wave + 5 AS size FROM contact) c USING (email, size)';
  const { aggregates } = planned(`SELECT count(*) FROM ${from} WHERE size IN (1, 6) GROUP BY size`);
  expect(aggregates[0]!.dimensions[0]!.cells).toEqual(['1', '6']);
});

test('no link is followed from the rows of a FULL JOIN, which come from two scans', () => {
  const tables = withTableFile(
    `table: sale
links: { item: item }
columns: { item: integer, email: { identifier: email } }
---
table: item
rows: without-people
key: item
columns: { item: integer, cost: integer }
---
table: contact
columns: { email: { identifier: email, joins: [sale] }, wave: [1, 2] }`,
    'tables.yaml',
    'CatalogueInvalid',
  );
  const plan = (from: string) => planReport({ text: `SELECT sum(cost) FROM ${from}`, name: 'it' }, tables, postgres);
  expect(() => plan('contact FULL JOIN sale USING (email) JOIN item USING (item)')).toThrow('has no people');
  const linkedFirst = 'contact FULL JOIN (SELECT email, cost FROM sale JOIN item USING (item)) s USING (email)';
  expect(plan(linkedFirst).join).toBeDefined();
});
