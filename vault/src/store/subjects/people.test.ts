/** A name leads to the same account in a file and in a request (rules B5, C4). */
import { describe, expect, test } from 'vitest';
import { needsNormalizingSql, normalizeNameSql } from '@scs/ingest/staging';
import { quoteLiteral } from '@scs/protocol/core';
import { hashOf, rolledBackTables, SUBJECT_KEY } from '../../testing/subject-tables.ts';
import { enrol, identify, subjectPartitions } from './people.ts';
import { namesakesOf, normalFormOf, respell, saveNaming } from './spellings.ts';
import { enrolOne, recallName, subjectId } from './subjects.ts';

const { sql, insert, lines, addSubjects, temporaryTables } = await rolledBackTables();
const fileOf = (names: readonly string[]): string => `(SELECT unnest([${names.map(quoteLiteral).join()}]) AS written)`;
const mention = (...names: string[]) => identify(sql, fileOf(names), SUBJECT_KEY);
const addNameless = (id: number, name: string) =>
  insert({ accounts: `(${id}, '${hashOf(name)}')`, nameless: `(${id}, '${hashOf(name)}')` });

const PHONE = { kind: 'phone', countryCode: 49 } as const;
const FLOAT = '301234567.0';
const NORMAL = '+49301234567';
/** Release 4 made this of the float. */
const MISREAD = '+493012345670';

describe('the account of a name', () => {
  const expectAccount = async (name: string, id: bigint | undefined): Promise<void> => {
    await mention(name);
    expect(await sql.rows('SELECT id FROM people')).toEqual([{ id: id ?? null }]);
    expect(await subjectId(sql, name)).toBe(id);
  };
  const SPELLINGS = ['030 1234567', NORMAL, MISREAD, FLOAT, `${FLOAT} `];

  test.each([
    ['its exact spelling', 5],
    ['else its tidy spelling', 4],
    ["else release 4's form", 3],
    ['else its normal form', 2],
    ['else another spelling', 1],
  ])('is that of %s', async (_, count) => {
    await saveNaming(sql, { ...PHONE, formerAccounts: 5 });
    await addSubjects(SPELLINGS.slice(0, count));
    await insert({ spellings: `SELECT id, subject, '${NORMAL}', false FROM subjects WHERE subject NOT LIKE '+%'` });
    await expectAccount(`${FLOAT} `, BigInt(count));
  });

  test.each([
    [2, 2n],
    [1, undefined],
    [undefined, undefined],
  ])("in release 4's form, if that release made %s accounts, is %s", async (formerAccounts, id) => {
    await saveNaming(sql, { ...PHONE, formerAccounts });
    await addSubjects([MISREAD], 2);
    await expectAccount(FLOAT, id);
  });

  test('is never an idle one, and the oldest of equals', async () => {
    await addSubjects(['ann', 'ann ', ' ann']);
    await insert({ spellings: "SELECT id, subject, 'ann', id = 1 FROM subjects" });
    await expectAccount('ann', 2n);
    expect((await namesakesOf(sql, 'ann')).own).toEqual([
      { id: 2n, subject: 'ann ', idle: false },
      { id: 3n, subject: ' ann', idle: false },
      { id: 1n, subject: 'ann', idle: true },
    ]);
  });

  test('is that of a code in its own letter case, in a store that saved no naming', async () => {
    await sql.run('DELETE FROM meta');
    await addSubjects(['ANN', 'ann']);
    await expectAccount('ann', 2n);
    await expectAccount('Ann', undefined);
  });

  test.each([
    ['code', ['ANN']],
    ['email', []],
  ] as const)('has, under the kind %s, the twins %j', async (kind, twins) => {
    await saveNaming(sql, { kind });
    await addSubjects(['ANN', 'ann', 'ann ', 'bob ']);
    await insert({ spellings: "(3, 'ann ', 'ann', false), (4, 'bob ', 'bob', false)" });
    expect((await namesakesOf(sql, 'ann')).caseTwins.map(({ subject }) => subject)).toEqual(twins);
  });
});

test("a newcomer is unfit unless the name is of the Vault's kind", async () => {
  await saveNaming(sql, PHONE);
  await addSubjects(['known']);
  const names = ['+1 555 0132', '030 1234567', 'guest ', 'known'];
  expect(await mention(...names)).toMatchObject(PHONE);
  expect(await lines('SELECT name, former, id, unfit FROM people')).toEqual([
    '+15550132 +15550132 null true',
    '+49301234567 null null false',
    'guest null null true',
    'known null 1 false',
  ]);
  expect(names.map((name) => normalFormOf(name, PHONE))).toEqual(['+15550132', NORMAL, 'guest', 'known']);
});

