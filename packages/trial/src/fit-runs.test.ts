import { expect, test } from 'vitest';
import type { FitStatistics } from '@scs/client';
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
