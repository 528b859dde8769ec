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

test('C4: under a declared kind of codes, another spelling of an address is only a near one', async () => {
  const volume = await aRestorableStore({ subjects: { kind: 'code' } });
  const names = ['shop+1@gmail.com', 'shop+2@gmail.com', 'Pat@x.org'];
  const bring = (...more: string[]) => fill(volume.store, more.map(bought), more.map(granted));
  const erase = (name: string) => eraseForOwner(volume.store, name, () => undefined);
  const held = () => volume.store.database.read((sql) => sql.texts('SELECT subject FROM subjects ORDER BY 1'));
  await bring(...names);
  expect(await erase('shop+1@gmail.com')).toEqual({ ok: true });
  expect(await erase('pat@x.org')).toMatchObject({ code: 'ErasureUnconfirmed' });
  await volume.restart();
  expect([await volume.consenting(), await held()]).toEqual([['shop+2@gmail.com'], ['Pat@x.org', 'shop+2@gmail.com']]);

  await volume.restore();
  await erase('SHOP+1@gmail.com');
  await bring(...names, 'shop+3@gmail.com');
  expect(await held()).toEqual(['Pat@x.org', 'shop+2@gmail.com', 'shop+3@gmail.com']);
  expect([await erase('Pat@x.org'), await held()]).toEqual([{ ok: true }, ['shop+2@gmail.com', 'shop+3@gmail.com']]);
});
