import { expect, test } from 'vitest';
import { range } from '@scs/protocol/plan';
import { soak } from '@scs/protocol/testing/long-run.ts';
import type { Estimate, SurvivalCurve } from '../estimates.ts';
import { seededUniform } from '../numbers/gaussian.ts';
import { designOf, duration, fitRows, listed } from './testing/studies.ts';
import { aFitState } from '@scs/protocol/testing/fit-state.ts';
import { about } from '../testing/about.ts';
import { survivalFindings } from './survival.ts';
import { anOutcome, measured } from './testing/last-round.ts';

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

/** Each group has its events at the times 0, 10, 20 and 25, and then its censored people. */
const findingsOf = (women: number[], men: number[], negative = 0, time = duration(25, 10)) => {
  const design = designOf('survival', time, listed('sex', ['F', 'M']), listed('died'));
  return survivalFindings(
    anOutcome(design, aFitState(design.training, [measured([...women, ...men, negative, 30], 5), measured([2000], 1)])),
  );
};
const USUAL = [0, 100, 100, 100, 0, 0, 50, 650];

test("a curve's counts have the noise of the cells that they add up", () => {
  const counts = {
    people: { value: 1000, high: 1028 },
    events: { value: 300, high: 320 },
    censoredEarly: { value: 50, high: 67 },
    hazardRatio: { value: 1, until: 25 },
    points: [0, 10, 20, 25].map((time) => ({ time })),
  };
  const found = findingsOf(USUAL, USUAL);
  expect(found).toMatchObject(
    about({
      people: { value: 2000, high: 2002 },
      incomplete: { value: 30, high: 40 },
      logRank: { chiSquare: 0 },
      curves: ['F', 'M'].map((group) => ({ group, ...counts })),
    }),
  );
  expect(found.curves!.map(({ hazardRatioByPeriod }) => hazardRatioByPeriod?.split)).toEqual([undefined, 10]);
});

const STEEP = [0, 400, 0, 0, 0, 0, 0, 600];
const faint = (what: string) => ({
  code: 'faint-curve',
  about: { columns: ['sex'] },
  text: expect.stringContaining(`${what} with sex = M `),
});
test.each<[Parameters<typeof findingsOf>, object[], number, number]>([
  [[USUAL, [0, 30.5, 0, 0, 0, 0, 0, 900]], [faint('events')], 2, 0],
  [[USUAL, [0, 31, 0, 0, 0, 0, 0, 900], 20.5], [], 2, 2],
  [[USUAL, [50, 0, 0, 0, 0, 0, 0, 59]], [faint('people')], 1, 0],
  [[USUAL, STEEP], [{ code: 'coarse-steps', about: { columns: ['days'] } }], 2, 2],
  [[USUAL, STEEP, 21, duration(3, 1)], [{ code: 'negative-times', about: { columns: ['days'] } }], 2, 2],
  [[USUAL, STEEP, 0, { ...duration(3, 1), whole: false }], [{ code: 'coarse-steps' }], 2, 2],
])('the life tables %j have the problems %j, %i curves and %i ratios', (inputs, expected, shown, ratios) => {
  const { problems, curves = [], logRank } = findingsOf(...inputs);
  expect(problems).toMatchObject(expected);
  expect([curves.length, curves.filter(({ hazardRatio }) => hazardRatio).length, logRank !== undefined]).toEqual([
    shown,
    ratios,
    shown > 1,
  ]);
  expect(curves.filter(({ hazardRatioByPeriod }) => hazardRatioByPeriod)).toEqual([]);
});
