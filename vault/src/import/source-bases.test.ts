/** A source's legal basis holds while it is stated, waits for all consents, and overrules nobody (rule C4). */
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import type { SourceLoader } from '../loading.ts';
import { consentHistory } from '../store/subjects/consent-history.ts';
import { readSubjectConsents } from '../store/subjects/subject-view.ts';
import { aLoadingVault, CHANGES_HEADER, purchasesOf, WHOLE_FILE } from '../testing/a-loading-vault.ts';
import { undoImport } from './delivery/undo.ts';
import { grantForFile, importRecords } from './import.ts';
import { waiveImports } from './missing.ts';
import { recordsMarkOf } from './source-bases.ts';
import { bought, DOMAIN, fill } from '../testing/a-store.ts';

const SALES = { format: 'csv', path: 'sales/', domain: DOMAIN, schedule: { cron: '0 * * * *' } };
const BASIS = { grant: ['marketing'], basis: 'contract' };

const toldToOperator = async (loader: SourceLoader): Promise<string> => {
  const lines: string[] = [];
  await loader.readAll((line) => void lines.push(line));
  return lines.join();
};

test('it waits for the opt-out list, and leaves out the revoked, the erased and other sources', async () => {
  const vault = await aLoadingVault(SALES);
  const { volume } = vault;
  await fill(volume.store, [bought('other')], []);
  await volume.put('sales/1.csv', purchasesOf(['ann', 'bob', 'cem']));
  await vault.after(0);
  await volume.store.erase('cem');

  vault.manifest.sources = [{ ...SALES, ...BASIS }, WHOLE_FILE];
  expect([await vault.after(0), await volume.consenting()]).toEqual(['SourceFailed', []]);
  expect(vault.loader.report?.sources[0]).toMatchObject({
    state: 'Waiting',
    message: expect.stringContaining('no new person'),
  });
  await volume.put(WHOLE_FILE.path, [CHANGES_HEADER, 'bob,revoked,,']);
  expect([await vault.after(0.1), await volume.consenting()]).toEqual(['Serving', ['ann']]);

  // The list is not due before midnight.
  await volume.put(WHOLE_FILE.path, [CHANGES_HEADER, 'dee,revoked,,']);
  await volume.put('sales/2.csv', purchasesOf(['cem', 'dee', 'eve']));
  expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['ann', 'eve']]);

  await vault.reopen('restore');
  expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['ann', 'eve']]);
  expect((await readSubjectConsents(volume.store, 'ann')).history).toEqual([
    { usage: 'marketing', state: 'granted', time: '2026-03-01T00:06:00.000Z', basis: 'contract' },
  ]);
  expect(await volume.store.database.read((sql) => consentHistory(sql, '2026-01', Date.now()))).toEqual([
    { usage: 'marketing', month: '2026-03', granted: 2, revoked: 0, uncounted: 2 },
  ]);
  expect(vault.loader.report?.sources[0]?.leftOut).toEqual({ erasedRows: 'some' });
  expect(await toldToOperator(vault.loader)).toContain('2 rows of erased subjects');
});

test('an objection, a lost record and the end of the basis each uncover people', async () => {
  const consents = { subject: 'who', usages: [{ usage: 'analytics' }], defaultState: 'revoked' };
  const optOuts = { format: 'csv', path: 'opt-outs.csv', whole: true, consents };
  const vault = await aLoadingVault({ ...SALES, ...BASIS }, optOuts);
  const { volume } = vault;
  const statusOf = (place: number) => vault.loader.report?.sources[place];
  await volume.put('sales/1.csv', purchasesOf(['dee']));
  await volume.put('sales/2.csv', purchasesOf(['ann', 'bob', 'cem', 'Pat@example.org']));
  await volume.put(optOuts.path, ['who', 'ann']);
  await volume.store.consent({ subject: 'pat@example.org', usage: 'training', state: 'revoked', time: Date.now() });
  expect([await vault.after(0), await volume.consenting()]).toEqual(['Serving', ['bob', 'cem', 'dee']]);
  expect(statusOf(0)?.leftOut).toEqual({ objectors: 'some' });
  expect(await toldToOperator(vault.loader)).toContain('misses 2 subjects');
  expect((await readSubjectConsents(volume.store, 'ann')).consents[1]).toEqual({
    usage: 'marketing',
    granted: false,
    reason: 'objected',
  });

  // The list has no schedule, and is read daily.
  await volume.put(optOuts.path, ['who', 'ann', 'bob']);
  await undoImport(volume.store, 1n, () => undefined);
  expect([await vault.after(24), await volume.consenting()]).toEqual(['Serving', ['cem']]);
  expect(statusOf(1)?.warning).toBeUndefined();
  await rm(join(volume.importFolder, optOuts.path));
  expect([await vault.after(24), await vault.after(48)]).toEqual(['Serving', 'Serving']);
  expect(statusOf(1)?.warning).toContain('is gone');

  // A Task's check ends the basis, even before the next poll.
  vault.manifest.sources = [SALES];
  await vault.loader.refusal();
  expect(await volume.consenting()).toEqual([]);
});

