import { expect, test } from 'vitest';
import { stub } from '../../testing/stubs.ts';
import { chartLines } from './chart.ts';
import { shownRows } from './values.ts';

const dayAt = (i: number) => new Date(Date.UTC(2024, 0, 1 + i)).toISOString().slice(0, 10);
const DAY = { name: 'day', type: 1114, key: 0 };
const SALES = { name: 'sales', type: 20, noised: true };
const SHOP = { name: 'shop', type: 25, key: 1 };

/** Each list has one shop's days. Null is a suppressed cell. */
const series = (...shops: (number | null)[][]) => {
  const days = shops[0]!.map((_, i) => dayAt(i));
  const keys = Math.min(2, shops.length);
  const rows = shops.flatMap((values, shop) =>
    values.flatMap((value, i) =>
      value === null
        ? []
        : [[String(value), `${days[i]} 00:00:00`, shop ? `s${shop}` : null].map((text) => ({ text }))],
    ),
  );
  return {
    groupBy: [{ key: 0, values: [...days, null] }, { key: 1 }].slice(0, keys),
    result: {
      columns: [SALES, DAY, SHOP].slice(0, keys + 1),
      rows,
      cells: days.length,
      suppressed: days.filter((_, i) => shops[0]![i] === null).map((day) => [day]),
    },
  };
};

test('bars have 48 steps, and a zero differs from a gap', () =>
  expect(chartLines(stub(series([48, 12, null, 0])))).toEqual([
    'sales by day',
    '48 │█████',
    '   │█████',
    '   │█████',
    '   │█████',
    '   │█████ ▄▄▄▄▄',
    ' 0 │█████ █████       ▁▁▁▁▁',
    '    2024-01-01    2024-01-04',
  ]));

test('groups share one scale', () =>
  expect(chartLines(stub(series([-2, 0, 6], [1, 2, 3]))).slice(0, 3)).toEqual([
    'sales by day, each line from -2 to 6',
    'NULL │▁▁▁▁▁ ▂▂▂▂▂ █████',
    '  s1 │▃▃▃▃▃ ▄▄▄▄▄ ▅▅▅▅▅',
  ]));

test.each([
  [2, 2, undefined],
  [1, 3, 17],
  [1, 24, 71],
  [1, 36, 72],
  [1, 120, 120],
  [1, 121, undefined],
  [16, 3, 17],
  [17, 3, undefined],
])('%i shops on %i days have a chart of width %s', (shops, length, width) =>
  expect(
    chartLines(stub(series(...Array.from({ length: shops }, () => Array.from({ length }, () => 1)))))[1]?.split('│')[1]!
      .length,
  ).toBe(width),
);

test('a whole series in order of time shows its gaps', () => {
  const table = series([5, null, 7]);
  const rowsWith = (change: object) => shownRows(stub({ ...table, result: { ...table.result, ...change } }));
  expect(rowsWith({})[1]).toEqual({ suppressed: true, values: [{ text: null }, { text: '2024-01-02' }] });
  for (const change of [{ cells: 4 }, { rows: table.result.rows.toReversed() }, { columns: [SALES] }])
    expect(rowsWith(change).map(({ suppressed }) => suppressed)).toEqual([false, false]);
  expect(chartLines(stub(table))).toEqual([]);
});
