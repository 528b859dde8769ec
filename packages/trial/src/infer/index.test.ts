import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { tableFileText, withTableFile } from '@scs/client/tables';
import { matchColumns } from '@scs/ingest';
import type { SourceFile } from '@scs/ingest/staging';
import { Scratch } from '../files/scratch.ts';
import { openFiles } from '../files/settings.ts';
import { tableColumns } from '../names/headings.ts';
import { inferTables, type InferenceOptions, type InferredTable } from './index.ts';
import { roundedRange } from './range.ts';

let folder: string;
let scratch: Scratch;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'scs-infer-'));
  scratch = await Scratch.open();
});
afterAll(() => {
  scratch[Symbol.dispose]();
  rmSync(folder, { recursive: true });
});

type Cells = Readonly<Record<string, (row: number) => string | number>>;
const id = (row: number): string => `p${row}`;
const oneOf =
  (...cells: readonly (string | number)[]) =>
  (row: number) =>
    cells[row % cells.length] ?? '';

const sourceOf = (source: string, columns: SourceFile['table']['columns']): SourceFile => ({
  path: 'file',
  settings: {},
  table: { format: 'csv', number: '', shape: '', notes: [], source, columns },
});

let files = 0;
const csv = async (cells: Cells, rows = 120) => {
  const path = join(folder, `${++files}.csv`);
  const lines = Array.from({ length: rows }, (_, row) => Object.values(cells).map((cell) => `"${cell(row)}"`));
  writeFileSync(path, [Object.keys(cells), ...lines].map((line) => `${line.join()}\n`).join(''));
  return (await openFiles(scratch, [path], {}))[0]!;
};
const infer = async (
  cells: Cells | readonly Cells[],
  options?: InferenceOptions,
  rows?: number,
): Promise<InferredTable> => {
  const own = await Promise.all([cells].flat().map((one) => csv(one, rows)));
  const [table] = await inferTables(scratch.sql, [{ name: 'patient', files: own }], options);
  withTableFile(tableFileText([table!.definition]), 'inferred', 'Invalid');
  return table!;
};
const linesOf = ({ definition }: InferredTable): string[] =>
  tableFileText([definition])
    .split('\n')
    .filter((line) => line.startsWith('  '))
    .map((line) => line.trim());

