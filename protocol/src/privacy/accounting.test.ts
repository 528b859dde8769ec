/**
 * B7: compares the accounting with Google's dp-accounting, whose figures come from
 * `protocol/src/testing/dp-accounting.py`.
 */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { rhoOfEpsilon, type MicroEpsilon } from '../core/amounts.ts';
import { epsilonOfRho, largestRhoWithin, orders, constantAt, roughConstantAt } from './accounting.ts';
import { ceilDivide, lnOf } from './interval-arithmetic.ts';
import { gaussianVariance, type Variance } from './gaussian.ts';

interface Row {
  /** Pairs of epsilon in millionths and number of queries. */
  readonly laplace: readonly (readonly [number, number])[];
  /** Pairs of variance and number of queries. */
  readonly gaussian: readonly (readonly [number, number])[];
  /** delta = 10^-this. */
  readonly delta: number;
  readonly pld: number;
  readonly rdp: number;
}
const rows = JSON.parse(
  readFileSync(new URL('../testing/dp-accounting.json', import.meta.url), 'utf8'),
) as readonly Row[];
const deltaOf = (digits: number) => ({ numerator: 1n, denominator: 10n ** BigInt(digits) });
const sum = (values: readonly bigint[]): bigint => values.reduce((a, b) => a + b, 0n);
/** Returns the cost of a Gaussian at L2 sensitivity `bound`: bound^2 / (2 variance), rounded up. */
const rhoOfGaussian = (bound: bigint, { numerator, denominator }: Variance): bigint =>
  ceilDivide(bound * bound * denominator * 1_000_000n, 2n * numerator);
const rhoOf = ({ laplace, gaussian }: Row): bigint =>
  sum([
    ...laplace.map(([epsilon, times]) => rhoOfEpsilon(BigInt(epsilon) as MicroEpsilon) * BigInt(times)),
    ...gaussian.map(([v, times]) => rhoOfGaussian(1n, { numerator: BigInt(v), denominator: 1n }) * BigInt(times)),
  ]);
const ours = rows.map((row) => Number(epsilonOfRho(rhoOf(row), deltaOf(row.delta))) / 1e6);
const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1]!;

test('B7: never below the privacy loss distribution, over 500 random compositions', () => {
  expect(rows).toHaveLength(501);
  rows.forEach((row, i) => expect(ours[i], JSON.stringify(row)).toBeGreaterThanOrEqual(row.pld));
});

test('B7: how much looser than an accountant that tracks RDP orders', () => {
  const looser = (of: (row: Row) => boolean): number[] =>
    rows.flatMap((row, i) => (of(row) ? [ours[i]! / row.rdp - 1] : []));
  // 100 Gaussians of sigma 10 at 10^-6: RDP says 5.2215; the plain formula rho + 2 sqrt(rho
  // ln(1/delta)) would say 5.7565.
  expect(rows[0]).toMatchObject({ gaussian: [[100, 100]], rdp: 5.22154 });
  expect(ours[0]).toBeCloseTo(5.2215, 3);
  // "Accounting in zCDP" in docs/design/budgets.md states these figures.
  const figures = (values: readonly number[]) =>
    [median(values), Math.max(...values)].map((v) => Math.max(0, v).toFixed(2));
  expect(figures(looser((row) => row.laplace.length === 0))).toEqual(['0.00', '0.00']);
  expect(figures(looser((row) => row.gaussian.length === 0))).toEqual(['0.77', '3.75']);
  expect(figures(looser((row) => row.laplace.length > 0 && row.gaussian.length > 0))).toEqual(['0.15', '1.84']);
});

test('B5, B7: every edge rounds outward', async () => {
  await fc.assert(
    fc.property(
      fc.bigInt(1n, 50_000_000n),
      fc.bigInt(0n, 1_000_000n),
      fc.integer({ min: 3, max: 12 }),
      (rho, more, digits) => {
        const delta = deltaOf(digits);
        const epsilon = epsilonOfRho(rho, delta);
        expect(epsilonOfRho(rho + more, delta)).toBeGreaterThanOrEqual(epsilon);
        // Never above the plain formula.
        const plain = Number(rho) + 2e6 * Math.sqrt((Number(rho) / 1e6) * digits * Math.LN10);
        expect(Number(epsilon)).toBeLessThanOrEqual(plain + 2);
      },
    ),
    { numRuns: 30, seed: 1 },
  );
  expect(epsilonOfRho(0n, deltaOf(6))).toBe(0n);
  for (const bad of [
    { numerator: 0n, denominator: 1n },
    { numerator: 1n, denominator: 1n },
  ])
    expect(() => epsilonOfRho(1n, bad)).toThrow(new RangeError('delta must lie between 0 and 1'));
});

test('B7: logarithms lie within their enclosure', async () => {
  await fc.assert(
    fc.property(fc.bigInt(1n, 10n ** 15n), fc.bigInt(0n, 10n ** 15n), (bottom, more) => {
      const { low, high } = lnOf(bottom + more, bottom);
      expect(high - low).toBeLessThan(1n << 24n);
      expect(Number(low >> 448n) / 2 ** 64).toBeCloseTo(Math.log1p(Number(more) / Number(bottom)), 10);
    }),
    { numRuns: 100, seed: 2 },
  );
});

test('B5, B7: the variance bought with an amount of rho costs that amount', async () => {
  await fc.assert(
    fc.property(fc.bigInt(1n, 10n ** 6n), fc.bigInt(1n, 10n ** 6n), (bound, rho) => {
      expect(rhoOfGaussian(bound, gaussianVariance(bound, rho))).toBe(rho);
    }),
    { seed: 3 },
  );
});

test('X4: the constant of every order is the one that logarithms of 512 bits give', () => {
  const constants = Array.from(orders(), constantAt);
  expect(hash('sha256', constants.join())).toBe('0a2380f992e5f6128bd1fd37d29fcb4eafcc25dfe667b03589d572f05e36a213');
});

test('X4: no rough constant exceeds the exact one, so a skipped order is never the best', () => {
  expect([...orders()].filter((g) => roughConstantAt(g) > constantAt(g))).toEqual([]);
});

// mpmath computed these from the formula, over the same orders.
test.each([
  [1n, 6, 4_498n],
  [5_000n, 6, 429_943n],
  [500_000n, 6, 5_221_535n],
  [500_000n, 9, 6_474_092n],
  [50_000_000n, 6, 100_690_310n],
])('B5, X4: %i micro-rho at delta 10^-%i need %i millionths of epsilon, and no less', (rho, digits, epsilon) => {
  expect(epsilonOfRho(rho, deltaOf(digits))).toBe(epsilon);
  expect(largestRhoWithin(epsilon, deltaOf(digits))).toBe(rho);
  expect(largestRhoWithin(epsilon - 1n, deltaOf(digits))).toBe(rho - 1n);
});

test('B7: no rho costs no epsilon, and neither is ever negative', () => {
  expect(epsilonOfRho(0n, deltaOf(9))).toBe(0n);
  expect(epsilonOfRho(1n, deltaOf(1))).toBe(0n);
  expect(largestRhoWithin(0n, deltaOf(9))).toBe(0n);
});
