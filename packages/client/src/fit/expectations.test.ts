import { expect, test } from 'vitest';
import { spellOut } from '@scs/protocol/core';
import { RANGE_PARTS } from '@scs/protocol/plan';
import { designOf, duration, listed, numeric } from '@scs/statistics/internal/fit/testing/studies.ts';
import { total } from '@scs/statistics/numbers';
import { UsageError } from '../errors.ts';
import type { Expectations } from '../expected-figures.ts';
import { assumptionsOf, expectedPeople } from './expectations.ts';
import { madeUpPeople } from './made-up-people.ts';
import { about } from '@scs/statistics/internal/testing/about.ts';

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

const cox = designOf('cox', listed('ill'), duration(30, 10), listed('died'));
const curves = designOf('survival', duration(20, 10), listed('ill'), listed('died'));

test.each([
  [{}, 0.2],
  [{ died: ' 7% ' }, 0.07],
])('with %j, a share of %d has an event at some step, and the others stay to the end', (expected, risk) => {
  const strata = madeUpPeople(cox, expected).map(({ share, rows }) => [
    share,
    rows
      .slice(0, 4)
      .map((row) => row.slice(1).join())
      .join(' '),
  ]);
  expect(strata).toEqual(
    about([
      [1 - risk, '3001,0,1 3001,0,1 3001,0,1 3001,0,1'],
      [risk, '1001,1,1 2001,1,1 3001,1,1 1001,1,1'],
    ]),
  );
});

test('half of each curve has the event, evenly over the steps', () => {
  const rowsOf = (...group: number[]) =>
    [1001, 2001].flatMap((time) => [
      [time, ...group, 1, 1],
      [2001, ...group, 0, 1],
    ]);
  expect(madeUpPeople(curves, {})).toEqual([{ share: 1, rows: [...rowsOf(0), ...rowsOf(1)] }]);
  expect(madeUpPeople(designOf('survival', duration(20, 10), listed('died')), {})[0]!.rows).toEqual(rowsOf());
});

test('a rare count is 0 or one other value, with the expected mean and variance', () => {
  const counts = designOf('poisson', listed('ill'), { ...numeric('visits', 0, 100), whole: true });
  expect(madeUpPeople(counts, { visits: '0.5+-1.5' }).map(({ share, rows }) => [share, rows[0]![1]])).toEqual(
    about([
      [0.9, 0],
      [0.1, 5],
    ]),
  );
});

test('a skewed feature moves inward to keep its deviation, and a rare value keeps one row', () => {
  expect(['22+-5', '78+-5'].map((figure) => momentsOf({ age: figure }, age))).toEqual(
    about(
      [
        [30, 5],
        [70, 5],
      ],
      0,
    ),
  );
  expect(momentsOf({ 'ward[a]': '50%', 'ward[b]': '0.01%', 'ward[c]': '51%' }, inWardB)[0]).toBeCloseTo(1 / 199, 9);
});

test.each([
  ['people, ill, died', cox],
  ['people', curves],
  ['people', designOf('trees', listed('ill'), listed('died'))],
])('an unknown name is refused with the known ones: %s', (known, fit) => {
  expect(() => expectedPeople(fit, { days: '1' })).toThrow(`no days. This fit has ${known}.`);
});

test('a column named people is no number of people', () => {
  expect(
    expectedPeople(designOf('logistic', numeric('people', 0, 9), listed('y')), { people: '3+-1' }),
  ).toBeUndefined();
});

test.each<[RegExp, typeof design, Expectations]>([
  [
    /^features are unrelated; the deviation of cost [^;]*; [^;]* for age, cost; [^;]* for ward\. Give .* cost=MEAN\+-DEVIATION$/,
    design,
    {},
  ],
  [/explain little; died is true of a fifth[^;]*; values [^;]* for ill\. Give .* died=7%$/, cox, {}],
  [/explain little; ill is 5%; died is 7%$/, cox, { ill: '5%', died: '7%' }],
  [/as in ward\[c\]=7%$/, design, { age: 1, cost: 1 }],
  [/^groups are of equal size/, curves, {}],
])('a forecast says what it guessed: %s', (text, fit, expected) =>
  expect(spellOut(assumptionsOf(fit, expected))).toMatch(text),
);
