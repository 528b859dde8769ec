/** An erasure holds against the ordinary events that follow it (rule C4). */
import { expect, test } from 'vitest';
import { readSubjectConsents, readSubjectRecords, readSubjectView } from '../store/subjects/subject-view.ts';
import { subjectId } from '../store/subjects/subjects.ts';
import { aLoadingVault, CHANGES, CHANGES_HEADER, purchasesOf } from '../testing/a-loading-vault.ts';
import { DOMAIN } from '../testing/a-store.ts';
import { undoImport } from './delivery/undo.ts';

const SALES = {
  format: 'csv',
  path: 'sales/',
  domain: DOMAIN,
  schedule: { cron: '0 * * * *' },
  grant: ['marketing'],
  basis: 'contract',
};

const OWN_ACTS = { ...CHANGES, whole: true, consents: { ...CHANGES.consents, timeIsOwnAct: true } };

test('it reaches another letter case wherever a revocation would, and keeps no unknown name', async () => {
  const vault = await aLoadingVault(SALES);
  const { volume } = vault;
  await volume.put('sales/1.csv', purchasesOf(['AB1', 'cd2', 'CD2', 'ef3']));
  await vault.after(0);
  // `cd2` and `ef3` have records of their own, so `CD2` and `EF3` are other people.
  for (const name of ['ab1', 'cd2', 'ef3', 'Gh4', 'pat@example.org']) await volume.store.erase(name);
  expect(await volume.consenting()).toEqual(['CD2']);

  await volume.put('sales/2.csv', purchasesOf(['EF3', 'gh4', 'GH4', 'Pat@example.org']));
  expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['CD2', 'EF3']]);
  await vault.reopen('restore');
  expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['CD2', 'EF3']]);

  const stored = await volume.store.database.read(async (sql) => {
    const texts: unknown[] = [vault.loader.report];
    for (const table of await sql.texts('SELECT table_name FROM duckdb_tables()'))
      texts.push(await sql.texts(`SELECT t::VARCHAR FROM "${table}" t`));
    return JSON.stringify(texts);
  });
  expect([/EF3/, /operator/, /gh4/i].map((text) => text.test(stored))).toEqual([true, true, false]);
});

test("a later grant in a file undoes the owner's erasure only if its time is declared to be that of her act", async () => {
  const vault = await aLoadingVault({ ...CHANGES, whole: true });
  const { volume } = vault;
  const exportNow = async (names: readonly string[]): Promise<boolean> => {
    vault.pass(24);
    const rows = names.map((name) => `${name},granted,${new Date().toISOString()},`);
    await volume.put(CHANGES.path, [CHANGES_HEADER, ...rows]);
    await vault.after(1);
    return (await volume.consenting()).includes('ann');
  };
  expect(await exportNow(['ann'])).toBe(true);
  await volume.store.erase('ann', 'operator');
  expect(await exportNow(['ann'])).toBe(false);
  vault.manifest.sources = [OWN_ACTS];
  expect(await exportNow(['ann'])).toBe(true);
});

test('it outlasts a grant under another letter case', async () => {
  const vault = await aLoadingVault(SALES);
  const { volume } = vault;
  const grant = (subject: string) => volume.store.consent({ subject, usage: 'personal', state: 'granted', time: 1 });
  const recordsOf = async (name: string) => (await readSubjectRecords(volume.store, name, 1))[0]!.total;
  await volume.put('sales/1.csv', purchasesOf(['Pat@example.org', 'ann']));
  await vault.after(0);
  for (const name of ['Pat@example.org', 'Gh4']) await volume.store.erase(name, 'subject');
  for (const name of ['PAT@EXAMPLE.ORG', 'gh4']) await grant(name);

  // The two addresses are one person's. The two codes may be two people's, of whom only `gh4` has consented.
  await volume.put('sales/2.csv', purchasesOf(['Pat@example.org', 'Gh4', 'gh4']));
  expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['ann']]);
  expect([await recordsOf('PAT@EXAMPLE.ORG'), await recordsOf('Gh4'), await recordsOf('gh4')]).toEqual([1n, 0n, 1n]);

  // The first file is read again, and has her erased record.
  await undoImport(volume.store, 1n, () => undefined);
  vault.manifest.sources = [{ ...SALES, mapping: { others: 'ignore' } }];
  expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['ann']]);
  const accountOf = (name: string) => volume.store.database.read((sql) => subjectId(sql, name));
  expect(await accountOf('Pat@example.org')).toBe(await accountOf('PAT@EXAMPLE.ORG'));
  expect(await recordsOf('PAT@EXAMPLE.ORG')).toBe(1n);

  await volume.put('sales/3.csv', purchasesOf(['PAT@EXAMPLE.ORG']));
  await vault.reopen('restore');
  expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['ann']]);

  // A page that signs in under a third spelling must show the grant that it made.
  await grant('pat@EXAMPLE.org');
  expect((await readSubjectConsents(volume.store, 'pat@EXAMPLE.org')).consents[0]?.granted).toBe(true);
});

test('a revocation by command does not store the erased name again', async () => {
  const vault = await aLoadingVault({ ...CHANGES, whole: true });
  const { volume } = vault;
  await volume.store.erase('ann');
  await volume.store.consent({ subject: 'ann', usage: 'marketing', state: 'revoked', time: Date.now() });
  expect(await readSubjectView(volume.store, 'ann')).toBeUndefined();

  // The revocation holds all the same.
  vault.pass(2);
  await volume.put(CHANGES.path, [CHANGES_HEADER, 'ann,granted,2026-03-01T01:00:00Z,']);
  expect([await vault.after(0), await volume.consenting()]).toEqual(['Serving', []]);
});

