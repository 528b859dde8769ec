/** Files for tables as their table files describe them. */
import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { tryChanges, type Catalogue, type DerivationRule } from '@scs/protocol/catalogue';
import type { ImportFile } from '@scs/ingest/staging';
import { aFolder, copiedIn, openStore, parquetOf, PRODUCER } from '../testing/a-store.ts';
import { consentHistory } from '../store/subjects/consent-history.ts';
import { readSubjectConsents, readSubjectRecords } from '../store/subjects/subject-view.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { checkRecords } from './check.ts';
import { undoImport } from './delivery/undo.ts';
import { grantForFile, importConsents, importRecords, type RecordOptions } from './import.ts';
import { lostReports, waiveImports } from './missing.ts';
import { importReports } from './report.ts';

const column = (derivation: DerivationRule, name = derivation.from) => ({ name, derivation });
const withTables = (base: Catalogue, causes: string[], ...more: ReturnType<typeof column>[]): Catalogue => {
  const patient = [
    column({ kind: 'values', from: 'cause', values: causes }),
    column({ kind: 'listedNumbers', from: 'grade', values: ['8', '9', '10'] }),
    column({ kind: 'number', from: 'age', range: { low: '0', high: '110' } }),
    column({ kind: 'number', from: 'serum_level', places: 2, range: { low: '0', high: '12' } }),
    column({ kind: 'nullableBoolean', from: 'died' }),
    column({ kind: 'boolean', from: 'smoker', values: ['yes'] }, 'smokes'),
    ...more,
  ];
  const visit = [column({ kind: 'timestamp', from: 'seen' }), column({ kind: 'text', from: 'code' })];
  return tryChanges(base, [
    { kind: 'setTable', table: { name: 'study.patient', rows: 'one-per-subject', columns: patient } },
    { kind: 'setTable', table: { name: 'study.visit', columns: visit } },
  ]).catalogue;
};
const catalogue = withTables({ domains: [], canonicalAttributes: [], queryAttributes: [] }, [
  'circulatory',
  'respiratory',
]);
const PATIENT = 'study.patient';
const VISIT = 'study.visit';
const { folder, remove } = await aFolder();
const open = (name: string): Promise<VaultStore> =>
  openStore(join(folder, name), { catalogue, domains: [PATIENT, VISIT], enterprise: PRODUCER, ...copiedIn(folder) });
let store: VaultStore;
beforeAll(async () => {
  await (await open('first')).close();
  await cp(join(folder, 'first'), join(folder, 'backup'), { recursive: true });
  store = await open('first');
});
afterAll(() => store.close().then(remove));

const quiet = (): void => undefined;
const csv = async (text: string): Promise<ImportFile> => {
  const path = join(store.folders.incoming, 'file.csv');
  await writeFile(path, text);
  return { path, format: 'csv' };
};
const load = async (domain: string, text: string, options: RecordOptions = {}) =>
  importRecords(store, domain, await csv(text), quiet, options);
const held = async (subject: string, domain: string, ...fields: string[]) =>
  (await readSubjectRecords(store, subject, 10))
    .find((of) => of.domain === domain)
    ?.records.map((record) => fields.map((field) => record[`${domain}.${field}`] ?? record[field]));

test('columns come in by their short names, and a subject sees them as they were written', async () => {
  await load(PATIENT, 'ID;Serum Level;DIED;Grade\nann;1,5;True;9\nbob;-0,25;;10\n', { preset: { subject: 'id' } });
  expect(await held('ann', PATIENT, 'serum_level', 'died', 'grade', 'producer')).toEqual([
    ['1.50', 'true', '9', PRODUCER],
  ]);
  expect(await held('bob', PATIENT, 'serum_level', 'died')).toEqual([['-0.25', undefined]]);
  const path = await parquetOf(
    store,
    "SELECT 'ann' AS subject, TIMESTAMPTZ '2024-03-01 20:30:05.5Z' AS seen, 'E11' AS code",
  );
  await importRecords(store, VISIT, { path, format: 'parquet' }, quiet, { preset: { timeZone: 'Europe/Berlin' } });
  expect(await held('ann', VISIT, 'seen', 'code')).toEqual([['2024-03-01 21:30:05.5', 'E11']]);
});

