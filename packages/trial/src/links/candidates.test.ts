import { afterAll, expect, test } from 'vitest';
import type { MappingPreset } from '@scs/ingest';
import { Scratch } from '../files/scratch.ts';
import { aFile, series } from '../testing/tables.ts';
import { copyCandidates, repeatsOf } from './candidates.ts';

const scratch = await Scratch.open();
afterAll(() => scratch[Symbol.dispose]());

/** Semicolons separate the rows, and commas the cells. */
const fileOf = (headings: string, text: string, settings: MappingPreset = {}, vault = 'a/main') => {
  const file = aFile(`t(${headings})`, { settings, vault });
  const rows = text.split(';').map((row) => `('${row.replaceAll(',', "','")}')`);
  const source = `(FROM (VALUES ${rows.join()}) v(${file.table.columns.map(({ sql }) => sql).join()}))`;
  return { ...file, table: { ...file.table, source } };
};
const copied = (...files: ReturnType<typeof fileOf>[]) =>
  copyCandidates(scratch, ['t', files], ({ name }) => name === 'wanted');

test.each([
  ['7; 7 ;7.0;-7', {}, { filled: 4, floated: 1, isInteger: true }, 2],
  ['7;07;a; a', {}, { filled: 4, floated: 0, isInteger: false }, 1],
  ['7;;NULL', {}, { filled: 1, isInteger: true }, 3],
  ['7;none;NULL', { missing: ['none'] }, { filled: 2, isInteger: false }, 3],
])('the cells %s under %j', async (cells, settings, facts, repeats) => {
  const table = await copied(fileOf('id', cells, settings));
  expect(table.columns).toMatchObject([facts]);
  expect(await repeatsOf(scratch, table, table.columns)).toBe(repeats);
});

test('a key may repeat in another Vault, and a file may lack a column', async () => {
  const table = await copied(fileOf('id, ward_id', '1,a;2,1.0'), fileOf('id', '1', {}, 'b/main'));
  expect(table).toMatchObject({
    count: 3,
    columns: [
      { filled: 3, isInteger: true },
      { filled: 2, floated: 1, isInteger: false },
    ],
  });
  expect(await repeatsOf(scratch, table, table.columns.slice(0, 1))).toBe(0);
  expect(await repeatsOf(scratch, table, table.columns)).toBe(3);
});

test.each<[MappingPreset, number]>([
  [{ key: 'id' }, 4],
  [{ changed: 'replace' }, 4],
  [{ key: 'id', changed: 'replace' }, 2],
  [{ key: 'id', keyWith: ['line'], changed: 'replace' }, 3],
  [{ key: 'id', changed: 'replace', deleted: { column: 'op', values: ['D'] } }, 1],
])('a file of changes under %j has %i rows', async (settings, count) =>
  expect(await copied(fileOf('id, line, op', '1,1,I;1,1,D;2,1,I;2,2,I', settings))).toMatchObject({ count }),
);

test('the first column and 31 keys are copied, and any that is wanted', async () => {
  const keys = series(32, (i) => `thing${i}_id`);
  const headings = ['first', 'second', ...keys, 'wanted'];
  const { columns } = await copied(fileOf(headings.join(', '), headings.join()));
  expect(columns.map(({ name }) => name)).toEqual(['first', ...keys.slice(0, 31), 'wanted']);
});
