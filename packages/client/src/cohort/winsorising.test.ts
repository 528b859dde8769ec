import { expect, test } from 'vitest';
import { aNumber, noised } from '../testing/cohort-columns.ts';
import { fitsLimits, isPreciseWithout, winsorisingOf } from './winsorising.ts';

const WIDE = aNumber('x', 0, 1000);

test.each([
  ['500+-10', 100, [470, 530]],
  ['500+-10', 6400, [450, 550]],
  ['505+-40', 100, [380, 630]],
  ['500+-0.5', 100, [498, 502]],
  ['20+-10', 100, [0, 50]],
  ['980+-10', 100, [950, 1000]],
  ['500+-100', 100, [200, 800]],
  ['500+-101', 100, undefined],
  ['9+-10', 100, undefined],
  ['500+-10', 0, undefined],
])('%s in %i people has the limits %j', (x, people, limits) => {
  const values = winsorisingOf(WIDE, { x, people })?.limited.values;
  expect(values && [values.low, values.high]).toEqual(limits);
});

test.each([
  [500, 500, 100, 3, true],
  [500, 500, 100, 4, false],
  [500, 500, 49, 0, true],
  [500, 500, 48, 0, false],
  [500, 510, 64, 0, true],
  [500, 511, 64, 0, false],
  [500, 490, 64, 0, true],
  [500, 489, 64, 0, false],
  [500, 500, 226, 0, true],
  [500, 500, 227, 0, false],
  [30, 10, 100, 0, true],
  [970, 990, 100, 0, true],
])(
  'limits of %i ±30 fit a mean of %i and a variance of %i, where the plain mean is %i higher: %s',
  (middle, mean, variance, gap, fits) => {
    // In 100 people, the plain mean has a noise of 1.1, and the variance one of 1.
    const arm = [
      ...noised([100]),
      ...noised([100 * (mean + gap - 500), 0], 110),
      ...noised([100 * (mean - middle)]),
      ...noised([100 * (variance + (mean - middle) ** 2 - 450)], 100),
    ];
    expect(fitsLimits(winsorisingOf(WIDE, { x: `${middle}+-10`, people: 100 })!, arm)).toBe(fits);
  },
);

test.each([
  [99, true],
  [101, false],
])('noise of %i is at most half the standard error of a sum of 400: %s', (noise, is) =>
  expect(
    isPreciseWithout(winsorisingOf(WIDE, { x: '500+-10', people: 100 })!, [...noised([400]), ...noised([0, 0], noise)]),
  ).toBe(is),
);
