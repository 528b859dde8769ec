import { expect, test } from 'vitest';
import { column } from '../../testing/sql/sql.ts';
import { boundOnGrid, isRoundEdge, isWrittenFor } from './bound-grid.ts';

test.each([
  [100, 100, true],
  [0.3, 0.1 + 0.2, true],
  [99.999999, 100, false],
  [100.000002, 100, true],
  [100.000003, 100, false],
  [1_000_000, 999_999, false],
  [1_000_002, 1_000_000, true],
  [1_000_003, 1_000_000, false],
])('C5: a plan may write %d for %d: %s', (bound, exact, is) => expect(isWrittenFor(bound, exact)).toBe(is));

test.each([
  ['sum', 0.29, 0.297302],
  ['sum', 0.299, 0.3],
  ['sum', 1234, 1448.154688],
  ['sum', 1449, 1500],
  ['sum', 1001, 1001.3],
  ['sum', 1024.000002, 1024.000002],
  ['sum', 1e20, 1e20],
  ['count', 0.29, 1],
  ['count', 2.1, 2.378414],
  ['people', 1.9, 2],
  ['people', 2.1, 2.236068],
  ['people', 2.9, 2.9],
] as const)('C5: in five cells, a bound on %s goes from %d to %d', (fn, bound, rounded) => {
  expect(boundOnGrid(bound, fn === 'sum' ? { fn, value: column('x') } : { fn }, 5)).toBeCloseTo(rounded, 6);
});

test.each([
  [1300, 1e6, true],
  [-1300, 1e6, true],
  [1230, 1e6, false],
  [1230, 12_799, true],
  [1230, 12_800, false],
  [1234, 12_799, false],
  [12.3, 20, true],
  [1218, 1e6, true],
  [-1220, 1e6, true],
  [1219, 1e6, false],
])('C5: %d is a round edge of bins that span %d: %s', (edge, width, is) => expect(isRoundEdge(edge, width)).toBe(is));
