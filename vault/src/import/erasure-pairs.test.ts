/** An erasure holds against the ordinary events that follow it (rule C4). */
import { expect, test } from 'vitest';
import { aLoadingVault, CHANGES, CHANGES_HEADER, purchasesOf } from '../testing/a-loading-vault.ts';
import { DOMAIN } from '../testing/a-store.ts';

const SALES = {
  format: 'csv',
  path: 'sales/',
  domain: DOMAIN,
  schedule: { cron: '0 * * * *' },
  grant: ['marketing'],
  basis: 'contract',
};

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

test("an export's time in every row does not undo the owner's erasure, and her own row does", async () => {
  const vault = await aLoadingVault({ ...CHANGES, whole: true });
  const { volume } = vault;
  const others = Array.from({ length: 9 }, (_, i) => `other-${i}`);
  const exportNow = async (names: readonly string[]): Promise<boolean> => {
    vault.pass(24);
    const rows = names.map((name) => `${name},granted,${new Date().toISOString()},`);
    await volume.put(CHANGES.path, [CHANGES_HEADER, ...rows]);
    await vault.after(1);
    return (await volume.consenting()).includes('ann');
  };
  expect(await exportNow(['ann', ...others])).toBe(true);
  await volume.store.erase('ann', 'operator');
  expect(await exportNow(['ann', ...others])).toBe(false);
  expect(await exportNow(['ann'])).toBe(true);
});
