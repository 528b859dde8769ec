import { expect, test } from 'vitest';
import { tableOf } from '@scs/protocol/sql';
import type { PublishedSlot } from '../../kube/objects.ts';
import { withTableFile } from '../../tables/table-file.ts';
import { describeLines, shownTable, tableJson } from './tables.ts';

const FILE = `
table: study.patient
rows: one-per-subject
joins: [study.visit]
columns:
  grade: [8, 9, 10]
  dose: { type: decimal, places: 2, range: [0, 12.5], unit: mg }
  seen: timestamp
  code: text
  email: { identifier: email }
---
table: study.visit
columns: { paid: boolean }
`;
const catalogue = withTableFile(FILE, 'study.yaml', 'CatalogueInvalid');
const shown = (...places: PublishedSlot[]) => shownTable(tableOf(catalogue, 'study.patient')!, places, { catalogue });
const having = (...fields: string[]): PublishedSlot => ({ vault: 'alder/patients', state: 'Serving', fields });

test('describe shows types, ranges, and the tables that go together', () => {
  const text = describeLines(shown()).join('\n');
  expect(text).toContain('one row for each subject.\nWithin a Vault it goes together with study.visit.');
  expect(text).toMatch(/^dose +numeric \(2 places, 0 to 12.5, mg\)$/m);
  expect(text).toMatch(/^seen +timestamp$/m);
  expect(text).toMatch(/^code +text \(not listed\)/m);
  expect(text).toContain('Values of grade:\n  8, 9, 10, NULL');
});

test.each<[string, PublishedSlot[], string[] | undefined]>([
  ['there is no Vault', [], undefined],
  ['one Vault says nothing', [having('dose'), { vault: 'birch/patients', state: 'Serving' }], undefined],
  ['each says what it has', [having('dose', 'email'), having('study.patient.grade')], ['code', 'seen']],
  [
    'the only one with a column is gone',
    [having('dose', 'seen', 'code'), { ...having('grade'), state: 'Gone' }],
    ['email', 'grade'],
  ],
])('the columns that are left out if %s', (_when, places, absent) => {
  const json = tableJson(shown(...places));
  expect(json.absent?.toSorted()).toEqual(absent);
  expect([...json.columns, ...(json.identifiers ?? [])]).toHaveLength(6 - (absent?.length ?? 0));
});
