/** Exports that could give a wrong answer without a word. Each has its right value, or its note. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { tableFileText, withTableFile } from '@scs/client/tables';
import { connectedTables } from '@scs/protocol/catalogue';
import { tablesOf } from '@scs/protocol/sql';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { fileRecords, inferFromFolders, KeptRecords, type FileOptions } from '../index.ts';
import { csv, tried, written, type Files } from '../testing/exports.ts';

const N = 400;
const patients = csv('patient_id,sex,gp', N, (i) => [i, 'FM'[i % 2], 1 + (i % 40)]);
const visits = (first = 9000) => csv('visit_id,patient_id,cost', N, (i) => [first + i, i, i % 2]);
const labs = (key: (id: number) => string) =>
  csv('patient_id,visit_id,value', N, (i) => [i, i % 4 ? key(9000 + i) : '', i % 9]);
const staff = (key: string) => csv(`${key},role`, 40, (i) => [i, i % 2 ? 'doctor' : 'nurse']);
const CLINIC = { 'a/patients.csv': patients, 'a/visits.csv': visits() };
const FLOATS = { ...CLINIC, 'a/labs.csv': labs((id) => `${id}.0`) };
const STAFF = { 'a/patients.csv': patients, 'a/employees.csv': staff('employee_id') };
const BY_ID = { 'a/patients.csv': patients.replace('patient_id', 'id'), 'a/doctors.csv': staff('id') };
const BARE = {
  ...CLINIC,
  'a/patients.csv': csv('patient_id,first_name,last_name', N + 50, (i) => [i, `F${i}`, `L${i}`]),
};
const CHANGES = {
  'a/visits.csv': csv('Op,visit_id,patient_id', N + 100, (i) => [i > N ? 'UD'[i % 2] : 'I', i % N, i % N]),
  'a/labs.csv': csv('visit_id,value', N, (i) => [i % N, i % 9]),
};
const APPLIED = [
  {
    file: 'visits.csv',
    settings: { key: 'visit_id', changed: 'replace' as const, deleted: { column: 'Op', values: ['D'] } },
  },
];
const MANY = Object.fromEntries(
  Array.from({ length: 200 }, (_, i) => [`a/t${i}.csv`, csv(`patient_id,x${i}`, N, (id) => [id, 1])]),
);

const VISITS = 'SELECT count(*) FROM visits';
const UNTESTED = 'SELECT count(*) FROM visits v WHERE NOT EXISTS (SELECT 1 FROM labs l WHERE l.visit_id = v.visit_id)';
const NOTHING = /^$/;

/** A case without a value is refused. */
type Case = [name: string, Files, statement: string, value: number | undefined, said: RegExp, Partial<FileOptions>?];
const CASES: readonly Case[] = [
  ['clean files', { ...CLINIC, 'a/labs.csv': labs(String), 'a/README.md': 'Hello' }, UNTESTED, 100, NOTHING],
  [
    'a subfolder of parts',
    { 'a/patients.csv': patients, 'a/visits/part-0.csv': visits(), 'a/visits/part-1.csv': visits(0) },
    VISITS,
    800,
    NOTHING,
  ],
  [
    'a lone table beside a skipped file',
    { 'a/patients.csv': patients, 'a/deaths.sav': '$FL2@(#) SPSS DATA FILE' },
    'SELECT count(*) FROM deaths',
    undefined,
    /deaths.sav is not read[^]+only to its own name/,
  ],
  [
    'a site with another name for the table',
    { ...CLINIC, 'b/patients.csv': patients, 'b/encounters.csv': visits() },
    VISITS,
    400,
    /^b.main was not asked, because it has no table visits. Its tables are encounters, patients.$/,
  ],
  ['keys written as floats', FLOATS, UNTESTED, 100, /300 keys that end in .0/],
  [
    'keys with a prefix',
    { ...CLINIC, 'a/labs.csv': labs((id) => `V${id}`) },
    UNTESTED,
    400,
    /labs.visit_id matches visits.visit_id in 0 of 300 rows \(0%\) in a.main/,
  ],
  [
    'staff beside patients',
    STAFF,
    "SELECT count(*) FROM patients p JOIN employees e ON e.employee_id = p.gp WHERE role = 'nurse'",
    200,
    NOTHING,
    { subject: 'patients.patient_id' },
  ],
  ['a table of names only', BARE, 'SELECT count(*) FROM patients LEFT JOIN visits USING (patient_id)', 450, NOTHING],
  ['a file of changes', CHANGES, VISITS, undefined, /Op seems to mark changes, and its 50 updates and 50 deletions/],
];
const FURTHER_CASES: readonly Case[] = [
  [
    'applied changes',
    CHANGES,
    'SELECT count(*) FROM visits JOIN labs USING (visit_id)',
    350,
    /^(?![^]*mark changes)/,
    { mappings: APPLIED },
  ],
  ['changes that break a link', CHANGES, 'SELECT count(*) FROM labs', undefined, /repeated[^]+mark changes/],
  [
    'partitions',
    { 'a/visits/year=1/0.csv': visits(), 'a/visits/year=2/0.csv': visits(0) },
    `${VISITS} WHERE year = 2`,
    400,
    NOTHING,
  ],
  [
    'a copied part',
    { 'a/visits/0.csv': visits(), 'a/visits/1.csv': visits() },
    VISITS,
    400,
    /left out 1.csv, which is a copy of 0.csv/,
  ],
  [
    'a part with fewer columns',
    { 'a/visits/0.csv': visits(), 'a/visits/1.csv': 'patient_id,visit_id\n1,1\n' },
    'SELECT count(cost) FROM visits',
    400,
    /cost is not in 1.csv/,
  ],
  [
    'a bad row in a part',
    { 'a/visits/0.csv': visits(), 'a/visits/1.csv': `visit_id,patient_id,cost\n1,1,1\n2,${'x'.repeat(300)},1\n` },
    VISITS,
    undefined,
    /visits: 1.csv: column patient_id, row 2/,
  ],
  [
    'a lone table beside an empty one',
    { 'a/patients.csv': patients, 'a/deaths.csv': 'patient_id,day\n' },
    'SELECT count(*) FROM deaths',
    undefined,
    /no rows, and are left out: deaths/,
  ],
  [
    'people with a prefix',
    { ...CLINIC, 'a/patients.csv': patients.replaceAll(/^\d/gm, 'P$&') },
    VISITS,
    400,
    /visits.patient_id matches patients.patient_id in 0 of 400/,
  ],
  [
    'a key without its table',
    { 'a/drugs.csv': labs((id) => `0${id % 2}`), 'a/labs.csv': labs(String) },
    'SELECT count(*) FROM labs LEFT JOIN drugs USING (patient_id, visit_id)',
    undefined,
    /visit_id in 0 of 300 rows/,
  ],
  [
    'no choice between staff and patients',
    STAFF,
    'SELECT count(*) FROM patients JOIN employees USING (subject)',
    undefined,
    /Choose one/,
  ],
  ['only the patients asked', STAFF, 'SELECT count(*) FROM patients', 400, NOTHING],
  [
    'doctors who have an id too',
    BY_ID,
    'SELECT count(*) FROM patients p JOIN doctors d ON d.id = p.gp',
    400,
    NOTHING,
    { subject: 'patients.id' },
  ],
  [
    'payers',
    { 'a/payers.csv': staff('id'), 'a/encounters.csv': csv('id,patient,payer', N, (i) => [i, `p${i}`, 1 + (i % 40)]) },
    'SELECT count(*) FROM encounters e JOIN payers p ON p.id = e.payer',
    400,
    NOTHING,
  ],
  [
    "a patient's code",
    { ...CLINIC, 'a/patients.csv': patients.replace('gp', 'code') },
    'SELECT count(*) FROM patients JOIN visits USING (subject)',
    400,
    NOTHING,
  ],
  [
    'a site that lacks the only asked column',
    { 'a/visits.csv': visits(), 'b/visits.csv': labs(String) },
    'SELECT count(cost) FROM visits',
    400,
    /cost is not in b/,
  ],
  [
    'a misspelled column',
    CLINIC,
    'SELECT avg(cosst) FROM visits',
    undefined,
    /\bcost\b[^]+also have the tables patients/,
  ],
  ['a damaged file that is not needed', { ...CLINIC, 'a/other.csv': 'x,y\n1,2,3\n' }, VISITS, 400, NOTHING],
  [
    'an order of day and month that only another column shows',
    { 'a.csv': csv('patient_id,seen,born', N, (i) => [i, '01/02/2024', '25/03/1970']) },
    "SELECT count(*) FROM p WHERE seen = '2024-02-01'",
    400,
    /^/,
  ],
  ['one of 200 tables', MANY, 'SELECT count(*) FROM t7', 400, NOTHING],
];