test('a period is replaced by the days of a timestamp', async () => {
  await load(VISIT, 'subject,seen\ncy,2023-01-31 23:00\ncy,2023-02-01 01:00\n');
  await load(VISIT, 'subject,seen\ncy,2023-02-02 08:00\n', { replaces: { period: 'month' } });
  expect(await held('cy', VISIT, 'seen')).toEqual([['2023-02-02 08:00:00'], ['2023-01-31 23:00:00']]);
});

const ODD = `subject,cause,grade,age,serum_level,smoker
d1,Respi ratory,12,111,1.255,Ye s
d2,Respi ratory,9,40,13,no
d3,rare,9,40,1.25,Yes
`;
const FINDINGS = [
  'column age: 1 value is outside 0 to 110, and counts as the nearer end: "111" (1)',
  'column cause: 3 values are not listed, and count as NULL: "Respi ratory" (2; the list has "respiratory"), "rare" (1)',
  'column grade: 1 value is not listed, and counts as NULL: "12" (1)',
  'column serum_level: 1 value is outside 0 to 12, and counts as the nearer end: "13.00" (1)',
  'column serum_level: 1 value has more places than the column\'s 2, and is rounded: "1.255" (1)',
  'column smokes: 1 value narrowly misses the list, and counts as false: "Ye s" (1; the list has "yes")',
];
test('nothing vanishes: the owner alone is told the values, and no report keeps them', async () => {
  const checked: string[] = [];
  await checkRecords(store, PATIENT, await csv(ODD), (line) => checked.push(line.trim()));
  expect(checked).toEqual(expect.arrayContaining(FINDINGS));

  const logged: string[] = [];
  const told: string[] = [];
  await importRecords(store, PATIENT, await csv(ODD), (line) => logged.push(line), {
    tellOwner: (line) => told.push(line),
  });
  expect(told).toEqual(FINDINGS.map((line) => `note: ${line}`));
  expect(logged.join()).not.toMatch(/ratory|rare|111/);

  await store.erase('d3');
  expect((await importReports(store)).at(-1)?.findings[1]).toMatchObject({
    rows: 3,
    commonest: [{ value: 'Respi ratory', rows: 2, near: 'respiratory' }],
  });
  expect(
    JSON.stringify(await store.database.read((sql) => sql.rows('SELECT notes, findings FROM import_reports'))),
  ).not.toContain('rare');
});

test('True in a column of integers is not taken for an amount', () =>
  expect(load(PATIENT, 'subject,age\ne1,True\n')).rejects.toThrow(/row 1: .*make the column a boolean/));

test('one row for each subject: a second is refused, a later one replaces, and that can be taken back', async () => {
  const twice = 'subject,age\nf1,1\n\nf2,2\nf1,3\n';
  await expect(load(PATIENT, twice)).rejects.toThrow(/row 3.*line 5.*an earlier row has this subject/);
  await expect(checkRecords(store, PATIENT, await csv(twice), quiet)).rejects.toThrow('row 3: an earlier row');
  await load(PATIENT, 'subject,age\nf1,1\nf2,2\n');
  expect(await load(PATIENT, 'subject,age\nf1,5\nf2,2\n')).toMatchObject({ rows: 1n, replaced: 1n, duplicates: 1n });
  expect(await held('f1', PATIENT, 'age')).toEqual([['5']]);
  await undoImport(store, BigInt((await importReports(store)).at(-1)!.id!), quiet);
  expect(await held('f1', PATIENT, 'age')).toEqual([['1']]);
});