describe('a column gets the type that its cells have', () => {
  test.each<[string, Cells[string], string, object?]>([
    ['sex', oneOf('M', 'F', ' F', ''), 'sex: [F, M]'],
    ['grade', oneOf(10, 8, 9, 'NA'), 'grade: [8, 9, 10]'],
    ['dose', oneOf('0.5', '1.25'), 'dose: { values: [0.5, 1.25], places: 2, nullable: false }'],
    ['age', (row) => 18 + (row % 76), 'age: { type: integer, range: [0, 100] }'],
    ['age', (row) => `${18 + (row % 76)}.0`, 'age: { type: integer, range: [0, 100] }'],
    ['year', (row) => 1951 + (row % 70), 'year: { type: integer, range: [1940, 2040] }'],
    ['grade', (row) => (row === 7 ? 13 : 8 + (row % 3)), 'grade: { type: integer, range: [5, 15] }'],
    ['change', (row) => (row - 30) / 8, 'change: { type: decimal, places: 3, range: [-5, 15] }'],
    ['sum', (row) => row * 0.1 + 0.2, 'sum: { type: decimal, places: 1, range: [0, 15] }'],
    ['third', (row) => row / 3, 'third: { type: decimal, places: 6, range: [0, 40] }'],
    ['price', (row) => `${row},50`, 'price: { type: decimal, places: 2, range: [0, 150] }', { decimal: 'comma' }],
    ['pay', (row) => `$${row + 1},200`, 'pay: { type: integer, range: [0, 150000] }', { decimal: 'point' }],
    ['died', oneOf('True', 'False', ''), 'died: boolean'],
    ['email', oneOf('yes', 'no'), 'email: { values: ["no", "yes"], nullable: false }'],
    ['day', oneOf('2024-03-01', '2024-03-02 00:00:00'), 'day: date'],
    ['day', (row) => `03/${10 + (row % 19)}/2024`, 'day: date', { dateFormat: '%m/%d/%Y' }],
    ['day', (row) => `${10 + (row % 19)}/03/2024`, 'day: date', { dateFormat: '%d/%m/%Y' }],
    ['seen', oneOf('2024-03-01 00:00:00', '2024-03-01T09:30:00'), 'seen: timestamp'],
    ['district', oneOf('01', '02', '10'), 'district: { values: ["01", "02", "10"], nullable: false }'],
    ['code', (row) => String(row).padStart(4, '0'), 'code: text'],
    ['Order ID', (row) => 5000 + row, 'order_id: key'],
    ['store_id', oneOf(3, 4), 'store_id: { values: [3, 4], nullable: false }'],
    ['l_orderkey', (row) => 5000 + row, 'l_orderkey: key'],
    ['product_id', (row) => (row < 100 ? row % 2 : row), 'product_id: { type: text, common: ["0", "1"] }'],
    ['drug_id', (row) => `d${row < 119 ? row % 2 : row}`, 'drug_id: { type: text, common: [d0, d1] }'],
    ['visit_no', (row) => 1 + (row % 15), 'visit_no: { type: integer, range: [0, 20] }'],
    ['town', (row) => (row < 118 ? 'Ulm' : 'Ys'), 'town: { values: [Ulm, Ys], nullable: false }'],
    ['town', (row) => (row < 110 ? 'Ulm' : `Ys${row}`), 'town: { type: text, common: [Ulm] }'],
    ['cause', oneOf('250.1', '250.10'), 'cause: { values: ["250.1", "250.10"], nullable: false }'],
    ['icd9', oneOf('250.10', '401.9'), 'icd9: { values: ["250.10", "401.9"], nullable: false }'],
    ['price', oneOf('2.5', '2.50'), 'price: { values: [2.5], places: 2, nullable: false }'],
    ['potassium', oneOf('4', '4.0', '3.5', '3.50'), 'potassium: { values: [3.5, 4], places: 2, nullable: false }'],
    ['sodium', oneOf('140', '140.0'), 'sodium: { values: [140], nullable: false }'],
    ['cause', oneOf('250', '250.0'), 'cause: { values: ["250", "250.0"], nullable: false }'],
    [
      'main',
      oneOf('250', '250.0', '250.1', '250.10'),
      'main: { values: ["250", "250.0", "250.1", "250.10"], nullable: false }',
    ],
    ['ward', oneOf('1E5', '2E1'), 'ward: { values: [1E5, 2E1], nullable: false }'],
    ['share', oneOf('12%', '5 %'), 'share: { values: [5, 12], nullable: false }', { currency: '%' }],
    ['seen', oneOf('01MAR2024'), 'seen: date', { dateFormat: '%d%b%Y' }],
    ['dob', oneOf('2/22/41'), 'dob: date', { dateFormat: '%m/%d/%y', latestYear: new Date().getUTCFullYear() }],
    ['product name', oneOf('Tea', 'Coffee'), 'product_name: { values: [Coffee, Tea], nullable: false }'],
  ])('%s, case %#', async (heading, cell, line, spelling) => {
    const table = await infer({ id, [heading]: cell }, { subject: 'id' });
    expect(linesOf(table)).toEqual([line]);
    expect(table.mappings[0]?.attributes).toMatchObject(spelling ? [spelling] : []);
  });

  test('each file has its own spelling and order of columns', async () => {
    const table = await infer([
      { id, Price: (row) => `${row}.5` },
      { price: (row) => `${row + 100},25`, ID: id },
    ]);
    expect(linesOf(table)).toEqual(['price: { type: decimal, places: 2, range: [0, 300] }']);
    expect(table.mappings).toMatchObject([
      { subject: 'id', attributes: [] },
      { subject: 'ID', attributes: [{ attribute: 'price', decimal: 'comma' }] },
    ]);
    expect(table.definition.rows).toBe('one-per-subject');
  });

  test('a question mark is a missing number, and another stray cell is named', async () => {
    const table = await infer({ id, a: (row) => (row === 5 ? '?' : row), b: (row) => (row === 5 ? '<3' : row) });
    expect(linesOf(table)).toEqual(['a: { type: integer, range: [0, 150] }', 'b: text']);
    expect(table.mappings[0]?.attributes).toMatchObject([{ attribute: 'a', missing: ['?'] }]);
    expect(table.mappings[0]?.missing).toBeUndefined();
    expect(textsOf(table.notes).join()).toContain('Column b is text, because "<3" is no number');
  });

  test('values that are too long together for a catalogue are free text', async () => {
    const title = (row: number): string => `Film${row % 600}`.padEnd(60, 'x');
    expect(linesOf(await infer({ playerID: id, title }, { minimumPeople: 1 }, 600))).toEqual([
      'title: { type: text, key: true }',
    ]);
  });

  test('a proposal declares a column long for one text that its sample misses', async () => {
    const columns = ['id', 'note'].map((name) => ({ name, type: 'VARCHAR', sql: name }));
    const source = `(SELECT i::VARCHAR AS id, 'n' || i || repeat('x', if(i = 7, 200, 0)) AS note FROM range(1000000) t(i))`;
    const given = [{ name: 'visit', files: [sourceOf(source, columns)] }];
    const [table] = await inferTables(scratch.sql, given, { subject: 'id', isProposal: true });
    expect(linesOf(table!)).toEqual([expect.stringContaining('long: true')]);
  });

  test('a proposal samples long files from end to end, and has one note on that', async () => {
    const columns = ['id', 'part'].map((name) => ({ name, type: 'VARCHAR', sql: name }));
    const given = [260_000, 280_000].map((rows) => {
      const source = `(SELECT i::VARCHAR AS id, ['a', 'b'][1 + i // 250000] AS part FROM range(${rows}) t(i))`;
      return { name: `t${rows}`, files: [sourceOf(source, columns)] };
    });
    const tables = await inferTables(scratch.sql, given, { subject: 'id', isProposal: true });
    expect(tables.map(linesOf)).toEqual([['part: [a, b]'], ['part: [a, b]']]);
    expect([...new Set(tables.flatMap(({ notes }) => textsOf(notes)))]).toEqual([
      expect.stringContaining('follow a sample'),
    ]);
  });
});

