import { expect, test } from 'vitest';
import { Z95 } from '../../numbers/gaussian.ts';
import { about } from '../../testing/about.ts';
import { aLastRound, type RoundChanges } from '../testing/last-round.ts';
import { listed, numeric } from '../testing/studies.ts';
import { lastStepOf } from './covariance.ts';

const NUMBER = numeric('age', 0, 100);
const CATEGORY = listed('treated');
const stepOf = (kind: 'linear' | 'logistic', changes: RoundChanges, feature = CATEGORY) => {
  const { training, model, sums } = aLastRound(
    { kind },
    [feature, kind === 'linear' ? numeric('y', 0, 1) : listed('y')],
    changes,
  );
  return lastStepOf(training, model, sums);
};

test('a linear step has the variances of sampling, of the gradient and of the Hessian', () => {
  const { step, covariance, noiseAlong } = stepOf('linear', { gradient: [10, 20], noise: 10 });
  const squaredHessian = 100 ** 2 - (10 * Z95) ** 2;
  expect(step).toEqual(about([0.1, 0.2], 9));
  expect(covariance.flat().map((entry) => entry * squaredHessian)).toEqual(
    about([100 + 102.5 + 0.5, 1, 1, 100 + 102.5 + 2]),
  );
  expect(noiseAlong([3, 4])).toBeCloseTo(5 * Math.sqrt(102.5 / squaredHessian), 9);
});

test('a logistic step adds its curvature, its shortfall, and the error of its category', () => {
  const curved = 0.01 * (1 + (0.25 * 5) ** 2 / 100);
  const shortfall = 1.5 ** 2 * 0.05;
  expect(stepOf('logistic', { gradient: [10, 20] }).covariance.flat()).toEqual(
    about([curved + 0.01 * shortfall, 0.02 * shortfall, 0.02 * shortfall, curved + 0.04 * shortfall + 0.02 ** 2], 7),
  );
  // Noise of 2 explains 72 of the gradient's 500.
  expect(stepOf('logistic', { gradient: [10, 20], noise: 2 }).covariance[0]![1]).toBeCloseTo(
    4e-6 + 0.02 * shortfall * 0.856 ** 2,
    7,
  );
});

test.each([
  [CATEGORY, 0, 0.19, 0, false],
  [CATEGORY, 0, 0.21, 0, true],
  [CATEGORY, 0, 0.27, 4, false],
  [CATEGORY, 0, -0.3, 4, true],
  [NUMBER, 0, 0.99, 0, false],
  [NUMBER, 0, -1.01, 0, true],
  [NUMBER, 0, 1.01, 20, false],
  [CATEGORY, 1.1, 0.05, 20, false],
  [CATEGORY, 1.1, 0.1, 20, true],
  [CATEGORY, 1, 0.1, 20, false],
  [CATEGORY, -1.1, -0.1, 20, true],
])('%j at %d, with a step of %d under the noise %i, still moves: %s', (feature, start, step, noise, isMoving) => {
  const changes = { hessian: [10_000, 100], gradient: [0, 100 * step], noise, model: { coefficients: [0, start] } };
  expect(stepOf('logistic', changes, feature).moving).toEqual([false, isMoving]);
  expect(stepOf('linear', changes, feature).moving).toEqual([false, false]);
});

test.each([
  [59, 0, false],
  [61, 0, true],
  [61, 15, false],
])('a gradient of %i under the noise %i puts the whole model far off: %s', (gradient, noise, isFar) => {
  expect(stepOf('logistic', { gradient: [gradient, 0], noise }).moving).toEqual([isFar, isFar]);
});

test.each([
  [9, 0, [0, 1], true],
  [11, 0, [0, 1], false],
  [59, 20, [0, 1], true],
  [61, 20, [0, 1], false],
  [5, 0, [1000, 1.2], false],
  [5, 0, [1000, 1.3], true],
])('an eigenvalue of %i beside 10,000, under the noise %i, hides %j: %s', (value, noise, direction, isHidden) => {
  expect(stepOf('linear', { hessian: [10_000, value], noise }).isHidden(direction)).toBe(isHidden);
});
