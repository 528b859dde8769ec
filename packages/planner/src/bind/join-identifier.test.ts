import { expect, test } from 'vitest';
import { tablesOf } from '@scs/protocol/sql';
import { parseStatements } from '../parse/parse.ts';
import { planReport } from '../plan-report.ts';
import { catalogue, expectRefusal, postgres } from '../testing/few-rows.ts';
import { joinsOnSubject } from './join-identifier.ts';

const joinOf = (...froms: string[]) =>
  planReport(
    { text: froms.map((from) => `SELECT count(DISTINCT email) FROM ${from}`).join(';'), name: 'it' },
    catalogue,
    postgres,
  ).join;

test.each([
  ['a JOIN b USING (x, subject) JOIN c USING (x)', true],
  ['a JOIN b USING (w)', false],
  ['a, b WHERE a.subject = b.subject AND x = 1', true],
  ['a, b WHERE a.subject = x OR x = b.subject', false],
  ['a WHERE subject IN (TABLE b) AND EXISTS (TABLE c)', true],
  ['a WHERE email IN (TABLE b)', false],
])('%s joins on the subject: %s', (from, joins) =>
  expect(joinsOnSubject(parseStatements(`SELECT FROM ${from}`, postgres)[0]!.select, tablesOf(catalogue))).toBe(joins),
);

test("a join's advice names the identifier, and leaves the user's own words", () =>
  expect(() => joinOf('(SELECT email, rank() OVER "my subject" AS r FROM sale) s WHERE r = 1')).toThrow(
    'Add WINDOW my subject AS (PARTITION BY email ...)',
  ));

test('tables that are joined on the subject are one side, led by the one with the identifier', () =>
  expect(joinOf('person JOIN sale USING (subject)')?.sides).toMatchObject([
    { table: { name: 'sale' }, further: [{ name: 'person' }] },
  ]));

test.each([
  [["sale(vaults => 'b/main')", "sale(vaults => 'a/main')"], { names: ['a/main', 'b/main'] }, ['b/main', 'a/main']],
  [["sale(vaults => 'b/main')", 'sale'], undefined, ['b/main']],
  [["sale(vaults => 'k=v') WHERE vault = 'a/main'", "sale(vaults => 'k=v')"], { labels: ['k=v'] }, ['a/main']],
])('%j ask the Vaults %j', (froms, vaults, namedVaults) =>
  expect(joinOf(...froms)).toMatchObject({ sides: [{ vaults }], namedVaults }),
);

test.each([
  [
    "count(DISTINCT email) FROM sale; SELECT count(DISTINCT email) FROM ^sale(vaults => 'k=v')",
    'one set of Vaults for sale',
  ],
  ['count(DISTINCT email) FROM sale; ^SELECT count(*) FROM sale', 'this statement does not'],
  ['count(*) FROM sale JOIN ^person USING (email)', 'person has no identifier. Governance'],
  [
    'count(*) FROM sale JOIN ^contact USING (subject)',
    'for contact. If they lie in different Vaults, join them on email',
  ],
  ['count(*) FROM person JOIN sale USING (subject) JOIN ^contact USING (email)', 'people of person and contact'],
  ['count(*) FROM sale JOIN ^stay USING (subject)', 'joins: [sale] for stay. Or ask'],
])('SELECT %s is refused', (text, reason) => expectRefusal(`SELECT ${text}`, 'SqlUnsupported', reason));
