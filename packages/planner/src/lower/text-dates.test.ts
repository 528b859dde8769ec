import { expect, test } from 'vitest';
import { lowered } from '../testing/few-rows.ts';

const codesOf = (where: string, limit: string) =>
  lowered(`SELECT code < '${limit}' FROM sale WHERE ${where}`).warnings.map(({ code }) => code);

test.each([
  '2024-01-31',
  '1/2/24',
  '31.01.2024',
  '2024-1',
  '2024/01',
  '20240131',
  '19991201',
  '31 January 2024',
  '31JAN24',
  'Jan 5',
])('%s is a date', (limit) => expect(codesOf('true', limit)).toEqual(['date-ordered-as-text']));
test.each(['E11.9', 'v1.2.3', '3024-01', '2024-123', 'A2024-01', '20241301', 'A20240131', 'May'])(
  '%s is no date',
  (limit) => expect(codesOf('true', limit)).toEqual([]),
);

test.each([
  ['2024-01-31 10:00', '2024-02', 0],
  ['2024/01/31', '2024/02', 0],
  ['20240131', '20240201', 0],
  ['2024/01/31', '2024-02-01', 1],
  ['2024-1-31', '2024-02-01', 1],
  ['2024/01/3', '2024/02', 1],
])('the known value %s beside %s gets %d warnings', (value, limit, count) =>
  expect(codesOf(`code = '${value}'`, limit)).toHaveLength(count),
);
