import { expect, test } from 'vitest';
import { range } from '@scs/protocol/plan';
import { soak } from '@scs/protocol/testing/long-run.ts';
import type { Estimate, SurvivalCurve } from '../estimates.ts';
import { seededUniform } from '../numbers/gaussian.ts';
import { designOf, duration, fitRows, listed } from './testing/studies.ts';

const RUNS = range(soak({ short: 100, long: 500 }));
const holds = ({ low, high }: Estimate, truth: number): boolean => low <= truth && truth <= high;
const share = (held: readonly boolean[]): number => held.filter(Boolean).length / held.length;
const rises = ({ points }: SurvivalCurve): boolean =>
  points.slice(1).some(({ low, high }, i) => low > points[i]!.low || high > points[i]!.high);

test('a band never rises, and holds on a plateau where people drop out', async () => {
  const design = designOf('survival', duration(30, 1), listed('died'));
  const curveOf = async (run: number, hasLegacyCurves = false) => {
    const uniform = seededUniform(run);
    const rows = range(1500).map(() => (uniform() < 0.2 ? [1, 1] : [Math.ceil(30 * uniform()), 0]));
    return (await fitRows({ ...design, hasLegacyCurves }, rows, 0.02, run)).curves[0]!;
  };
  const curves = await Promise.all(RUNS.map((run) => curveOf(run)));
  expect(rises(await curveOf(0, true))).toBe(true);
  expect(curves.filter(rises)).toEqual([]);
  expect(share(curves.flatMap(({ points }) => points.slice(1).map((one) => holds(one, 0.8))))).toBeGreaterThan(0.94);
});

test('a hazard that doubles half-way shows in the ratios of both periods', async () => {
  const design = designOf('survival', duration(20, 1), listed('exposed'), listed('died'));
  const ratiosOf = async (run: number) => {
    const uniform = seededUniform(run);
    const rows = range(2000).map((i) => {
      const plain = -Math.log(uniform()) / 0.03;
      const time = Math.ceil(i % 2 === 1 && plain > 10 ? 5 + plain / 2 : plain);
      return [Math.min(time, 20), i % 2, Number(time <= 20)];
    });
    return (await fitRows(design, rows, 0.03, run)).curves[1]!.hazardRatioByPeriod!;
  };
  const all = await Promise.all(RUNS.map(ratiosOf));
  expect(new Set(all.map(({ split }) => split))).toEqual(new Set([10]));
  expect(share(all.map(({ early }) => holds(early, 1)))).toBeGreaterThan(0.9);
  expect(share(all.map(({ late }) => holds(late, 2)))).toBeGreaterThan(0.9);
  expect(share(all.map(({ late }) => late.low > 1))).toBeGreaterThan(0.9);
});
