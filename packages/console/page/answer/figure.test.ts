import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { AnswerColumn, AnswerTable, AnswerValue, NoisedNumber } from '../../src/api-sql.ts';
import { extentOf, figureOf, kindsOf, runsOf } from './figure.ts';
import { errorText, headingOf, keyWriter, numberWriter, shortText } from './values.ts';

type Key = string | number | null;
const around = (value: number): NoisedNumber => ({ value, low: value - 5, high: value + 5, decimals: 0 });
const PEOPLE: AnswerColumn = { name: 'n', type: 'number', noised: true, unit: 'people' };
const DOLLARS: AnswerColumn = { ...PEOPLE, unit: 'cents', currency: '$' };
const typeOf = ([first]: readonly Key[]) =>
  typeof first === 'number' ? 'number' : /^\d{4}-\d\d-\d\d$/.test(first ?? '') ? 'date' : 'text';

/** Has a row for each combination of keys. A number that is null is suppressed. */
const aTable = (
  keys: readonly (readonly Key[])[],
  numberAt = (row: number): NoisedNumber | null => around(100 + ((row * 37) % 11)),
  measure = PEOPLE,
): AnswerTable => ({
  columns: [...keys.map((own, i): AnswerColumn => ({ name: `k${i}`, type: typeOf(own), noised: false })), measure],
  rows: keys
    .reduce<AnswerValue[][]>((rows, own) => rows.flatMap((row) => own.map((key) => [...row, key])), [[]])
    .map((values, row) => ({ values: [...values, numberAt(row)], suppressed: numberAt(row) === null })),
  notes: [],
});
const names = (count: number): string[] => Array.from({ length: count }, (_, i) => `name ${i}`);
const MONTHS = ['2017-01-01', '2017-02-01', '2017-03-01', '2017-04-01', '2017-05-01'];
const best = (table: AnswerTable) =>
  figureOf(table, table.columns.length - 1, kindsOf(table, table.columns.length - 1)[0]!);

test.each<[string, Key[][], string | undefined]>([
  ['no key', [], undefined],
  ['names', [names(3)], 'Bars'],
  ['months', [MONTHS], 'Line'],
  ['months as text', [['2017-01', '2017-02', '2017-03']], 'Line'],
  ['two months', [MONTHS.slice(0, 2)], 'Bars'],
  ['months and a few names', [names(3), MONTHS], 'Line'],
  ['months and many names', [MONTHS, names(9)], 'Heat map'],
  ['cohorts', [MONTHS, MONTHS], 'Heat map'],
  ['a few names twice', [names(2), names(5)], 'Bars'],
  ['many names twice', [names(7), names(9)], 'Heat map'],
  ['three keys', [names(2), names(2), names(5)], 'Bars'],
  ['numbers', [[0, 1, 2, 3]], 'Histogram'],
  ['bands', [['$5 to $20', 'more', 'under $5']], 'Histogram'],
  ['numbers beside a constant', [['all'], [0, 1, 2]], 'Histogram'],
])('%s: %j is drawn as %s', (_what, keys, kind) => expect(kindsOf(aTable(keys), keys.length)[0]).toBe(kind));

test.each([
  [['under $5', '$5 to $20', '$20 to $1,000', '$1,000 to $5,000', 'more']],
  [['Under 15K', '15-24K', '100-124K', '250K+', 'unknown']],
  [['under 500', '500 to 2k', '2 to 10k', '10k to 500k', '500k to 2M', '2M+']],
  [['under 45', '45 and over', 'unknown']],
  [['1', '2', '10', '11+', 'NULL']],
])('the bands %j are drawn in their order', (bands) =>
  expect(best(aTable([bands.toSorted()])).key.labels).toEqual(bands),
);

test('bars keep a ranking, and of many rows they show the largest and say so', () => {
  const bands = ['3-4', '1-2', '7-8', '5-6'];
  expect(
    figureOf(
      aTable([bands], (row) => around(100 - row)),
      1,
      'Bars',
    ).key.labels,
  ).toEqual(bands);
  const { key, notes } = best(aTable([names(300)], (row) => around(row)));
  expect([key.labels[0], notes.at(-1)]).toEqual(['name 299', expect.stringContaining('40 of 300 rows')]);
});