test.each([{}, { name: 'study' }])('a source %j grants nothing for another that has its path', async (naming) => {
  const vault = await aLoadingVault(SALES);
  await vault.volume.put('sales/1.csv', purchasesOf(['ann']));
  await vault.after(0);
  vault.manifest.sources = [SALES, { ...SALES, ...BASIS, ...naming, format: 'jsonl' }];
  await vault.after(0);
  expect(await vault.volume.consenting()).toEqual([]);
  expect(vault.loader.problem?.message.includes('its own name')).toBe(!('name' in naming));
});

test('a source that is named and then moved keeps the people of its earlier files', async () => {
  const vault = await aLoadingVault({ ...SALES, ...BASIS });
  const { volume } = vault;
  await volume.put('sales/1.csv', purchasesOf(['ann']));
  await vault.after(0);
  vault.manifest.sources = [{ ...SALES, ...BASIS, name: 'shop' }];
  await vault.after(0);

  await rename(join(volume.importFolder, 'sales'), join(volume.importFolder, 'moved'));
  await volume.put('moved/2.csv', purchasesOf(['bob']));
  vault.manifest.sources = [{ ...SALES, ...BASIS, name: 'shop', path: 'moved/' }];
  await vault.reopen('restart');
  expect([await vault.after(0), await volume.consenting()]).toEqual(['Serving', ['ann', 'bob']]);

  // Another source takes the old path for a while. Its people must not stay when it goes.
  await volume.put('sales/3.csv', purchasesOf(['cem']));
  const moved = vault.manifest.sources;
  vault.manifest.sources = [...moved, { ...SALES, ...BASIS }];
  expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['ann', 'bob', 'cem']]);
  vault.manifest.sources = moved;
  expect([await vault.after(0), await volume.consenting()]).toEqual(['Serving', ['bob']]);
});

const CLINIC = { ...SALES, path: 'clinic/' };
const VOTE = { ...BASIS, basis: 'ethics vote' };

test("a basis opens no other source's records, from the moment that theirs ends", async () => {
  const shop = { ...SALES, ...BASIS };
  const vault = await aLoadingVault(shop, { ...CLINIC, ...VOTE });
  const { volume } = vault;
  await volume.put('sales/1.csv', purchasesOf(['ann', 'bob', 'cem']));
  await volume.put('clinic/1.csv', purchasesOf(['ann', 'cem', 'dee']));
  await volume.store.consent({ subject: 'cem', usage: 'marketing', state: 'granted', time: Date.now() });
  expect([await vault.after(0), await volume.consenting()]).toEqual(['Serving', ['ann', 'bob', 'cem', 'dee']]);

  vault.manifest.sources = [shop, CLINIC];
  expect([await vault.loader.refusal(), await volume.consenting()]).toEqual([undefined, ['bob', 'cem']]);
  await vault.reopen('restore');
  expect([await vault.after(0), await volume.consenting()]).toEqual(['Serving', ['bob', 'cem']]);
  expect(vault.loader.report?.sources[0]).toMatchObject({
    leftOut: { uncovered: 'some' },
    warning: expect.stringContaining('the same grant'),
  });
  expect(await toldToOperator(vault.loader)).toContain('misses 1 subjects who also have records without a basis');
  expect((await readSubjectConsents(volume.store, 'ann')).history).toEqual([]);

  // A removed source leaves its records behind.
  vault.manifest.sources = [shop];
  expect([await vault.after(0), await volume.consenting()]).toEqual(['Serving', ['bob', 'cem']]);
  vault.manifest.sources = [shop, { ...CLINIC, ...VOTE }];
  expect([await vault.after(0), await volume.consenting()]).toEqual(['Serving', ['ann', 'bob', 'cem', 'dee']]);
  expect(vault.loader.report?.sources[0]).not.toHaveProperty('warning');
});