test.each<Case>([...CASES, ...(LONG_RUN ? FURTHER_CASES : [])])(
  '%s',
  async (_, files, statement, value, said, options) => {
    expect(await tried(files, statement, options)).toEqual({ value, said: expect.stringMatching(said) });
  },
);

const proposed = async (files: Files, subject?: string, mappings?: FileOptions['mappings']) => {
  using folder = written(files);
  const { tables, notes } = await inferFromFolders('h.', folder.data, {
    subject,
    mappings,
    withoutPeople: [],
    isProposal: true,
  });
  const text = tableFileText(tables.map(({ definition }) => definition));
  return {
    tables,
    text,
    said: textsOf(notes).join('\n'),
    catalogue: withTableFile(text, 'proposed', 'CatalogueInvalid'),
  };
};

test('a proposal neither joins staff with patients, nor stops at a table of names', async () => {
  const { text, said } = await proposed({ ...STAFF, ...BARE }, 'patients.patient_id');
  expect(text.match(/h\.\w+/g)).toEqual(['h.visits']);
  expect(said).toMatch(/not merged with them: employees[^]+are left out: patients/);
});

if (LONG_RUN)
  test('with a table file, a link fails aloud, and the proposed mapping repairs it', async () => {
    const { catalogue, tables, said } = await proposed(FLOATS);
    expect(said).toContain('labs.visit_id to visits 100%');
    expect((await tried(FLOATS, UNTESTED, { catalogue })).said).toContain('in 0 of 300 rows (0%)');
    const mappings = [{ file: 'labs.csv', settings: tables[0]!.mappings[0]! }];
    expect((await tried(FLOATS, UNTESTED, { catalogue, mappings })).value).toBe(100);
  });

