import { expect, test } from 'vitest';
import { RANGE_PARTS } from '@scs/protocol/plan';
import { designOf, listed, numeric } from '@scs/statistics/internal/fit/testing/studies.ts';
import { total } from '@scs/statistics/numbers';
import { UsageError } from '../errors.ts';
import { expectedPeople, madeUpPeople, type Expectations } from './expectations.ts';

const design = designOf('linear', listed('ward', ['a', 'b', 'c']), numeric('age', 20, 80), numeric('cost', 0, 1000));

/** The mean and the standard deviation of a column among the made-up people. */
const momentsOf = (expected: Expectations, read: (row: readonly number[]) => number): number[] => {
  const strata = madeUpPeople(design, expected);
  const meanOfPower = (power: number): number =>
    total(strata.map(({ share, rows }) => (share * total(rows.map((row) => read(row) ** power))) / rows.length));
  return [meanOfPower(1), Math.sqrt(meanOfPower(2) - meanOfPower(1) ** 2)];
};
const inWardB = (row: readonly number[]): number => row[0]!;
const age = (row: readonly number[]): number => 20 + (60 * row[2]!) / RANGE_PARTS;
const cost = (row: readonly number[]): number => (1000 * row[3]!) / RANGE_PARTS;

test.each<[Expectations, number, number, typeof age]>([
  [{ 'ward[b]': '10%' }, 0.1, 0.3, inWardB],
  [{ 'ward[c]': '0.6' }, 0.2, 0.4, inWardB],
  [{}, 50, 10, age],
  [{ age: '40±5' }, 40, 5, age],
  [{ cost: '300+-100' }, 300, 100, cost],
  [{ cost: '50+-50' }, 50, 50, cost],
])('with %j, the made-up people have about the mean %d and the deviation %d', (expected, mean, deviation, read) => {
  const [ownMean, ownDeviation] = momentsOf(expected, read);
  expect(ownMean! / mean).toBeCloseTo(1, 1);
  // A few values stand for a distribution, which loses the variance between them.
  expect(Math.abs(ownDeviation! / deviation - 1)).toBeLessThan(0.1);
});

test.each<Expectations>([
  { 'ward[a]': '0%' },
  { 'ward[a]': '50%', 'ward[b]': '50%' },
  { 'ward[a]': '30%', 'ward[b]': '30%', 'ward[c]': '30%' },
  { age: '50+-0' },
  { age: '50+-31' },
  { age: '50+-1+-1' },
])('no people have %j', (expected) => expect(() => madeUpPeople(design, expected)).toThrow(UsageError));

test('the expected people are a whole number up to a billion', () => {
  expect([expectedPeople(design), expectedPeople(design, { people: '1000000000' })]).toEqual([undefined, 1e9]);
  for (const people of ['0', '1.5', '1000000001']) expect(() => expectedPeople(design, { people })).toThrow(UsageError);
});
