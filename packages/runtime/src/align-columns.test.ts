import { expect, test } from 'vitest';
import { alignColumns } from './align-columns.ts';

test('columns align left or right, and a short row widens none', () => {
  const rows = [['site', 'n'], ['north', '1,200'], ['south did not answer'], ['west', '']];
  expect(alignColumns(rows, [false, true])).toEqual(['site       n', 'north  1,200', 'south did not answer', 'west']);
});

test('a line break in a cell starts no row', () => {
  const rows = [
    ['x\nLeeds\t9', '400'],
    ['York', '12'],
  ];
  expect(alignColumns(rows, [false, true])).toEqual(['x\\nLeeds\\t9  400', 'York          12']);
});
