import { expect, test } from 'vitest';
import { about } from '../../testing/about.ts';
import type { PrintableStatement } from '../printable.ts';
import type { EstimatedAggregate } from '../sums.ts';
import {
  aBias,
  aDimension,
  aMeasure,
  anAggregate,
  anAnswer,
  asEstimated,
  aSum,
  aValue,
  noised,
} from '../testing/made-up.ts';
import { cellNumber, cellsJson, cellsOf, type Cell } from './cells.ts';

const CURRENT = { allowsForSelection: true, statesBounds: true };
const cellsUnder = (estimated: EstimatedAggregate, flags: Partial<PrintableStatement> = CURRENT, addsCells = false) =>
  cellsOf({ aggregates: [estimated.aggregate], ...flags } as PrintableStatement, estimated, addsCells);
const numbers = (cells: readonly Cell[]) => cells.map(({ values }) => values?.map(({ value }) => value));

const table = {
  ...asEstimated(
    anAggregate(
      [aSum('people'), aSum('count'), aSum('sum')],
      [aMeasure('count', [1]), aMeasure('sum', [2]), aMeasure('mean', [1, 2])],
      { keys: [1, 0], dimensions: [aDimension('a', 'b'), aDimension('x', 'y')] },
    ),
    anAnswer([noised([50, 30, 20, null]), noised([100, 50, -10, null]), noised([300, -100, 40, null])]),
  ),
  hiddenPeople: 10,
};

test("cells come in row-major order, with keys in the block's order", () => {
  expect(cellsUnder(table).map(({ keys }) => keys)).toEqual([
    ['x', 'a'],
    ['y', 'a'],
    ['x', 'b'],
    ['y', 'b'],
  ]);
});

test.each([
  [CURRENT, false, [100, 50, 0]],
  [CURRENT, true, [95, 45, 0]],
  [{}, true, [100, 50, -10]],
])('with %o and added cells: %s, counts of 100, 50 and -10 become %j', (flags, addsCells, [a, b, c]) => {
  expect(numbers(cellsUnder(table, flags, addsCells))).toEqual([[a, 300, 3], [b, -100, -2], [c, 40, NaN], undefined]);
});

test.each([
  ['fewest', 'low', [1, -500, -50]],
  ['most', 'low', [10, -500, -50]],
  ['most', 'high', [40, 500, 50]],
] as const)('the %s people of a suppressed cell reach %s to their bounds', (people, end, values) => {
  const bounded = { ...asEstimated(table.aggregate, { ...table.answer, bounds: [1, 4, 50] }), hiddenPeople: 10 };
  expect(cellsUnder(bounded)[3]!.ifSuppressed(people, () => end)).toEqual(about([...values]));
});

test.each([
  ['count', aSum('count'), 100],
  ['count', aSum('sum', { rowLimit: 1 }), 100],
  ['count', aSum('sum', { rowLimit: 2 }), 120],
  ['people', aSum('sum', { maxNorm: 1 }), 100],
  ['people', aSum('sum', { rowLimit: 1 }), 120],
] as const)('beside 100 of %s, a noised 120 of %o is %i', (fn, part, value) => {
  const aggregate = anAggregate([aSum(fn), part], [aMeasure('sum', [1]), aMeasure('count', [0])]);
  expect(numbers(cellsUnder(asEstimated(aggregate, anAnswer([noised([100]), noised([120])]))))).toEqual([[value, 100]]);
});

test.each([
  [CURRENT, { value: 200, bias: aBias(5), biasShifts: [] }],
  [
    { ...CURRENT, mayBeBiased: true },
    { value: 250, biasShifts: [-Infinity, Infinity] },
  ],
  [{ allowsForSelection: true }, { value: 250, bias: undefined }],
])('with %o, 250 rows of 100 people who have two at most are %o', (flags, expected) => {
  const estimated = asEstimated(
    anAggregate([aSum('people'), aSum('count', { maxNorm: 2 })], [aMeasure('count', [1])]),
    anAnswer([noised([100]), noised([250])], { bounds: [1, 2] }),
    { 1: { bias: () => aBias(5) } },
  );
  expect(cellsUnder(estimated, flags)[0]!.values).toMatchObject([expected]);
});

test.each([
  ['integer', true, 2 ** 31 - 2, 2 ** 31 - 2],
  ['integer', true, 1 - 2 ** 31, null],
  ['bigint', true, 2 ** 61, 2 ** 61],
  ['bigint', true, 2 ** 62, null],
  ['bigint', true, -0.2, 0],
  ['numeric', false, 1e30, 1e30],
  ['numeric', false, 0.1 + 0.2, 0.3],
  ['numeric', false, NaN, null],
])('as %s (whole: %s), %d is passed on as %s', (type, whole, value, passed) => {
  expect(cellNumber(aMeasure('sum', [0], { type, whole }), value)).toBe(passed);
});

test.each([
  [undefined, undefined, 100, 100],
  [3, undefined, 100, 90],
  [3, true, 90, 90],
])('the draw %s (choosing again: %s) orders by %i and shows %i', (run, choosesAgain, shown0, value0) => {
  const cells = [
    { keys: ['a', undefined], values: [aValue(100, 10)] },
    { keys: ['b', undefined], values: undefined },
    { keys: [undefined, undefined], values: undefined },
  ].map((cell) => ({ ...cell, ifSuppressed: () => [] }));
  expect(JSON.parse(cellsJson(table.aggregate.block, cells, run, choosesAgain))).toEqual([
    { key0: 'a', grouped0: 0, key1: null, grouped1: 1, shown0, value0 },
    { key0: null, grouped0: 1, key1: null, grouped1: 1 },
  ]);
});
