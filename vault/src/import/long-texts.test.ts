/** Texts of more characters than a statement reads. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { tryChanges, type TableDefinition } from '@scs/protocol/catalogue';
import { Mapping } from '@scs/protocol/resources';
import type { VaultStore } from '../store/vault-store.ts';
import { aFolder, openStore, PRODUCER } from '../testing/a-store.ts';
import { checkRecords } from './check.ts';
import { importRecords } from './import.ts';
import { cutTextNotices } from './long-texts.ts';
import { importReports } from './report.ts';

type Table = Omit<TableDefinition, 'name'>;
const NOTE = { name: 'note', derivation: { kind: 'text', from: 'note' } } as const;
const SHORT: Table = { columns: [NOTE] };
const LONG: Table = { columns: [{ ...NOTE, long: true }] };
const DIRECT: Table = {
  fields: [{ name: 'note', type: 'string', directlyQueryable: true }],
  columns: [{ name: 'bucket', derivation: { kind: 'hash', from: 'note', groups: 4 } }],
};
const LONG_LINE = 'note: { type: text, long: true }';
const CUT = '[{ column: note, sql: "left(note, 128)" }]';

const open = (folder: string, table: Table): Promise<VaultStore> => {
  const { catalogue } = tryChanges({ domains: [], canonicalAttributes: [], queryAttributes: [] }, [
    { kind: 'setTable', table: { name: 'visit', ...table } },
  ]);
  return openStore(folder, { catalogue, domains: ['visit'], enterprise: PRODUCER });
};
const aStore = async (table: Table): Promise<VaultStore> => {
  const { folder, remove } = await aFolder();
  const store = await open(folder, table);
  onTestFinished(() => store.close().then(remove));
  return store;
};
const fileOf = async (store: VaultStore, text: string) => {
  const path = join(store.folders.incoming, 'visits.csv');
  await writeFile(path, text);
  return { path, format: 'csv' } as const;
};
const withNote = (note: string): string => `subject,note\nann,well\nbo,${note}\n`;
const load = async (store: VaultStore, text: string, mapping?: object): Promise<number> => {
  const options = { mapping: mapping && Mapping.parse(mapping) };
  return Number((await importRecords(store, 'visit', await fileOf(store, text), () => undefined, options)).rows);
};
const TOO_LONG = withNote('x'.repeat(129));

test('a longer text refuses the file and its check, even where faulty rows are skipped', async () => {
  const store = await aStore(SHORT);
  const refusal = /column note, row 2: it has more than 128 characters/;
  await expect(load(store, TOO_LONG)).rejects.toThrow(LONG_LINE);
  await expect(load(store, TOO_LONG, { unmatched: 'skip' })).rejects.toThrow(refusal);
  await expect(checkRecords(store, 'visit', await fileOf(store, TOO_LONG), () => undefined)).rejects.toThrow(refusal);
});

test("both of the refusal's ways work", async () => {
  const store = await aStore(SHORT);
  await expect(load(store, TOO_LONG)).rejects.toThrow(`computed: ${CUT}`);
  expect(await load(store, TOO_LONG, { computed: [{ column: 'note', sql: 'left(note, 128)' }] })).toBe(2);
  expect(await load(await aStore(LONG), TOO_LONG)).toBe(2);
});

test('characters are code points, and a row that deletes a record may have more', async () => {
  const store = await aStore(SHORT);
  expect(await load(store, withNote('😀'.repeat(128)))).toBe(2);
  await expect(load(store, withNote('q\u0301'.repeat(65)))).rejects.toThrow('128 characters');
  const changes = `subject,id,gone,note\ncy,1,no,well\ncy,2,yes,${'x'.repeat(129)}\n`;
  expect(await load(store, changes, { key: 'id', deleted: { column: 'gone' } })).toBe(1);
});

test('a field that statements name directly is long only through a long column', async () => {
  await expect(load(await aStore(DIRECT), TOO_LONG)).rejects.toThrow(LONG_LINE);
  expect(await load(await aStore({ ...DIRECT, ...LONG }), TOO_LONG)).toBe(2);
});

test('a Vault that holds longer texts opens, and tells its owner until the column is long', async () => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  const told = async (table: Table, text?: string) => {
    const store = await open(folder, table);
    if (text) await load(store, text);
    const notices = await cutTextNotices(store);
    const notes = (await importReports(store)).flatMap((report) => report.notes);
    await store.close();
    return [...notices, ...notes];
  };
  expect(await told(LONG, TOO_LONG)).toEqual([]);
  expect(await told(SHORT)).toEqual([expect.stringContaining(LONG_LINE), expect.stringContaining(LONG_LINE)]);
  expect(await told(LONG)).toEqual([]);
});
