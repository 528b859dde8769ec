import { expect, test } from 'vitest';
import type { Contribution, Expression } from '@scs/protocol/sql';
import { asDeclared, centringOf, clippingRange, rangeWithin, recentred } from './centring.ts';
import { minus } from '../algebra/declared-ranges.ts';
import { call } from '../algebra/value.ts';

test.each([
  { low: 0, high: 1000 },
  { low: -1000, high: 0 },
  { low: -200, high: 1000 },
  { low: -1000, high: 1000 },
])('a sum that is clipped within %j tells its range, and its declared form', (declared) => {
  const { middle, middleOfSquares } = centringOf(declared);
  const value: Expression = minus({ op: 'column', name: 'x' }, middle);
  const values: Contribution = { fn: 'sum', value };
  const squares: Contribution = { fn: 'sum', value: minus(call('multiply', value, value), middleOfSquares) };
  const range = rangeWithin(declared, 20);
  const clipped = recentred(values, false, declared, range);
  expect(clippingRange(clipped, centringOf(range).reach, declared)).toEqual(range);
  expect([clipped, recentred(squares, true, declared, range)].map(asDeclared)).toEqual([values, squares]);
});
