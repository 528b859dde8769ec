import { expect, test } from 'vitest';
import { withBars } from '../../testing/made-up-answers.ts';
import type { PrintableTable } from './printable-answer.ts';
import { answerLines } from './text.ts';

const DATE_OID = 1082;
const BIGINT_OID = 20;

/** `months` has a character for each month, and a dash for a suppressed one. */
const linesOf = (months: string, isBrief = true): string[] => {
  const days = Array.from(months, (_, i) => `2024-0${i + 1}-01`);
  const shown = days.filter((_, i) => months[i] !== '-');
  const table: PrintableTable = {
    title: undefined,
    sql: 'SELECT',
    groupBy: [{ key: 0, values: [...days, null] }],
    bounds: [],
    tasks: [],
    notes: [],
    result: {
      columns: [
        { name: 'month', type: DATE_OID, unit: undefined, noised: false, key: 0 },
        { name: 'orders', type: BIGINT_OID, unit: undefined, noised: true, key: undefined },
      ],
      rows: shown.map((text) => [{ text }, { text: '90', interval: { low: 80, high: 100 } }]),
      cells: days.length + 1,
      suppressed: [...days.filter((day) => !shown.includes(day)), null].map((day) => [day]),
      scaledDown: undefined,
      clipped: undefined,
    },
  };
  return withBars(answerLines({ warnings: [], tasks: [], tables: [table] }, new Date(0), { isBrief }));
};

const rowsIn = (lines: readonly string[]): string[] => lines.slice(1, lines.indexOf(''));

test.each([
  ['---x--x--', '3 earlier, 2024-04-01, 2024-05-01, 2024-06-01, 2024-07-01, 2 later, NULL'],
  ['-x-', '2024-01-01, 2024-02-01, 2024-03-01, NULL'],
  ['xx', '2024-01-01, 2024-02-01, NULL'],
  ['---', '3 periods, NULL'],
])('the series %s has the rows %s', (months, keys) =>
  expect(rowsIn(linesOf(months)).map((row) => row.split('|')[0])).toEqual(keys.split(', ')),
);

test('only a brief answer folds its rows and trims its chart', () => {
  expect(linesOf('--xxxxx--')).toEqual(expect.arrayContaining(['2 later|suppressed', '2024-03-01|2024-07-01']));
  expect(linesOf('--xxxxx--', false)).toEqual(
    expect.arrayContaining(['2024-09-01|suppressed', '2024-01-01|2024-09-01']),
  );
});
