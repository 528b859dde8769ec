/** A start under another naming keeps every account and revocation (rules B5, C4). */
import { expect, test } from 'vitest';
import type { SubjectNaming } from '@scs/protocol/resources';
import { NAMING_RULES } from '@scs/ingest';
import { committedTables, RECORDS, type Rows } from '../../testing/subject-tables.ts';
import { CONSENTING } from './consents.ts';
import { journalMissingNames, journalNameOf, journalNamesOfImport, useNaming } from './naming.ts';
import { declaresCodes, savedNaming } from './spellings.ts';

const EMPTIED = [
  RECORDS,
  'meta',
  'spellings',
  'consents',
  'own_revocations',
  'documents',
  'folded',
  'journal',
  'name_keys',
  'twins',
  'aliases',
];
const { store, sql, insert, lines, addSubjects, addRecords, journaled, temporaryTables } =
  await committedTables(EMPTIED);
const save = (naming: object) => insert({ meta: `('subjects/naming', encode('${JSON.stringify(naming)}'))` });
const EMAIL = { kind: 'email' } as const;
const US = { kind: 'phone', countryCode: 1 } as const;

test.each<[string, object, SubjectNaming, string[]]>([
  ['nothing', { ...US, rules: NAMING_RULES }, US, ['1 earlier', '2 earlier']],
  ['the rules', US, US, ['1 +14155550132', '2 earlier']],
  ['the rules of codes', { kind: 'code' }, { kind: 'code' }, ['1 earlier', '2 earlier']],
  ['the country', { ...US, countryCode: 49, rules: NAMING_RULES }, US, ['1 +14155550132']],
  ['the kind', { ...EMAIL, rules: NAMING_RULES }, { kind: 'code' }, ['1 415 555 0132']],
])('the spellings after a change of %s', async (_, before, naming, spellings) => {
  await save({ ...before, formerAccounts: 1 });
  await addSubjects(['415 555 0132 ', '+14155550133']);
  await insert({ spellings: "SELECT id, subject, 'earlier', false FROM subjects" });
  await useNaming(store, naming);
  expect(await lines('SELECT id, name FROM spellings')).toEqual(spellings);
  expect(await savedNaming(sql)).toMatchObject({ ...naming, formerAccounts: 1, rules: NAMING_RULES });
  expect(await journaled()).toEqual([]);
});

test.each<[SubjectNaming, string[]]>([
  [US, ['1 +14155550132', '2 +15550132', '3 guest']],
  [EMAIL, ['3 guest']],
])("under %j, release 4's names lead from %j", async (naming, spellings) => {
  await addSubjects(['+141555501320', '+1 555 0132', 'guest ']);
  await useNaming(store, naming);
  expect(await lines('SELECT id, name FROM spellings')).toEqual(spellings);
  expect(await savedNaming(sql)).toMatchObject({ formerAccounts: 3 });
});

test.each<[string, number[], Rows, string[]]>([
  ['the other has the records', [1], {}, ['1 false', '2 true']],
  ['it has the records', [2], {}, ['1 true']],
  ['both have records', [1, 2], {}, ['1 false']],
  ['neither has records', [], {}, ['1 false']],
  ['it has spent budget', [1], { folded: "(2, 'marketing', 1)" }, ['1 false']],
  ['it has a document', [1], { documents: "(2, 'hash', 9, 'a.pdf', NULL, NULL, 1, 5, '', NULL)" }, ['1 false']],
])('an account in the normal form or its namesake becomes idle: %s', async (_, stocked, rows, idle) => {
  await addSubjects(['Ann@x.org', 'ann@x.org', 'Bob@x.org', 'bob@x.org']);
  await addRecords([...stocked, 3, 4]);
  await insert(rows);
  await useNaming(store, EMAIL);
  expect(await lines("SELECT id, idle FROM spellings WHERE name = 'ann@x.org'")).toEqual(idle);
});

test('C4: a new naming copies no wish, and makes twins of the accounts that share a normal form', async () => {
  await addSubjects(['415 555 0132', '+14155550132']);
  await addRecords([1, 2]);
  await insert({ consents: "(1, 'marketing', false, 5), (2, 'marketing', true, 4)" });
  await useNaming(store, US);
  expect(await lines(`FROM ${CONSENTING}`, { usage: 'marketing' })).toEqual([]);
  expect(await lines('SELECT id, granted FROM consents')).toEqual(['1 false', '2 true']);
  expect(await temporaryTables()).toEqual([]);
});

test('codes count as declared only while the manifest says so', async () => {
  await addSubjects(['ann']);
  const declared = [await declaresCodes(sql)];
  for (const naming of [undefined, { kind: 'code' } as const, undefined, EMAIL]) {
    await useNaming(store, naming);
    declared.push(await declaresCodes(sql));
  }
  expect(declared).toEqual([false, false, true, false, false]);
});

test('B8: a new naming journals the aliases that it changes', async () => {
  await addSubjects(['Ann@x.org']);
  await insert({ aliases: "(1, NULL, 'earlier', false, 'none')" });
  await useNaming(store, EMAIL);
  expect(await journaled()).toMatchObject([{ kind: 'aliases' }]);
});

const TWINS = [
  { kind: 'twins', table: 'name_keys' },
  { kind: 'twins', table: 'twins', rows: '1 false,2 false' },
];
test('B8: the first start journals the missing twins and aliases, and later ones search no more', async () => {
  await addSubjects(['ann', 'Ann']);
  await journalMissingNames(store);
  await addSubjects(['07', '7'], 3);
  await journalMissingNames(store);
  expect(await journaled()).toMatchObject([...TWINS, { kind: 'aliases' }]);
});

test.each<[string, () => Promise<void>]>([
  ['a step', () => journalNameOf(sql, store.keys.subjectKey, 2n)],
  [
    'an import',
    async () => {
      await sql.run(
        'CREATE TEMP TABLE people AS SELECT id, subject AS name, NULL AS spelling, subject AS former FROM subjects WHERE id <> 1',
      );
      await journalNamesOfImport(sql, store.keys.subjectKey, 1n);
      await sql.dropTables('people');
    },
  ],
])("B8: %s journals a new name's alias and twins", async (_, step) => {
  await addSubjects(['ann', 'Ann']);
  await store.database.write(step);
  expect(await journaled()).toMatchObject([{ kind: 'aliases' }, ...TWINS]);
});