test('a longer list counts once it is in force, and an older catalogue does not undo it', async () => {
  const longer = withTables(catalogue, ['circulatory', 'respiratory', 'rare']);
  await store.learn(longer, true);
  await store.learn(catalogue);
  expect(await load(PATIENT, 'subject,cause\ng1,rare\n')).not.toHaveProperty('findings');
});

test('the same file fills a column that its table has gained', async () => {
  const text = 'subject,age,ward\nh1,30,east\n';
  await load(PATIENT, text);
  await store.learn(withTables(store.catalogue, ['rare'], column({ kind: 'text', from: 'ward' })), true);
  await load(PATIENT, text);
  expect(await held('h1', PATIENT, 'age', 'ward')).toEqual([['30', 'east']]);
});

test('a column that its table has lost is not missed in a file', async () => {
  await store.learn(withTables(store.catalogue, ['rare']), true);
  await load(PATIENT, 'subject,cause,grade,serum_level,died,smoker\ni1,rare,8,1.5,true,yes\n');
  expect((await importReports(store)).at(-1)?.notes).toEqual([
    'the file has no column for age: missing in all its records',
  ]);
});

test('C4, B8: a stated ground undoes no revocation and no erasure, and outlives a restore', async () => {
  const revoke = async (subject: string) =>
    importConsents(
      store,
      await csv(`subject,usage,state,time\n${subject},analytics,revoked,2001-01-01T00:00:00Z\n`),
      Date.now(),
      quiet,
    );
  const people = ['plain', 'own', 'before', 'after', 'erased', 'objecting'];
  const text = `subject,code\n${people.map((name) => `${name},x\n`).join('')}`;
  await load(VISIT, text);
  await store.consent({ subject: 'own', usage: 'analytics', state: 'revoked', time: 5 });
  await store.consent({ subject: 'objecting', usage: 'marketing', state: 'revoked', time: 5 });
  await revoke('before');
  await store.erase('erased');
  const ground = { usages: ['analytics'], basis: 'ethics vote 12', time: Date.parse('2026-01-02') } as const;
  expect((await grantForFile(store, VISIT, await csv(text), ground)).rows).toBe(3n);
  await revoke('after');

  const granted = async () => {
    const all = await Promise.all(people.map((name) => readSubjectConsents(store, name)));
    return people.filter((_, i) => all[i]?.consents.some((consent) => consent.granted));
  };
  const history = [{ usage: 'analytics', state: 'granted', time: '2026-01-02T00:00:00.000Z', basis: 'ethics vote 12' }];
  expect([await granted(), (await readSubjectConsents(store, 'plain')).history]).toEqual([['plain'], history]);
  const months = await store.database.read((sql) => consentHistory(sql, '2025-06', ground.time));
  expect(months.filter((month) => month.granted > 0)).toEqual([
    { usage: 'analytics', month: '2026-01', granted: 1, revoked: 0 },
  ]);

  await store.close();
  store = await open('backup');
  // The backup also lacks the files of the earlier tests, which would have to return first.
  const earlier = (await lostReports(store)).filter(({ domain }) => domain === VISIT).slice(0, -1);
  for (const { lost } of earlier) await waiveImports(store, lost.id, quiet);
  await load(VISIT, text);
  expect([await granted(), (await readSubjectConsents(store, 'plain')).history]).toEqual([['plain'], history]);
});

test("a revocation in the month of its grant shows in the owners' figures", async () => {
  const text = 'subject,code\nann,x\nbob,x\n';
  const time = Date.parse('2026-01-02');
  await load(VISIT, text);
  await grantForFile(store, VISIT, await csv(text), { usages: ['training'], basis: 'ethics vote 12', time });
  await store.consent({ subject: 'ann', usage: 'training', state: 'revoked', time: time + 1000 });
  const months = await store.database.read((sql) => consentHistory(sql, '2025-06', time + 2000));
  expect(months.filter(({ usage }) => usage === 'training')).toEqual([
    { usage: 'training', month: '2026-01', granted: 2, revoked: 1 },
  ]);
});
