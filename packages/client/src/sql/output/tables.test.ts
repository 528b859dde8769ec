import { expect, test } from 'vitest';
import { tableOf } from '@scs/protocol/sql';
import type { PublishedSlot } from '../../kube/objects.ts';
import { withTableFile } from '../../tables/table-file.ts';
import { withBars } from '../../testing/made-up-answers.ts';
import { containing, stub } from '../../testing/stubs.ts';
import { describeLines, granularityText, shownTable, tableJson, tablesLines } from './tables.ts';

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

const FILM = { name: 'film', description: '', withoutPeople: true, columns: [] };
const OLD = {
  name: 'old',
  type: 'text',
  values: ["it's", 'b'],
  groupable: true,
  attribute: { state: 'deprecated', successor: 'new', description: 'A list.' },
};
const RENTAL = {
  name: 'rental',
  description: 'Loans.',
  maxRows: 1200,
  subject: 'customer',
  key: ['a', 'b'],
  columns: [OLD],
  identifiers: [{ name: 'mail', kind: 'email', description: 'Hashed.' }],
  links: [
    { table: 'card', key: ['x', 'y'], columns: ['a', 'b'], owner: true },
    { table: 'film', key: ['id'], columns: ['c'], maxMatches: 4 },
  ],
};
const VAULTS = [
  {
    vault: 'a/a',
    state: 'Serving',
    sizeBand: 1,
    maxSubjects: 4096,
    period: { first: 'May', last: 'June' },
    usages: ['x', 'y'],
    labels: ['north'],
    unsupplied: ['rental.old', 'rental.gone'],
  },
  { vault: 'b/b', state: 'Away', sizeBand: 2 },
];
const KEY = 'only grouped by, joined on and counted';

test('the list counts the subject and the identifiers as columns', () =>
  expect(withBars(tablesLines([stub({ table: RENTAL, vaults: VAULTS }), stub({ table: FILM })])).slice(0, 4)).toEqual([
    'table|columns|Vaults|size bands|period|description',
    'rental|3|2|1, 2|May to June; not stated|Loans.',
    'film|0|?|?|?',
    '',
  ]));

test('a description has links, columns, Vaults, rules and values', () =>
  expect(
    withBars(
      describeLines(
        stub({ table: RENTAL, vaults: VAULTS, absent: ['gone'], rules: [{ vault: 'a/a', lines: ['All columns.'] }] }),
      ),
    ),
  ).toEqual([
    'rental: Loans.',
    containing('1,200 rows'),
    containing('called customer'),
    'Its key is a, b.',
    'It finds its person in card (x, y) by a, b.',
    'It links to film (id) by c.',
    containing('on c, with at most 4'),
    '',
    'column|type|granularity|description',
    containing(`subject|key|${KEY}`),
    `mail|identifier (email)|${KEY}|Hashed.`,
    'old|text (2 values)|Deprecated; use new. A list.',
    '',
    containing('has gone.'),
    '',
    'Vault|state|size band|period that it says it covers|usages|labels',
    'a/a|Serving|1 (up to 4,096 people)|May to June|x, y|north',
    'b/b|Away|2|not stated',
    'a/a does not supply rental.old.',
    '',
    'Your rule in a/a:',
    'All columns.',
    '',
    'Values of old:',
    "'it''s', 'b'",
  ]));

test.each([
  [[], 'No Vault'],
  [undefined, 'No cluster'],
])('a table without people, in the Vaults %j', (vaults, said) => {
  expect(describeLines(stub({ table: FILM, vaults }))).toEqual([
    'film',
    containing('no people'),
    '',
    containing('column'),
    '',
    containing(said),
  ]);
  expect(tableJson(stub({ table: FILM, vaults }))).toEqual({ ...FILM, vaults: vaults ?? null });
});

test('JSON has the same facts', () => {
  const facts = { vaults: VAULTS, joins: ['card'], forbidden: ['x'], rules: [] };
  expect(tableJson(stub({ table: RENTAL, ...facts }))).toMatchObject({
    ...facts,
    identifiers: RENTAL.identifiers,
    columns: [
      { name: 'subject', type: 'key', nullable: false, groupable: false },
      { name: 'old', description: 'A list.' },
    ],
  });
});

test.each([
  [{ type: 'key' }, KEY],
  [{ type: 'date', minimumDays: 1 }, 'single days'],
  [{ type: 'date', minimumDays: 2 }, containing('2 days')],
  [{ type: 'text', minimumValues: 1, groupable: true }, ''],
  [{ type: 'text', minimumValues: 2 }, containing('2 values; not in GROUP BY')],
])('the granularity of %j', (column, text) => expect(granularityText(stub(column))).toEqual(text));
