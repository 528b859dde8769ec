/** Files whose cells are all valid, and that would still lose a value or a revocation (rule C4). */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ConsentMapping, Mapping } from '@scs/protocol/resources';
import { checkConsents } from '@scs/vault/internal/import/check.ts';
import { importConsents, importRecords } from '@scs/vault/internal/import/import.ts';
import { purchasesOf } from '@scs/vault/internal/testing/a-loading-vault.ts';
import { DOMAIN } from '@scs/vault/internal/testing/a-store.ts';
import { aRestorableStore, type RestorableStore } from '@scs/vault/internal/testing/restorable-store.ts';
import { workbook } from './workbook.ts';

const quiet = (): void => undefined;
const putSheet = async ({ importFolder }: RestorableStore, lines: readonly string[], merged: string) => {
  const path = join(importFolder, `${merged.replace(':', '-')}.xlsx`);
  await writeFile(path, workbook({ one: lines.join('\n') }, merged));
  return { path, format: 'xlsx' } as const;
};

test('merged cells refuse a sheet of records, unless they are in its header or accepted', async () => {
  const volume = await aRestorableStore();
  const load = async (names: string[], merged: string, accept: string[] = []) => {
    const file = await putSheet(volume, purchasesOf(names), merged);
    return (await importRecords(volume.store, DOMAIN, file, quiet, { mapping: Mapping.parse({ accept }) })).rows;
  };
  await expect(load(['ann', 'bob'], 'B2:B3')).rejects.toThrow(/unmerge.*accept: \[merged-cells]/);
  expect(await load(['ann', 'bob'], 'B2:B3', ['merged-cells'])).toBe(2n);
  expect(await load(['cem'], 'Y1:Z1')).toBe(1n);
});

const MAPPING = { subject: 'who', usages: [{ usage: 'marketing' }], state: 'state', time: ['time'] };
const row = (name: string, state: string): string => `${name},2026-02-01T00:00:00Z,${state}`;
const six = (name: (i: number) => string): string[] => [1, 2, 3, 4, 5, 6].map((i) => row(name(i), 'revoked'));

test.each([
  { cause: 'merged-cells', kind: 'code', objector: 'ann', newcomer: 'bob', rows: [row('cem', '')] },
  {
    cause: 'ids-cut:who',
    kind: 'code',
    objector: 'ann',
    newcomer: 'bob',
    rows: six((i) => `60123456789012${i}0`),
  },
  {
    cause: 'impossible-phones:who',
    kind: 'phone',
    objector: '+6561234567',
    newcomer: '+6561234568',
    rows: six((i) => `+65612345${i}`),
  },
] as const)('$cause refuses the grants of a file, and its revocations count at once', async (given) => {
  const { cause, kind, objector, newcomer, rows } = given;
  const volume = await aRestorableStore({ subjects: { kind } });
  const { store } = volume;
  const header = 'who,time,state';
  const now = Date.parse('2026-03-01T00:00:00Z');
  const mapping = ConsentMapping.parse(MAPPING);
  const earlier = await volume.put('1.csv', [header, `${objector},2026-01-01T00:00:00Z,granted`]);
  await importConsents(store, earlier, now, quiet, { mapping });
  expect(await volume.consenting()).toEqual([objector]);

  const lines = [header, row(newcomer, 'granted'), row(objector, 'revoked'), ...rows];
  const file = await (cause === 'merged-cells' ? putSheet(volume, lines, 'C3:C4') : volume.put('2.csv', lines));
  await expect(checkConsents(store, file, quiet, { mapping })).rejects.toThrow(cause);
  await expect(importConsents(store, file, now, quiet, { mapping })).rejects.toThrow(cause);
  expect(await volume.consenting()).toEqual([]);
  await importConsents(store, file, now, quiet, { mapping: ConsentMapping.parse({ ...MAPPING, accept: [cause] }) });
  expect(await volume.consenting()).toEqual([newcomer]);
});
