import { expect, test } from 'vitest';
import { each, evidenceOf, outcomeOf, series, type Counts } from '../testing/tables.ts';
import { inferColumn } from './column.ts';

const ADDRESS = `0x${'a1'.repeat(32)}`;
const SERIAL_DAYS = each(series(10, (i) => 45_000 + i));

test.each<[string, Counts | Counts[], string]>([
  ['empty', each(['', 'n/a']), 'none column-left-out'],
  ['producer', each([ADDRESS]), 'none'],
  ['producer', each([ADDRESS, `${ADDRESS}0`]), 'text free-text'],
  ['wallet', each([ADDRESS]), 'text free-text'],
  ['email', each(['yes', 'ann']), 'none column-left-out'],
  ['email', each(['yes', 'no']), 'values'],
  ['paid', each(['true', 'false', 'n/a']), 'nullableBoolean'],
  ['paid', each(['true', 'maybe']), 'values'],
  ['paid', each(['true', 'Yes']), 'nullableBoolean read-as-boolean'],
  ['paid', [each(['yes', 'no']), each(['T', 'F'])], 'nullableBoolean read-as-boolean'],
  ['paid', [each(['yes', 'y']), each(['yes'])], 'values'],
  ['sex', each(['F', 'false']), 'values'],
  ['paid', each([0, 1]), 'listedNumbers'],
  ['x', each(['2024-01-17', '2024-02-19']), 'aggregate'],
  ['x', [each(['2024-01-17']), each(['2024-02-19 10:30:00'])], 'timestamp'],
  ['update', SERIAL_DAYS, 'listedNumbers may-be-dates'],
  ['x', each([45_000, 45_001]), 'listedNumbers'],
  ['order_id', each([1, '2.0'], 1), 'key column-is-key'],
  ['order_id', each([1, 2]), 'listedNumbers'],
  ['order_id', each([1, 12.125], 1), 'text read-as-codes'],
  ['order_id', each(['a@example.com'], 1), 'none column-left-out'],
  [
    'order_id',
    each(
      series(200, (i) => `${i % 2 ? 'C' : ''}${i}`),
      1,
    ),
    'text column-is-key',
  ],
  ['patient_id', each([1, 2]), 'text free-text'],
])('column %#, %s', (heading, counts, outcome) =>
  expect(outcomeOf(inferColumn(evidenceOf(heading, counts)))).toBe(outcome),
);

test.each(['date', 'visit_date', 'date_sent', 'sent_on'])("%s holds a spreadsheet's days", (from) =>
  expect(inferColumn(evidenceOf(from, SERIAL_DAYS)).rule).toEqual({ kind: 'aggregate', from, unit: 'day' }),
);

test.each(['true', '7', '2024-01-17'])('a declared text %s stays text', (cell) => {
  const inFiles = [undefined, { name: 'x', type: 'VARCHAR', sql: 'x', isText: true }];
  expect(outcomeOf(inferColumn(evidenceOf('x', each([cell]), { inFiles })))).toBe('values');
});
