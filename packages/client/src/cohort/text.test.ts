import { expect, test } from 'vitest';
import type { Comparison } from '@scs/statistics/cohort';
import { BASELINE, estimate, RATES, withBars } from '../testing/made-up-answers.ts';
import { cohortText } from './text.ts';

test("a baseline table's margins reach the farther end, and are rounded up", () => {
  expect(withBars(cohortText(BASELINE))).toEqual([
    'F|M|SMD',
    'people|1,100 ±21|900 ±22',
    'age, median (95 %)|-|64.0 (60.0 to 65.0)|-0.12 ±0.06',
    'IQR|-|51 to 75',
    'height, mean|-|178 ±0.5|1.50 (unbounded)',
    'SD|-|7 ±0.25',
    'smoker, %|-|25.0 ±2.1|-',
    'missing, %|-|11.1 ±1.2',
  ]);
});

test("a comparison's intervals are rounded outward", () => {
  expect(cohortText(RATES)).toEqual([
    'rate of died, per 1,000 days      estimate (95 %)     people',
    'F                             15.0 (13.0 to 17.5)  1,100 ±21',
    'M                             30.0 (27.0 to 33.5)    900 ±22',
    'difference                    15.0 (11.0 to 19.1)',
    'ratio                         2.00 (1.70 to 2.35)',
    'p                                           0.003',
  ]);
});

test('a difference of risks is in percent, and its truth stands beside it', () => {
  const contrast = { ...RATES.contrasts[0]!, difference: estimate(0.05, 0.02, 0.08) };
  const risks: Comparison = { ...RATES, measure: 'risk', contrasts: [contrast] };
  const truth = {
    ...risks,
    contrasts: [{ ...contrast, difference: estimate(0.06, 0.04, 0.08), ratio: null, pValue: null }],
  };
  expect(withBars(cohortText(risks, truth)).slice(3)).toEqual([
    'difference|5.0 (2.0 to 8.0)|||6.0 (4.0 to 8.0)',
    'ratio|2.00 (1.70 to 2.35)|||-',
    'p|0.003|||-',
  ]);
});
