import { expect, test } from 'vitest';
import { estimate, SURVIVAL } from '../../testing/made-up-answers.ts';
import { curveChart } from './curve-chart.ts';

test('a curve and its band lie at their heights and times', () => {
  const curve = SURVIVAL.statistics.curves[0]!;
  const shares = [estimate(1, 1, 1), estimate(0.96, 0.94, 0.98), estimate(0.74, 0.72, 0.76)];
  const points = shares.map((share, i) => ({ ...curve.points[0]!, ...share, time: 45 * i }));
  expect(curveChart([{ ...curve, points }], 'days')).toEqual([
    '1.00 ┤●●●●●●●●●●●●●●●●●●●●●●●●●●●●●●',
    '     │                              ······························',
    '     │                              ●●●●●●●●●●●●●●●●●●●●●●●●●●●●●●',
    '0.94 ┤                              ······························',
    '     │',
    '     │',
    '0.88 ┤',
    '     │',
    '     │',
    '0.82 ┤',
    '     │',
    '     │',
    '0.76 ┤                                                            ·',
    '     │                                                            ●',
    '     │                                                            ·',
    '0.70 ┤',
    '     └┬─────────────────────────────┬─────────────────────────────┬',
    '      0                             45                            90 days',
    '      ● F   · 95 %',
  ]);
});
