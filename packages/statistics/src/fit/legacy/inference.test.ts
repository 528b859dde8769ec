import { expect, test } from 'vitest';
import type { NewtonSums } from '@scs/protocol/plan';
import { UNBOUNDED, Z95 } from '../../numbers/gaussian.ts';
import { about } from '../../testing/about.ts';
import { around } from '../estimates.ts';
import { diagonal, measured } from '../testing/last-round.ts';
import { inferenceOf } from './inference.ts';

/** The slope is 0.5, and the residuals' variance is (417 - 25) / 98 = 4. */
const SUMS: NewtonSums = {
  start: [0, 0],
  hessian: measured(diagonal(100, 100)),
  gradient: measured([0, 50]),
  labelSquares: measured([417]),
};
const linear = (sums: Partial<NewtonSums>, meat?: number) =>
  inferenceOf({ ...SUMS, ...sums }, meat ? measured(diagonal(0, meat)) : undefined, { isLinear: true, jumps: [0, 2] });
const logistic = (sums: Partial<NewtonSums>, jump = 0) =>
  inferenceOf({ ...SUMS, ...sums }, undefined, { isLinear: false, jumps: [0, jump] });

test.each([
  [{}, 0, 0.2],
  [{}, 100, 0.2],
  [{}, 900, 0.3],
  [{ gradient: measured([0, 50], 15) }, 0, 0.25],
  [{ labelSquares: measured([0], 98) }, 0, 0.1],
])('with %j and the meat %i, a linear slope has the error %d', (sums, meat, error) => {
  expect(linear(sums, meat).of([0, 2], 3)).toMatchObject(about(around(4, 2 * error), 6));
});

test("a noised Hessian gives Fieller's interval, which has no ends if the Hessian may be zero", () => {
  const { low, high, p } = linear({ hessian: measured(diagonal(100, 100), 10) }).of([0, 1]);
  const scoreAt = (slope: number) => (50 - 100 * slope) / Math.hypot(20, 10 * slope);
  expect([scoreAt(low), scoreAt(high), p]).toEqual(about([Z95, -Z95, 0.012419], 5));
  expect(linear({ hessian: measured(diagonal(100, 100), 52) }).of([0, 1])).toEqual({ value: 0.5, ...UNBOUNDED, p: 1 });
});

test.each([
  [0, 0.0025],
  [2, 0.005],
])('with the jump %i, a logistic step of 0.1 errs by %d', (jump, error) => {
  expect(logistic({ gradient: measured([0, 10]) }, jump).of([0, 3])).toMatchObject(
    about(around(0.3, 3 * Math.hypot(0.1, error)), 7),
  );
});

test.each([1, -1])('noise stretches only the outer end of a logistic slope of %i', (slope) => {
  const { low, high } = around(slope, Math.sqrt(0.02));
  const stretch = (0.1 * Z95) ** 2;
  expect(logistic({ start: [3, slope], gradient: measured([0, 0], 10) }).of([0, 1])).toMatchObject(
    about(slope > 0 ? { low, high: high + stretch } : { low: low - stretch, high }, 6),
  );
});

test.each([
  [39, 0, 0, true],
  [41, 0, 0, false],
  [19, 0, 2, true],
  [-21, 0, 2, false],
  [69, 10, 0, true],
  [71, 10, 0, false],
])('a gradient of %i with the noise %i and the jump %i has converged: %s', (gradient, noise, jump, expected) => {
  const { hasConverged, of } = logistic({ gradient: measured([0, gradient], noise) }, jump);
  expect([hasConverged, of([0, 1]).high < Infinity]).toEqual([expected, expected]);
});

test.each([
  [[100, 0, 30], []],
  [[100, 0, 29], [[1]]],
  [[100, 40 * Math.SQRT2, 16], [[0, 1]]],
  [[100, 30 * Math.SQRT2, 9], [[1]]],
])('under a noise of 10, the Hessian %j hides %j', (triangle, hidden) => {
  expect(linear({ hessian: measured(triangle, 10) }).hidden).toEqual(hidden);
});
