/** The exact losses rest on the sampler: its noise must have the variance that it is given (B7). */
import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { fastGaussian } from './index.ts';
import { soak } from '../testing/long-run.ts';

const TIMES = soak({ short: 1, long: 10 });

test.each([
  { of: 'the smallest share', variance: 4097n, length: 4000, calls: 6 },
  { of: 'a share of a count', variance: 13_109n, length: 4000, calls: 6 },
  { of: 'a short vector', variance: 13_109n, length: 3, calls: 500 },
  { of: 'a sum of SQL', variance: 51n << 48n, length: 4000, calls: 3 },
])('B7: the noise of $of has its variance', ({ variance, length, calls }) => {
  const draws = Array.from({ length: TIMES * calls }, (_, i) =>
    fastGaussian(hash('sha256', `seed ${i}`, 'buffer'), 0, length, { numerator: variance, denominator: 1n }),
  ).flat();
  const measured = draws.reduce((sum, noise) => sum + Number(noise) ** 2, 0) / draws.length;
  const standardError = Math.sqrt(2 / draws.length);
  expect(Math.abs(measured / Number(variance) - 1)).toBeLessThan(3.5 * standardError);
});
