import { expect, test } from 'vitest';
import { seededNormal } from '../../numbers/gaussian.ts';
import { noised } from '../testing/made-up.ts';
import { cellBias } from './cell-bias.ts';
import { loadsByLoss, loadsByMean, loadsByNorm, type CellLoads } from './heavy-cells.ts';

const verdicts = (loads: CellLoads): string[] =>
  Array.from(loads.values(), ({ isHeavy, isSaturated }) => (isSaturated ? 'saturated' : isHeavy ? 'heavy' : 'usual'));

test.each([
  { means: [30, 30], clipped: 500, expected: [] },
  { means: [30, 32], clipped: 500, expected: [] },
  { means: [30, 60], clipped: 500, expected: ['usual', 'heavy'] },
  { means: [27, 78], clipped: 500, expected: ['usual', 'saturated'] },
  { means: [-27, -78], clipped: 500, expected: ['usual', 'saturated'] },
  { means: [27, 78], clipped: 100, expected: ['usual', 'heavy'] },
  { means: [65, 78], clipped: 500, expected: ['usual', 'heavy'] },
])('means of $means under the bound 100, with $clipped clipped, are $expected', ({ means, clipped, expected }) => {
  const released = { values: [...means.map((mean) => 1000 * mean), null], deviation: 1000 };
  const people = { values: [1000, 1000, null], deviation: 10 };
  expect(verdicts(loadsByMean({ released, bound: 100 }, people, { values: [clipped], deviation: 10 }))).toEqual(
    expected,
  );
});

// The last cell's people add 240 there. `lost` is what that cell is seen to lose, and the others lose 20,000 each.
test.each([
  ['a few large people, whose loss noise may hide', 800, 800, 20_000, 20_000, true],
  ['the same people, who clearly lost no more than others', 800, 800, 10_000, 1000, false],
  ['everybody, so that all cells have the same people', 5000, 1300, 80_000, 20_000, false],
])('a cell of %s', (_, members, thousandsOfNorms, lost, noise, isHeavy) => {
  const kept = { values: [300_000, 300_000, 300_000, 240 * members], deviation: 5000 };
  const centred = {
    values: kept.values.map((value, cell) => 2 * (cell < 3 ? 20_000 : lost) - value),
    deviation: noise,
  };
  const people = { values: [5000, 5000, 5000, members], deviation: 50 };
  const verdict = verdicts(loadsByNorm(kept, centred, people, 1000 * thousandsOfNorms));
  expect(verdict).toEqual(isHeavy ? ['usual', 'usual', 'usual', 'heavy'] : []);
});

test('noise alone finds a heavy cell in about one table of twenty', () => {
  const normal = seededNormal(1);
  const sizes = [20_000, 5000, 3000, 2000, 1000];
  const drawn = (times: number, deviation: number) => ({
    values: sizes.map((size) => times * size + deviation * normal()),
    deviation,
  });
  // Each cell loses a tenth of what it keeps.
  const alarms = Array.from({ length: 2000 }, () => loadsByLoss(drawn(1, 30), drawn(-0.8, 90))).filter(
    ({ size }) => size > 0,
  );
  expect(alarms.length).toBeGreaterThan(70);
  expect(alarms.length).toBeLessThan(130);
});

// The table is estimated to have lost 400, or at most 800. A quarter of that goes to the second
// cell.
test.each([
  { lost: 300, sign: 1, likely: 300, openSides: [] },
  { lost: 600, sign: 1, likely: 500, openSides: [Infinity] },
  { lost: 600, sign: -1, likely: 500, openSides: [-Infinity] },
])(
  'a cell that alone is seen to lose $lost lacks $likely, with the sign $sign',
  ({ lost, sign, likely, openSides }) => {
    const kept = { values: [3000 * sign, 1000 * sign], deviation: 1 };
    const centred = { values: [-3000 * sign, (2 * lost - 1000) * sign], deviation: 1 };
    const losses = [400, 400, 800].map((amount) => ({
      lost: amount,
      kept: 4000,
      people: 9,
      squares: 0,
      hasOutliers: false,
    }));
    const biasAt = cellBias(kept, losses, loadsByLoss(kept, centred))!;
    const near = (amount: number) => expect.closeTo(sign * amount);
    expect([biasAt(0), biasAt(1)]).toEqual([
      { likely: near(-300), most: near(-300), openSides: [] },
      { likely: near(likely), most: near(700), openSides },
    ]);
  },
);

// Among two cells of any size, z is the difference of their ratios over its standard error.
test.each([
  [1.95, []],
  [1.97, ['usual', 'heavy']],
])('ratios %d standard errors apart are %j', (z, expected) => {
  const numerators = (noise: number) => {
    const gap = z * noise * Math.hypot(1 / 3000, 1 / 1000);
    return [3000 * (0.3 - gap / 4), 1000 * (0.3 + (3 * gap) / 4)];
  };
  const sizes = noised([3000, 1000], 10);
  const released = noised(
    numerators(5).map((amount) => 100 * amount),
    400,
  );
  const centred = noised(
    numerators(2.5).map((lost, cell) => 2 * lost - sizes.values[cell]!),
    3,
  );
  expect(verdicts(loadsByMean({ released, bound: 100 }, sizes, undefined))).toEqual(expected);
  expect(verdicts(loadsByLoss(sizes, centred))).toEqual(expected);
});

test.each([
  [230, 'heavy'],
  [231, 'saturated'],
])('with %i ±20 clipped people, a cell of 1000 near its bound is %s', (clipped, verdict) => {
  expect(
    verdicts(loadsByMean({ released: noised([200, 800], 1), bound: 1 }, noised([1000, 1000]), noised([clipped], 10))),
  ).toEqual(['usual', verdict]);
});
