import { expect, test } from 'vitest';
import { UNBOUNDED, Z95 } from '../../numbers/gaussian.ts';
import { about } from '../../testing/about.ts';
import { around } from '../estimates.ts';
import { aLastRound, aLastStep, measured, type RoundChanges } from '../testing/last-round.ts';
import { listed, numeric } from '../testing/studies.ts';
import { biasOf, pValueOf, withBias } from './bias.ts';
import type { Term } from './terms.ts';

/** The rules of bias.ts one by one. Each term has the standard error 0.1. */
const TERM: Term = {
  name: 'x',
  factors: [],
  features: [0],
  isRare: true,
  value: 0,
  direction: [0, 1],
  isMoving: false,
  isHidden: false,
};
const biasIn = (
  kind: 'linear' | 'logistic',
  changes: RoundChanges,
  term: Partial<Term> = {},
  last = aLastStep(),
  isMostlyClipped = false,
) =>
  biasOf(
    {
      ...aLastRound({ kind }, [listed('x'), kind === 'linear' ? numeric('y', 0, 1) : listed('y')], changes),
      last,
      isMostlyClipped,
    },
    { ...TERM, ...term },
    0.1,
  );
const shifted = (errors: number) =>
  errors === 0 ? undefined : about({ below: Math.max(0, -errors), above: Math.max(0, errors) });

// Among two terms, noise explains sqrt(2 ln 12) = 2.23 deviations.
test.each([
  [4.9, 0, 0],
  [5.1, 0, 0.51],
  [22, 10, 0],
  [23, 10, 2.3 + Z95],
  [-23, 10, -2.3 - Z95],
])(
  'a lost gradient of %d under the noise %i moves an end by %d errors, unless the fit is plain',
  (lost, noise, errors) => {
    const sums = { lostGradient: measured([0, lost], noise) };
    const model = { gradientBound: 100, hessianBound: 100 };
    expect([
      biasIn('logistic', { sums }, { isRare: false }),
      biasIn('linear', { sums, model }),
      biasIn('logistic', { sums, model }, { isRare: false }),
    ]).toEqual([shifted(errors), shifted(errors), undefined]);
  },
);

// At a risk of 1/4 or 3/4, the longest step s stands for -2 ln(1 - s / 2).
test.each([
  [0.05, 3, 0.2, 0.8, 11.863 - Z95],
  [0.05, 1 / 3, -0.2, 0.8, Z95 - 11.863],
  [0.95, 3, -0.2, 0.8, Z95 - 11.863],
  [0.05, 3, 0, 0.35, 0],
  [0.05, 3, 0, 0.36, 3.969 - Z95],
  [0.05, 3, 0, 2.1, Infinity],
])(
  'a category of the share %d with the odds %d, after a step of %d ±%d, may lie %d errors further',
  (share, odds, step, margin, errors) => {
    const model = { centres: [share, 0.5], coefficients: [Math.log(odds), 0] };
    const last = aLastStep({ step: [0, step], noiseAlong: () => margin / Z95 });
    expect(
      [{}, { isRare: false }, { features: [0, 0] }].map((term) => biasIn('logistic', { model }, term, last)),
    ).toEqual([shifted(errors), undefined, undefined]);
  },
);

test.each([
  [0.05, 4.9, 3, 0],
  [0.05, 5.1, 3, Infinity],
  [0.95, 5.1, 3, -Infinity],
  [0.05, 5.9, 15, 0],
  [0.05, 6.1, 15, Infinity],
  [0.05, 9, 20, 0],
])(
  "a category of the share %d with the mean %d, beside everybody's 2 and the limit %i, shifts by %d",
  (share, mean, residualLimit, errors) => {
    const slope = Math.sign(0.5 - share) * (mean - 2);
    expect(
      biasIn('linear', {
        model: { centres: [share, 0.1], scales: [0.95, 0.05], coefficients: [0, slope], residualLimit },
      }),
    ).toEqual(shifted(errors));
  },
);

test.each([
  [0.2, [0], 0, Infinity],
  [-0.2, [0], Infinity, 0],
  [0.19, [0], Infinity, Infinity],
  [5, [], Infinity, Infinity],
])(
  'with most of the label lost, %d of the features %j is open by %d below and %d above',
  (value, features, below, above) => {
    expect(biasIn('linear', {}, { value, features, isRare: false }, aLastStep(), true)).toEqual(
      about({ below, above }),
    );
  },
);

test('a bias widens the interval, and the test takes the value nearest to zero', () => {
  const bias = { below: 1, above: 2 };
  expect(withBias({ value: 6, low: 2, high: 10 }, 2, bias)).toEqual({ value: 6, low: 0, high: 14, noiseOnly: true });
  expect(withBias(around(6, Infinity), Infinity, bias)).toEqual({ value: 6, ...UNBOUNDED });
  expect([6, -6, 1].map((value) => pValueOf(value, 2, bias))).toEqual(about([0.0455, 0.3173, 1]));
});
