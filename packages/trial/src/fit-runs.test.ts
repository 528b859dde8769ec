import { expect, test } from 'vitest';
import type { FitStatistics } from '@scs/client';
import { estimate, LOGISTIC, SURVIVAL } from '@scs/client/testing/made-up-answers.ts';
import { comparedRuns } from './fit-runs.ts';

const NOTHING = { trusted: true, problems: [], people: null, incomplete: null, curves: [], coefficients: [] };
const fitOf = (value: number, reach: number): FitStatistics => ({
  ...NOTHING,
  coefficients: [{ term: 'age', value, low: value - reach, high: value + reach, standardError: 1, p: 1 }],
});

test('a run without a bounded interval neither covers nor finds an effect', () =>
  expect(comparedRuns([fitOf(3, 0.5), fitOf(1, 2), fitOf(9, Infinity), NOTHING], fitOf(2, 0.1))).toEqual([
    { of: 'age', withoutNoise: 2, bounded: 0.5, typicalError: 1, coverage: 0.5, significant: 0.25 },
  ]));

test('a ratio is significant if it excludes 1, and a difference if it excludes 0', () => {
  const risks = {
    ...LOGISTIC.statistics.risks!,
    ratio: estimate(1.22, 0.9, 1.6),
    difference: estimate(0.01, -0.02, 0.04),
  };
  expect(comparedRuns([{ ...LOGISTIC.statistics, risks }], LOGISTIC.statistics).slice(2)).toEqual([
    {
      of: 'risk difference',
      withoutNoise: 0.05,
      bounded: 1,
      typicalError: expect.closeTo(0.04),
      coverage: 0,
      significant: 0,
    },
    {
      of: 'risk ratio',
      withoutNoise: 1.42,
      bounded: 1,
      typicalError: expect.closeTo(0.2),
      coverage: 1,
      significant: 0,
    },
    { of: 'AUC', withoutNoise: 0.61, bounded: 1, typicalError: 0, coverage: 1 },
  ]);
});

test('curves are compared half-way, and by the medians and ratios that they have', () => {
  const compared = comparedRuns([SURVIVAL.statistics], SURVIVAL.statistics);
  expect(compared.map(({ of, withoutNoise }) => [of, withoutNoise])).toEqual([
    ['F: survival at 30', 0.7],
    ['M: survival at 30', 0.4],
    ['M: median', 25],
    ['M: hazard ratio', 2.5],
  ]);
});
