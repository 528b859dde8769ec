import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ColumnView, TableView } from '../../src/api-sql.ts';
import { endOfToken, suggestionsAt } from './completion.ts';

const aColumn = (name: string, values?: string[]): ColumnView => {
  return { name, sqlName: name, type: 'text', description: '', granularity: '', groupable: true, values };
};
const aTable = (name: string, ...columns: ColumnView[]): TableView => ({
  name,
  sqlName: name,
  description: '',
  columns,
});
const tables = [
  aTable('retail.purchase', aColumn('brand', ["O'Neil", 'Private']), aColumn('spend')),
  aTable('travel.trip', aColumn('miles')),
];

/** Takes the first suggestion at the bar. */
const completed = (marked: string): string | undefined => {
  const text = marked.replace('|', '');
  const found = suggestionsAt(text, marked.indexOf('|'), tables);
  return found && `${text.slice(0, found.from)}${found.options[0]!.label}${text.slice(found.to)}`;
};

test.each([
  ['SELECT b| FROM purchase', 'SELECT brand FROM purchase'],
  ['SELECT t.m| FROM travel.trip t', 'SELECT t.miles FROM travel.trip t'],
  ['SELECT 1 FROM |', 'SELECT 1 FROM retail.purchase'],
  ['SELECT 1 from retail.pu| p', 'SELECT 1 from retail.purchase p'],
  ['extract(year FROM b|', 'extract(year FROM brand'],
  ['WHERE brand = |', "WHERE brand = 'O''Neil'"],
  ["WHERE BRAND<>'O|' AND", "WHERE BRAND<>'O''Neil' AND"],
  ["WHERE brand NOT IN ('a, b', '|)", "WHERE brand NOT IN ('a, b', 'O''Neil')"],
  ["-- it's\nSELECT b|", "-- it's\nSELECT brand"],
  ["WHERE brand = 'Private'|", undefined],
  ["WHERE spend = 'b|", undefined],
  ['-- FROM b|', undefined],
  ['SELECT 1 AS b|', undefined],
  ['GROUP BY 1|', undefined],
  ['SELECT |', undefined],
])('%s', (marked, text) => expect(completed(marked)).toBe(text));

test('a suggestion lies around the cursor, and a mark within the text, whatever is typed', async () => {
  const pieces = fc.constantFrom(
    "'",
    '"',
    '--',
    '/*',
    '*/',
    '\n',
    ' ',
    'brand',
    '=',
    ' IN (',
    ',',
    ' FROM ',
    '.',
    '😀',
  );
  const holds = fc.property(fc.array(pieces, { maxLength: 12 }), fc.nat(), (all, place) => {
    const text = all.join('');
    const cursor = place % (text.length + 1);
    const { from = 0, to = cursor } = suggestionsAt(text, cursor, tables, true) ?? {};
    const places = [0, from, cursor, to, text.length];
    expect(places.toSorted((a, b) => a - b)).toEqual(places);
    expect(endOfToken(text, cursor)).toBeLessThanOrEqual(text.length);
  });
  await fc.assert(holds, { numRuns: 500 });
});
