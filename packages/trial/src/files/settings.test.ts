import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { MappingPreset } from '@scs/ingest';
import { written } from '../testing/exports.ts';
import { series } from '../testing/tables.ts';
import { Scratch } from './scratch.ts';
import { headingsOf, isMapped, openFiles, type FileMapping } from './settings.ts';

const folder = written({
  'a.csv': 'Person,age,kind\n1,30,x\n2,40,y\n',
  'b.csv': 'id,city\n1,Rome\n',
  'bare.csv': '1,30\n2,40\n3,50\n',
  'wide.csv': `${series(502, (i) => `c${i}`).join()}\n${series(502, String).join()}\n`,
  'parts/1.csv': 'id,Age\n1,30\n',
  'parts/2.csv': 'age,id,city\n40,2,Rome\n50,3,Oslo\n',
  'parts/3.csv': 'id,Age\n1,30\n',
  'parts/4.csv': 'city\n',
});
const scratch = await Scratch.open();
afterAll(() => {
  scratch[Symbol.dispose]();
  folder.remove();
});
const at = (name: string) => join(folder.path, name);
const open = (names: string[], ...mappings: FileMapping[]) => openFiles(scratch, names.map(at), { mappings });
const computing = (column: string, sql: string) => ({ settings: { computed: [{ column, sql }] } });

test.each<[FileMapping, boolean]>([
  [{ file: 'a.csv', settings: {} }, true],
  [{ file: 'north', settings: {} }, true],
  [{ file: 'nor', settings: {} }, false],
  [{ file: 'a.csv', settings: {}, types: {} }, false],
  [{ settings: { subject: 'card_no' } }, true],
  [{ settings: { subject: 'discard_notes' } }, false],
])('%j concerns north/a.csv: %s', (mapping, concerns) =>
  expect(
    isMapped(
      { name: 'a', path: 'north/a.csv', headings: ['Card No', 'age'] },
      { mappings: [{ settings: {} }, mapping] },
    ),
  ).toBe(concerns),
);

test('each file takes the settings of its own columns', async () => {
  const attributes = [{ column: 'city', attribute: 'town', values: [] }];
  const [a, b] = await open(['a.csv', 'b.csv'], { settings: { subject: 'person', attributes } });
  expect([a!.settings.subject, b!.settings.subject]).toEqual(['Person', undefined]);
  expect([a!.settings.attributes ?? [], b!.settings.attributes]).toEqual([[], attributes]);
});

test('a mapping names the columns of a file without a header', async () => {
  const settings: MappingPreset = { csv: { columns: ['id', 'age'] } };
  const mappings = [{ file: 'bare.csv', settings }];
  expect(await headingsOf(scratch, at('bare.csv'), { mappings })).toEqual(['id', 'age']);
  expect(await headingsOf(scratch, at('b.csv'), { mappings })).toEqual(['id', 'city']);
  expect(await headingsOf(scratch, at('parts'), {})).toBeUndefined();
  expect(await open(['bare.csv'], ...mappings)).toMatchObject([{ settings }]);
});

test("a DataFrame's types hold for its own file", async () => {
  const [a, b] = await open(['a.csv', 'b.csv'], { file: 'a.csv', settings: {}, types: { age: 'float', kind: 'text' } });
  expect(a!.table.columns).toMatchObject([{ isText: false }, { type: 'DOUBLE' }, { isText: true }]);
  expect(b!.table.columns[0]).not.toHaveProperty('isText');
});

test('a column is computed only in the files that have its inputs', async () => {
  const [a, b] = await open(['a.csv', 'b.csv'], computing('city', 'upper(kind)'));
  const { columns, source, notes } = a!.table;
  expect(await scratch.sql.texts(`SELECT ${columns.find(({ name }) => name === 'city')!.sql} FROM ${source}`)).toEqual([
    'X',
    'Y',
  ]);
  expect([notes, b!.table.notes]).toMatchObject([[], [{ code: 'not-computed' }]]);
  expect(b!.settings.computed).toBeUndefined();
});

test('parts are united by heading, and a copy counts once', async () => {
  const parts = ['1.csv', '2.csv', '3.csv', '4.csv'];
  const [file] = await openFiles(scratch, [{ path: at('parts'), parts }], {
    mappings: [{ settings: { subject: 'city' } }],
  });
  const { columns, source, notes, rows } = file!.table;
  expect([rows, file!.settings.subject, columns.map(({ name }) => name)]).toEqual([3n, 'city', ['id', 'Age', 'city']]);
  expect(
    await scratch.sql.texts(`SELECT concat_ws(' ', ${columns.map(({ sql }) => sql).join()}) FROM ${source}`),
  ).toEqual(['1 30', '2 40 Rome', '3 50 Oslo']);
  expect(notes.map(({ code }) => code)).toEqual(['copy-left-out', 'column-absent']);
});

test.each<[string, FileMapping, string]>([
  ['bare.csv', { settings: {} }, 'FormatInvalid'],
  ['wide.csv', { settings: {} }, 'FileTooLarge'],
  ['absent.csv', { settings: {} }, 'FileMissing'],
  ['a.csv', { file: 'b.csv', settings: {} }, 'MappingInvalid'],
  ['a.csv', { settings: { subject: 'city' } }, 'ColumnMissing'],
  ['a.csv', { settings: { attributes: [{ column: 'city', attribute: 'town', values: [] }] } }, 'ColumnMissing'],
  ['a.csv', computing('n', 'upper(city)'), 'ColumnMissing'],
  ['a.csv', computing('n', 'kind::int'), 'ValueInvalid'],
])('%s under %j is refused as %s', (name, mapping, code) =>
  expect(open([name], mapping)).rejects.toMatchObject({ code }),
);
