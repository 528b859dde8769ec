/** A name finds the same people before and after a restore (rules B8, C4). */
import { DuckDBConnection } from '@duckdb/node-api';
import { expect, test, vi } from 'vitest';
import { importConsents } from '../../import/import.ts';
import { bought, fill, granted } from '../../testing/a-store.ts';
import { aRestorableStore, type RestorableStore } from '../../testing/restorable-store.ts';
import { subjectId } from './subjects.ts';

const bring = ({ store }: RestorableStore, names: readonly string[]) =>
  fill(store, names.map(bought), names.map(granted));
const revoke = ({ store }: RestorableStore, subject: string) =>
  store.consent({ subject, usage: 'marketing', state: 'revoked', time: Date.now() });
const revokeByFile = async (vault: RestorableStore, names: readonly string[]) => {
  const rows = names.map((name) => `${name},marketing,revoked,2025-01-01T00:00:00Z`);
  await importConsents(
    vault.store,
    await vault.put('c.csv', ['subject,usage,state,time', ...rows]),
    Date.now(),
    () => undefined,
  );
};
/** Release 7 kept no aliases, in its store or in its journal. */
const dropAliases = ({ store }: RestorableStore) => store.database.write((sql) => sql.run('DELETE FROM aliases'));

const CASES = [
  { stored: ['ab1'], act: 'revoke', name: 'AB1', left: [] },
  { stored: ['AB2'], act: 'revoke', name: 'aB2', left: [] },
  { stored: ['Ab3'], act: 'revoke', name: 'ab3', left: [] },
  { stored: ['Äb4'], act: 'file', name: 'äB4', left: [] },
  { stored: ['ab5', 'Ab5'], act: 'file', name: 'AB5', left: [] },
  { stored: ['Ab6'], act: 'erase', name: 'ab6', left: [] },
  { stored: ['a@x.org'], act: 'erase', name: 'A@x.org', left: [] },
  { stored: ['B@x.org'], act: 'erase', name: 'b@X.org', left: [] },
  { stored: ['c@x.org', 'C@x.org'], act: 'erase', name: 'c@x.org', left: [] },
  { stored: ['d@x.org', 'D@x.org'], act: 'revoke', name: 'd@x.org', left: [] },
  { stored: ['e@x.org', 'E@x.org'], act: 'file', name: 'e@x.org', left: [] },
  { stored: ['Ab7', 'aB7'], act: 'revoke', name: 'Ab7', left: ['aB7'] },
  { stored: ['Ab8', 'aB8'], act: 'file', name: 'Ab8', left: ['aB8'] },
] as const;
const STORED = CASES.flatMap(({ stored }) => stored);
const namesFor = (act: string) => CASES.filter((each) => each.act === act).map(({ name }) => name);

test.each([
  ['no restore', () => Promise.resolve(), [false, true, true, true]],
  ['a restore', (vault: RestorableStore) => vault.restore(), [false, true, true, true]],
  [
    "a restore from release 7's journal",
    (vault: RestorableStore) => vault.restore().then(() => dropAliases(vault)),
    [false, true, false, true],
  ],
])('C4: after %s, revocations and erasures reach the people that the manual names', async (_, happen, known) => {
  const vault = await aRestorableStore();
  await bring(vault, STORED);
  await vault.restart({ subjects: undefined });
  await happen(vault);
  for (const name of namesFor('revoke')) await revoke(vault, name);
  await revokeByFile(vault, namesFor('file'));
  const erased = [];
  for (const name of namesFor('erase')) erased.push(await vault.store.erase(name));
  await bring(vault, STORED);

  expect(erased).toEqual(known);
  expect(await vault.consenting()).toEqual(CASES.flatMap(({ left }) => left).toSorted());
  const addresses = "SELECT subject FROM subjects WHERE subject LIKE '%@%' ORDER BY 1";
  expect(await vault.store.database.read((sql) => sql.texts(addresses))).toEqual([
    'D@x.org',
    'E@x.org',
    'd@x.org',
    'e@x.org',
  ]);
});

