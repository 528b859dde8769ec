import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, test, vi } from 'vitest';
import { digitThresholds } from './laplace.ts';
import { DRAW_BITS } from './keyed-random.ts';
import { expOfMinus } from './interval-arithmetic.ts';
import {
  acceptanceThresholds,
  candidateFrom,
  candidatesFor,
  discreteGaussian,
  integerSqrt,
  noiseVector,
  rejectionParameters,
  type Variance,
} from './gaussian.ts';
import { chiSquareLimit, chiSquareOf } from '../testing/privacy/goodness-of-fit.ts';

const seedOf = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);
const FULL = 1n << BigInt(DRAW_BITS);
const variances: readonly Variance[] = [
  { numerator: 1n, denominator: 1n },
  { numerator: 9n, denominator: 2n },
  { numerator: 100n, denominator: 1n },
  { numerator: 1_000_003n, denominator: 17n },
];

/**
 * P(candidate = y) * P(y stays), exactly but for a common factor: from the thresholds that the
 * sampler compares with.
 */
const massOf = (variance: Variance): ((y: number) => bigint) => {
  const { scale, factor, offset, divisor } = rejectionParameters(variance);
  const digits = digitThresholds(scale).slice(0, 9);
  const geometric = digits.reduce<bigint[]>(
    (masses, t) => [...masses.map((m) => m * (FULL - t)), ...masses.map((m) => m * t)],
    [1n],
  );
  const acceptance = acceptanceThresholds(divisor);
  return (y) => {
    let mass = 0n;
    for (let j = 0; j + y < geometric.length; j++) mass += geometric[j]! * geometric[j + y]!;
    const exponent = (BigInt(y) * factor - offset) ** 2n;
    return acceptance.reduce((m, t, i) => ((exponent >> BigInt(i)) & 1n ? m * t : m * FULL), mass);
  };
};

describe('B7: the distribution', () => {
  test.each(variances)(
    'B7: frequencies fit the exact mass at variance $numerator/$denominator (chi-square)',
    (variance) => {
      const s = Number(variance.numerator) / Number(variance.denominator);
      const draws = 6_000;
      const values = discreteGaussian(seedOf(5), Number(variance.numerator % 97n), draws, variance).map(Number);
      const total = Array.from(
        { length: 2 * Math.ceil(12 * Math.sqrt(s)) + 1 },
        (_, i) => i - Math.ceil(12 * Math.sqrt(s)),
      )
        .map((x) => Math.exp((-x * x) / (2 * s)))
        .reduce((a, b) => a + b);
      const { statistic, freedom } = chiSquareOf(values, (x) => Math.exp((-x * x) / (2 * s)) / total);
      expect(statistic).toBeLessThan(chiSquareLimit(freedom));
      const mean = values.reduce((a, b) => a + b) / draws;
      expect(Math.abs(mean)).toBeLessThan(4 * Math.sqrt(s / draws));
    },
  );

  test('B7: the fit refuses a wrong scale', () => {
    const values = discreteGaussian(seedOf(5), 0, 6_000, { numerator: 100n, denominator: 1n }).map(Number);
    const wrong = chiSquareOf(values, (x) => Math.exp((-x * x) / 242) / (11 * Math.sqrt(2 * Math.PI)));
    expect(wrong.statistic).toBeGreaterThan(chiSquareLimit(wrong.freedom));
  });

  test.each([variances[0]!, variances[1]!, { numerator: 30n, denominator: 1n }])(
    'B7: masses are as the formula to one part in 2^60, from the thresholds themselves, at $numerator/$denominator',
    (variance) => {
      const mass = massOf(variance);
      const edge = Math.ceil(9 * Math.sqrt(Number(variance.numerator) / Number(variance.denominator)));
      for (let y = 0; y < edge; y++) {
        const here = mass(y);
        const next = mass(y + 1);
        // mass(y+1) / mass(y) = exp(-(2y+1) / (2 s))
        const shrink = expOfMinus(BigInt(2 * y + 1) * variance.denominator, 2n * variance.numerator).low;
        const scaled = next << 512n;
        const expected = here * shrink;
        const apart = scaled > expected ? scaled - expected : expected - scaled;
        expect(apart << 60n < expected, `at ${y}`).toBe(true);
      }
    },
  );

  test('B7: more than 2/3 of the candidates stay, at whatever variance', () => {
    for (const s of [1, 1.3, 2, 2.26, 4, 30, 1e4, 1e9]) {
      const { scale } = rejectionParameters({ numerator: BigInt(Math.round(s * 100)), denominator: 100n });
      const t = Number(scale.numerator) / Number(scale.denominator);
      expect(t * t).toBeGreaterThanOrEqual(s);
      expect(
        Math.tanh(1 / (2 * t)) * Math.exp(-s / (2 * t * t)) * Math.sqrt(2 * Math.PI * s),
        `at ${s}`,
      ).toBeGreaterThan(0.69);
    }
  });
});

