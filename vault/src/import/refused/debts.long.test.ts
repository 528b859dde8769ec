/** A later success erases no debt (rule C4). */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ConsentMapping, SourcesReport } from '@scs/protocol/resources';
import { dueDeliveries } from '../../store/imports/refused-deliveries.ts';
import { aLoadingVault, CHANGES_FOLDER, CHANGES_HEADER, LATEST_CHANGES } from '../../testing/a-loading-vault.ts';
import { parquetOf } from '../../testing/a-store.ts';
import { importConsents } from '../import.ts';
import { waiveImports } from '../missing.ts';
import { trackDelivery } from './debts.ts';

const ANN = 'ann,revoked,2026-02-28T10:00:00Z,';
const BOB = 'bob,granted,2026-02-28T11:00:00Z,';
const CEM = 'cem,granted,2026-02-28T12:00:00Z,';
const quiet = (): void => undefined;

const aRefusedFile = async (source: object = {}, name = LATEST_CHANGES) => {
  const vault = await aLoadingVault({ ...CHANGES_FOLDER, ...source });
  const write = (rows: readonly string[], file = name) => vault.volume.put(file, [CHANGES_HEADER, ...rows]);
  await write([ANN, `${BOB}"by phone`]);
  expect(await vault.after(0)).toBe('SourceFailed');
  return { vault, write, id: /--waive (\w+)/.exec(vault.loader.problem!.message)![1]! };
};

test('an overwritten file stays due over a restore and the removal of its source, until it is corrected', async () => {
  const { vault, write } = await aRefusedFile();
  await write([CEM]);
  expect(await vault.after(23)).toBe('SourceFailed');
  await vault.reopen('restore');
  vault.manifest.sources = [];
  expect(await vault.after(1)).toBe('ConsentsOverdue');
  expect(await vault.loader.refusal()).toMatchObject({ code: 'ConsentsOverdue' });
  expect(SourcesReport.parse(vault.loader.report).sources).toMatchObject([
    { name: 'changes/', state: 'Failed', overdueTime: '2026-03-02T00:00:00Z' },
  ]);
  vault.manifest.sources = [{ ...CHANGES_FOLDER, name: 'crm' }];
  await write([ANN, BOB]);
  expect(await vault.after(1)).toBe('Serving');
});

test('deleting a refused file ends nothing, and its rows may come in another file', async () => {
  const { vault, write } = await aRefusedFile({ path: 'in/' }, 'in/1.csv');
  await rm(join(vault.volume.importFolder, 'in/1.csv'));
  await write([BOB], 'in/2.csv');
  expect(await vault.after(1)).toBe('SourceFailed');
  await write([CEM, BOB, ANN], 'in/3.csv');
  expect(await vault.after(24)).toBe('Serving');
});

test.each(['command', 'manifest'])('a waiver by %s holds for that delivery alone', async (way) => {
  const { vault, write, id } = await aRefusedFile();
  if (way === 'command') await waiveImports(vault.volume.store, id, quiet);
  else vault.manifest.sources = [{ ...CHANGES_FOLDER, waived: [id] }];
  expect(await vault.after(0)).toBe('Serving');
  await vault.reopen('restore');
  expect(await vault.after(1)).toBe('Serving');
  await write([`${CEM}"`]);
  expect(await vault.after(23)).toBe('SourceFailed');
});

test('a whole export replaces a refused one, unless it is older or empty', async () => {
  const { vault, write } = await aRefusedFile({ path: 'in/', whole: true }, 'in/2.csv');
  await write([BOB], 'in/1.csv');
  await write([], 'in/3.csv');
  expect(await vault.after(1)).toBe('SourceFailed');
  await write([ANN, CEM], 'in/4.csv');
  await vault.after(1);
  expect(await vault.after(0)).toBe('Serving');
});

test('the owner may declare an export whole after it has come', async () => {
  const { vault, write } = await aRefusedFile();
  await write([ANN, CEM]);
  expect(await vault.after(24)).toBe('ConsentsOverdue');
  vault.manifest.sources = [{ ...CHANGES_FOLDER, whole: true }];
  expect(await vault.after(0)).toBe('Serving');
});

test("a table's refused reads are one debt, which ends once all their people have been read", async () => {
  const { store } = (await aLoadingVault()).volume;
  const mapping = ConsentMapping.parse(CHANGES_FOLDER.consents);
  const dueAfter = async (rows: string): Promise<number> => {
    const path = await parquetOf(
      store,
      `SELECT *, TIMESTAMPTZ '2026-02-01' AS time FROM (VALUES ${rows}) t(who, state)`,
    );
    const file = { path, format: 'parquet' } as const;
    const read = { source: 'crm', otherSources: [], dueAt: 0, name: path, file, mapping, isTable: true };
    await Promise.allSettled([
      trackDelivery(store, read, quiet, () => importConsents(store, file, Date.now(), quiet, { mapping })),
    ]);
    return (await store.database.read(dueDeliveries)).length;
  };
  expect(await dueAfter("('ann', 'stop'), ('cem', 'granted')")).toBe(1);
  expect(await dueAfter("('bob', 'stop')")).toBe(1);
  expect(await dueAfter("('ann', 'revoked')")).toBe(1);
  expect(await dueAfter("('ann', 'revoked'), ('bob', 'revoked')")).toBe(0);
});

test('rolling back a wrong mapping ends the debts of the files that were read before it', async () => {
  const source = { ...CHANGES_FOLDER, path: 'in/' };
  const vault = await aLoadingVault(source);
  await vault.volume.put('in/1.csv', [CHANGES_HEADER, ANN]);
  await vault.volume.put('in/2.csv', [CHANGES_HEADER, BOB]);
  await vault.after(0);
  vault.manifest.sources = [{ ...source, consents: { ...CHANGES_FOLDER.consents, state: 'status' } }];
  expect(await vault.after(1)).toBe('SourceFailed');
  vault.manifest.sources = [source];
  expect(await vault.after(0)).toBe('Serving');
});

test('a whole export at another path replaces a refused file, whatever its name', async () => {
  const { vault, write } = await aRefusedFile({ name: 'crm' });
  await write([ANN, CEM], 'all.csv');
  vault.manifest.sources = [{ ...CHANGES_FOLDER, name: 'crm', path: 'all.csv', whole: true }];
  expect(await vault.after(1)).toBe('Serving');
});

test('declaring another path whole replaces nothing until its export has come', async () => {
  const { vault, write } = await aRefusedFile({ name: 'crm' });
  const before = vault.manifest.sources;
  await write([CEM]);
  await vault.after(1);
  vault.manifest.sources = [{ ...CHANGES_FOLDER, name: 'crm', path: 'missing.csv', whole: true }];
  await vault.after(1);
  vault.manifest.sources = before;
  expect(await vault.after(22)).toBe('ConsentsOverdue');
});
