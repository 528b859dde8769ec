import { afterAll, expect, test } from 'vitest';
import { Scratch } from '../files/scratch.ts';
import { byTable, openData } from '../import/layout.ts';
import { Mentions } from '../names/mentions.ts';
import { csv, written } from '../testing/exports.ts';
import { inferDatabase, type DatabaseOptions } from './index.ts';

const scratch = await Scratch.open();
const folder = written({
  'a/patients.csv': csv('patient_id,age', 30, (i) => [i, 20 + (i % 2)]),
  'a/visits.csv': csv('visit_id,patient_id,ward_id,drug_code', 60, (i) => [
    100 + i,
    1 + (i % 30),
    1 + (i % 2),
    `d${i}`,
  ]),
  'a/labs.csv': csv('visit_id,value', 50, (i) => [i > 40 ? 999 : 101 + (i % 20), i % 2]),
  'a/wards.csv': csv('ward_id,floor', 2, (i) => [i, i]),
  'a/drugs.csv': csv('drug_code,price', 100, (i) => [`d${Math.min(i, 99)}`, i % 2]),
  'a/stocks.csv': csv('main_ward_id,drug_code', 34, (i) => [1 + (i % 2), `d${Math.ceil(i / 2)}`]),
  'a/bills.csv': csv('patient_id,visit_id,total', 40, (i) => [
    ['', 9][i - 1] ?? 1 + (i % 30),
    101 + ((i - 1) % 30),
    i % 2,
  ]),
  'a/consents.csv': csv('patient_id', 30, (i) => [i]),
  'a/drafts.csv': 'patient_id,words\n',
  'a/weather.csv': csv('sky,wind', 4, () => ['blue', 3]),
  'a/doctors.csv': csv('id,grade', 30, (i) => [i, i % 2]),
  'a/surveys.csv': csv('person_id,mark', 30, (i) => [i, i % 2]),
});
afterAll(() => {
  scratch[Symbol.dispose]();
  folder.remove();
});
const files = byTable((await openData(scratch, folder.data, {})).files);

const inferred = async (names: string, options: DatabaseOptions = {}) => {
  const found = await inferDatabase(
    scratch,
    new Map(names.split(' ').map((name) => [name, files.get(name)!])),
    options,
  );
  const tables = found.tables.map(({ definition: { name, subject, rows, key, links } }) => ({
    name,
    subject,
    rows,
    key,
    links,
  }));
  const kinds = found.tables.flatMap(({ definition: { name, columns } }) =>
    columns.map((one) => `${name}.${one.name} ${one.derivation.kind}`),
  );
  return {
    ...found,
    tables,
    kinds,
    mappings: found.tables.flatMap(({ mappings }) => mappings),
    ofTables: found.tables.flatMap(({ notes }) => notes),
  };
};
const note = (code: string, part: string, about = {}) => ({ code, text: expect.stringContaining(part), about });
const NAMED = { subject: 'patient_id' };
const VISITS = { name: 'visits', subject: 'patient_id', key: ['visit_id'] };

test('a table finds its person through a link, whose ends are keys', async () => {
  const { tables, kinds, mappings, notes, rates, people } = await inferred('patients visits labs');
  expect(tables).toEqual([
    { name: 'patients', subject: 'patient_id', rows: 'one-per-subject' },
    VISITS,
    { name: 'labs', links: [{ columns: ['visit_id'], table: 'visits', owner: true }] },
  ]);
  expect(kinds).toEqual(
    expect.arrayContaining(['visits.visit_id key', 'labs.visit_id key', 'visits.ward_id listedNumbers']),
  );
  expect(mappings.map(({ subject, unmatched, key }) => [subject, unmatched, key])).toEqual(
    ['patient_id', 'patient_id', 'subject'].map((subject) => [subject, 'refuse', undefined]),
  );
  expect(rates).toEqual(['visits.patient_id to patients 100%', 'labs.visit_id to visits 80%']);
  expect([...people]).toEqual([['a/main', 30]]);
  expect(notes).toMatchObject([
    note('people-guessed', 'by patients.patient_id, visits.patient_id;'),
    note('low-match-rate', '40 of 50 rows (80%) in a/main.'),
    note('person-by-link', 'through visit_id, in visits', { table: 'labs' }),
  ]);
});