describe('B6: keyed', () => {
  test('B6: golden vectors: the same seed gives the same noise for ever', () => {
    expect(discreteGaussian(seedOf(7), 0, 12, { numerator: 100n, denominator: 1n }).map(Number)).toMatchInlineSnapshot(`
      [
        -3,
        0,
        -9,
        -10,
        9,
        -12,
        -9,
        -10,
        4,
        18,
        6,
        -1,
      ]
    `);
    expect(noiseVector(seedOf(7), 3, [1000n, -5n], { numerator: 10n ** 18n, denominator: 7n }).map(Number))
      .toMatchInlineSnapshot(`
      [
        -275747519,
        -13751104,
      ]
    `);
  });

  test('B6: repeatable, and different for each index, seed and variance', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ minLength: 32, maxLength: 32 }), fc.nat(), (seed, index) => {
        const variance = { numerator: 1n << 80n, denominator: 3n };
        const value = discreteGaussian(seed, index, 1, variance);
        expect(discreteGaussian(Uint8Array.from(seed), index, 1, variance)).toEqual(value);
        expect(discreteGaussian(seed, index + 1, 1, variance)).not.toEqual(value);
        expect(discreteGaussian(seed, index, 1, { ...variance, denominator: 5n })).not.toEqual(value);
        expect(discreteGaussian(seed.with(31, seed[31]! ^ 1), index, 1, variance)).not.toEqual(value);
      }),
      { numRuns: 5, seed: 1 },
    );
  });

  test('B7: work depends on length and variance alone; what is out of bounds is refused', () => {
    expect(candidatesFor(1)).toBe(66);
    for (const bad of [
      { numerator: 0n, denominator: 1n },
      { numerator: 3n, denominator: 4n },
      { numerator: 1n, denominator: 0n },
      { numerator: 1n << 96n, denominator: 1n },
      { numerator: 1n << 60n, denominator: 1n << 48n },
    ])
      expect(() => discreteGaussian(seedOf(0), 0, 1, bad)).toThrow(RangeError);
    expect(() => discreteGaussian(new Uint8Array(31), 0, 1, variances[0]!)).toThrow(RangeError);
    expect(() => discreteGaussian(seedOf(0), -1, 1, variances[0]!)).toThrow(RangeError);
  });
});

test('an integer root is rounded down', () => {
  expect([0n, 1n, 2n, 3n, 4n, 8n, 9n, 24n, 25n].map(integerSqrt)).toEqual([0n, 1n, 1n, 1n, 2n, 2n, 3n, 4n, 5n]);
  expect(integerSqrt(10n ** 40n - 1n)).toBe(10n ** 20n - 1n);
});

test.each([
  [1n, 1n, 16n],
  [1_001n, 1_000n, 17n],
  [2n, 1n, 23n],
  [2n ** 95n, 2n ** 47n, 2n ** 28n],
])('B7: at the variance %i/%i, candidates have a scale of %i sixteenths', (numerator, denominator, sixteenths) =>
  expect(rejectionParameters({ numerator, denominator }).scale).toEqual({ numerator: sixteenths, denominator: 16n }),
);

test.each([
  [3n, 4n, /at least 1/],
  [1n, 0n, /at least 1/],
  [1n, -1n, /at least 1/],
  [2n ** 96n, 2n ** 47n, /below 2\^96/],
  [2n ** 95n, 2n ** 48n, /less than 2\^48/],
])('B7: the variance %i/%i is refused with its reason', (numerator, denominator, reason) =>
  expect(() => rejectionParameters({ numerator, denominator })).toThrow(reason),
);

// At variance 1, a geometric number takes 9 draws of 48 bytes. A draw of zeros sets its bit.
test.each([
  [1, 1n],
  [33, undefined],
  [65, undefined],
])('B7: the candidate %i gives %s if no draw accepts it', (candidate, drawn) => {
  const stream = new Uint8Array(48 * 37).fill(255);
  for (let bit = 0; bit < 9; bit++) if ((candidate >> bit) & 1) stream.fill(0, 48 * bit, 48 * (bit + 1));
  expect(candidateFrom(stream, { numerator: 1n, denominator: 1n })).toBe(drawn);
});

test('B7: if every candidate is rejected, no vector comes back short of noise', () => {
  const hashes = Object.getPrototypeOf(createHash('sha256')) as { digest(): Buffer };
  using _draws = vi.spyOn(hashes, 'digest').mockImplementation(() => Buffer.alloc(4096, 255));
  expect(() => discreteGaussian(seedOf(0), 0, 1, variances[0]!)).toThrow('the candidates ran out');
});
