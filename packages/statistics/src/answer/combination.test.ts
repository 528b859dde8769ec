import { expect, test } from 'vitest';
import { seededNormal } from '../numbers/gaussian.ts';
import { noisedSum } from './clipping/restored-sum.ts';
import { combinedAnswer, combinedEstimate } from './combination.ts';
import type { AggregateAnswer } from './sums.ts';
import { noised } from './testing/made-up.ts';

const THRESHOLD = 60;
const release = { task: 'it', threshold: THRESHOLD, plan: { statements: [] } };
const answerOf = (...sums: AggregateAnswer['sums']): AggregateAnswer => ({ sums, scaledDown: undefined, release });

test('values are weighted by their inverse variances, and one that is suppressed once keeps its own noise', () => {
  const { values, deviation, deviations } = combinedEstimate([
    noised([100, 100, null], 3),
    noised([125, null, null], 4),
  ]);
  expect(values).toEqual([expect.closeTo(109), expect.closeTo(100), null]);
  expect(deviation).toBeCloseTo(2.4);
  expect(deviations).toEqual([2.4, 3, 2.4].map((own) => expect.closeTo(own)));
});

test.each([
  ['the precise count', 70, null, 0, true],
  ['the noisy count, barely', null, 90, 0, false],
  ['the noisy count, by far', null, 150, 0, true],
  ['the noisy count, with a clear sum', null, 90, 1000, true],
])('a cell that only %s shows is shown or not', (_, precise, noisy, sum, isShown) => {
  const measured = (count: number | null, deviation: number) =>
    answerOf(noised([count], deviation), noised([count && sum], 10 * deviation));
  const { sums } = combinedAnswer([measured(precise, 10), measured(noisy, 30)]);
  expect(sums.map(({ values }) => values[0] !== null)).toEqual([isShown, isShown]);
});

test.each([[[60, 60]], [[40, 120]], [[90, 90, 90, 90, 90]]])(
  'noise of %j shows an empty cell as often as it says',
  (deviations) => {
    const normal = seededNormal(2);
    const measured = (deviation: number): AggregateAnswer => {
      const people = Array.from({ length: 5000 }, () => deviation * normal());
      return answerOf(
        noised(
          people.map((n) => (n < THRESHOLD ? null : n)),
          deviation,
        ),
      );
    };
    const { sums, passChance } = combinedAnswer([measured(deviations[0]!), ...deviations.slice(1).map(measured)]);
    const { values } = sums[0]!;
    expect(values.filter((value) => value !== null).length / values.length).toBeCloseTo(passChance!, 1.5);
  },
);

test('the intervals of sums hold in cells near the minimum, whichever measurements show them', () => {
  const normal = seededNormal(1);
  const cells = Array.from({ length: 6000 }, (_, cell) => cell);
  const measured = (deviation: number): AggregateAnswer => {
    const people = cells.map(() => THRESHOLD + deviation * normal()).map((n) => (n < THRESHOLD ? null : n));
    const amounts = people.map((n) => (n === null ? null : 1000 + 10 * deviation * normal()));
    return answerOf(noised(people, deviation), noised(amounts, 10 * deviation));
  };
  const sum = combinedAnswer([measured(20), measured(25)]).sums[1]!;
  const shown = cells.filter((cell) => sum.values[cell] !== null);
  const { interval } = noisedSum(sum, 0);
  for (const some of Map.groupBy(shown, (cell) => sum.deviations![cell]).values())
    expect(some.map(interval).filter(({ low, high }) => low < 1000 && 1000 < high).length / some.length).toBeCloseTo(
      0.95,
      1.5,
    );
});
