import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { quotient, remainder, roundedQuotient } from './division.ts';
import { lookUp } from './search.ts';
import { evaluated } from './testing/evaluate.ts';

const abs = (number: bigint): bigint => (number < 0n ? -number : number);
const signed = (magnitudes: fc.Arbitrary<bigint>) =>
  fc.tuple(magnitudes, fc.boolean()).map(([number, isNegative]) => (isNegative ? -number : number));
const ofBits = (most: number) =>
  fc.integer({ min: 1, max: most }).chain((bits) => fc.bigInt({ min: 1n, max: 2n ** BigInt(bits) }));

/** An estimated digit is wrong where the dividend is next to a multiple of the divisor. */
const pairsOf = (dividendBits: number, divisorBits: number): fc.Arbitrary<readonly [bigint, bigint]> =>
  fc
    .tuple(
      signed(ofBits(dividendBits - 1)),
      signed(ofBits(Math.min(dividendBits - 2, divisorBits))),
      fc.constantFrom(undefined, 0n, 46n, 92n),
      fc.bigInt({ min: -1n, max: 1n }),
    )
    .map(([a, b, shift, beside]) => [shift === undefined ? a : a - (a % (b << shift)) + beside, b]);

test.each([
  [30, 20],
  [63, 63],
  [90, 30],
  [126, 90],
])('X3: division of %i bits by %i is exact', async (dividendBits, divisorBits) => {
  const [a, b] = [dividendBits, divisorBits].map((bits) => {
    const high = 2n ** BigInt(bits);
    return { low: -high, high: high - 1n };
  });
  const pairs = [
    ...(await fc.sample(pairsOf(dividendBits, divisorBits - 1), { numRuns: 2_000, seed: 1 })),
    ...[a!.low, 0n, a!.high].flatMap((x) => [b!.low, -1n, 1n, 3n, b!.high].map((y) => [x, y] as const)),
  ];
  const found = evaluated(pairs.length, (turn) => {
    const [x, y] = [0, 1].map((i) =>
      lookUp(
        turn,
        pairs.map((pair) => pair[i]!),
      ),
    );
    return [quotient, remainder, roundedQuotient].map((divide) => divide(x!, y!));
  });
  const half = (x: bigint, y: bigint): bigint => (x < 0n ? -1n : 1n) * (abs(y) / 2n);
  expect(found.map(String)).toEqual(pairs.map(([x, y]) => String([x / y, x % y, (x + half(x, y)) / y])));
});