test('tables without people have codes, and a bridge has limits of up to 16 matches', async () => {
  const { tables, kinds, mappings, notes, ofTables } = await inferred('visits wards drugs stocks', NAMED);
  const toWards = { columns: ['ward_id'], table: 'wards' };
  const toDrugs = { columns: ['drug_code'], table: 'drugs' };
  expect(tables.slice(1)).toEqual([
    { name: 'wards', rows: 'without-people', key: ['ward_id'] },
    { name: 'drugs', rows: 'without-people', key: ['drug_code'] },
    {
      name: 'stocks',
      rows: 'without-people',
      key: ['main_ward_id', 'drug_code'],
      links: [
        { ...toDrugs, maxMatches: 2 },
        { ...toWards, columns: ['main_ward_id'] },
      ],
    },
  ]);
  expect(tables[0]!.links).toEqual(expect.arrayContaining([toWards, toDrugs]));
  expect(kinds).toEqual(expect.arrayContaining(['visits.ward_id listedNumbers', 'visits.drug_code text']));
  expect(mappings[2]).toMatchObject({ key: 'drug_code', changed: 'replace' });
  expect(ofTables.filter(({ code }) => code === 'key-repeated')).toMatchObject([
    note('key-repeated', '1 of the rows repeat the key drug_code'),
  ]);
  expect(notes.at(-1)).toMatchObject(note('assumed-without-people', ': wards, drugs, stocks.'));
});

test("rows without a person are skipped, and a link to another's row is noted", async () => {
  const { tables, mappings, notes } = await inferred('visits bills', NAMED);
  expect(tables[1]!.links).toEqual([{ columns: ['visit_id'], table: 'visits' }]);
  expect(mappings[1]!.unmatched).toBe('skip');
  expect(notes).toMatchObject([note('link-crosses-people', 'In 1 of the rows of bills', { table: 'bills' })]);
});

test.each<[string, DatabaseOptions, string, string[], object[]]>([
  [
    'patients drafts weather',
    {},
    'patients',
    ['drafts', 'weather'],
    [
      note('table-left-out', 'no rows, and are left out: drafts.'),
      note('table-left-out', 'key, and are left out: weather.'),
    ],
  ],
  ['patients consents', { isProposal: true }, 'patients', [], [note('table-without-columns', ': consents.')]],
  [
    'visits wards drugs',
    { withoutPeople: [] },
    'visits',
    ['wards', 'drugs'],
    [note('table-left-out', '--without-people wards,drugs.')],
  ],
  ['visits wards', { withoutPeople: ['wards'] }, 'visits wards', [], []],
  [
    'patients surveys',
    {},
    'patients surveys',
    [],
    [note('people-merged', 'surveys.person_id and patients.patient_id', { table: 'surveys' })],
  ],
  ['patients surveys', { withoutPeople: ['surveys'] }, 'patients surveys', [], []],
  [
    'patients doctors',
    {},
    'patients doctors',
    [],
    [note('other-people', ': doctors.'), note('assumed-without-people', ': doctors.')],
  ],
])('%s with %j gives %s', async (names, options, kept, leftOut, notes) => {
  const found = await inferred(names, { ...NAMED, ...options });
  expect(found).toMatchObject({ tables: kept.split(' ').map((name) => ({ name })), leftOut, notes });
  for (const { table } of found.tables.flatMap(({ links = [] }) => links)) expect(kept).toContain(table);
});

test.each([
  ['count(*) FROM visits', 'visits', []],
  ['ward_id FROM visits', 'visits wards', ['assumed-without-people']],
  ['value FROM labs', 'visits labs', ['low-match-rate', 'person-by-link']],
])('SELECT %s loads %s', async (text, names, codes) => {
  const { tables, notes } = await inferred('visits labs wards doctors', {
    ...NAMED,
    identifier: 'grade',
    mentions: new Mentions(`SELECT ${text}`, true),
  });
  expect(tables.map(({ name }) => name).join(' ')).toBe(names);
  expect(notes.map(({ code }) => code).filter((code) => code !== 'table-left-out')).toEqual(codes);
});

test.each([
  ['labs', 'whose rows lead to people'],
  ['absent', 'the tables are visits, labs, wards.'],
])('--without-people %s is refused', (name, reason) =>
  expect(inferred('visits labs wards', { withoutPeople: ['wards', name] })).rejects.toThrow(reason),
);
