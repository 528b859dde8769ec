import { beforeEach, expect, test } from 'vitest';
import type { ConsentEntry } from '@scs/protocol/rules';
import { CATALOGUE, copiedIn } from '../../testing/a-store.ts';
import { duringNextCommit } from '../../testing/paused-writer.ts';
import { committedTables, hashOf, RECORDS, SUBJECT_KEY, type Rows } from '../../testing/subject-tables.ts';
import { Writer } from '../writer.ts';
import { Decisions } from './decisions.ts';
import { keysOfName } from './twins.ts';

const EMPTIED = [
  'consents',
  'own_revocations',
  'erasures',
  'returns',
  'spellings',
  'name_keys',
  'twins',
  'own_grants',
  'nameless',
  'aliases',
  RECORDS,
];
const { store, sql, folder, insert, lines, addSubjects, addRecords, journaled } = await committedTables(EMPTIED);
const aWriter = (): Writer =>
  new Writer({
    database: store.database,
    copy: copiedIn(folder).journalCopy?.(store.keys),
    records: () => ({ domains: [], catalogue: CATALOGUE, subjectKey: SUBJECT_KEY }),
  });
const writer = aWriter();
const decisions = new Decisions(writer, SUBJECT_KEY, () => 100);
beforeEach(async () => {
  await addSubjects(['ann', 'xy', 'XY', 'bob']);
  await insert({ name_keys: "(2, '~xy'), (3, '~xy')", twins: '(2, false), (3, false)' });
});

const yes = (subject: string, time = 10): ConsentEntry => ({ subject, usage: 'marketing', state: 'granted', time });
const no = (subject: string, time = 10): ConsentEntry => ({ ...yes(subject, time), state: 'revoked' });
const stored = () => lines('SELECT id, granted, time FROM consents');

test.each<[number, Rows, bigint]>([
  [0, {}, 1n],
  [10, { consents: "(1, 'marketing', false, 5)" }, 10n],
  [10, { consents: "(1, 'marketing', false, 10)" }, 11n],
  [10, { consents: "SELECT 1, 'marketing', false, unnest([20, 40, 30])" }, 41n],
  [10, { consents: "(1, 'training', false, 20), (2, 'marketing', false, 20)", erasures: '(2, 1, 20, 0)' }, 10n],
  [10, { erasures: '(1, 1, 20, 0)' }, 21n],
  [10, { erasures: '(1, 1, 20, 0)', consents: "(1, 'marketing', false, 30)" }, 31n],
])('C4: a decision at %i, after %j, gets the time %s', async (said, rows, time) => {
  await insert(rows);
  await decisions.record(yes('ann', said));
  expect(await lines('FROM consents WHERE granted')).toEqual([`1 marketing true ${time}`]);
  expect((await journaled()).at(-1)).toMatchObject({
    kind: 'consent',
    account: 1n,
    usage: 'marketing',
    granted: true,
    time,
  });
});

test('C4: an own revocation is noted once, until the subject grants that usage', async () => {
  await insert({ own_revocations: "(1, 'training'), (2, 'marketing')" });
  for (const entry of [no('ann'), no('ann')]) {
    await decisions.record(entry);
    expect(await lines('FROM own_revocations')).toEqual(['1 marketing', '1 training', '2 marketing']);
  }
  for (const entry of [yes('ann'), yes('ann')]) {
    await decisions.record(entry);
    expect(await lines('FROM own_revocations')).toEqual(['1 training', '2 marketing']);
  }
});

test.each([
  [yes('xy'), ['2 true 10']],
  [no('xy'), ['2 false 10', '5 false 10']],
  [yes('Xy'), ['6 true 10']],
])('C4: a grant is of one account, and a revocation of each that has the name: %j', async (entry, expected) => {
  await addSubjects(['xy '], 5);
  await insert({ spellings: "(5, 'xy ', 'xy', false)" });
  await decisions.record(entry);
  expect(await stored()).toEqual(expected);
});

test("C4: a decision gets a later time than a twin's, whatever the clock says", async () => {
  for (const entry of [yes('XY', 20), no('xy'), yes('XY')]) await decisions.record(entry);
  expect(await stored()).toEqual(['2 false 21', '3 true 20', '3 true 22']);
});

/** Returns the entries that the decision adds to the journal. */
const journaledBy = async (entry: ConsentEntry): Promise<readonly unknown[]> => {
  const { length } = await journaled();
  await decisions.record(entry);
  return (await journaled()).slice(length);
};

test('C4: only her first revocation stores and journals the keys by which a later twin finds it', async () => {
  const keys = await keysOfName(sql, 'ann', SUBJECT_KEY);
  const entries = [
    ...(await journaledBy(yes('ann'))),
    ...(await journaledBy(no('ann'))),
    ...(await journaledBy(no('ann'))),
  ];
  const withoutKeys: unknown = expect.not.objectContaining({ keys: expect.anything() as unknown });
  expect(entries).toEqual([withoutKeys, expect.objectContaining({ keys }), withoutKeys]);
  expect(await lines('SELECT key FROM name_keys WHERE id = 1')).toEqual(keys);
  expect(await lines('FROM own_grants')).toEqual(['1 marketing 10']);
});

test("C4: a newcomer's decision follows those of her twins, and the journal has the twins after her account", async () => {
  await decisions.record(yes('ann', 20));
  expect(await journaledBy(no('Ann'))).toMatchObject([
    { kind: 'consent', account: 5n, time: 21n },
    { kind: 'twins', table: 'name_keys' },
    { kind: 'twins', rows: '1 false,5 false' },
    { kind: 'aliases' },
  ]);
});

