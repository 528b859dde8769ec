import { expect, test } from 'vitest';
import { about } from '../../testing/about.ts';
import { around, mapped } from '../estimates.ts';
import { aLastRound, aLastStep, measured } from '../testing/last-round.ts';
import { listed } from '../testing/studies.ts';
import type { Bias } from './bias.ts';
import type { LastStep } from './covariance.ts';
import { adjustedRisks } from './risks.ts';

/** The risks are 0.2 and 0.3. Their slopes are (0.2, 0) and, for the difference, (0, 0.4). */
const risksWith = (last: Partial<LastStep>, noise = 0, bias?: Bias) => {
  const { outcome, model, sums } = aLastRound({ kind: 'logistic', risks: 'x' }, [listed('x'), listed('y')], {
    model: { coefficients: [0, 2] },
    sums: { risks: measured([200, 800, 100, 15], noise), riskSlopes: measured([60, 0, 0, 400], 3 * noise) },
  });
  return adjustedRisks(outcome, model, sums, aLastStep(last), bias);
};
const withVariance = (value: number, variance: number) => around(value, Math.sqrt(variance));

test("a risk has the variance of the coefficients and that of the people's covariates", () => {
  expect(risksWith({})).toEqual(
    about(
      {
        of: 'x',
        unexposed: withVariance(0.2, 0.0004 + 0.00016),
        exposed: withVariance(0.3, 0.002 + 0.00021),
        difference: withVariance(0.1, 0.0016 + 0.00002),
        ratio: mapped(withVariance(Math.log(1.5), 0.17 / 9 + 0.0005), Math.exp),
        p: 0.01297,
      },
      4,
    ),
  );
});

test('the last step moves the risks, and carries the noise of their slopes', () => {
  expect(risksWith({ step: [0.3, -0.4] }, 10)).toMatchObject(
    about(
      {
        unexposed: withVariance(0.26, 0.0004 + 0.0001924 + 0.01 ** 2 + 0.05 ** 2),
        difference: withVariance(-0.06, 0.00162 + 0.01 ** 2 + 0.015 ** 2 + 2 * 0.0006 ** 2),
      },
      7,
    ),
  );
  expect(risksWith({ step: [0, -1] }).ratio).toBeUndefined();
});

test.each([{ moving: [false, true] }, { isHidden: () => true }])('with %o, the risks can be anything', (last) => {
  expect(risksWith(last)).toMatchObject({ exposed: { low: 0, high: 1 }, difference: { low: -1, high: 1 }, p: NaN });
});

test('an effect that may be greater opens one risk upward and the other downward', () => {
  expect(risksWith({}, 0, { below: 0, above: Infinity })).toMatchObject(
    about({ unexposed: { low: 0, high: 0.2464 }, exposed: { low: 0.2079, high: 1, noiseOnly: true } }),
  );
});
