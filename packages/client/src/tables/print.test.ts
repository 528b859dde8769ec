import { expect, test } from 'vitest';
import { tableFileText } from './print.ts';
import { parseTableFile } from './table-file.ts';

const withColumn = (column: string): string => `table: t\ncolumns:\n  x: ${column}\n`;
const faultsOf = (column: string) => parseTableFile(withColumn(column)).faultsOn(undefined);
const reprinted = (text: string): string => tableFileText(parseTableFile(text).changes.map(({ table }) => table));

test.each([
  'integer',
  'boolean',
  'key',
  'date',
  '[8, 9]',
  '[0.5, 1]',
  '{ values: [1, 2], places: 6 }',
  '{ values: [0.5, 1], places: 2, groupable: false, unit: mg }',
  '[a b, 1a, a1, "no", "1.5", "a:", "-a", "a, b"]',
  '{ values: [a, b], otherwise: c, finest: 2 }',
  '{ groups: { hot: [tea, coffee] }, otherwise: cold, groupable: false }',
  '{ below: child, bands: { adult: 18, senior: 65 }, finest: 2 }',
  '{ trueFor: [a] }',
  '{ hash: 10, finest: 2 }',
  '{ type: integer, range: [0, 9], unit: mg }',
  '{ type: integer, unit: mg, measure: { low: 0, high: 9, grid: [0, 9] } }',
  '{ type: decimal, places: 1 }',
  '{ type: decimal, places: 9, range: [-0.25, 10] }',
  '{ type: date, finest: quarter }',
  '{ type: timestamp, finest: 3 }',
  '{ type: boolean, groupable: false, nullable: false }',
  '{ type: text, from: other, common: [a], description: A code. }',
  '{ identifier: email, joins: [u], description: Hashed. }',
])('the column %s is printed as it was written', (column) => {
  expect([faultsOf(column), reprinted(withColumn(column))]).toEqual([[], withColumn(column)]);
});

test.each([
  [56, ' '],
  [57, '\n    '],
])('a line breaks after 120 characters (%#)', (length, gap) => {
  const text = withColumn(`[${'a'.repeat(55)},${gap}${'b'.repeat(length)}]`);
  expect(reprinted(text)).toBe(text);
});

test.each([
  [['int', 'BIGINT', 'int64', 'Integr'], 'write integer'],
  [['float', 'float64', 'double precision', 'numeric(9)', 'decimal(9)', 'real'], 'places: 2'],
  [['string', 'char', 'varchar(9)'], 'list its values'],
  [['bool'], 'write boolean'],
  [['datetime', 'timestamp with zone'], 'write timestamp'],
  [['phone'], 'identifier: email'],
  [
    ['viewpoint', 'internal_note', 'ethereal', 'real_estate', 'substring', 'telephone', 'phonebook'],
    'one of integer, decimal',
  ],
  [['{ type: decimal, places: 0 }', '{ type: decimal, places: 10 }'], '1 to 9'],
  [['{ type: integer, range: [1] }', '{ type: integer, range: [0, 1,500] }'], 'two numbers'],
  [['{ type: integer, range: [0, 1e3] }'], 'digits and a point'],
  [['[]'], 'at least one'],
  [['[[a]]'], 'single values'],
  [['{ bands: { a: 1 } }'], 'band below'],
  [['[-0, 1]'], 'write 0 for'],
])('the advice on %j is: %s', (columns, advice) => {
  for (const column of columns) expect(faultsOf(column)[0]).toContain(advice);
});
