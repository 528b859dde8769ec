import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { quantileOfHistogram } from './histogram-quantile.ts';

describe('B7: a quantile of a histogram', () => {
  const rank = (numerator: bigint, denominator: bigint) => ({ numerator, denominator });
  test.each`
    bins                   | rank             | place
    ${[0n, 0n, 9n]}        | ${rank(1n, 2n)}  | ${2}
    ${[5n, 5n, 90n]}       | ${rank(1n, 20n)} | ${0}
    ${[10n, 10n, 10n]}     | ${rank(1n, 2n)}  | ${1}
    ${[10n, 0n, 10n]}      | ${rank(1n, 2n)}  | ${0}
    ${[10n, 0n, 0n, 10n]}  | ${rank(9n, 10n)} | ${3}
    ${[-3n, 50n, -2n, 4n]} | ${rank(1n, 2n)}  | ${1}
    ${[-8n, -1n, -11n]}    | ${rank(1n, 2n)}  | ${1}
    ${[5n, 0n, -4n, 9n]}   | ${rank(1n, 2n)}  | ${0}
    ${[0n, 0n]}            | ${rank(1n, 2n)}  | ${0}
  `(
    '$bins at its rank: place $place',
    ({ bins, rank: at, place }: { bins: bigint[]; rank: ReturnType<typeof rank>; place: number }) =>
      expect(quantileOfHistogram(bins, at)).toBe(place),
  );
  test('without noise it is a quantile: no more than p below it, no more than 1 - p above', () =>
    fc.assert(
      fc.property(
        fc.array(fc.bigInt(1n, 50n), { minLength: 1, maxLength: 12 }),
        fc.integer({ min: 1, max: 9 }),
        (bins, p) => {
          const place = quantileOfHistogram(bins, rank(BigInt(p), 10n));
          const total = bins.reduce((a, b) => a + b);
          const below = bins.slice(0, place).reduce((a, b) => a + b, 0n);
          const above = bins.slice(place + 1).reduce((a, b) => a + b, 0n);
          expect(10n * below).toBeLessThanOrEqual(BigInt(p) * total);
          expect(10n * above).toBeLessThanOrEqual(BigInt(10 - p) * total);
        },
      ),
      { seed: 6 },
    ));
});