if (LONG_RUN)
  test('the advised column keeps a table of names in a proposal', async () => {
    const settings = { computed: [{ column: 'listed', sql: 'true' }] };
    expect((await proposed(BARE, undefined, [{ file: 'patients.csv', settings }])).text).toMatch(
      /h.patients[^]+listed/,
    );
  });

if (LONG_RUN)
  test('40 tables go together, though none may list so many', async () => {
    const { catalogue } = await proposed(Object.fromEntries(Object.entries(MANY).slice(0, 40)));
    expect(connectedTables(catalogue)[0]).toHaveLength(40);
  });

if (LONG_RUN)
  test('200 tables are one too many for a catalogue', async () => {
    await expect(proposed(MANY)).rejects.toThrow('200 tables, and a catalogue has room for 199');
  });

test('only the asked columns are loaded, with the tables that lead to their person', async () => {
  const notes = csv('visit_id,kind,length', N, (i) => [9000 + i, i % 2, i % 3]);
  using folder = written({ ...FLOATS, 'a/notes.csv': notes });
  using records = await fileRecords({ data: folder.data, statement: 'SELECT kind, count(*) FROM notes GROUP BY 1' });
  const columns = tablesOf(records.catalogue).flatMap((table) =>
    table.columns.map(({ name }) => `${table.name}.${name}`),
  );
  expect(columns.toSorted()).toEqual(['notes.kind', 'notes.visit_id', 'visits.visit_id']);
  expect(records.unneeded).toEqual(['labs', 'patients']);
});

test('one odd row of a long file widens its columns', async () => {
  const odd = [1, 'rare', 7, 9000.25, 'x1', 'late', 'w0'];
  const row = (i: number) =>
    i === 23_456 ? odd : [i, 'AB'[i % 2], i % 2, i % 50, i % 3, '', `w${i < 100 ? i % 9 : 9}`];
  using folder = written({ 'a.csv': csv('patient_id,kind,flag,cost,grade,gap,ward', 41_000, row) });
  using records = await fileRecords({ data: folder.data, subject: 'patient_id' });
  const [table] = tablesOf(records.catalogue);
  expect(table?.onePerSubject).toBeUndefined();
  expect(
    Object.fromEntries(
      table!.columns.map(({ name, values, type, range }) => [name, values?.join() ?? range?.high ?? type]),
    ),
  ).toEqual({
    kind: 'A,B,rare',
    flag: '10',
    cost: 'decimal',
    grade: '0,1,2,x1',
    gap: 'text',
    ward: 'w0,w1,w2,w3,w4,w5,w6,w7,w8,w9',
  });
});

test('kept records serve other statements, until one reads the files otherwise or a file changes', async () => {
  using folder = written(BARE);
  using kept = new KeptRecords();
  const loadFor = async (statement: string) => {
    using records = await kept.open({ data: folder.data, statement });
    return records.snapshots;
  };
  const first = await loadFor(VISITS);
  expect(await loadFor('SELECT avg(cost) FROM visits v JOIN patients p ON p.patient_id = v.patient_id')).toBe(first);
  expect(await loadFor("SELECT count(*) FROM patients WHERE last_name LIKE 'L%'")).not.toBe(first);
  appendFileSync(join(folder.path, 'a/visits.csv'), '1,1,1\n');
  expect(await loadFor(VISITS)).not.toBe(first);
});