test('headings become names that an import finds without a mapping', async () => {
  const flag = oneOf(0, 1);
  const cells = {
    id,
    'Weight (kg)': flag,
    Größe: flag,
    BirthYear: flag,
    '2024 sales': flag,
    'a.b': flag,
    'Вес (кг)': flag,
  };
  const { definition, mappings } = await infer(cells);
  const names = definition.columns.map(({ name }) => name);
  expect(names).toEqual(['weight_kg', 'grosse', 'birthyear', 'n2024_sales', 'a_b', 'Вес_кг']);
  expect(mappings[0]?.attributes).toEqual([]);
  const found = matchColumns(
    names.map((name) => ({ name, from: name, kind: 'integer', markers: [] })),
    Object.keys(cells).map((name) => ({ name, type: 'VARCHAR' })),
  );
  expect(found.map((column) => column?.name)).toEqual(Object.keys(cells).slice(1));
});

test('a heading that gives no name of its own is mapped', async () => {
  const flag = oneOf(0, 1);
  const { mappings } = await infer({ id, 'tax %': flag, 'tax $': flag, subject: oneOf('maths', 'art') });
  expect(mappings[0]?.attributes.map(({ attribute, column }) => `${attribute} from ${column}`)).toEqual([
    'tax_pct from tax %',
    'tax_dollar from tax $',
    'subject_value from subject',
  ]);
});

test('sites are matched by heading in any order, and a Vault finds each column by its name', async () => {
  const HEADINGS = [
    '年齢',
    '血圧',
    'Возраст',
    'उम्र',
    'CD4',
    'CD4+',
    'CD4-',
    'a___9',
    'a____9',
    'tax %',
    'Tax',
    '?',
    '!',
    ...['あ', 'い'].map((end) => '長'.repeat(30) + end),
  ];
  const all = fc.shuffledSubarray(HEADINGS, { minLength: HEADINGS.length });
  await fc.assert(
    fc.property(fc.tuple(all, fc.shuffledSubarray(HEADINGS, { minLength: 1 })), (sites) => {
      const own = sites.map((names) => names.map((name) => ({ name, type: 'VARCHAR', sql: '' })));
      const columns = tableColumns(own.map((some) => sourceOf('', some)));
      const fields = columns.map(
        ({ name }) => ({ name, from: name, kind: 'integer', markers: [], optional: 'unmapped' }) as const,
      );
      expect(new Set(columns.map(({ name }) => name)).size).toBe(HEADINGS.length);
      for (const [i, site] of sites.entries()) {
        const expected = columns.map(({ heading }) => site.find((name) => name === heading));
        expect(columns.map(({ inFiles }) => inFiles[i]?.name)).toEqual(expected);
        expect(matchColumns(fields, own[i]!).map((column) => column?.name)).toEqual(expected);
      }
    }),
  );
});

