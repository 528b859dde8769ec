/** Tests documents through the admin socket, as an operator uses it. */
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterEach, beforeEach, expect, test } from 'vitest';
import * as z from 'zod';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { activationCommands } from '../activation/commands.ts';
import { KeyManager } from '../keys/key-file.ts';
import { SecretSource } from '../keys/secret-source.ts';
import { MAX_DOCUMENT_BYTES } from '../store/subjects/documents.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { aFolder, bought, fill, openStore, VAULT } from '../testing/a-store.ts';
import { Maintenance } from '../maintenance.ts';
import { addDocumentFrom, callAdminSocket } from './client.ts';
import type { AdminOutcome } from './outcome.ts';
import { socketPath, startAdmin, type AdminSocket } from './socket.ts';

const Added = z.object({ document: z.string() });
const Read = z.object({ content: z.string() });
const PDF = Buffer.from('%PDF-1.7 a receipt');
let data: string;
let store: VaultStore;
let admin: AdminSocket;
let remove: () => Promise<void>;
beforeEach(async () => {
  const made = await aFolder();
  ({ remove } = made);
  data = join(made.folder, 'data');
  store = await openStore(made.folder);
  await fill(store, [bought('ann')], []);
  const manifest = {};
  const keeper = new KeyManager(data, { preferred: new SecretSource(join(made.folder, 'key'), VAULT), others: [] });
  const common = { store, manifest, log: silent, now: Date.now };
  const upkeep = new Maintenance({ ...common, keeper, place: undefined });
  admin = await startAdmin(
    { store, upkeep, activation: activationCommands({ ...common, keyFolder: undefined }) },
    socketPath(data),
    silent,
  );
});
afterEach(async () => {
  await admin.close();
  await store.close();
  await remove();
});
const add = (content: Buffer, about: Readonly<Record<string, string>> = {}): Promise<AdminOutcome> =>
  addDocumentFrom(data, { subject: 'ann', name: 'receipt.pdf', ...about }, Readable.from([content]));

test('a document is added, listed, read and removed; each look at it is noted for its subject', async () => {
  const { document } = Added.parse(await add(PDF));
  const one = { subject: 'ann', document };
  expect(await callAdminSocket(data, 'documents', { method: 'GET', query: { subject: 'ann' } })).toMatchObject({
    ok: true,
    documents: [{ document, name: 'receipt.pdf', bytes: PDF.length }],
  });
  expect(await callAdminSocket(data, 'document', { method: 'GET', query: one })).toEqual({
    ok: true,
    name: 'receipt.pdf',
    content: PDF.toString('base64'),
  });
  expect(await store.database.read((sql) => sql.rows('SELECT what, "by" FROM access'))).toEqual([
    { what: 'seen', by: 'operator' },
  ]);
  expect(await callAdminSocket(data, 'document', { method: 'DELETE', query: one })).toEqual({ ok: true });
  expect(await callAdminSocket(data, 'document', { method: 'GET', query: one })).toMatchObject({
    ok: false,
    code: 'DocumentUnknown',
  });
});

if (LONG_RUN)
  test('the largest one goes through; what is larger, of nobody, or of half a record, is refused', async () => {
    const largest = Buffer.alloc(MAX_DOCUMENT_BYTES, 7);
    const { document } = Added.parse(await add(largest));
    const read = Read.parse(
      await callAdminSocket(data, 'document', { method: 'GET', query: { subject: 'ann', document } }),
    );
    expect(Buffer.from(read.content, 'base64').equals(largest)).toBe(true);
    await expect(add(Buffer.alloc(MAX_DOCUMENT_BYTES + 1))).rejects.toThrow(`more than ${MAX_DOCUMENT_BYTES} bytes`);
    expect(await add(PDF, { subject: 'bob' })).toMatchObject({ ok: false, code: 'SubjectUnknown' });
    expect(await add(PDF, { record: 'r1' })).toMatchObject({ ok: false, code: 'RequestInvalid' });
  });
