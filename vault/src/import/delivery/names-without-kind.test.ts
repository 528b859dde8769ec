import { expect, test } from 'vitest';
import { purchasesOf } from '../../testing/a-loading-vault.ts';
import { DOMAIN } from '../../testing/a-store.ts';
import { aRestorableStore, type RestorableStore } from '../../testing/restorable-store.ts';
import { importConsents, importRecords } from '../import.ts';

const quiet = (): void => undefined;
const sell = async (volume: RestorableStore, ...names: string[]): Promise<bigint> =>
  (await importRecords(volume.store, DOMAIN, await volume.put('sales.csv', purchasesOf(names)), quiet)).rows;

test('B5, C4: a first import of such names is refused with the line to add, and keeps its revocations', async () => {
  const volume = await aRestorableStore({ subjects: undefined });
  await volume.store.consent({ subject: 'kim@x.org', usage: 'marketing', state: 'granted', time: 1 });
  await expect(sell(volume, '+65 6123 4567')).rejects.toThrow('"subjects: { kind: phone }"');
  await expect(sell(volume, 'ab'.repeat(32))).rejects.toThrow('"subjects: { kind: digest }"');
  await expect(sell(volume, 'Pat@x.org', 'pat@x.org', 'guest')).rejects.toThrow('"subjects: { kind: email }"');
  const file = await volume.put('c.csv', [
    'subject,usage,state,time',
    'Kim@x.org,marketing,revoked,2025-01-01T00:00:00Z',
  ]);
  await expect(importConsents(volume.store, file, Date.now(), quiet)).rejects.toMatchObject({
    code: 'SubjectKindMissing',
  });
  expect(await volume.consenting()).toEqual([]);

  await volume.restart({ subjects: { kind: 'email' } });
  expect(await sell(volume, 'Pat@x.org', 'pat@x.org')).toBe(2n);
  // A Vault that holds such names goes on without a kind, also after a restore.
  await volume.restart({ subjects: undefined });
  expect(await sell(volume, 'ann@x.org')).toBe(1n);
  await volume.restore();
  expect(await sell(volume, 'bob@x.org')).toBe(1n);
});
