import { expect, test } from 'vitest';
import { Z95 } from '../../numbers/gaussian.ts';
import { about } from '../../testing/about.ts';
import { plusOrMinus } from '../intervals/possible.ts';
import { anEstimatedSum, noised } from '../testing/made-up.ts';
import { reconciledSums } from './reconciled-sums.ts';

test('two estimates of one total are weighted by their inverse variances', () => {
  const members = [noised([100], 1), noised([150], 2)].map((released) => ({
    dimensions: [],
    sum: anEstimatedSum(released),
  }));
  // Both have the same draws of noise, so their deviations add up: 0.8 * 1 + 0.2 * 2.
  const expected = [110, plusOrMinus(110, 1.2 * Z95)];
  expect(reconciledSums(members, false).map(({ value, interval }) => [value(0), interval(0)])).toEqual(
    about([expected, expected]),
  );
});