const age = (row: number): number => 20 + (row % 60);
test.each<[Cells[], RegExp]>([
  [[{ a: (row) => (row % 10 ? age(row) : -99) }], /a has -99 in 12 rows/],
  [[{ a: oneOf(1, 2, 3, 4, 5, 8, 9) }], /a has 8 and 9 in/],
  [[{ a: (row) => row % 10, b: (row) => (row % 7) - 3, c: (row) => row % 100, 2019: age }], /^$/],
  [[{ a: oneOf('2/22/41') }], /read as 2041-02-22.*latestYear/],
  [[{ a: oneOf('01/12/2024'), b: oneOf('25/12/2024') }], /read as 2024-12-01/],
  [[{ a: oneOf('１２', '３') }], /digits other than 0 to 9/],
  [[{ is_deleted: oneOf(0, 1) }], /seems to mark deleted rows/],
  [[{ a: oneOf('F', 'M', 'other') }, { a: oneOf('female', 'male', 'other') }], /only .* has "F", "M", and only/],
  [[{ a: oneOf(0, 1) }, { a: oneOf(1, 2) }], /has "0", and only .* has "2"/],
  [[{ a: oneOf('Asthma', 'asthma') }], /"Asthma", "asthma" as two values/],
  [[{ a: oneOf('yes', 'no') }, { a: oneOf(1, 0) }], /read as true and false/],
  [[{ a: age }, { a: (row) => 1000 * age(row) }], /check the units/],
  [
    [{ a: oneOf('1,100') }, { a: oneOf('1.100'), b: oneOf('2,5') }],
    /1,100 is read as 1100.*csv can be read in two ways: 1\.100 is read as 1100.*b is not in/,
  ],
])('a doubt gets a note, case %#', async (sites, note) => {
  const { notes } = await infer(
    sites.map((cells) => ({ id, ...cells })),
    { subject: 'id' },
  );
  expect(textsOf(notes).join()).toMatch(note);
});

describe('the description holds nothing of few people', () => {
  test('people count, and not rows, spellings or files', async () => {
    const cells = {
      id: (row: number) => (row < 20 ? oneOf('p0', 'P0 ', 'p1', 'p2', 'p3')(row) : id(row)),
      drug: (row: number) => (row < 20 ? 'rare' : 'common'),
    };
    const table = await infer([cells, cells], { minimumPeople: 5, subject: 'id', isProposal: true });
    expect(linesOf(table)).toEqual(['drug: { type: text, common: [common] }']);
    expect(textsOf(table.notes).join()).toContain('lists 1 of its values as common');
    expect(table.definition.rows).toBeUndefined();
    expect(linesOf(await infer(cells, { minimumPeople: 4, subject: 'id', isProposal: true }))).toEqual([
      'drug: [common, rare]',
    ]);
  });

  test.each<[string, Cells[string], 'left out' | 'free text']>([
    ['First Name', oneOf('Xena', 'Yuri'), 'left out'],
    ['lastName', oneOf('Xu', 'Young'), 'left out'],
    ['home_address', oneOf('Elm House', 'The Mill'), 'left out'],
    ['a', oneOf('x@example.org', 'y@example.org'), 'left out'],
    ['a', oneOf('12 Elm Street', 'Hauptstraße 3'), 'left out'],
    ['a', oneOf('+6591234567', '(555) 123-4567'), 'left out'],
    ['name', oneOf('Xena', 'Yuri'), 'free text'],
    ['seen_by', oneOf('Dr. Okafor', 'Mary Quill', 'Xena Young'), 'free text'],
    ['pat_id', oneOf('H1', 'H2'), 'free text'],
    ['zip', oneOf(10115, 20095), 'free text'],
    ['Comments', oneOf('fine', 'late'), 'free text'],
    ['a', oneOf('She came in with her son.', 'He did not feel well today.'), 'free text'],
  ])('%s, case %#, is not listed although many share each value', async (heading, cell, fate) => {
    const table = await infer({ id, sex: oneOf('F'), [heading]: cell }, { subject: 'id' });
    expect(linesOf(table).slice(1)).toEqual(fate === 'left out' ? [] : [expect.stringMatching(/: text$/)]);
    expect(textsOf(table.notes).join()).toContain(`Column ${heading} is ${fate}`);
  });

  test.each<[string, Cells[string]]>([
    ['an outlier', (row) => (row === 3 ? 987_654 : row)],
    ['one value among zeros', (row) => (row === 3 ? 48_213 : 0)],
    ["one person's many outliers", (row) => (row < 20 ? 987_000 + row : row)],
    ['nine people', (row) => (row < 28 ? row : '')],
  ])('no range comes from %s', async (_, pay) => {
    const table = await infer({ id: (row) => id(Math.max(row, 19)), pay });
    expect(linesOf(table)).toEqual(['pay: integer']);
    expect(textsOf(table.notes).join()).toContain('Column pay has no range');
  });

  test('a range lies beyond the extremes, unless one is zero', async () => {
    const whole = fc.integer({ min: -1e9, max: 1e9 });
    await fc.assert(
      fc.property(whole, fc.nat(1e6), fc.nat(6), (first, span, places) => {
        const least = first / 10 ** places;
        const most = (first + span) / 10 ** places;
        const { low, high } = roundedRange({ least, most, places }, () => false);
        expect(Number(low) < least || (least === 0 && low === '0')).toBe(true);
        expect(Number(high) > most || (most === 0 && high === '0')).toBe(true);
      }),
      { seed: 48 },
    );
  });
});