test('records without a basis stop a person as they are stored, until they get a grant or are undone', async () => {
  const vault = await aLoadingVault(SALES);
  const { volume } = vault;
  const imported = async (name: string) => {
    const file = await volume.put(`${name}.csv`, purchasesOf([name]));
    await importRecords(volume.store, DOMAIN, file, () => undefined);
    return file;
  };
  const early = await imported('ann');
  await volume.put('sales/1.csv', purchasesOf(['ann', 'bob', 'cem']));
  vault.manifest.sources = [{ ...SALES, ...BASIS }];
  expect([await vault.after(0), await volume.consenting()]).toEqual(['Serving', ['bob', 'cem']]);
  await imported('bob');
  expect(await volume.consenting()).toEqual(['cem']);

  await grantForFile(volume.store, DOMAIN, early, { usages: ['marketing'], basis: 'vote', time: Date.now() });
  await undoImport(volume.store, (await volume.store.database.read(recordsMarkOf)).lastImport, () => undefined);
  expect([await vault.after(0), await volume.consenting()]).toEqual(['Serving', ['ann', 'bob', 'cem']]);
  expect(vault.loader.report?.sources[0]).not.toHaveProperty('warning');
});

test('after an upgrade, the first Task misses the people whom no source had listed', async () => {
  const vault = await aLoadingVault({ ...SALES, ...BASIS }, CLINIC);
  const { volume } = vault;
  await volume.put('sales/1.csv', purchasesOf(['ann', 'bob']));
  await volume.put('clinic/1.csv', purchasesOf(['ann']));
  await vault.after(0);
  await volume.store.database.write((sql) => sql.run("DELETE FROM covered WHERE source LIKE '%clinic/'"));
  await vault.reopen('restart');
  expect([await vault.loader.refusal(), await volume.consenting()]).toEqual([undefined, ['bob']]);
});

test("--grant and a source's basis both rest while a person objects to another usage", async () => {
  const vault = await aLoadingVault({ ...SALES, ...BASIS });
  const { volume } = vault;
  const decide = async (state: 'granted' | 'revoked', ...people: string[]) => {
    vault.pass(1);
    for (const subject of people) await volume.store.consent({ subject, usage: 'analytics', state, time: Date.now() });
    return volume.consenting();
  };
  await volume.put('sales/1.csv', purchasesOf(['ann', 'bob']));
  const file = await volume.put('once.csv', purchasesOf(['cem', 'dee']));
  await importRecords(volume.store, DOMAIN, file, () => undefined);
  await decide('revoked', 'ann', 'cem');
  await vault.after(0);
  await grantForFile(volume.store, DOMAIN, file, { usages: ['marketing'], basis: 'vote', time: Date.now() });
  expect(await volume.consenting()).toEqual(['bob', 'dee']);
  expect(await decide('revoked', 'bob', 'dee')).toEqual([]);
  expect(await decide('granted', 'ann', 'bob', 'cem', 'dee')).toEqual(['ann', 'bob', 'cem', 'dee']);
});

test('a waived import uncovers its people', async () => {
  const vault = await aLoadingVault({ ...SALES, ...BASIS }, { ...SALES, path: 'other/' });
  const { volume } = vault;
  await volume.put('sales/1.csv', purchasesOf(['ann']));
  await volume.put('sales/2.csv', purchasesOf(['bob']));
  await volume.put('other/1.csv', purchasesOf(['ann', 'cem']));
  await vault.after(0);
  await rm(join(volume.importFolder, 'sales/1.csv'));
  await vault.reopen('restore');
  await vault.after(0);
  await waiveImports(volume.store, DOMAIN, () => undefined);
  expect([await vault.after(0), await volume.consenting()]).toEqual(['Serving', ['bob']]);
});

test("the people of a restore's missing import stay covered, since their first day", async () => {
  const vault = await aLoadingVault({ ...SALES, ...BASIS });
  const { volume } = vault;
  await volume.put('sales/1.csv', purchasesOf(['ann']));
  await vault.after(0);
  await rm(join(volume.importFolder, 'sales/1.csv'));
  await vault.reopen('restore');
  await vault.after(1);
  await volume.put('sales/1.csv', purchasesOf(['ann']));
  expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['ann']]);
  expect((await readSubjectConsents(volume.store, 'ann')).history).toEqual([
    { usage: 'marketing', state: 'granted', time: '2026-03-01T00:00:00.000Z', basis: 'contract' },
  ]);
});

