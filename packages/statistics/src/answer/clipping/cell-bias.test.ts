import { expect, test } from 'vitest';
import { about } from '../../testing/about.ts';
import type { PrintableSum } from '../printable.ts';
import { aBias, anAggregate, anAnswer, aSum, noised, someLosses } from '../testing/made-up.ts';
import { cellBias, cellLoadsOf, mayFallOnOneCell } from './cell-bias.ts';

test.each<[string, PrintableSum, number, number, number | undefined, number[] | undefined]>([
  ['each person is in one cell', aSum('sum'), 1, 2, undefined, [0.09, 0.36]],
  ['nearly each is', aSum('sum'), 2, 1.19, undefined, [0.09, 0.36]],
  ['people are in several', aSum('sum'), 2, 1.2, undefined, undefined],
  ['people are scaled too', aSum('sum'), 1, 1, 0, undefined],
  ['the sum is of squares', aSum('sum', { scale: 'square' }), 1, 1, undefined, undefined],
  ['it counts people', aSum('people'), 1, 1, undefined, undefined],
  ['it has bins', aSum('histogram'), 1, 1, undefined, undefined],
])('where %s, the squared means say as much as they can about the losses', (_, sum, maxNorm, spread, factor, rates) => {
  const group = [
    { index: 1, sum, released: noised([300, 600], 1), bound: 10, losses: someLosses(900 / spread, () => 1) },
  ];
  const loads = cellLoadsOf(
    group,
    anAggregate([aSum('people', { maxNorm })], [], { factors: [factor] }),
    anAnswer([noised([100, 100], 1)]),
  );
  expect(loads && Array.from(loads.values(), ({ rate }) => rate)).toEqual(rates && about(rates));
});

test('only the part of a loss that has a known sign is dealt out again', () => {
  const loads = new Map(
    [1, 3].map((rate, cell) => [cell, { rate, isHeavy: rate > 1, measuredShare: 0, isSaturated: false }]),
  );
  // Half cancels. The table lost 5 %, or at most 9.65 %, and the cells 0.5 and 1.5 times that.
  const biasAt = cellBias(
    noised([300, 300]),
    someLosses(1000, (rank) => rank),
    loads,
  )!;
  expect([biasAt(0), biasAt(1)]).toEqual(about([aBias(-7.5), aBias(7.5, 28.425)]));
  expect(cellBias(noised([300]), [], new Map())).toBeUndefined();
});

test.each<[string, (number | null)[], number, (rank: number) => number, boolean]>([
  ['exceeds the noise of a cell', [5000, 5000], 10, () => 100, true],
  ['is within that noise', [5000, 5000], 100, () => 100, false],
  ['is a trifle even in the smallest cell', [50_000, 50_000], 10, () => 100, false],
  ['may well be nothing', [5000, 5000], 10, (rank) => (rank < 40 ? 0 : 100), false],
  ['has only one cell to fall on', [5000, null], 10, () => 100, false],
])('a loss that %s', (_, values, deviation, lostAt, matters) =>
  expect(mayFallOnOneCell({ released: { values, deviation }, losses: someLosses(10_000, lostAt) })).toBe(matters),
);
