/**
 * K4: records that another person's file had brought lower the reward for the later one, and no
 * count.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { Mapping } from '@scs/protocol/resources';
import { importRecords } from '../import/import.ts';
import { aFolder, DOMAIN, granted, openStore } from '../testing/a-store.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { allContributions } from '../testing/contributions.ts';
import { saveTaskShare } from '../store/dividends/tables.ts';

const FIRST = `0x${'a1'.repeat(32)}`;
const SECOND = `0x${'b2'.repeat(32)}`;
let store: VaultStore;
let remove: () => Promise<void>;
beforeEach(async () => {
  const made = await aFolder();
  remove = made.remove;
  store = await openStore(made.folder);
});
afterEach(async () => {
  await store.close();
  await remove();
});

const receipts = (subject: string, producer: string, names: readonly string[]): string[] =>
  names.map((name) => `${subject},${name},2017-03-01,coffee,25-34,${producer}`);
const mapping: Mapping = {
  subject: 'subject',
  producerColumn: 'producer',
  key: 'receipt',
  attributes: [],
  unmatched: 'refuse',
};
const bring = async (...rows: readonly string[]): Promise<void> => {
  const path = join(store.folders.incoming, 'file.csv');
  await writeFile(path, `subject,receipt,purchase.day,purchase.commodity,household.age,producer\n${rows.join('\n')}\n`);
  await importRecords(store, DOMAIN, { path, format: 'csv' }, () => undefined, { mapping });
};
/** `producer: charged/again` of a task that charges everybody. */
const charged = async (...subjects: readonly string[]): Promise<readonly string[]> => {
  for (const subject of subjects) await store.consent({ ...granted(subject), time: Date.now() });
  const task = {
    task: 't1',
    submitter: 'x',
    nonce: 't1',
    domain: DOMAIN,
    usage: 'marketing' as const,
    ask: 10n,
    limit: 100n,
  };
  expect(await store.reserve(task)).toMatchObject({ ok: true });
  await store.database.write((sql) => saveTaskShare(sql, { task: 't1', epoch: 0, share: 1n }));
  const rows = await allContributions(store.database);
  return rows.map((row) => `${row.account.slice(0, 4)}: ${row.charged}/${row.again}`);
};

test('the later of two people with the same records counts as brought again; both are charged', async () => {
  await bring(...receipts('ann', FIRST, ['r1', 'r2']));
  await bring(...receipts('bob', SECOND, ['r1', 'r2']), ...receipts('cem', SECOND, ['r3']));
  expect(await charged('ann', 'bob', 'cem')).toEqual(['0xa1: 1/0', '0xb2: 2/1']);
});
test('whoever was known before and brings them later is the later one', async () => {
  await store.consent({ ...granted('bob'), time: Date.now() });
  await bring(...receipts('ann', FIRST, ['r1']));
  await bring(...receipts('bob', SECOND, ['r1']));
  expect(await charged('ann', 'bob')).toEqual(['0xa1: 1/0', '0xb2: 1/1']);
});
test('one person changes this for one other at most, however many records they share', async () => {
  const names = Array.from({ length: 20 }, (_, i) => `r${i}`);
  await bring(...receipts('ann', FIRST, names));
  await bring(...names.flatMap((name, i) => receipts(`copy ${i}`, SECOND, [name])));
  expect(await charged('ann', ...names.map((_, i) => `copy ${i}`))).toEqual(['0xa1: 1/0', '0xb2: 20/1']);
});
