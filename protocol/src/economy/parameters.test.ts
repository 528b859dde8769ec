import { expect, test } from 'vitest';
import { DEFAULT_ECONOMY, Economy } from './parameters.ts';

const { quality, dividends } = DEFAULT_ECONOMY;

test.each<[Partial<Economy>, boolean]>([
  [{ nodeRewards: { masters: 0, enterprises: 10_000 } }, true],
  [{ nodeRewards: { masters: 1, enterprises: 10_000 } }, false],
  [{ nodeRewards: { masters: 0, enterprises: 9_999 } }, false],
  [{ nodeRewards: { masters: -1, enterprises: 10_001 } }, false],
  [{ creditBasisPoints: 9_999 }, true],
  [{ creditBasisPoints: 10_000 }, false],
  [{ quality: { ...quality, weights: { ...quality.weights, demand: 0 } } }, false],
  [{ dividends: { subjectBits: [4, 24], claimSeconds: 3_600n } }, true],
  [{ dividends: { ...dividends, claimSeconds: 3_599n } }, false],
  [{ dividends: { ...dividends, claimSeconds: 315_360_001n } }, false],
  [{ dividends: { ...dividends, subjectBits: [] } }, false],
  [{ dividends: { ...dividends, subjectBits: [3] } }, false],
  [{ dividends: { ...dividends, subjectBits: [25] } }, false],
])('G1: a policy may set %o: %s', (change, isValid) => {
  expect(Economy.safeParse({ ...DEFAULT_ECONOMY, ...change }).success).toBe(isValid);
});
