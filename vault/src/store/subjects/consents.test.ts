import { describe, expect, test } from 'vitest';
import type { SubjectNaming } from '@scs/protocol/resources';
import { consentRowsOf } from '../../journal/packed-consents.ts';
import { hashOf, RECORDS, rolledBackTables, SUBJECT_KEY } from '../../testing/subject-tables.ts';
import { accountHashes } from './accounts.ts';
import { addConsents, addedConsents, CONSENTING } from './consents.ts';
import { saveNaming } from './spellings.ts';
import { eraseAccount, eraseSubject } from '../personal-data/erase.ts';

const { sql, insert, lines, addSubjects, addRecords, journaled } = await rolledBackTables();
/** An erasure also journals the keyed hashes by which it reaches other spellings. */
const besideTwins = async () => ((await journaled()) as { kind: string }[]).filter(({ kind }) => kind !== 'twins');

test.each([
  ["(1, 'marketing', true, 5), (1, 'marketing', false, 4)", ['1']],
  ["(1, 'marketing', true, 5), (1, 'marketing', false, 5)", []],
  ["(1, 'marketing', false, 5), (1, 'marketing', true, 5)", []],
  ["(1, 'marketing', false, 5), (1, 'marketing', true, 6)", ['1']],
  ["(1, 'marketing', true, 5), (1, 'training', false, 6), (2, 'training', true, 6)", ['1']],
])('C1: after %s, marketing has %j', async (consents, ids) => {
  await insert({ consents });
  expect(await lines(`FROM ${CONSENTING}`, { usage: 'marketing' })).toEqual(ids);
});

test.each([
  [1, ['1 4']],
  [2, []],
])("C4: only an erased subject's consent is a return (account %i)", async (id, returns) => {
  await insert({ erasures: '(1, 1, 1, 0)', seen_files: "('aa', 4)" });
  await addConsents(sql, `(SELECT ${id} AS id, 'marketing' AS usage, true AS granted, 5 AS time)`);
  expect(await lines('FROM consents')).toEqual([`${id} marketing true 5`]);
  expect(await lines('FROM returns')).toEqual(returns);
});

describe("B8: an import's journal entries", () => {
  const entriesOf = (last: bigint) =>
    Array.fromAsync(addedConsents(sql, 'consents', { first: 1n, last }), ({ accounts, packed }) => ({
      accounts: `${accounts.first}${accounts.hashes}`,
      rows: consentRowsOf({ packed: [...packed] }),
    }));

  test.each([
    [0n, 0, ['0: 0']],
    [1n, 0, ['1..1: 0']],
    [500n, 4000, ['1..500: 4000']],
    [501n, 4001, ['1..500: 0', '501..501: 4000', '0: 1']],
  ])('of %s accounts and %i consents are %j', async (last, count, expected) => {
    await insert({ consents: `SELECT i + 1, 'marketing', i % 2 = 0, 5 FROM range(${count}) t(i)` });
    expect((await entriesOf(last)).map(({ accounts, rows }) => `${accounts}: ${rows.length}`)).toEqual(expected);
  });

  test('have each consent once, with the revocations first', async () => {
    await insert({
      consents: `(1048576, 'marketing', true, 1), (1048575, 'marketing', true, 2), (2, 'training', true, 3),
        (2, 'marketing', true, 4), (3, 'training', false, 5)`,
    });
    expect((await entriesOf(0n)).flatMap(({ rows }) => rows)).toEqual([
      [3n, 'training', false, 5n],
      [2n, 'marketing', true, 4n],
      [1_048_575n, 'marketing', true, 2n],
      [1_048_576n, 'marketing', true, 1n],
      [2n, 'training', true, 3n],
    ]);
  });

  test("have the new accounts' hashes in the order of their IDs", async () => {
    await insert({ accounts: "(4, 'a'), (3, 'b'), (2, 'c'), (1, 'd')" });
    expect(await accountHashes(sql, { first: 2n, last: 3n })).toBe('cb');
    expect(await accountHashes(sql, { first: 3n, last: 2n })).toBe('');
  });
});

