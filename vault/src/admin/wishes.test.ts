import { expect, test } from 'vitest';
import { holdsRecordsOf } from '../store/personal-data/erase.ts';
import { bought, fill, granted } from '../testing/a-store.ts';
import { aRestorableStore } from '../testing/restorable-store.ts';
import { eraseForOwner, listUnconfirmed } from './wishes.ts';

test('C4: an erasure that finds only a near spelling stops her, and deletes once the owner names her', async () => {
  const volume = await aRestorableStore();
  const { store } = volume;
  const names = ['42', '7', '9', '09'];
  await fill(store, names.map(bought), names.map(granted));
  const erase = (name: string) => eraseForOwner(store, name, () => undefined);
  const holds = (name: string) => store.database.read((sql) => holdsRecordsOf(sql, name, store.keys.subjectKey));
  const waiting = async (): Promise<string[]> => {
    const lines: string[] = [];
    await listUnconfirmed(store, (line) => lines.push(line));
    return lines.slice(1);
  };

  // The revocation gives `0042` an account, which must not pass for her records.
  await store.consent({ subject: '0042', usage: 'training', state: 'revoked', time: 1 });
  expect(await holds('0042')).toBe(false);
  expect(await erase('0042')).toMatchObject({
    code: 'ErasureUnconfirmed',
    message: expect.stringContaining('"42"') as unknown,
  });
  await store.erase('007', 'subject');
  expect(await erase('09')).toEqual({ ok: true });
  expect([await volume.consenting(), await waiting(), await holds('42')]).toEqual([['9'], ['"42"', '"7"'], true]);

  expect(await erase('42')).toEqual({ ok: true });
  await store.consent({ subject: '7', usage: 'marketing', state: 'granted', time: 1 });
  expect([await volume.consenting(), await waiting(), await holds('42')]).toEqual([['7', '9'], [], false]);
});

test('C4: a new kind erases the records that an earlier erasure has missed', async () => {
  const volume = await aRestorableStore();
  const names = ['ann\u200b@x.org', 'bob@x.org'];
  await fill(volume.store, names.map(bought), names.map(granted));
  expect(await volume.store.erase('ann@x.org', 'subject')).toBe(false);
  await volume.restart({ subjects: { kind: 'email' } });
  expect(await volume.store.database.read((sql) => sql.texts('SELECT subject FROM subjects'))).toEqual(['bob@x.org']);
});
