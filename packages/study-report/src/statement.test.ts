import { expect, test } from 'vitest';
import type { PrintableAnswer } from '@scs/client/sql';
import { NOISE_NOTE } from '@scs/console/figures';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import type { Table } from './section.ts';
import { statementSection } from './statement.ts';

const WARD = { name: 'ward', type: 25, noised: false, key: 0 };
const VISITS = { name: 'visits', type: 20, noised: true };
const count = (value: number) => ({
  text: String(value),
  interval: { low: Math.max(0, value - 20), high: value + 20 },
});
const exhibitsOf = (columns: object[], rows: object[][], suppressed: string[][] = []) => {
  const table = {
    sql: '',
    result: { columns, rows, cells: rows.length + suppressed.length, suppressed },
    groupBy: columns.includes(WARD) ? [{ key: 0, values: ['a', 'b', 'c'] }] : undefined,
    bounds: [],
    notes: [],
    tasks: [],
  };
  return statementSection(
    { warnings: [], tasks: [], tables: [table] } as unknown as PrintableAnswer,
    aSqlCatalogue(),
    new Date(0),
  ).exhibits;
};

test('a key labels its row, and each number has its interval, its mark and its truth', () => {
  const [chart, table] = exhibitsOf(
    [WARD, VISITS],
    [
      [{ text: 'a' }, { ...count(500), trial: { truth: 507 } }],
      [{ text: 'b' }, count(10)],
    ],
    [['c']],
  );
  expect(chart!.caption).toMatch(/^visits by ward$/i);
  expect(table).toMatchObject({
    headings: ['Ward', 'Visits'],
    notes: expect.arrayContaining([NOISE_NOTE]),
    rows: [
      { label: 'a', cells: [{ text: '500 (480 to 520)', truth: '507' }] },
      { label: 'b', cells: [{ text: '10 (0 to 30) *', truth: undefined }] },
      { label: 'c', cells: [{ text: 'too few' }] },
    ],
  });
});

test.each([
  [200, /^Brackets/],
  [201, /first 200 of 201 rows/],
])('of %i rows without a key, 200 are shown by their numbers', (length, note) => {
  const { headings, rows, notes } = exhibitsOf(
    [VISITS],
    Array.from({ length }, () => [count(500)]),
  ).at(-1) as Table;
  expect([headings[0], rows.at(-1)!.label, notes[0]]).toEqual(['Row', '200', expect.stringMatching(note)]);
  expect(notes).not.toContain(NOISE_NOTE);
});