test('a further letter case of an address that has returned gets no account that a basis covers', async () => {
  const vault = await aLoadingVault(SALES);
  const { volume } = vault;
  const grant = (subject: string) => volume.store.consent({ subject, usage: 'personal', state: 'granted', time: 1 });
  await volume.put('sales/1.csv', purchasesOf(['Pat@example.org', 'ann']));
  await vault.after(0);
  await volume.store.erase('Pat@example.org', 'subject');
  await grant('PAT@EXAMPLE.ORG');
  await grant('pat@example.org');

  await volume.put('sales/2.csv', purchasesOf(['pat@example.org']));
  expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['ann']]);
  await vault.reopen('restore');
  expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['ann']]);
  for (const name of ['PAT@EXAMPLE.ORG', 'pat@example.org']) {
    const [personal, marketing] = (await readSubjectConsents(volume.store, name)).consents;
    expect([personal?.granted, marketing?.reason]).toEqual([true, 'erased']);
  }
});

test('a restore gives an erased code neither the grant nor the account of its other letter case', async () => {
  const vault = await aLoadingVault(SALES);
  const { volume } = vault;
  const recordsOf = async (name: string) => (await readSubjectRecords(volume.store, name, 1))[0]!.total;
  const shown = async () => [await volume.consenting(), await recordsOf('Gh4'), await recordsOf('gh4')];
  await volume.store.erase('Gh4', 'subject');
  await volume.store.consent({ subject: 'gh4', usage: 'marketing', state: 'granted', time: 1 });
  await volume.put('sales/1.csv', purchasesOf(['Gh4', 'gh4', 'GH4']));
  expect([await vault.after(1), ...(await shown())]).toEqual(['Serving', ['gh4'], 0n, 1n]);
  await vault.reopen('restore');
  expect([await vault.after(1), ...(await shown())]).toEqual(['Serving', ['gh4'], 0n, 1n]);
});

test.each(['restart', 'restore'] as const)(
  "a file's grant for an erased code is hers, and not her twin's, after a %s",
  async (how) => {
    const vault = await aLoadingVault({ ...SALES, grant: undefined, basis: undefined }, OWN_ACTS);
    const { volume } = vault;
    const fileGrants = async (...names: string[]): Promise<void> => {
      vault.pass(24);
      const rows = names.map((name) => `${name},granted,${new Date().toISOString()},`);
      await volume.put(CHANGES.path, [CHANGES_HEADER, ...rows]);
      await vault.after(1);
    };
    await volume.put('sales/1.csv', purchasesOf(['ann']));
    await fileGrants('ann');
    await volume.store.erase('Gh4', 'operator');
    await volume.store.consent({ subject: 'gh4', usage: 'personal', state: 'granted', time: 1 });
    await vault.reopen(how);
    await fileGrants('ann', 'GH4');
    await fileGrants('ann', 'Gh4');
    await volume.put('sales/2.csv', purchasesOf(['Gh4', 'gh4']));
    expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['Gh4', 'ann']]);
  },
);

test.each(['restart', 'restore'] as const)(
  'a code that returns after its twin gets no legal basis, after a %s',
  async (how) => {
    const vault = await aLoadingVault(SALES);
    const { volume } = vault;
    const grant = (subject: string) => volume.store.consent({ subject, usage: 'personal', state: 'granted', time: 1 });
    await volume.store.erase('Gh4', 'subject');
    await grant('gh4');
    await grant('Gh4');
    await vault.reopen(how);
    await volume.put('sales/1.csv', purchasesOf(['Gh4', 'gh4', 'ann']));
    expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['ann']]);
    for (const name of ['Gh4', 'gh4']) {
      const [personal, marketing] = (await readSubjectConsents(volume.store, name)).consents;
      const [records] = await readSubjectRecords(volume.store, name, 1);
      expect([personal?.granted, marketing?.reason, records?.total]).toEqual([true, 'erased', 1n]);
    }
  },
);

test.each([
  ['has records', true],
  ['has none', false],
])('an erased code that %s returns to its own account, beside a twin that came first', async (_, hasRecords) => {
  const vault = await aLoadingVault(SALES);
  const { volume } = vault;
  const grant = (subject: string, usage: 'marketing' | 'personal') =>
    volume.store.consent({ subject, usage, state: 'granted', time: 1 });
  await volume.put('sales/1.csv', purchasesOf(hasRecords ? ['Gh4', 'gh4'] : ['gh4']));
  await vault.after(0);
  await grant('gh4', 'personal');
  await volume.store.erase('Gh4', 'subject');
  await volume.store.consent({ subject: 'gh4', usage: 'marketing', state: 'revoked', time: 1 });
  await grant('Gh4', 'marketing');
  await volume.put('sales/2.csv', purchasesOf(['Gh4', 'gh4', 'Gh4']));
  expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['Gh4']]);
  await vault.reopen('restore');
  expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['Gh4']]);
});

test("of two erased letter cases, one's grant leaves the other erased", async () => {
  const vault = await aLoadingVault(SALES);
  const { volume } = vault;
  for (const name of ['Gh4', 'gh4']) await volume.store.erase(name, 'subject');
  await volume.store.consent({ subject: 'gh4', usage: 'marketing', state: 'granted', time: 1 });
  await vault.reopen('restore');
  await volume.put('sales/1.csv', purchasesOf(['Gh4', 'gh4', 'GH4']));
  expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['gh4']]);
});
