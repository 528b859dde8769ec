import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { integerSqrt } from '../../privacy/gaussian.ts';
import { ClippedSum } from './clipped-sum.ts';

const squareOf = (values: readonly bigint[]): bigint => values.reduce((sum, value) => sum + value * value, 0n);

test('B7: a row is clipped as whole numbers of any size would be, and never passes the bound', async () => {
  const rows = fc.array(fc.oneof(fc.integer(), fc.integer({ min: -99, max: 99 })), { minLength: 1, maxLength: 40 });
  await fc.assert(
    fc.property(rows, fc.bigInt(1n, 2n ** 30n - 1n), (row, bound) => {
      const sum = new ClippedSum(row.length, Number(bound));
      sum.add({ values: Int32Array.from(row) });
      const exact = row.map(BigInt);
      const length = squareOf(exact) > bound * bound ? integerSqrt(squareOf(exact) - 1n) + 1n : bound;
      expect(sum.total()).toEqual(exact.map((value) => (value * bound) / length));
      expect(squareOf(sum.total())).toBeLessThanOrEqual(bound * bound);
    }),
    { numRuns: 2_000, seed: 7 },
  );
});

test('X3: the total of many rows is exact', () => {
  const rows = 2 ** 17 + 99;
  const value = 2 ** 30 - 1;
  const sum = new ClippedSum(2, value);
  const output = { values: Int32Array.of(value), places: Int32Array.of(1) };
  for (let i = 0; i < rows; i++) sum.add(output);
  expect(sum.total()).toEqual([0n, BigInt(rows) * BigInt(value)]);
});