describe('enrolment', () => {
  test('gives each new normal form one account, in the order of the hashes', async () => {
    await addSubjects(['ann']);
    await mention('ann', 'bob', 'bob ', 'cem', 'dan', 'eva');
    expect(await enrol(sql, SUBJECT_KEY)).toEqual({ first: 2n, last: 5n });
    const hashes = ['bob', 'cem', 'dan', 'eva'].map(hashOf).toSorted();
    expect(await sql.texts('SELECT hash FROM accounts WHERE id > 1 ORDER BY id')).toEqual(hashes);
    expect(await lines('SELECT subject FROM people JOIN subjects USING (id)')).toEqual([
      'ann',
      'bob',
      'bob',
      'cem',
      'dan',
      'eva',
    ]);
    expect(await temporaryTables()).toEqual(['people']);
  });

  test('gives nameless accounts their names back, in the normal form if its hash is known', async () => {
    await addNameless(1, 'ann ');
    await addNameless(2, 'bob ');
    await addNameless(3, 'cem');
    await insert({ nameless: `(2, '${hashOf('bob')}')` });
    await mention('ann ', 'ann', 'bob ', 'bob');
    expect(await enrol(sql, SUBJECT_KEY)).toEqual({ first: 4n, last: 3n });
    expect(await lines('SELECT id, subject FROM subjects')).toEqual(['1 ann ', '2 bob']);
    expect(await sql.rows('FROM spellings')).toEqual([{ id: 1n, subject: 'ann ', name: 'ann', idle: false }]);
    expect(await lines('SELECT id FROM nameless')).toEqual(['3']);
    expect(await subjectId(sql, 'bob')).toBe(2n);
    expect(await temporaryTables()).toEqual(['people']);
  });

  test.each([
    [MISREAD, [`1 ${MISREAD} ${NORMAL} false`]],
    [NORMAL, []],
  ])('of a float that was stored as %s learns %j, once', async (stored, spellings) => {
    await saveNaming(sql, { ...PHONE, formerAccounts: 1 });
    await addSubjects([stored]);
    await mention(FLOAT);
    await enrol(sql, SUBJECT_KEY);
    await enrol(sql, SUBJECT_KEY);
    expect(await lines('FROM spellings')).toEqual(spellings);
  });

  test.each([
    ['ann', { id: 1n, accounts: { first: 1n, hashes: '' } }],
    ['bob', { id: 2n, accounts: { first: 3n, hashes: '' } }],
    ['cem', { id: 3n, accounts: { first: 3n, hashes: hashOf('cem') } }],
  ])('of %s alone returns a hash only for a new account', async (name, expected) => {
    await addSubjects(['ann']);
    await addNameless(2, 'bob');
    expect(await enrolOne(sql, name, SUBJECT_KEY)).toEqual(expected);
    expect(await temporaryTables()).toEqual([]);
  });

  test.each(['ann', ' ann'])('in two parts finds %j, and gives each newcomer one account', async (known) => {
    await addSubjects(['ann']);
    await identify(sql, fileOf([known, 'b', 'c', 'd', 'e', 'e']), SUBJECT_KEY, 2_000_001);
    expect(await enrol(sql, SUBJECT_KEY, 2_000_001)).toEqual({ first: 2n, last: 5n });
    expect(await lines('SELECT subject FROM people JOIN subjects USING (id)')).toEqual(['ann', 'b', 'c', 'd', 'e']);
  });

  test('is split above two million names', () => {
    expect(subjectPartitions(0, 'x')).toEqual(['true']);
    expect(subjectPartitions(2_000_000, 'x')).toEqual(['true']);
    expect(subjectPartitions(2_000_001, 'x')).toEqual(['hash(x) % 2 = 0', 'hash(x) % 2 = 1']);
  });
});

test.each([
  ['restored', ['1 restored']],
  ['erased', []],
  ['unknown', []],
])('C4: recalling the name of somebody %s stores %j', async (name, subjects) => {
  await addNameless(1, 'restored');
  await addNameless(2, 'erased');
  await insert({ erasures: '(2, 1, 1, 0)' });
  await recallName(sql, name, SUBJECT_KEY);
  expect(await lines('SELECT id, subject FROM subjects')).toEqual(subjects);
  expect(await temporaryTables()).toEqual([]);
});

describe('spelling in SQL', () => {
  test.each([
    ['ann', 'ann'],
    [' ann', 'ann'],
    ['ann ', 'ann'],
    ['ann\t', 'ann'],
    ['\ufeffann\u00a0lee', 'ann lee'],
    ['=" 0045"', '0045'],
    [' ="0045" ', '0045'],
    ['Jose\u0301', 'José'],
    ['José', 'José'],
  ])('tidies %j to %j', async (written, tidy) => {
    const columns = `${normalizeNameSql('written')} AS tidy, ${needsNormalizingSql('written')} AS differs`;
    expect(await sql.rows(`SELECT ${columns} FROM ${fileOf([written])}`)).toEqual([
      { tidy, differs: tidy !== written },
    ]);
  });

  test.each([
    ['email', 'josé@x.org', []],
    ['email', 'a.b@gmail.com', ['ab@gmail.com']],
    ['phone', NORMAL, []],
    ['phone', '+490301234567', [NORMAL]],
    ['digest', 'AB'.repeat(16), ['ab'.repeat(16)]],
    ['digest', 'abcd', ['null']],
  ] as const)('respells the %s %s as %j', async (kind, written, names) => {
    expect(await respell(sql, fileOf([written]), { kind })).toBe(names.length > 0);
    expect(await lines('SELECT name FROM respelled')).toEqual(names);
  });

  test('reads each name once, also at the end of a page', async () => {
    const odd = new Set(['1', '50000', '50001']);
    const file = '(SELECT i::VARCHAR AS written FROM range(1, 50002) t(i))';
    await respell(sql, file, { kind: 'digest' }, (name) => (odd.has(name) ? undefined : name));
    expect(await lines('SELECT written FROM respelled')).toEqual([...odd]);
  });
});