test('tables join by their subjects, and across Vaults by the identifier', async () => {
  const email = (row: number): string => `p${row % 60}@example.org`;
  const tables = await inferTables(
    scratch.sql,
    [
      { name: 'patient', files: [{ ...(await csv({ Id: id, email, sex: oneOf('F', 'M') })), path: 'patients.csv' }] },
      { name: 'visit', files: [await csv({ id, patient_id: (row) => id(row % 60), email })] },
    ],
    { identifier: 'Email' },
  );
  expect(tables.map(({ mappings }) => mappings[0]?.subject)).toEqual(['Id', 'patient_id']);
  expect(tables.map(({ definition }) => definition)).toMatchObject([
    { joins: ['visit'], identifiers: [{ name: 'email', form: { kind: 'email' }, joins: ['visit'] }] },
    { columns: [{ name: 'id', derivation: { kind: 'key' } }], identifiers: [{ name: 'email' }] },
  ]);
  withTableFile(tableFileText(tables.map(({ definition }) => definition)), 'inferred', 'Invalid');
});

test.each<[string, Cells | Cells[], RegExp, InferenceOptions?, number?]>([
  ['NoSubjectColumn', { order_id: id, member: oneOf('yes', 'no') }, /--subject COLUMN; the file has order_id, member/],
  ['NoSubjectColumn', { rownames: id, age: oneOf(1) }, /another person, give --subject rownames/],
  ['NoSubjectColumn', { age: oneOf(1, 2) }, /another person, add a column id/],
  ['NoSubjectColumn', { user_id: id, customer_id: id }, /user_id, customer_id\. Choose one/],
  ['NoSubjectColumn', { id, pat_id: (row) => row % 5 }, /Give --subject pat_id if that is the person/],
  ['NoSubjectColumn', { id, who: (row) => `H${7000 + (row % 30)}` }, /Give --subject who if/],
  ['NoSubjectColumn', { id, mail: (row) => `p${row % 30}@example.org` }, /Give --subject mail if/],
  ['NoSubjectColumn', { age: oneOf(1), ResponseId: id }, /If ResponseId does, give --subject responseid/],
  ['FormatInvalid', { 1: (row) => row, HIV: oneOf('flu') }, /header seems to be missing(?!.*HIV)/, { subject: 'n1' }],
  ['FormatInvalid', { p999: id, HIV: oneOf('flu') }, /header seems to be missing/],
  [
    'FormatInvalid',
    { id: (row) => row || '', weight: (row) => row || 'kg' },
    /second header.*column: weight, isNot: \[kg\]/,
  ],
  ['FileTooLarge', Object.fromEntries(Array.from({ length: 502 }, (_, i) => [`c${i}`, id])), /at most 500/, {}, 1],
  ['NoSubjectColumn', { who: oneOf(''), age: oneOf(1) }, /Column who of .* is empty/, { subject: 'who' }],
  ['ColumnMissing', { id, age: oneOf(1) }, /--subject names who, but the columns are id, age/, { subject: 'who' }],
  [
    'ColumnsDiffer',
    [
      { id, age: id },
      { who: id, age: id },
    ],
    /csv has no column id\. Name the person of each file/,
  ],
  ['NoRecords', { id, age: id }, /has headings and no rows/, {}, 0],
  [
    'NoRecords',
    { id, surname: id },
    /no column to ask about.*surname is left out/,
    { subject: 'id', isProposal: true },
  ],
])('%s says what to do, case %#', async (code, cells, message, options, rows) => {
  await expect(infer(cells, options, rows)).rejects.toMatchObject({ code, message: expect.stringMatching(message) });
});

test("Excel's serial dates are read under the name of a date, and pointed out under another", async () => {
  const serial = (row: number): number => 45_000 + row;
  const table = await infer({ id, visit_date: serial, seen_at: (row) => `${serial(row)}.25`, enrolled: serial });
  expect(linesOf(table)).toEqual(['visit_date: date', 'seen_at: timestamp', expect.stringContaining('type: integer')]);
  expect(table.mappings[0]!.attributes.map(({ dateFormat }) => dateFormat)).toEqual(['excel', 'excel']);
  expect(textsOf(table.notes).at(-1)).toMatch(/enrolled is read as numbers, but may hold Excel's dates/);
});