test('a cover that fails shows in the status, and is tried again with the next read', async () => {
  const vault = await aLoadingVault({ ...SALES, ...BASIS });
  const { volume } = vault;
  const write = volume.store.write.bind(volume.store);
  const failing = vi
    .spyOn(volume.store, 'write')
    .mockImplementation((step, ...rest) =>
      step === 'import consents' ? Promise.reject(new Error('disk full')) : write(step, ...rest),
    );
  await volume.put('sales/1.csv', purchasesOf(['ann']));
  await expect(vault.after(0)).rejects.toThrow('disk full');
  failing.mockRestore();
  expect([await vault.after(0), await volume.consenting()]).toEqual(['SourceFailed', []]);
  expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['ann']]);
});

test('a renamed source warns of its earlier files until their people are decided', async () => {
  const vault = await aLoadingVault({ ...SALES, ...BASIS, name: 'shop' });
  const { volume } = vault;
  const differs = () => vault.loader.report?.sources[0]?.differs;
  await volume.put('sales/1.csv', purchasesOf(['ann']));
  await vault.after(0);
  vault.manifest.sources = [{ ...SALES, ...BASIS, name: 'store' }];
  await vault.after(0);
  expect(differs()).toContain('covers nobody');

  await volume.put('sales/2.csv', purchasesOf(['bob']));
  expect([await vault.after(1), await volume.consenting()]).toEqual(['Serving', ['bob']]);
  expect(differs()).toContain('another name');
  await vault.reopen('restart');
  await vault.after(0);
  expect(differs()).toContain('another name');
  await volume.store.consent({ subject: 'ann', usage: 'marketing', state: 'granted', time: Date.now() });
  await vault.after(1);
  expect(differs()).toBeUndefined();
});

test.each([undefined, WHOLE_FILE.schedule])(
  'a start with the clock set back reads the opt-outs (%j)',
  async (schedule) => {
    const { format, path, consents } = WHOLE_FILE;
    const vault = await aLoadingVault(
      { ...SALES, ...BASIS },
      { format, path, consents, whole: true, ...(schedule && { schedule }) },
    );
    const { volume } = vault;
    await volume.put('sales/1.csv', purchasesOf(['ann', 'bob', 'cem']));
    await volume.put(path, [CHANGES_HEADER, 'ann,revoked,,']);
    await vault.after(0);
    await volume.put(path, [CHANGES_HEADER, 'bob,revoked,,']);
    vault.pass(-1);
    await vault.reopen('restart');
    expect([await vault.after(0), await volume.consenting()]).toEqual(['Serving', ['cem']]);
  },
);

test('consents are read before records only while somebody is erased', async () => {
  const vault = await aLoadingVault(SALES, WHOLE_FILE);
  await vault.volume.put('sales/1.csv', purchasesOf(['ann']));
  await vault.volume.put(WHOLE_FILE.path, [CHANGES_HEADER, 'bob,revoked,,']);
  expect(await toldToOperator(vault.loader)).toMatch(/^sales\//);
  await vault.volume.store.erase('ann');
  await vault.volume.put('sales/2.csv', purchasesOf(['cem']));
  await vault.volume.put(WHOLE_FILE.path, [CHANGES_HEADER, 'dee,revoked,,']);
  expect((await toldToOperator(vault.loader)).slice(0, WHOLE_FILE.path.length)).toBe(WHOLE_FILE.path);
});

test('a basis for files that all came under another source covers nobody, and says so', async () => {
  const vault = await aLoadingVault({ ...SALES, name: 'first' });
  await vault.volume.put('sales/1.csv', purchasesOf(['ann']));
  await vault.after(0);
  vault.manifest.sources = [{ ...SALES, ...BASIS, name: 'second' }];
  expect([await vault.after(0), await vault.volume.consenting()]).toEqual(['Serving', []]);
  expect(vault.loader.report?.sources[0]?.differs).toContain('covers nobody');
  await vault.volume.store.consent({ subject: 'ann', usage: 'marketing', state: 'revoked', time: Date.now() });
  await vault.after(1);
  expect(vault.loader.report?.sources[0]?.differs).toBeUndefined();
});