test('C4: a revocation from before a restore reaches a person who comes after it', async () => {
  const vault = await aRestorableStore();
  await revokeByFile(vault, ['Ann@x.org', 'AB1']);
  await revoke(vault, 'Bob@x.org');
  await vault.restore();
  await bring(vault, ['ann@x.org', 'ab1', 'bob@x.org', 'cem@x.org']);
  expect(await vault.consenting()).toEqual(['cem@x.org']);
});

test('C4: a waiting erasure also keeps out a person who comes later', async () => {
  const vault = await aRestorableStore({ subjects: undefined });
  await bring(vault, ['ann']);
  await vault.restore();
  await vault.store.erase('bob@x.org');
  await bring(vault, ['Bob@x.org']);
  expect(await vault.consenting()).toEqual([]);
});

test('B5: names that were stored before their kind was set keep their accounts through two restores', async () => {
  const vault = await aRestorableStore();
  // The grant in lower case leaves an idle account beside Bob's.
  await fill(vault.store, ['A.nn@gmail.com', 'Bob@x.org'].map(bought), [granted('bob@x.org')]);
  await vault.restart({ subjects: { kind: 'email' } });
  const names = ['ann@gmail.com', 'bob@x.org'];
  const accounts = () => Promise.all(names.map((name) => vault.store.database.read((sql) => subjectId(sql, name))));
  const before = await accounts();
  expect(new Set(before)).toEqual(new Set([1n, 2n]));
  for (let restores = 0; restores < 2; restores++) {
    await vault.restore();
    await bring(vault, names);
    expect(await accounts()).toEqual(before);
  }
});

test('B8: the first start after an upgrade journals the aliases, and the next one nothing', async () => {
  const vault = await aRestorableStore();
  await bring(vault, ['Ann@x.org', 'bob', 'CEM', 'xy', 'XY']);
  await dropAliases(vault);
  const before = await vault.store.journal();
  await vault.restart();
  const upgraded = await vault.store.journal();
  expect(upgraded.sequence).toBeGreaterThan(before.sequence);
  await vault.restart();
  expect(await vault.store.journal()).toEqual(upgraded);
  const aliased = 'SELECT subject FROM aliases JOIN subjects USING (id) ORDER BY 1';
  expect(await vault.store.database.read((sql) => sql.texts(aliased))).toEqual(['Ann@x.org']);
});

test('without a restore, only the first revocation looks for accounts without a name', async () => {
  const vault = await aRestorableStore();
  await bring(vault, ['ann', 'bob', 'cy']);
  await vault.store.erase('ann');
  await revoke(vault, 'bob');

  using run = vi.spyOn(DuckDBConnection.prototype, 'run');
  await revoke(vault, 'cy');
  const statements = run.mock.calls.map(([statement]) => statement);
  expect(statements).toContain('COMMIT');
  expect(statements.filter((statement) => statement.includes('nameless'))).toEqual([]);
});

test("C4: a revocation reaches an account that a running Vault has replayed from the journal's copy", async () => {
  let isFailing = false;
  const onStep = (step: string) => {
    if (isFailing && step === 'consent:uncommitted') throw new Error('not committed');
  };
  const vault = await aRestorableStore({ onStep });
  await bring(vault, ['bob']);
  await revoke(vault, 'bob');
  isFailing = true;
  const grant = vault.store.consent({ subject: 'ab1', usage: 'marketing', state: 'granted', time: 1 });
  await expect(grant).rejects.toThrow('the store failed');
  isFailing = false;

  await revoke(vault, 'AB1');
  await fill(vault.store, [bought('ab1')], []);
  const grants = 'SELECT subject FROM consents JOIN subjects USING (id) WHERE granted ORDER BY id';
  expect(await vault.store.database.read((sql) => sql.texts(grants))).toEqual(['bob', 'ab1']);
  expect(await vault.consenting()).toEqual([]);
});
