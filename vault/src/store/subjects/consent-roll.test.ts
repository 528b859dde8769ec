import { beforeEach, expect, test } from 'vitest';
import { SubjectSet } from '@scs/protocol/task';
import type { JournalKind } from '../../journal/chain.ts';
import { rolledBackTables } from '../../testing/subject-tables.ts';
import { appendJournal } from '../journaling/table.ts';
import { followDecisions, readRoll } from './consent-roll.ts';

const { sql, insert } = await rolledBackTables();

/** The roll and the table disagree, so each result shows which of them it came from. */
const ROLL = { sequence: 1n, subjects: SubjectSet.of([1, 2]) };
const RELOADED = [7, 8];
beforeEach(async () => {
  await appendJournal(sql, 'consents', { said: '8 marketing true 5' });
  await insert({
    accounts: "(8, '')",
    consents: `(1, 'training', true, 5), (2, 'marketing', true, 5), (2, 'marketing', false, 5),
      (7, 'marketing', false, 4), (7, 'marketing', true, 5), (8, 'marketing', true, 5)`,
  });
});

type Entry = readonly [JournalKind, object];
const decided = (account: bigint, granted: boolean, usage = 'marketing'): Entry => [
  'consent',
  { account, usage, granted },
];
const imported = (said: string): Entry => ['consents', { said }];
const ofKinds = (...kinds: JournalKind[]): Entry[] => kinds.map((kind) => [kind, {}]);
const followed = async () => {
  const quick = await followDecisions(sql, 'marketing', ROLL);
  const { subjects } = await readRoll(sql, 'marketing', ROLL);
  return { inWriter: quick && [...quick.ids()], ids: [...subjects.ids()] };
};

test.each<[string, Entry[], number[]]>([
  ['nothing', [], [1, 2]],
  ['records', ofKinds('records', 'same-records', 'aliases', 'undo', 'document', 'subject-key'), [1, 2]],
  ['a task', ofKinds('request', 'cohort', 'reserve', 'open', 'refresh', 'output', 'commit', 'use'), [1, 2]],
  ['a task that fails', ofKinds('incidents', 'release'), [1, 2]],
  ['other work', ofKinds('join', 'terms', 'batch', 'activate', 'replenish', 'dividends'), [1, 2]],
  [
    'a rewarded receipt',
    ofKinds('attachment', 'verdicts', 'accruals', 'wallet-owner', 'wallets', 'hold-end', 'offer'),
    [1, 2],
  ],
  ['a grant', [decided(3n, true)], [1, 2, 3]],
  ['a revocation', [decided(1n, false)], [2]],
  ['changes of mind', [decided(1n, false), decided(3n, true), decided(1n, true), decided(3n, false)], [1, 2]],
  ['another usage', [decided(1n, false, 'training'), decided(3n, true, 'training')], [1, 2]],
  ['an erasure', [['erase', { account: 2n }]], [1]],
])('C4: the writer follows %s', async (_, entries, ids) => {
  for (const entry of entries) await appendJournal(sql, ...entry);
  expect(await followed()).toEqual({ inWriter: ids, ids });
});

test.each<[string, Entry[], number[]]>([
  ['imported consents, as the table has them', [imported('2 marketing true 5,7 marketing false 4')], [1, 7]],
  ['an import between decisions', [decided(1n, false), imported('7 marketing true 5'), decided(3n, true)], [2, 3, 7]],
  ['new twins', [['twins', { table: 'twins', rows: '2 false,7 true' }]], [1, 7]],
  ['imported ends', [['consents', { ends: '2 marketing 5 9,7 marketing 5 9' }]], [1, 7]],
  ['an empty import', [imported('')], [1, 2]],
  ['a loss of entries', [imported(''), ['lost', {}]], RELOADED],
])('C4: only a read follows %s', async (_, entries, ids) => {
  for (const entry of entries) await appendJournal(sql, ...entry);
  expect(await followed()).toEqual({ inWriter: undefined, ids });
});

