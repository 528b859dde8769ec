/** A Vault refuses names that merge people, and does not let an export rename them. */
import { afterAll, expect, test } from 'vitest';
import { ownersMessage } from '@scs/ingest';
import type { RecordOptions } from '@scs/vault/internal/import/import.ts';
import { aFolder, openStore, PRODUCER } from '@scs/vault/testing/a-store.ts';
import { bring, owners, say, SHOP } from './shop-vault.ts';

const { folder, remove } = await aFolder();
const store = await openStore(folder, { ...SHOP, enterprise: PRODUCER });
afterAll(() => store.close().then(remove));

const deliver = async (row: (i: number) => string, options?: RecordOptions): Promise<string> => {
  const said: string[] = [];
  await bring(store, 'orders', Array.from({ length: 30 }, (_, i) => row(i + 1)).join(' '), options, said);
  return said.join('\n');
};
const ALL = { replaces: { period: 'all' } } as const;

test('a longer key replaces the names only while nothing depends on them', async () => {
  await deliver((i) => `${i},${i}`);
  await deliver((i) => `${i},north/${i}`, ALL);
  await say(store, 'north/7', 'revoked');
  for (const row of [(i: number) => `${i},eu-north/${i}`, (i: number) => `${i},north/${i}:eu`])
    await expect(deliver(row, ALL)).rejects.toMatchObject({ code: 'SubjectExpressionChanged' });
  expect((await owners(store, 'orders')).split(' ')).toContain('7:north/7');
});

test('such names beside the old records are refused until the mapping accepts them, and other new names are not', async () => {
  await expect(deliver((i) => `a${i},south/${i}`)).rejects.toThrow('by a longer key');
  expect(await deliver((i) => `a${i},south/${i}`, { preset: { accept: ['people-renamed'] } })).toContain('done: ');
  expect(await deliver((i) => `b${i},new${i}`)).not.toContain('by a longer key');
});

test('an import refuses the placeholder of guests', async () => {
  expect(await deliver((i) => `c${i},${i > 20 ? i : -1}`).catch(ownersMessage)).toContain('has "-1" in 20 rows');
});
