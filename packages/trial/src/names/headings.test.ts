import { expect, test } from 'vitest';
import { aFile } from '../testing/tables.ts';
import { columnCalled, tableColumns } from './headings.ts';

test('files may order, spell and lack columns, and name the person differently', () => {
  const columns = tableColumns([
    aFile('a(MRN, Birth Year ,  , city)', { settings: { subject: 'MRN' } }),
    aFile('b(birth_year, pid, Ort, sex)', {
      settings: { subject: 'pid', attributes: [{ column: 'Ort', attribute: 'city', values: [] }] },
    }),
  ]);
  expect(columns.map(({ name, heading, inFiles }) => [name, heading, ...inFiles.map((one) => one?.sql)])).toEqual([
    ['mrn', 'MRN', 'c0', 'c1'],
    ['birth_year', 'Birth Year', 'c1', 'c0'],
    ['city', 'city', 'c3', 'c2'],
    ['sex', 'sex', undefined, 'c3'],
  ]);
  expect(['pid', 'BIRTH YEAR', 'sex', 'age'].map((name) => columnCalled(columns, name)?.name)).toEqual([
    'mrn',
    'birth_year',
    'sex',
    undefined,
  ]);
});

test('similar headings get different names, and equal ones are refused', () => {
  expect(
    new Set(
      tableColumns([aFile('a(a b, a_b, CD4+, CD4-, ?)')])
        .map(({ name }) => name)
        .filter(Boolean),
    ).size,
  ).toBe(5);
  expect(() => tableColumns([aFile('a(x, x )')])).toThrow(expect.objectContaining({ code: 'ColumnTwice' }));
});