test.each([
  { count: 256, entry: decided(1n, false), inWriter: [2], ids: [2] },
  { count: 257, entry: decided(1n, false), ids: [2] },
  { count: 20_000, entry: decided(1n, false), ids: [2] },
  { count: 20_001, entry: decided(1n, false), ids: RELOADED },
  { count: 16, entry: imported(''), ids: [1, 2] },
  { count: 17, entry: imported(''), ids: RELOADED },
])('C4: $count entries of the kind $entry.0 give $ids', async ({ count, entry, ...expected }) => {
  await appendJournal(sql, ...entry);
  await insert({
    journal: `SELECT j.* REPLACE (2 + i AS sequence) FROM journal j, range(1, ${count}) t(i) WHERE j.sequence = 2`,
  });
  expect(await followed()).toEqual(expected);
});

test('C4: the first roll has the accounts on both sides of the end of a read', async () => {
  await insert({ accounts: "(4194304, '')", consents: "SELECT unnest([4194303, 4194304]), 'marketing', true, 5" });
  const { sequence, subjects } = await readRoll(sql, 'marketing', undefined);
  expect([sequence, [...subjects.ids()]]).toEqual([1n, [7, 8, 4_194_303, 4_194_304]]);
});

test('C4: under a legal basis, the writer follows an objection to another usage, and its end', async () => {
  await insert({ bases: "('shop', 'marketing', 'contract', 5, NULL)", covered: "(3, 'shop', 5)" });
  const roll = await readRoll(sql, 'marketing', undefined);
  const after = async (granted: boolean, time: number): Promise<number[]> => {
    await insert({ consents: `(3, 'training', ${granted}, ${time})` });
    await appendJournal(sql, ...decided(3n, granted, 'training'));
    return [...(await followDecisions(sql, 'marketing', roll))!.ids()];
  };
  expect([await after(false, 6), await after(true, 7)]).toEqual([RELOADED, [3, ...RELOADED]]);
});

test.each<[string, Entry]>([
  ['her own', decided(3n, false)],
  ['an imported', imported('3 marketing false 6')],
])('C4: %s revocation takes out a twin, and nobody else is judged again', async (_, entry) => {
  await insert({ name_keys: "(3, '~42'), (7, '~42')", twins: '(3, false), (7, true)' });
  const roll = await readRoll(sql, 'marketing', undefined);
  expect(roll).toMatchObject({ hasBasis: false, hasTwins: true, ends: undefined });
  await insert({ consents: "(3, 'marketing', false, 6), (8, 'marketing', false, 6)" });
  await appendJournal(sql, ...entry);
  expect([...(await readRoll(sql, 'marketing', roll)).subjects.ids()]).toEqual([8]);
});

test('C4: a roll drops each consent at its end, and a clock that is set back revives none', async () => {
  await insert({ consent_ends: "(7, 'marketing', 5, 20), (8, 'marketing', 5, 30)" });
  let roll = await readRoll(sql, 'marketing', undefined, 19);
  const seen = [];
  for (const now of [19, 20, 10, 30]) {
    roll = await readRoll(sql, 'marketing', roll, now);
    seen.push({ ...roll.ends, ids: [...roll.subjects.ids()] });
  }
  expect(seen).toEqual([
    { clock: 19, next: 20, ids: [7, 8] },
    { clock: 20, next: 30, ids: [8] },
    { clock: 20, next: 30, ids: [8] },
    { clock: 30, next: Infinity, ids: [] },
  ]);
  expect(roll).toMatchObject({ hasBasis: false, hasTwins: false });
  expect([...(await readRoll(sql, 'marketing', undefined, 20)).subjects.ids()]).toEqual([8]);
});

test.each([
  [20_000, 19, [1, 2]],
  [20_001, 19, RELOADED],
  [20_001, 20, [1, 2]],
])('C4: %i ends at 20, after a roll of %i, give %j', async (count, clock, ids) => {
  await insert({ consent_ends: `SELECT 100 + i, 'marketing', 5, 20 FROM range(${count}) t(i)` });
  const { subjects } = await readRoll(sql, 'marketing', { ...ROLL, ends: { clock, next: 20 } }, 20);
  expect([...subjects.ids()]).toEqual(ids);
});
