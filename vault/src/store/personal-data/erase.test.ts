/** An erasure takes the accounts that are surely the person's, and its time follows her twins' too (rule C4). */
import { expect, test } from 'vitest';
import { hashOf, rolledBackTables, SUBJECT_KEY, type Rows } from '../../testing/subject-tables.ts';
import { awaitErasure, mustErasureWait, namesToErase } from '../subjects/awaited-erasures.ts';
import { ANY_CASE, saveNaming } from '../subjects/spellings.ts';
import { subjectId } from '../subjects/subjects.ts';
import { identify } from '../subjects/people.ts';
import { accountsToErase, eraseSubject, holdsRecordsOf } from './erase.ts';

const { sql, insert, lines, addSubjects, addRecords, journaled } = await rolledBackTables();
const declareCodes = () => saveNaming(sql, { kind: 'code', declaresCodes: true });
const unnamed = (name: string): Rows => ({ accounts: `(1, '${hashOf(name)}')`, nameless: 'FROM accounts' });
const erase = (name: string) => eraseSubject(sql, name, [], 100, SUBJECT_KEY);

test.each([
  [false, ['2 ann@x.org', '1 Ann@x.org']],
  [true, ['2 ann@x.org']],
])('where codes are declared (%s), an address erases %j', async (isDeclared, expected) => {
  if (isDeclared) await declareCodes();
  await addSubjects(['Ann@x.org', 'ann@x.org', 'a.nn@x.org']);
  const accounts = await accountsToErase(sql, 'ann@x.org', SUBJECT_KEY);
  expect(accounts.map(({ id, subject }) => `${id} ${subject}`)).toEqual(expected);
});

test('an account that has the name itself is erased once, beside the others that have it', async () => {
  await addSubjects(['ann ', 'ann']);
  await insert({ spellings: "(1, 'ann ', 'ann', false)" });
  expect((await accountsToErase(sql, 'ann', SUBJECT_KEY)).map(({ id }) => id)).toEqual([2n, 1n]);
});

test.each([
  ['ab1', 'ab1', false, true, false],
  ['ab1', 'AB1', false, false, false],
  ['ann@x.org', 'Ann@x.org', false, true, true],
  ['ann@x.org', 'Ann@x.org', true, false, false],
  ['ann@x.org', 'bob@x.org', false, false, true],
])(
  'a restore took the name %s. The erasure of %s (declared codes: %s) reaches it: %s, and waits: %s',
  async (lost, name, isDeclared, reaches, waits) => {
    if (isDeclared) await declareCodes();
    expect(await mustErasureWait(sql, name)).toBe(false);
    await insert(unnamed(lost));
    expect(await accountsToErase(sql, name, SUBJECT_KEY)).toEqual(reaches ? [{ id: 1n, subject: name }] : []);
    expect(await mustErasureWait(sql, name)).toBe(waits);
  },
);

test('a waiting erasure takes the name that comes back, unless codes have been declared since', async () => {
  await insert({ ...unnamed('Ann@x.org'), aliases: `(1, NULL, '${hashOf('ann@x.org')}', false, 'none')` });
  await awaitErasure(sql, 'ANN@x.org', SUBJECT_KEY);
  await insert({ subjects: "(1, 'Ann@x.org', 0)" });
  expect(await namesToErase(sql)).toEqual(['Ann@x.org']);
  await declareCodes();
  expect(await namesToErase(sql)).toEqual([]);
});

test.each([
  ['ann@x.org', true],
  ['bob', true],
  ['cem', false],
  ['BOB', false],
])('records or documents are held under %s: %s', async (name, expected) => {
  await addSubjects(['ann@x.org', 'Ann@x.org', 'bob', 'cem']);
  await addRecords([2]);
  await insert({ documents: "(3, 'hash', 9, 'a.pdf', NULL, NULL, 1, 5, '', NULL)" });
  expect(await holdsRecordsOf(sql, name, SUBJECT_KEY)).toBe(expected);
});

test("an erasure is not before a twin's consent, and the journal has its twins after it", async () => {
  await addSubjects(['0042', '42', '43']);
  await insert({ consents: "(2, 'marketing', true, 200), (3, 'marketing', true, 300)" });
  await erase('0042');
  expect(await journaled()).toMatchObject([
    { kind: 'erase', account: 1n, time: 200n },
    { kind: 'twins', table: 'name_keys' },
    { kind: 'twins', table: 'twins', rows: '1 false,2 false' },
  ]);
});

test.each([
  ['a code without records', 'code', [], ['AB1', `${ANY_CASE}ab1`]],
  ['a code with records', 'code', [1], ['AB1']],
  ['a code among addresses', 'email', [], ['AB1']],
] as const)('%s leaves the hashes of its forms', async (_, kind, withRecords, forms) => {
  await saveNaming(sql, { kind });
  await addSubjects(['AB1']);
  await addRecords(withRecords);
  await erase('AB1');
  expect(await lines('SELECT hash FROM nameless')).toEqual(forms.map(hashOf).toSorted());
});

test.each([
  ['ann@gmail.com', 'A.nn@gmail.com', false, '1 A.nn@gmail.com'],
  ['ann@gmail.com', 'A.nn@gmail.com', true, 'null null'],
  ['ann@gmail.com', 'Ann@gmail.com', true, '1 Ann@gmail.com'],
  ['ab1', 'AB1', false, '1 null'],
])('after the erasure of %s, a file with %s (declared codes: %s) has %s', async (erased, name, isDeclared, person) => {
  if (isDeclared) await declareCodes();
  await erase(erased);
  await identify(sql, `(SELECT '${name}' AS written)`, SUBJECT_KEY);
  expect(await lines('SELECT id, spelling FROM people')).toEqual([person]);
});

test('a returned address keeps its account in every letter case, and a returned code does not', async () => {
  await addSubjects(['ann@x.org', 'ab1']);
  await insert({ erasures: '(1, 1, 5, 0), (2, 2, 5, 0)' });
  expect([await subjectId(sql, 'ANN@x.org'), await subjectId(sql, 'AB1')]).toEqual([1n, undefined]);
});
