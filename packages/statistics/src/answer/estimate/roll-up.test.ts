import { expect, test } from 'vitest';
import { Z95 } from '../../numbers/gaussian.ts';
import { about } from '../../testing/about.ts';
import { plusOrMinus } from '../intervals/possible.ts';
import {
  aBias,
  aMeasure,
  anAggregate,
  anAnswer,
  anEstimatedSum,
  aRelease,
  aSum,
  aValue,
  meanOf,
  noised,
} from '../testing/made-up.ts';
import { estimatedSums } from './roll-up.ts';

const aggregate = anAggregate([aSum('people'), aSum('count'), aSum('sum')], [aMeasure('mean', [1, 2])]);
const stored = noised([100, 200, 50, null, null, null], 10);
const answer = anAnswer([stored, stored, stored], {
  bounds: [1, 2, 30],
  release: aRelease(20),
  rollUp: { members: [[0, 1], [2, 3, 4], [5]], maxNorms: [1, 2, 30], hiddenPeople: 5 },
});

test('cells add up, and so do the variances of their noise', () => {
  const sum = estimatedSums(aggregate, answer, 0)[1]!;
  expect(sum.noised).toEqual(about({ values: [300, 50, null], deviation: 14.142 }));
  expect([sum.value(0), meanOf(sum.draws(0)), sum.interval(0)]).toEqual(about([300, 300, plusOrMinus(300, 27.718)]));
  expect(sum.noEstimate).toBeUndefined();
});

// The survivors' excess is 2 * 10 * norm.pdf(2) for each suppressed cell.
test.each([
  [0, -2.16, 10],
  [1, 0, 20],
  [2, -300, 300],
])('two suppressed cells widen sum %i by %d and %d', (index, below, above) => {
  expect(estimatedSums(aggregate, answer, 0)[index]!.interval(1)).toEqual(
    about({ low: 30.4 + below, high: 69.6 + above }, 2),
  );
});

test('in the draws of a count, suppressed cells add a half-normal amount', () => {
  const added = meanOf(estimatedSums(aggregate, answer, 0)[1]!.draws(1)) - 50;
  expect(added / ((20 / Z95) * 0.3989)).toBeCloseTo(1, 0);
});

test('biases add up, and losses that rise together widen the interval', () => {
  const clipped = anEstimatedSum(stored, {
    losses: [],
    bias: (cell) => aBias(cell + 1, 10, cell ? [Infinity] : []),
    draws: (cell) => aValue(stored.values[cell]! + 20, 25).draws(),
  });
  const [sum] = estimatedSums(aggregate, answer, 0, () => [clipped]);
  expect(sum!.bias!(0)).toEqual(aBias(3, 20, [Infinity]));
  expect([sum!.interval(0), sum!.interval(1).high]).toEqual(about([{ low: 272.282, high: 390 }, 79.6]));
});
