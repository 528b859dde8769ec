import { expect, test } from 'vitest';
import { MAX_ROW_COLUMNS } from '@scs/protocol/sql';
import { integer } from './algebra/value.ts';
import { planRows } from './plan-rows.ts';
import { catalogue, expectRefusal, postgres, refusal } from './testing/few-rows.ts';

const rowsOf = (text: string) => planRows({ text, name: 'it' }, catalogue, postgres);

test.each([
  [
    "age + 1 AS a, subject AS who FROM person(vaults => 'k=v')",
    {
      subject: 'who',
      vaults: { labels: ['k=v'] },
      warnings: [],
      columns: [{ name: 'a', values: { low: 1, high: 101 } }],
    },
  ],
  [
    'subject, count(*) FROM sale a JOIN sale(events => 64) b USING (subject) GROUP BY 1',
    { isPerPerson: true, tables: [{ name: 'sale' }], warnings: [{ code: 'join-limit' }] },
  ],
  ['DISTINCT ON (subject) subject, i FROM sale ORDER BY subject, i', { columns: [{ name: 'i' }] }],
  [
    'subject, i FROM (SELECT *, row_number() OVER (PARTITION BY subject ORDER BY i) r FROM sale) s WHERE r = 1',
    { columns: [{ name: 'i' }] },
  ],
])('SELECT %s has one row for each person', (text, facts) => {
  const rows = rowsOf(`SELECT ${text}`);
  expect(rows).toMatchObject(facts);
  expect(rows.plan([rows.columns[0]!.expression, integer(1)]).rows.columns).toHaveLength(2);
});

test.each([
  ['* FROM person; ^SELECT 1', 'SqlInvalid', 'exactly one'],
  ['^age FROM person', 'SqlInvalid', 'rows of people'],
  ['^count(*) FROM person', 'SqlInvalid', 'rows of people'],
  ['^unheard FROM person', 'SqlUnknownName', ''],
  ['subject FROM ^sale', 'SqlInvalid', 'rows: one-per-subject'],
  ['subject FROM sale GROUP BY ^subject, kind', 'SqlInvalid', 'several rows'],
  [
    'subject FROM (SELECT *, rank() OVER (PARTITION BY subject ORDER BY i) r FROM sale) s WHERE r = 1',
    'SqlInvalid',
    'several rows',
  ],
  [
    'subject FROM (SELECT *, row_number() OVER (PARTITION BY subject ORDER BY i) r FROM sale) s WHERE r <= 2',
    'SqlInvalid',
    'several rows',
  ],
  ['DISTINCT ON (subject, kind) subject FROM sale ORDER BY subject, kind, i', 'SqlInvalid', 'several rows'],
  ['DISTINCT ON (subject) subject, ^bill FROM sale ORDER BY subject, i', 'SqlNamesPerson', ''],
  ['* FROM person LIMIT ^1', 'SqlMixesPeople', ''],
  ['^email FROM sale', 'SqlUnsupported', 'matched by email'],
])('SELECT %s gives %s', (text, code, reason) => expectRefusal(`SELECT ${text}`, code, reason, rowsOf));

test('a row has a limited number of integers', () => {
  const planning = (length: number) => () => rowsOf('TABLE person').plan(Array.from({ length }, (_, i) => integer(i)));
  expect(planning(MAX_ROW_COLUMNS)).not.toThrow();
  expect(planning(MAX_ROW_COLUMNS + 1)).toThrow(refusal('SqlTooLarge', 'fewer columns'));
});
