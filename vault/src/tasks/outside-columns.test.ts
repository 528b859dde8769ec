/** A Vault publishes the columns that its mappings clamp or drop. No record has a say in that. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tryChanges } from '@scs/protocol/catalogue';
import { Mapping } from '@scs/protocol/resources';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { undoImport } from '../import/delivery/undo.ts';
import { importRecords } from '../import/import.ts';
import { manifestOf, OURS } from '../testing/a-group.ts';
import { aStore } from '../testing/store-for-test.ts';
import { tablesReport } from './supply.ts';

const PATIENT = 'study.patient';
const number = (name: string, from = name) =>
  ({ name, derivation: { kind: 'number', from, range: { low: '0', high: '100' } } }) as const;
const table = { name: PATIENT, columns: [number('age'), number('weight'), number('kilos', 'weight')] };
const { catalogue } = tryChanges(aGenesis().catalogue, [{ kind: 'setTable', table }]);
const manifest = manifestOf({ domains: [{ name: PATIENT, usages: ['analytics'], classes: ['query'] }] });

const importing = async (rows: string, settings: object) => {
  const { store } = await aStore({ vault: OURS, catalogue, domains: [PATIENT] });
  const path = join(store.folders.incoming, 'rows.csv');
  await writeFile(path, `subject,age,weight\n${rows}\n`);
  await importRecords(store, PATIENT, { path, format: 'csv' }, () => {}, { mapping: Mapping.parse(settings) });
  return { store, published: async () => (await tablesReport({ store, manifest })).outside?.[PATIENT] };
};

const WITH_OUTLIER = 'ann,30,60\nbob,140,250';

test.each(['ann,30,60', WITH_OUTLIER])('the settings are published until their import is undone: %j', async (rows) => {
  const { store, published } = await importing(rows, { clampOutside: ['age'], dropOutside: ['weight'] });
  expect(await published()).toEqual({ clamped: ['age'], dropped: ['kilos', 'weight'] });
  await undoImport(store, 1n, () => {});
  expect(await published()).toBeUndefined();
});

test('one person outside a range is not published', async () => {
  expect(await (await importing(WITH_OUTLIER, {})).published()).toBeUndefined();
});
