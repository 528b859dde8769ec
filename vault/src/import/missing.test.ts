/** The imports that a restore loses, and each way in which they cease to be missing (B8). */
import { hash } from 'node:crypto';
import { cp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { missingRecords } from '../readiness.ts';
import { LOST_IMPORTS_MIGRATION } from '../store/imports/lost-imports-schema.ts';
import { missingImports } from '../store/imports/lost-imports.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { aFolder, copiedIn, DOMAIN, openStore } from '../testing/a-store.ts';
import { aMapping, type Given } from '../testing/files-for-test.ts';
import { takeBackListed, undoImport } from './delivery/undo.ts';
import { importRecords, type RecordOptions } from './import.ts';
import { lostReports, waiveImports } from './missing.ts';
import { importReports } from './report.ts';

let folder: string;
let store: VaultStore;
const quiet = (): void => undefined;

const copyVolume = async (from: string, to: string): Promise<void> => {
  await store.close();
  await rm(join(folder, to), { recursive: true, force: true });
  await cp(join(folder, from), join(folder, to), { recursive: true });
  store = await openStore(folder, copiedIn(folder));
};
const backUp = () => copyVolume('data', 'backup');
const restore = () => copyVolume('backup', 'data');

const attributes = [{ attribute: 'purchase.day', column: 'day' }];
const contentOf = (who: string, day = '2026-03-01'): string => `who,day\n${who},${day}\n`;
const idOf = (who: string): string => hash('sha256', contentOf(who)).slice(0, 12);
type Options = RecordOptions & { readonly rules?: Given; readonly day?: string };
/** Imports a file with one row, which is named after its person. */
const bring = async (who: string, { rules, day, ...options }: Options = {}) => {
  const path = join(store.folders.incoming, 'file');
  await writeFile(path, contentOf(who, day));
  const mapping = aMapping({ attributes, ...rules });
  return importRecords(store, DOMAIN, { path, format: 'csv' }, quiet, { name: who, mapping, ...options });
};
const undoLast = async () => undoImport(store, BigInt((await importReports(store)).at(-1)!.id!), quiet);
const missing = async () => (await store.database.read((sql) => missingImports(sql, [DOMAIN]))).map(({ file }) => file);

beforeEach(async () => {
  ({ folder } = await aFolder());
  store = await openStore(folder, copiedIn(folder));
  await bring('ann');
  await backUp();
});
afterEach(async () => {
  await store.close();
  await rm(folder, { recursive: true });
});

test('an import after the backup is missing until it returns or is waived, through further restores', async () => {
  for (const who of ['bob', 'cem', 'dee']) await bring(who);
  await undoLast();
  await store.erase('cem');
  await restore();
  expect((await missingRecords(store))?.message).toMatch(/lacks 2 imports: bob of \S+, cem of .* on retail.purchase/);
  // Another export of the same rows neither closes the gap nor brings an erased person back.
  expect(await bring('cem', { name: 'new', day: '2026-03-02' })).toMatchObject({ rows: 0n });
  await bring('bob');
  expect(await missing()).toEqual(['cem']);
  const id = idOf('cem');
  await waiveImports(store, id, quiet);
  expect(await missingRecords(store)).toBeUndefined();
  expect(await lostReports(store)).toMatchObject([{ file: 'cem', lost: { id } }]);
  await expect(waiveImports(store, id, quiet)).rejects.toMatchObject({ code: 'ImportNotMissing' });
  await undoLast();
  expect(await missing()).toEqual(['bob']);
  await restore();
  expect(await missing()).toEqual(['bob', 'new']);
});

test('a whole export stands for the imports before it, and corrections return in their order', async () => {
  await bring('bob');
  await bring('cem', { whole: true });
  await bring('dee');
  await restore();
  await bring('ann', { whole: true });
  expect(await missing()).toEqual(['cem', 'dee']);
  await expect(bring('dee')).rejects.toMatchObject({ code: 'ImportOutOfOrder' });
  await bring('cem', { whole: true });
  expect(await missing()).toEqual(['dee']);
  await restore();
  expect(await missing()).toEqual(['cem', 'dee', 'ann']);
  await bring('eve', { whole: true });
  expect(await missing()).toEqual([]);
});

const MONTHLY = { replaces: { period: 'month' } } as const;
const IN_PARTS = { replaces: { period: 'all', delivery: 'folder' } } as const;
/** Each source loses one delivery, and then makes another. */
const SOURCES: Readonly<Record<string, readonly [lost: Options, next: Options, isMissing: boolean]>> = {
  'a table read whole': [{ version: '1' }, { version: '2', isComplete: true }, false],
  "a table's new rows": [{ version: '1' }, { version: '2' }, true],
  'an overwritten file': [{ name: 'a' }, { name: 'a' }, true],
  'a cumulative file': [{ name: 'a' }, { name: 'a', rules: { cumulative: true } }, false],
  'the same month': [{ name: 'a', rules: MONTHLY }, { name: 'a', rules: MONTHLY }, false],
  'the next month': [{ name: 'a', rules: MONTHLY }, { name: 'a', rules: MONTHLY, day: '2026-04-01' }, true],
  'another part': [{ name: '1/a', rules: IN_PARTS }, { name: '1/b', rules: IN_PARTS }, true],
  'the next folder': [{ name: '1/a', rules: IN_PARTS }, { name: '2/a', rules: IN_PARTS }, false],
};
test("a source's next delivery closes its gap only if it is known to have the lost rows", async () => {
  const sources = Object.entries(SOURCES);
  for (const [name, [lost]] of sources) await bring(`lost of ${name}`, { ...lost, origin: { name } });
  await restore();
  for (const [name, [, next]] of sources) await bring(`next of ${name}`, { ...next, origin: { name } });
  expect((await lostReports(store)).map(({ source }) => source)).toEqual(
    sources.flatMap(([name, [, , isMissing]]) => (isMissing ? name : [])),
  );
  await takeBackListed(store, { name: 'another part', domain: DOMAIN, takenBack: ['1/a'] }, quiet);
  expect(await missing()).not.toContain('1/a');
});

test('an upgrade finds the gap of an earlier restore, which closes once every source is read whole', async () => {
  for (const who of ['bob', 'cem', 'dee']) await bring(who);
  await undoLast();
  await restore();
  await bring('bob');
  await bring('eve', { origin: { name: 'db' }, whole: true });
  await store.database.write(async (sql) => {
    await sql.run('DROP TABLE lost_imports; ALTER TABLE import_reports DROP COLUMN supersedes');
    for (const statement of LOST_IMPORTS_MIGRATION) await sql.run(statement);
  });
  expect(await lostReports(store)).toMatchObject([{ file: '', lost: { id: idOf('cem') } }]);
  await bring('fay', { asSource: '', whole: true });
  expect(await missing()).toEqual([]);
});
