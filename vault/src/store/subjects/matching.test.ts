/** C4: a join charges only subjects who consent to its usage and to matching. */
import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { aFolder, bought, copiedIn, DOMAIN, fill, granted, openStore } from '../../testing/a-store.ts';
import { allContributions } from '../../testing/contributions.ts';
import { readSubjectConsents, readSubjectUses } from './subject-view.ts';

const made = await aFolder();
const open = () => openStore(made.folder, copiedIn(made.folder));
const volume = join(made.folder, 'data');
const older = join(made.folder, 'older');
await (await open()).close();
await cp(volume, older, { recursive: true });
let store = await open();
afterAll(() => store.close().then(made.remove));

const TERMS = { identifier: 'person.email', partners: ['brand/members'] };
const PEOPLE = ['ann', 'bea', 'cem', 'dan', 'eva'];
const toMatching = (subject: string) => ({ ...granted(subject), usage: 'matching' as const });
const reserve = async (task: string, isJoin: boolean) => {
  const asked = { task, submitter: 'x', nonce: task, domain: DOMAIN, usage: 'marketing' as const, ask: 1n, limit: 9n };
  expect(await store.reserve({ ...asked, ...(isJoin && { join: TERMS }) })).toMatchObject({ ok: true });
};
const chargedBy = async (task: string): Promise<string[]> => {
  const charged: string[] = [];
  for (const subject of PEOPLE)
    if ((await readSubjectUses(store, subject)).uses.some((use) => use.task === task)) charged.push(subject);
  return charged;
};
const decide = (subject: string, state: 'granted' | 'revoked') =>
  store.consent({ subject, usage: 'matching', state, time: Date.now() });

test('without a word on matching the answer is no, and matching alone allows nothing', async () => {
  await fill(store, PEOPLE.map(bought), [
    ...['ann', 'bea', 'cem', 'dan'].map(granted),
    ...['ann', 'bea', 'eva'].map(toMatching),
  ]);
  await decide('cem', 'granted');
  await reserve('join', true);
  await reserve('plain', false);
  expect(await chargedBy('join')).toEqual(['ann', 'bea', 'cem']);
  expect(await chargedBy('plain')).toEqual(['ann', 'bea', 'cem', 'dan']);
  expect((await readSubjectUses(store, 'ann')).uses.map((use) => use.join)).toEqual([TERMS, undefined]);
});

test("J5, K6: a join's dividends count every subject that it charged", async () => {
  await store.database.write((sql) => sql.run("INSERT INTO dividend_tasks VALUES ('join', 0, 10)"));
  expect(await allContributions(store.database)).toMatchObject([{ brought: 5n, charged: 30n }]);
});

test('C2: revoking it drops a subject from a running join, and from no other task', async () => {
  await decide('bea', 'revoked');
  for (const task of ['join', 'plain']) await store.refresh(task);
  expect(await chargedBy('join')).toEqual(['ann', 'cem']);
  expect(await chargedBy('plain')).toContain('bea');
});

test("an import does not overrule the subject's own revocation, and an erasure takes the consent", async () => {
  await fill(store, [bought('ann')], [{ ...toMatching('bea'), time: new Date().toISOString() }]);
  await store.erase('cem');
  await fill(store, [{ ...bought('cem'), commodity: 'tea' }], []);
  await store.consent({ subject: 'cem', usage: 'marketing', state: 'granted', time: Date.now() });
  await reserve('later', true);
  expect(await chargedBy('later')).toEqual(['ann']);
});

test('B8: the journal brings back consents and joins, and a running join still follows revocations', async () => {
  await store.close();
  await rm(volume, { recursive: true });
  await cp(older, volume, { recursive: true });
  store = await open();
  await fill(store, PEOPLE.map(bought), []);
  expect((await readSubjectConsents(store, 'bea')).consents).toContainEqual({ usage: 'matching', granted: false });
  expect((await readSubjectUses(store, 'ann')).uses.map((use) => use.join)).toEqual([TERMS, undefined, TERMS]);
  await reserve('restored', true);
  expect(await chargedBy('restored')).toEqual(['ann']);
  await decide('ann', 'revoked');
  await store.refresh('later');
  expect(await chargedBy('later')).toEqual([]);
});
