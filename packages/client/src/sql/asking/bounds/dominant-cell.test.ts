import { expect, test } from 'vitest';
import { column } from '@scs/planner';
import type { AggregateAnswer } from '@scs/statistics/answer';
import { factorsFor, isListed, partsAlong } from './dominant-cell.ts';

test.each([
  [['a', '1', null], true],
  [['1', '2024-01-01', true, null], false],
])('%j are texts: %s', (cells, are) => expect(isListed({ value: column('x'), cells })).toBe(are));

test('a part adds up its shown cells, without their weights', () => {
  const dimensions = [
    ['a', 'b', 'c'],
    ['x', 'y'],
  ].map((cells) => ({ value: column('x'), cells }));
  const answer: object = {
    sums: [{ values: [1, 2, 4, null, null, null] }, { values: [30, 80, -9, null, null, null], deviation: 12 }],
    weights: [undefined, { dimension: 1, stride: 1, factors: [3, 4] }],
  };
  expect(partsAlong(dimensions, 0, answer as AggregateAnswer, 1)).toEqual([
    { value: 'a', amount: 30, deviation: 5, people: 3 },
    { value: 'b', amount: 3, deviation: 4, people: 4 },
    { value: 'c', amount: 0, deviation: 0, people: 0 },
  ]);
});

// With its deviation, the largest part has 3,600 for each person.
test.each([
  [
    [300, 3500, 800],
    [1, 1, 1],
    [3, 1, 2],
  ],
  [
    [3500, 0, 0, 300],
    [1, 4, 0, 1],
    [1, 8, 3, 3],
  ],
  [[3500, 3000, 0], [1, 1, 1], undefined],
  [[3500, 260], [10, 1], undefined],
  [[3500, 0], [1, 0], undefined],
  [[3500, 1400, 1400, 1400, 1400, 1400, 1400], [1, 1, 1, 1, 1, 1, 1], undefined],
])('the amounts %j of %j people get the weights %j', (amounts, people, factors) =>
  expect(factorsFor(amounts.map((amount, i) => ({ value: '', amount, deviation: 100, people: people[i]! })))).toEqual(
    factors,
  ),
);