test("C4: a twin's decision notes the records that she has got without an import", async () => {
  await addRecords([2]);
  expect(await journaledBy(yes('xy'))).toMatchObject([
    { kind: 'consent' },
    { kind: 'twins', table: 'name_keys' },
    { kind: 'twins', rows: '2 true' },
  ]);
});

test("C4: an erased person's revocation stores neither her name nor keys", async () => {
  await insert({ accounts: `(5, '${hashOf('cem')}')`, nameless: `(5, '${hashOf('cem')}')`, erasures: '(5, 1, 20, 0)' });
  expect(await journaledBy(no('cem'))).toMatchObject([{ account: 5n, granted: false, time: 21n }]);
  expect(await lines('SELECT id FROM subjects WHERE id = 5 UNION ALL SELECT id FROM name_keys WHERE id = 5')).toEqual(
    [],
  );
});

test("C4: an erased person's grant gives her account its name again", async () => {
  await insert({ accounts: `(5, '${hashOf('cem')}')`, nameless: `(5, '${hashOf('cem')}')`, erasures: '(5, 1, 20, 0)' });
  await decisions.record(yes('cem'));
  expect(await lines('SELECT subject FROM subjects WHERE id = 5')).toEqual(['cem']);
});

test("C2: during an import, a twin's decision leaves the twins to that import", async () => {
  await addRecords([2]);
  await writer.runAside('import records', () => decisions.record(yes('xy')));
  expect([await stored(), await lines('FROM twins')]).toEqual([['2 true 100'], ['2 false', '3 false']]);
});

test('C4: a decision gives an account its name back after a restore, and finds its twins first', async () => {
  await insert({ accounts: `(5, '${hashOf('a-nn')}')`, nameless: `(5, '${hashOf('a-nn')}')` });
  // A writer remembers that everybody has a name, until the Vault starts again.
  await new Decisions(aWriter(), SUBJECT_KEY, () => 100).record(no('a-nn'));
  expect((await journaled()).slice(-3)).toMatchObject([
    { kind: 'twins', table: 'name_keys' },
    { kind: 'twins', rows: '1 false,5 false' },
    { kind: 'consent', account: 5n },
  ]);
});

test("B8: a newcomer's revocation journals the account", async () => {
  await decisions.record(no('cem'));
  expect((await journaled()).at(-1)).toMatchObject({ accounts: { first: 5n, hashes: hashOf('cem') }, granted: false });
});

test.each([
  [yes('ann'), ['1']],
  [no('ann'), []],
  [yes('bob'), []],
])("C4: only an erased subject's grant is a return (%j)", async (entry, returned) => {
  await insert({ erasures: '(1, 1, 1, 0)' });
  await decisions.record(entry);
  expect(await lines('SELECT id FROM returns')).toEqual(returned);
});

test.each<[string, ConsentEntry, boolean, string[]]>([
  ['the last known account', no('bob'), true, ['4 false 100']],
  ['a clock that is ahead', yes('ann', 200), true, ['1 true 200']],
  ['an account of that import', no('cem'), false, ['5 false 100']],
  ['a newcomer', no('dan'), false, ['6 false 100']],
  ['a newcomer with a known twin', no('ANN'), false, ['6 false 100']],
  ['an erased subject', no('XY'), false, ['3 false 100']],
  ['her twin', no('xy'), true, ['2 false 100']],
])('C2: during an import, the decision of %s', async (_, entry, passes, expected) => {
  await insert({ erasures: '(3, 1, 1, 0)' });
  const { recorded, meanwhile } = await writer.runAside('import records', async () => {
    await addSubjects(['cem'], 5);
    const recording = decisions.record(entry);
    await writer.runBatched('look', () => Promise.resolve());
    return { recorded: recording, meanwhile: await stored() };
  });
  await recorded;
  expect(meanwhile).toEqual(passes ? expected : []);
  expect(await stored()).toEqual(expected);
});

const grants = (count: number): ConsentEntry[] => Array.from({ length: count }, () => yes('bob'));
test.each<[string, ConsentEntry[], bigint[], number]>([
  ['a revocation', [no('xy')], [2n], 1],
  ['no grant', [yes('ann')], [], 1],
  ["no revocation behind its twin's grant", [yes('XY'), no('xy')], [], 2],
  ['a revocation behind a grant of another usage', [{ ...yes('ann'), usage: 'training' }, no('ann')], [1n], 2],
  ["a revocation behind a newcomer's grant", [yes('cem'), no('ann')], [1n], 2],
  ["no newcomer's revocation", [no('cem')], [], 1],
  ['a revocation behind four grants', [...grants(4), no('ann')], [1n], 5],
  ['no revocation behind five grants', [...grants(5), no('ann')], [], 6],
])('C2: the bypass takes %s', async (_, entries, expected, count) => {
  let recorded: Promise<void>[] = [];
  let passed: bigint[] = [];
  duringNextCommit(store, async (commit) => {
    recorded = entries.map((entry) => decisions.record(entry));
    // This turn comes after those of all decisions.
    await writer.bypass(() => Promise.resolve([]));
    passed = writer.bypassed.map(({ id }) => id);
    await commit();
  });
  await writer.runAside('import records', () => Promise.resolve());
  await Promise.all(recorded);
  expect(passed).toEqual(expected);
  expect(await stored()).toHaveLength(count);
});

test('C2: a stored grant keeps no revocation from the bypass', async () => {
  await decisions.record(yes('ann'));
  let recorded: Promise<void> | undefined;
  duringNextCommit(store, async (commit) => {
    recorded = decisions.record(no('ann'));
    await writer.bypass(() => Promise.resolve([]));
    expect(writer.bypassed).toMatchObject([{ id: 1n, time: 100n }]);
    await commit();
  });
  await writer.runAside('import records', () => Promise.resolve());
  await recorded;
});
