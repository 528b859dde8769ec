import { expect, test } from 'vitest';
import { aBoolean, aCohort, aList, aNumber } from '../testing/cohort-columns.ts';
import { containing } from '../testing/stubs.ts';
import {
  checkExpectations,
  expectedShares,
  groupsNeed,
  isLongTailed,
  outcomeNeed,
  statedMoments,
  statedPeople,
  statedShare,
} from './expected.ts';

const WARD = aList('ward', ['a', 'b', 'c']);

test.each([
  [' 25% ', 0.25],
  [0.5, 0.5],
  ['0%', undefined],
  ['100%', undefined],
])('the share %j is %s', (x, share) => expect(statedShare({ x }, 'x')).toBe(share));

test.each([
  ['61+-12', true],
  ['61 ± 12', true],
  ['61', false],
  ['61+-0', false],
  ['x+-12', false],
  ['61+-12+-1', false],
])('%s states moments: %s', (x, does) =>
  expect(statedMoments({ x }, 'x')).toEqual(does ? { mean: 61, deviation: 12 } : undefined),
);

test('people are whole and positive', () =>
  expect([1, 0, 1.5].map((people) => statedPeople({ people }))).toEqual([1, undefined, undefined]));

test.each([
  [WARD, ['a', 'b', 'c'], { 'ward[b]': '40%' }, [0.3, 0.4, 0.3]],
  [WARD, ['a', 'b', 'c'], { 'ward[a]': 0.5, 'ward[b]': 0.5 }, [100 / 201, 100 / 201, 1 / 201]],
  [aNumber('x', 0, 1), ['0', '1'], { x: '20%' }, [0.8, 0.2]],
  [aNumber('x', 1, 2), ['1', '2'], { x: '1.2+-1' }, [0.5, 0.5]],
])('values without a share divide the rest (%#)', (column, values, expected, shares) =>
  expect(expectedShares(column, values, expected)).toEqual(shares.map((share) => expect.closeTo(share, 6))),
);

test.each([
  ['ward[a]', '7%', '7', 'a share'],
  ['died', '7%', '7+-1', 'a share'],
  ['people', 5, 0, 'whole number'],
  ['age', '1+-2', '0+-2', 'between 0 and 100'],
  ['age', '99+-2', '100+-2', 'between'],
  ['age', '9+-2', '7%', 'between'],
])('%s may be %s, but not %s', (name, right, wrong, advice) => {
  const cohort = aCohort(WARD, aBoolean('died'), aNumber('age', 0, 100));
  expect(() => checkExpectations(cohort, { [name]: right })).not.toThrow();
  expect(() => checkExpectations(cohort, { [name]: wrong })).toThrow(
    expect.objectContaining({ path: ['expect', name], message: containing(advice) }),
  );
  expect(() => checkExpectations(cohort, { ward: right })).toThrow('COLUMN[VALUE]');
});

test('a long tail has its mean within a deviation of an end', () =>
  expect([14, 15, 95, 96].map((mean) => isLongTailed({ mean, deviation: 5 }, { low: 10, high: 100 }))).toEqual([
    true,
    false,
    false,
    true,
  ]));

test('needs are relative to a risk of a fifth in equal groups', () => {
  expect(outcomeNeed({ mean: 7, deviation: 2 }, { low: 0, high: 8 })).toBeCloseTo(25 / 4 / (0.34 / 0.16));
  expect(groupsNeed([0.25, 0.65, 0.1])).toBeCloseTo(116 / 14 / 2);
});