test.each([
  ['SELECT k0, n FROM t', ['soft drinks', 'tea', 'beer', '(no value)']],
  ["-- order by\nSELECT k0, rank() OVER (ORDER BY n), ')' FROM t", ['soft drinks', 'tea', 'beer', '(no value)']],
  ['SELECT k0, n FROM t ORDER BY lower(k0)', ['beer', '(no value)', 'tea', 'soft drinks']],
])('the bars of %j are readable, and sorted unless it has an order', (sql, labels) => {
  const table = aTable([['beer', null, 'tea', 'soft_drinks']], (row) =>
    row === 0 ? null : around([0, 90, 10, 20][row]!),
  );
  expect(best({ ...table, sql }).key.labels).toEqual(labels);
});

test.each<[AnswerColumn, string]>([
  [{ ...DOLLARS, name: 'more_cents_a_member' }, 'More dollars a member'],
  [{ ...DOLLARS, name: 'sales' }, 'Sales'],
  [{ ...PEOPLE, name: 'new_people' }, 'New people'],
  [{ ...PEOPLE, name: 'count' }, 'Count (people)'],
])('%j has the heading %s', (column, heading) => expect(headingOf(column)).toBe(heading));

test('a line breaks at a suppressed month, a missing month and an unbounded number', () => {
  const lengths = (table: AnswerTable) => runsOf(best(table).points).map(({ length }) => length);
  const unbounded = { value: 1e9, low: null, high: null, mostlyNoise: true };
  const drowned = aTable([MONTHS], (row) => (row === 1 ? unbounded : around(10)));
  expect(lengths(aTable([MONTHS]))).toEqual([5]);
  expect(lengths(aTable([MONTHS], (row) => (row === 2 ? null : around(10))))).toEqual([2, 2]);
  expect(lengths(aTable([MONTHS.toSpliced(3, 1)]))).toEqual([3, 1]);
  expect([lengths(drowned), extentOf(best(drowned).points)]).toEqual([
    [1, 3],
    [0, 15],
  ]);
});

test('each row has a place of its own in every chart that fits, or a note says that it is left out', async () => {
  const keys = fc.oneof(
    ...[MONTHS, names(8), [1, 2, 3, 5]].map((some) =>
      fc.array(fc.constantFrom<Key>(...some, null), { minLength: 1, maxLength: 7 }),
    ),
  );
  const holds = fc.property(fc.array(keys, { maxLength: 3 }), (all) => {
    const table = aTable(all);
    for (const kind of kindsOf(table, all.length)) {
      const { points, notes } = figureOf(table, all.length, kind);
      expect(new Set(points.map(({ key, group }) => `${key}|${group}`)).size).toBe(points.length);
      expect(notes.some((note) => note.includes('The table has all'))).toBe(points.length < table.rows.length);
    }
  });
  await fc.assert(holds, { numRuns: 100 });
});

test.each<[NoisedNumber, AnswerColumn, string]>([
  [{ value: 123_456, low: 120_099, high: 126_801, decimals: 0 }, DOLLARS, '$1,235; $1,200 to $1,269'],
  [{ value: 350.4, low: -10.2, high: 711.1, decimals: 1 }, DOLLARS, '$3.50; −$0.11 to $7.12'],
  [{ value: 0.25, low: 0.2, high: null, decimals: 2 }, PEOPLE, '0.25; at least 0.20'],
  [{ value: 3, low: null, high: null, decimals: 0 }, PEOPLE, '3; unbounded'],
  [{ value: 5, low: 4, high: 6, decimals: 0, noiseOnly: true }, PEOPLE, '5; 4 to 6, may be biased'],
  [{ value: 1.234 }, PEOPLE, '1.23; '],
])('%j is written with its interval rounded outward', (number, column, text) => {
  const write = numberWriter(
    aTable([], () => number, column),
    0,
  );
  expect(`${write.value(number)}; ${write.interval(number)}`).toBe(text);
});

test('axes, errors and dates', () => {
  const unknown = { ...DOLLARS, currency: '' };
  expect([
    shortText(250_000_000, DOLLARS),
    errorText(12_101, DOLLARS),
    errorText(121, DOLLARS),
    errorText(12.1, PEOPLE),
  ]).toEqual(['$2.5M', '±$130', '±$1.21', '±13 people']);
  expect([headingOf(unknown), shortText(150, unknown)]).toEqual(['N (× 100 cents)', '1.5']);
  const written = (days: string[]) => keyWriter(aTable([days]), 0)(days[0]!);
  expect([written(MONTHS), written(['2017-05-01', '2017-05-08'])]).toEqual(['Jan 2017', '1 May 2017']);
});

test.each([
  [0.1634, '0.163'],
  [-1e-17, '0'],
  [1.4, '1'],
])('beside a number without decimals, the truth %d is %s', (truth, text) =>
  expect(numberWriter(aTable([]), 0).truth({ ...around(3), truth })).toBe(text),
);
