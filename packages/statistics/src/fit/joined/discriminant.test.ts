import { expect, test } from 'vitest';
import { discriminantOf, meansOf, type Moments } from './discriminant.ts';
import { about } from '../../testing/about.ts';

const exact = (value: number) => ({ value, deviation: 0 });

/** A quarter has the label. Within a group, both terms have the variance 0.04. */
const momentsOf = (people: number, covariance: number): Moments => {
  const group = (size: number, means: number[]) => ({
    people: exact(size),
    sums: means.map((mean) => exact(size * mean)),
  });
  const yes = [0.6, 0.3];
  const no = [0.3, 0.3];
  const product = (i: number, j: number) =>
    exact(people * (0.25 * yes[i]! * yes[j]! + 0.75 * no[i]! * no[j]! + (i === j ? 0.04 : covariance)));
  return {
    yes: group(0.25 * people, yes),
    no: group(0.75 * people, no),
    products: [0, 1].map((i) => [product(i, 0), product(i, 1)]),
  };
};

test('the coefficients are the inverse covariance times the difference of the means', () => {
  // [[0.04, 0.02], [0.02, 0.04]] times (10, -5) is (0.3, 0). The means' middle scores 4.5 - 1.5.
  expect(discriminantOf(momentsOf(400, 0.02))).toEqual({
    coefficients: [expect.closeTo(10, 6), expect.closeTo(-5, 6)],
    intercept: expect.closeTo(Math.log(1 / 3) - 3, 6),
    isClear: true,
    hiddenTerms: [],
  });
});

test('the groups differ clearly from five times the squared distance of chance', () => {
  // The squared distance is 3. Chance gives 2 (4 + 4/3) / n, which is a fifth of it at n = 17.8.
  expect([17, 18].map((people) => discriminantOf(momentsOf(people, 0.02)).isClear)).toEqual([false, true]);
});

test('collinear terms are hidden', () => {
  expect(discriminantOf(momentsOf(400, 0.04)).hiddenTerms).toEqual([0, 1]);
});

test('a mean has the noise of its sum and of its count', () => {
  const group = { people: { value: 100, deviation: 8 }, sums: [{ value: 50, deviation: 3 }] };
  expect(meansOf(group)).toEqual([{ value: 0.5, deviation: Math.hypot(3, 4) / 100 }]);
});

// The means are 0.8 and 0.6, so their noise gives the variance 0.04 a noise of sqrt(2) d / 2000.
// The squared distance is 1, and chance gives 0.002 + 50 (d / 1000)^2.
test.each([
  [28, 5, true, []],
  [29, 5, true, [0]],
  [62, 4.562, true, [0]],
  [63, 4.4896, false, [0]],
])('a noise of %i in the sums gives the coefficient %d', (deviation, coefficient, isClear, hiddenTerms) => {
  const group = (value: number) => ({ people: exact(1000), sums: [{ value, deviation }] });
  expect(discriminantOf({ yes: group(800), no: group(600), products: [[exact(1080)]] })).toMatchObject(
    about({ coefficients: [coefficient], isClear, hiddenTerms }),
  );
});