describe('C4: an erasure', () => {
  const erase = (name: string) => eraseSubject(sql, name, [], 100, SUBJECT_KEY);

  test("deletes the account's row in every table, and nobody else's", async () => {
    const cells = {
      consents: "i, 'marketing', true, 5",
      grounds: "i, 'marketing', 'contract', 5",
      notices: "i, 'marketing', 5, 'text'",
      covered: "i, 'shop', 5",
      returns: 'i, 5',
      undated_revocations: "'crm', 'a.csv', i, 'training', 1, true, NULL",
      audience_members: "'t', i, NULL, NULL",
      feature_values: "'t', i, true, ''",
      subject_keys: "i, 'key', 5",
      spellings: "i, 'a ', 'a', false",
      documents: "i, 'hash', i, 'a.pdf', NULL, NULL, 1, 5, '', NULL",
    };
    await addSubjects(['ann', 'bob', 'cem']);
    await addRecords([1, 2, 3]);
    await insert({ versions: "('records/retail.purchase', 1)" });
    for (const [table, row] of Object.entries(cells)) await insert({ [table]: `SELECT ${row} FROM range(1, 4) t(i)` });
    await eraseAccount(sql, 2n, []);
    for (const table of [...Object.keys(cells), 'subjects', `(SELECT subject AS id FROM ${RECORDS})`])
      expect(await lines(`SELECT id FROM ${table}`), table).toEqual(['1', '3']);
    expect(await lines('SELECT id FROM accounts')).toEqual(['1', '2', '3']);
    expect(await lines('FROM nameless')).toEqual([`2 ${hashOf('bob')}`]);

    await eraseAccount(sql, 2n, [], ['x', 'y']);
    expect(await lines('FROM nameless')).toEqual([`2 ${hashOf('bob')}`, '2 x', '2 y']);
  });

  test.each([
    [99, 100n],
    [101, 101n],
  ])('at 100, after a consent at %i, has the time %s', async (said, time) => {
    await addSubjects(['ann', 'bob']);
    await insert({
      consents: `(1, 'training', true, 1), (1, 'marketing', true, ${said}), (2, 'marketing', true, 999)`,
    });
    expect(await erase('ann')).toBe(true);
    expect(await lines('FROM erasures')).toEqual([`1 1 ${time} 0`]);
    const hashes = ['ann', 'in any case: ann'].map(hashOf);
    expect(await besideTwins()).toEqual([{ kind: 'erase', account: 1n, time, hashes, by: 'operator' }]);
  });

  test('of a stranger or of a code in another letter case is kept, without the name', async () => {
    await addSubjects(['ann']);
    expect([await erase('bob'), await erase('ANN')]).toEqual([false, false]);
    expect(await lines('SELECT id, subject FROM subjects')).toEqual(['1 ann']);
    expect(await lines('FROM nameless SEMI JOIN erasures USING (id)')).toEqual([
      ...['bob', 'in any case: bob'].map((text) => `2 ${hashOf(text)}`).toSorted(),
      ...['ANN', 'in any case: ann'].map((text) => `3 ${hashOf(text)}`).toSorted(),
    ]);
    expect((await journaled())[0]).toMatchObject({ account: 2n, accounts: { first: 2n, hashes: hashOf('bob') } });
  });

  test.each([
    ['operator', ['training']],
    ['subject', ['analytics', 'marketing', 'matching', 'personal', 'training']],
  ] as const)('by the %s leaves own revocations of %j', async (by, usages) => {
    await addSubjects(['ann']);
    await insert({ own_revocations: "(1, 'training')" });
    await eraseSubject(sql, 'ann', [], 100, SUBJECT_KEY, by);
    expect(await lines('SELECT usage FROM own_revocations')).toEqual(usages);
  });

  test('finds an account that a restore left without its name, and journals its linked keys', async () => {
    await insert({ accounts: `(1, '${hashOf('ann')}')`, nameless: 'FROM accounts', key_owners: "('orders', -7, 1)" });
    expect(await erase('ann')).toBe(true);
    expect(await besideTwins()).toMatchObject([{ account: 1n, keys: [{ domain: 'orders', key: -7n }] }]);
    expect(await erase('ann')).toBe(false);
  });

  test.each<[string, SubjectNaming, string, string[]]>([
    ['A.nn@gmail.com ', { kind: 'code' }, 'A.nn@gmail.com', ['ann@gmail.com', 'a.nn@gmail.com']],
    ['415 555 0132 ', { kind: 'phone', countryCode: 1 }, '+14155550132', ['415 555 0132']],
    ['+141555501320', { kind: 'phone', countryCode: 1 }, '+14155550132', []],
  ])('of %j keeps the hash of every spelling', async (stored, naming, name, others) => {
    await saveNaming(sql, naming);
    await addSubjects([stored]);
    await insert({ spellings: `(1, '${stored}', '${name}', false), (2, 'bob ', 'bob', false)` });
    await erase(name);
    expect(await lines('SELECT hash FROM nameless')).toEqual([stored, name, ...others].map(hashOf).toSorted());
  });
});
