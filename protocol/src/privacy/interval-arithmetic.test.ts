import { expect, test } from 'vitest';
import { ceilDivide, expOfMinus, lnOf, product } from './interval-arithmetic.ts';

/** Computes exp(top/bottom) * 2^1024 by the plain series, which has 500 bits to spare. */
const exp = (top: bigint, bottom: bigint): bigint => {
  let term = 1n << 1024n;
  let sum = 0n;
  for (let n = 1n; term !== 0n; n++) {
    sum += term;
    term = (term * top) / (bottom * n);
  }
  return sum;
};

test.each([
  [6n, 2n],
  [7n, 3n],
  [1n, 1n],
  [0n, 0n],
  [-1n, 0n],
  [-7n, -2n],
])('a third of %i is rounded up to %i', (number, third) => expect(ceilDivide(number, 3n)).toBe(third));

test('B7: a product rounds outward', () =>
  expect(product({ low: 3n, high: 5n }, { low: 1n << 511n, high: 1n << 511n })).toEqual({ low: 1n, high: 3n }));

test.each([
  [0n, 1n],
  [1n, 1n << 600n],
  [1n, 1n << 300n],
  [1n, 1n << 200n],
  [1n, 1_000n],
  [1n, 2n],
  [2n, 3n],
  [7n, 1n],
  [400n, 1n],
])('B7: a narrow interval contains exp(-%s/%s), to the last bit', (top, bottom) => {
  const { low, high } = expOfMinus(top, bottom);
  expect(low * exp(top, bottom)).toBeLessThanOrEqual(1n << 1536n);
  expect(high * exp(top, bottom)).toBeGreaterThanOrEqual(1n << 1536n);
  expect(high - low).toBeLessThan(1_000n);
});

test.each([
  [1n, 1n],
  [5n, 4n],
  [4n, 3n],
  [3n, 2n],
  [2n, 1n],
  [255n, 1n],
  [1_000_000n, 7n],
])('B7: a narrow interval contains ln(%i/%i), wherever the series is cut', (top, bottom) => {
  for (const bits of [20n, 160n, 512n]) {
    const { low, high } = lnOf(top, bottom, bits);
    expect(bottom * exp(low, 1n << 512n)).toBeLessThanOrEqual(top << 1024n);
    expect(bottom * exp(high, 1n << 512n)).toBeGreaterThanOrEqual(top << 1024n);
    expect(high - low).toBeLessThan((1n << (512n - bits)) + 10_000n);
  }
});

test.each([
  [2n, 3n],
  [1n, 0n],
  [1n, -1n],
])('the logarithm of %i/%i is refused', (top, bottom) => expect(() => lnOf(top, bottom)).toThrow(/at least 1/));
