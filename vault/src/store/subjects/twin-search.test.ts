/** A search keeps the keys and the records of twins true, and journals each change once (rules B8, C4). */
import { expect, test } from 'vitest';
import { DOMAIN } from '../../testing/a-store.ts';
import { hashOf, RECORDS, rolledBackTables, SUBJECT_KEY, type Rows } from '../../testing/subject-tables.ts';
import { ANY_CASE } from './spellings.ts';
import {
  forgetTwinSearch,
  isTwinSearchDue,
  NO_NEW_NAMES,
  searchAllTwins,
  searchFor,
  updateTwins,
  type TwinSearch,
} from './twin-search.ts';

const { sql, insert, lines, addSubjects, addRecords, journaled, temporaryTables } = await rolledBackTables();
const search = (how: TwinSearch = { named: 'FROM subjects' }) => Array.fromAsync(updateTwins(sql, SUBJECT_KEY, how));
const keyOf = (form: string): string => form.charAt(0) + hashOf(form).slice(0, 16);
const keyed = () => lines('SELECT DISTINCT id FROM name_keys');
const twins = () => lines('FROM twins');

test('a search among all names is due until it has run, and journals what it finds', async () => {
  await addSubjects(['0042', '42', 'ann']);
  await addRecords([2, 3]);
  await forgetTwinSearch(sql);
  expect(await isTwinSearchDue(sql)).toBe(true);
  await searchAllTwins(sql, SUBJECT_KEY);
  expect(await isTwinSearchDue(sql)).toBe(false);
  const keys = `1 ${keyOf('=0042')},1 ${keyOf('~42')},2 ${keyOf('=42')},2 ${keyOf('~42')}`;
  expect(await journaled()).toEqual([
    { kind: 'twins', table: 'name_keys', rows: keys },
    { kind: 'twins', table: 'twins', rows: '1 false,2 true' },
  ]);
  expect([await search(), await twins(), await temporaryTables()]).toEqual([[], ['1 false', '2 true'], []]);
});

test('everybody who has said no gets keys for a later twin, but not in a step for another person', async () => {
  await addSubjects(['ann', 'bob', 'cem', 'dan']);
  await insert({
    consents: "(1, 'marketing', false, 5), (4, 'marketing', true, 5)",
    erasures: '(2, 1, 5, 0)',
    consent_ends: "(3, 'marketing', 5, 9)",
  });
  expect(await search(searchFor(4n))).toEqual([]);
  await search(NO_NEW_NAMES);
  expect([await keyed(), await twins()]).toEqual([['1', '2', '3'], []]);
});

test('a step for one account leaves the others, and a change of records alone finds no new twins', async () => {
  await addSubjects(['0042', '42', '07', '7', '09', '9']);
  await search(searchFor(1n));
  expect(await twins()).toEqual(['1 false', '2 false']);
  await search(searchFor(3n));
  await addRecords([2, 4, 6]);
  expect(await search(searchFor(1n))).toEqual([{ table: 'twins', rows: '2 true' }]);
  expect(await search(NO_NEW_NAMES)).toEqual([{ table: 'twins', rows: '4 true' }]);
});

test('an account that is about to be erased gets the keys of that name, even if it has lost the name', async () => {
  await addRecords([1]);
  await search({ ...searchFor(1n), erased: 'A-7' });
  expect(await lines('FROM name_keys')).toEqual([`1 ${keyOf('=A-7')}`, `1 ${keyOf('~a7')}`]);
  expect(await twins()).toEqual(['1 true']);
});

test('accounts that share a normal form are twins, however they are written', async () => {
  await addSubjects(['030 1234567', '+49301234567', 'guest']);
  await insert({ spellings: "(1, '030 1234567', '+49301234567', false)" });
  await search(searchFor(2n));
  expect(await twins()).toEqual(['1 false', '2 false']);
});

test('a newcomer finds an account without a name by its key', async () => {
  await insert({ nameless: "(1, '')", name_keys: `(1, '${keyOf('~42')}')` });
  await addSubjects(['0042', '43'], 2);
  await search();
  expect([await keyed(), await twins()]).toEqual([
    ['1', '2'],
    ['1 false', '2 false'],
  ]);
});

const REVOKED: Rows = { consents: "(1, 'marketing', false, 5)" };
const ERASED: Rows = { erasures: '(1, 1, 5, 0)' };
test.each<[string, Rows, string, string[]]>([
  ['pat@x.org', REVOKED, 'Pat@x.org', ['=pat@x.org', '~patxorg']],
  ['pat@x.org', ERASED, 'Pat@x.org', ['=pat@x.org', '~patxorg']],
  ['patxorg', REVOKED, 'pat@x.org', ['~patxorg']],
  ['patxorg', ERASED, 'pat@x.org', []],
  ['AB1', REVOKED, 'ab1', ['~ab1']],
  [`${ANY_CASE}a-b1`, ERASED, 'A-B1', ['~ab1']],
  ['pat@x.org', {}, 'Pat@x.org', []],
])('format 10 has the hash of %s with %j, so %s gives that account the keys %j', async (form, said, name, keys) => {
  await addSubjects([name], 2);
  await insert({ nameless: `(1, '${hashOf(form)}')`, ...said });
  await search();
  expect(await lines('SELECT key FROM name_keys WHERE id = 1')).toEqual(keys.map(keyOf));
  expect([await keyed(), await temporaryTables()]).toEqual([keys.length > 0 ? ['1', '2'] : [], []]);
});

const lost = (domain: string): Rows => ({
  'lost_imports (sequence, position, domain, digest, corrects, again)': `(1, 1, '${domain}', 'aa', false, false)`,
});
test.each<[string, Rows, boolean]>([
  ['nothing else has happened', {}, false],
  ['she was erased', ERASED, true],
  ['a restore has taken her name', { nameless: "(1, '')" }, true],
  ["a restore's import is missing", lost(DOMAIN), true],
  ['an import of a removed table is missing', lost('visits'), false],
])('if her records are gone and %s, a twin counts as having some: %s', async (_, rows, hasRecords) => {
  await addSubjects(['0042', '42']);
  await addRecords([1]);
  await search();
  await sql.run(`DELETE FROM ${RECORDS}`);
  await insert(rows);
  await search(NO_NEW_NAMES);
  expect(await twins()).toEqual([`1 ${hasRecords}`, '2 false']);
});
