import { expect, test } from 'vitest';
import { stub } from '../../../testing/stubs.ts';
import { coarserGrouping } from './coarser-grouping.ts';

/** The keys have 12, 2 and 5 values. The fourth has 3, and no column shows it. */
const block = {};
const aggregate = stub({
  block,
  keys: [7, 8, 9, 6],
  dimensions: [12, 2, 5, 3].map((length) => ({ cells: { length } })),
});
const columns = [
  { name: 'total' },
  { name: 'of another block', key: { block: {}, index: 8 } },
  ...['month', 'sex', 'site'].map((name, i) => ({ name, key: { block, index: 7 + i } })),
];

test('the last key stays', () => {
  const series = stub({ block, keys: [7], dimensions: [{ cells: { length: 52 } }] });
  expect(coarserGrouping(stub({ statements: [{ columns }] }), series, 2, 1)).toBeUndefined();
});

test.each([
  [1, 1, undefined, undefined],
  [2, 1, 'sex', 2],
  [2.1, 1, 'site', 5],
  [12, 1, 'month', 12],
  [13, 1, 'month and sex', 24],
  [25, 1, 'month and site', 60],
  [120, 1, 'month and site and sex', 120],
  [121, 1, undefined, undefined],
  // With people in a sixteenth of the cells, each of four keys has half of its values.
  [3, 1 / 16, 'month', 6],
])('to save the factor %d with %d of the cells shown, leave out %s', (wanted, shownShare, keys, saving) => {
  expect(coarserGrouping(stub({ statements: [{ columns }] }), aggregate, wanted, shownShare)).toEqual(
    keys && { keys, saving },
  );
});
