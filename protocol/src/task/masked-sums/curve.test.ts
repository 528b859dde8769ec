import { createHash } from 'node:crypto';
import { ristretto255, ristretto255_hasher } from '@noble/curves/ed25519.js';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { CURVE_MODULE } from './curve-module.ts';
import {
  addPoints,
  commitTo,
  multiplyPoint,
  negateBlinded,
  IDENTITY_POINT,
  addBlinded,
  zeros,
  type BlindedVector,
} from './curve.ts';
import { ORDER, packIntegers, reduceScalar, unpackIntegers } from './scalars.ts';

const generator = (place: number) => {
  const batch = createHash('shake256', { outputLength: 1024 })
    .update(`SCS::generators${place - (place % 16)}`)
    .digest();
  return ristretto255_hasher.deriveToCurve!(batch.subarray(64 * (place % 16)).subarray(0, 64));
};
const plainly = ({ numbers, blinding }: BlindedVector): string =>
  numbers
    .reduce(
      (sum, n, place) => (n === 0n ? sum : sum.add(generator(place).multiplyUnsafe(reduceScalar(n)))),
      ristretto255.Point.BASE.multiplyUnsafe(blinding),
    )
    .toHex();

test.each([1, 2, 20, 63, 64, 65, 127, 128, 129, 254])(
  'M3: numbers of %i bits commit as they do with another library',
  (bits) => {
    const top = 1n << BigInt(bits - 1);
    // The length chooses the width of the digits.
    for (const gap of [0, 40, 900]) {
      const opening = { numbers: [top - 1n, ...zeros(gap).numbers, -top, top / 3n, -1n], blinding: ORDER - 5n };
      expect(commitTo(opening)).toBe(plainly(opening));
    }
  },
);

test('M3: the sum of commitments commits to the sum', async () => {
  const blinded = fc.record({
    numbers: fc.array(fc.bigInt(), { minLength: 5, maxLength: 5 }),
    blinding: fc.bigInt(0n, ORDER),
  });
  await fc.assert(
    fc.property(blinded, blinded, (a, b) => {
      expect(addPoints([commitTo(a), commitTo(b)])).toBe(commitTo(addBlinded(a, b)));
      expect(multiplyPoint(-1n, commitTo(a))).toBe(commitTo(negateBlinded(a)));
    }),
    { seed: 1, numRuns: 20 },
  );
  expect([commitTo(zeros(3)), addPoints([])]).toEqual([IDENTITY_POINT, IDENTITY_POINT]);
});

test('M3: just those bytes are a point that are one to another library', () => {
  const theirs = (text: string): string | undefined => {
    try {
      return ristretto255.Point.fromHex(text).toHex();
    } catch {
      return undefined;
    }
  };
  for (let i = 0; i < 200; i++) {
    const text = createHash('sha256').update(String(i)).digest('hex');
    expect(addPoints([text])).toBe(theirs(text));
  }
  expect([addPoints(['00']), multiplyPoint(2n, 'ff'.repeat(32))]).toEqual([undefined, undefined]);
});

test('numbers come back from their bytes, and bytes that end within one are refused', async () => {
  const numbers = fc.array(fc.bigInt(-(2n ** 127n), 2n ** 127n - 1n));
  await fc.assert(
    fc.property(numbers, (given) => {
      expect(unpackIntegers(packIntegers(given, 2), 2)).toEqual(given);
    }),
    { seed: 1 },
  );
  expect(() => unpackIntegers(new Uint8Array(17), 2)).toThrow(RangeError);
});

test('the module names no folder of the machine that built it', () => {
  expect(Buffer.from(CURVE_MODULE, 'base64').toString('latin1')).not.toMatch(
    /\/(home|root|tmp|Users)\/|\.cargo|registry\/src/,
  );
});
