/**
 * C4, B8: documents, sealed one by one: held for their subject, gone with them, and there again
 * after a restore.
 */
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { Mapping } from '@scs/protocol/resources';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { makeBackup, restoreBackup } from '../../backup/backup.ts';
import { FolderBackupStorage } from '../../backup/storage.ts';
import { importRecords } from '../../import/import.ts';
import { KeyManager } from '../../keys/key-file.ts';
import { SecretSource } from '../../keys/secret-source.ts';
import { aFolder, bought, copiedIn, DOMAIN, openStore, PRODUCER, VAULT } from '../../testing/a-store.ts';
import { writeFilledStore } from '../../testing/filled-store.ts';
import {
  addDocument,
  listDocuments,
  MAX_DOCUMENT_BYTES,
  openDocument,
  removeDocument,
  type AddDocumentOutcome,
  type NewDocument,
} from './documents.ts';
import type { VaultStore } from '../vault-store.ts';

const MIB = 1024 ** 2;
const RECEIPT = Buffer.from('%PDF-1.7 two coffees and a newspaper');
let store: VaultStore;
let folder: string;
let remove: () => Promise<void>;
let free: number;
const open = (more: object = {}): Promise<VaultStore> =>
  openStore(folder, { room: () => Promise.resolve({ free, size: 1024 * MIB }), ...copiedIn(folder), ...more });
beforeEach(async () => {
  free = 1024 * MIB;
  ({ folder, remove } = await aFolder());
  await writeFilledStore(folder, ['ann', 'bob'].map(bought), [], { journalIn: folder });
  store = await open();
});
afterEach(async () => {
  await store.close();
  await remove();
});

const add = (subject: string, more: Partial<NewDocument> = {}): Promise<AddDocumentOutcome> =>
  addDocument(store, { subject, name: 'receipt.pdf', content: RECEIPT, time: 1_000, ...more });
const added = async (subject: string, more: Partial<NewDocument> = {}): Promise<string> => {
  const done = await add(subject, more);
  if (!done.ok) throw new Error(done.code);
  return done.document;
};
const contentOf = async (subject: string, document: string): Promise<Buffer | undefined> => {
  const found = await openDocument(store, subject, document);
  return found && buffer(found.content);
};
const files = (): Promise<readonly string[]> => readdir(store.folders.documents);

test('a document is read back by its subject alone; on the volume it is sealed, and altered it is refused', async () => {
  const document = await added('ann');
  expect(await listDocuments(store, 'ann')).toEqual([
    { document, name: 'receipt.pdf', bytes: RECEIPT.length, addedAt: '1970-01-01T00:00:01.000Z', of: null },
  ]);
  expect(await contentOf('ann', document)).toEqual(RECEIPT);
  expect(await contentOf('bob', document)).toBeUndefined();
  // The same again is one; the same of somebody else has a key of its own.
  expect(await added('ann')).toBe(document);
  await added('bob');
  const sealed = await Promise.all((await files()).map((name) => readFile(join(store.folders.documents, name))));
  expect(sealed).toHaveLength(2);
  expect(sealed[0]!.equals(sealed[1]!)).toBe(false);
  for (const bytes of sealed) expect(bytes.includes('coffee')).toBe(false);
  for (const name of await files())
    await writeFile(join(store.folders.documents, name), randomBytes(RECEIPT.length + 16));
  await expect(contentOf('ann', document)).rejects.toThrow(/authenticate/);
});

test('C4: erased or removed, key and file are gone; who is not known here has no documents', async () => {
  const document = await added('ann');
  const other = await added('ann', { content: Buffer.from('another') });
  expect(await removeDocument(store, 'bob', other)).toBe(false);
  expect(await removeDocument(store, 'ann', other)).toBe(true);
  expect(await removeDocument(store, 'ann', other)).toBe(false);
  expect(await files()).toHaveLength(1);
  await store.erase('ann');
  expect(await files()).toEqual([]);
  expect(await store.database.read((sql) => sql.rows('FROM documents'))).toEqual([]);
  expect(await contentOf('ann', document)).toBeUndefined();
  expect(await add('ann')).toEqual({ ok: false, code: 'SubjectUnknown' });
});

test('a document may belong to a record of its subject that has a name', async () => {
  const path = join(store.folders.incoming, 'named.csv');
  await writeFile(
    path,
    `subject,purchase.day,purchase.commodity,household.age,producer,receipt\nann,2017-03-02,tea,25-34,${PRODUCER},r1\n`,
  );
  const mapping: Mapping = {
    subject: 'subject',
    producerColumn: 'producer',
    key: 'receipt',
    attributes: [],
    unmatched: 'refuse',
  };
  await importRecords(store, DOMAIN, { path, format: 'csv' }, () => undefined, { mapping });
  await added('ann', { of: { domain: DOMAIN, record: 'r1' } });
  expect(await listDocuments(store, 'ann')).toMatchObject([{ of: { domain: DOMAIN, record: 'r1' } }]);
  for (const of of [
    { domain: DOMAIN, record: 'r2' },
    { domain: 'health.visit', record: 'r1' },
  ])
    expect(await add('ann', { of, content: Buffer.from('x') })).toEqual({ ok: false, code: 'RecordUnknown' });
  expect(await add('bob', { of: { domain: DOMAIN, record: 'r1' } })).toEqual({ ok: false, code: 'RecordUnknown' });
});

test('size, number and room are bounded', async () => {
  expect(await add('ann', { content: new Uint8Array(MAX_DOCUMENT_BYTES + 1) })).toEqual({
    ok: false,
    code: 'DocumentTooLarge',
  });
  free = 65 * MIB;
  await expect(add('ann', { content: new Uint8Array(2 * MIB) })).rejects.toMatchObject({ code: 'StorageFull' });
  const document = await added('ann');
  await store.database.write((sql) =>
    sql.run("INSERT INTO documents SELECT d.* REPLACE ('x' || i AS document) FROM documents d, range(99) t(i)"),
  );
  expect(await add('ann', { content: Buffer.from('one more') })).toEqual({ ok: false, code: 'TooManyDocuments' });
  expect(await added('ann')).toBe(document);
  expect(await add('bob')).toMatchObject({ ok: true });
});

if (LONG_RUN)
  test('B8: a backup has them; restored, what was removed or erased since is gone again, and no file without a key stays', async () => {
    const secret = join(folder, 'key');
    await writeFile(secret, 'ab'.repeat(32));
    const keeperOf = (at: string): KeyManager =>
      new KeyManager(at, { preferred: new SecretSource(secret, VAULT), others: [] });
    const place = new FolderBackupStorage(join(folder, 'backups'));
    const kept = await added('ann');
    const removed = await added('ann', { content: Buffer.from('removed') });
    await added('bob');
    await makeBackup(store, keeperOf(join(folder, 'data')), place, Date.UTC(2026, 0, 2));
    await removeDocument(store, 'ann', removed);
    await store.erase('bob');
    await store.close();

    const restored = join(folder, 'restored');
    await mkdir(restored);
    expect(await restoreBackup({ folder: restored, vault: VAULT }, keeperOf(restored), place, 'latest')).toBe(true);
    expect(await readdir(join(restored, 'documents'))).toHaveLength(3);
    const { dataKey, file } = await keeperOf(restored).open();
    store = await open({ folder: restored, key: dataKey, file });
    expect(await listDocuments(store, 'ann')).toMatchObject([{ document: kept }]);
    expect(await contentOf('ann', kept)).toEqual(RECEIPT);
    expect(await files()).toHaveLength(1);
  });
