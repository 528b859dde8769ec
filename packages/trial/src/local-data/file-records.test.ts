import { expect, test } from 'vitest';
import { written, type Files } from '../testing/exports.ts';
import { catalogueOf } from '../testing/tables.ts';
import { fileRecords, type FileOptions } from './file-records.ts';

const SALE = 'table: sale\ncolumns: { x: integer }';
const loaded = async (files: Files, options: Partial<FileOptions> = {}) => {
  using folder = written(files);
  using records = await fileRecords({ data: folder.data, catalogue: catalogueOf(SALE), ...options });
  return { ...records, vaults: records.vaults() };
};
const mapped = (settings: NonNullable<FileOptions['mappings']>[number]['settings']) => ({ mappings: [{ settings }] });
const note = (code: string, part: string, about = {}) => ({ code, text: expect.stringContaining(part), about });

test.each<[string, Partial<FileOptions>, number, number, object[]]>([
  ['a,1,5 a,2,6 b,3,7', {}, 3, 2, []],
  [
    'a,1,5 ,2,6',
    {},
    1,
    1,
    [
      note('rows-left-out', 'sale.csv: left out 1 row without', {
        table: 'sale',
        sites: ['a/main'],
        columns: ['subject'],
      }),
    ],
  ],
  ['a,1,5 ,2,6 ,3,7', {}, 1, 1, [note('rows-left-out', '2 rows without')]],
  [
    'a,1,5 b,2,6 c,3,many',
    mapped({ unmatched: 'skip', attributes: [{ column: 'x', attribute: 'x', values: [] }] }),
    2,
    2,
    [note('rows-left-out', 'left out', { columns: ['x'] })],
  ],
  ['a,1,5 a,1,6', mapped({ key: 'line', changed: 'replace' }), 1, 1, []],
])('the rows %s with %j', async (lines, options, rows, people, notes) => {
  const found = await loaded({ 'a/sale.csv': `subject,line,x ${lines} `.replaceAll(' ', '\n') }, options);
  expect(found).toMatchObject({
    files: [{ vault: 'a/main', table: 'sale', subject: 'subject', rows, people }],
    vaults: [{ vault: 'a/main', tables: ['sale'], people }],
    isDummy: false,
    rates: [],
    unnamed: [],
    reserved: [],
    beyondCatalogue: [],
  });
  expect(found.notes.filter(({ code }) => code === 'rows-left-out')).toMatchObject(notes);
});

const TWICE = 'subject,line,x\na,1,5\na,1,6\n';

test.each<[string, Files, Partial<FileOptions>, RegExp]>([
  ['KeyNotUnique', { 'a/sale.csv': TWICE }, mapped({ key: 'line' }), /sale\.csv: .*line/],
  [
    'KeyNotUnique',
    { 'a/sale.csv': TWICE },
    { catalogue: catalogueOf(`${SALE}\nrows: one-per-subject`) },
    /row 2.*an earlier row/,
  ],
  ['TableUnclear', { 'a/one.csv': TWICE, 'a/other.csv': TWICE }, {}, /both hold sale/],
  [
    'TableUnclear',
    { 'a/one.csv': TWICE },
    { catalogue: catalogueOf(SALE, SALE.replace('sale', 'visit')) },
    /one of sale, visit/,
  ],
  ['FormatInvalid', { 'sale.csv': '' }, {}, /is empty/],
])('%s, case %#', (code, files, options, message) =>
  expect(loaded(files, options)).rejects.toMatchObject({ code, message: expect.stringMatching(message) }),
);

test('every file of a folder is accounted for', async () => {
  const files = {
    'a/sale.csv': 'subject,x\np7,1\np07,2\n',
    'a/item.csv': 'x\n1\n1\n2\n3\n',
    'a/visit.csv': 'subject,y\np9,1\n',
    'a/other.csv': 'subject,z\np9,1\n',
    'a/README.md': 'An export.',
  };
  const catalogue = catalogueOf(
    `${SALE}\nkey: x`,
    'table: item\nsubject: { through: x }\nlinks: { x: sale }\ncolumns: { x: integer }',
    'table: visit\ncolumns: { y: integer }',
  );
  expect(await loaded(files, { catalogue, statement: 'SELECT count(*) FROM item' })).toMatchObject({
    files: [
      { table: 'sale', rows: 2 },
      { table: 'item', subject: undefined, rows: 4, people: 2 },
    ],
    vaults: [{ tables: ['sale', 'item'], people: 2 }],
    rates: ['item.x to sale 75%'],
    unneeded: ['visit'],
    reserved: ['visit', 'other'],
    documents: [expect.stringMatching(/README.md$/)],
    beyondCatalogue: ['The files also have the tables visit.'],
    notes: [
      note('table-left-out', 'other', { table: 'other' }),
      note('rows-without-person', '1 of the rows find no person in sale', { table: 'item', sites: ['a/main'] }),
      note(
        'names-alike',
        'names of 1 subject differ only in zeros, letter case or a prefix, as p07 in item and p7 in sale',
      ),
      note('low-match-rate', '3 of 4'),
    ],
  });
});
