import { expect, test } from 'vitest';
import { allCells, anEvaluation, eachCell, type CellRow } from '../testing/an-evaluation.ts';
import { aBias, aMeasure, aValue } from '../testing/made-up.ts';
import { computedBiases, correlationFactors, shiftsByBias } from './probes.ts';

test.each<[string, (row: CellRow) => number | null, number[]]>([
  ['rises', ({ value0 }) => value0, [Infinity]],
  ['falls', ({ value0 }) => -value0, [-Infinity]],
  ['vanishes', ({ value0 }) => (value0 > 0 ? null : 1), [-Infinity, Infinity]],
])('a number that %s with a biased cell is open on that side, and its neighbour is not', (_, formula, sides) => {
  const sidesAt = shiftsByBias(
    anEvaluation({ a: [aValue(0, 0, { biasShifts: [Infinity] })], b: [aValue(0)], c: undefined }, eachCell(formula)),
  );
  expect([sidesAt(0, 1), sidesAt(1, 1)]).toEqual([sides, []]);
});

test.each<[string, (row: CellRow, sql: string) => number | null, number, number[]]>([
  ['a sum', ({ value0, value1 }) => value0 + value1, 5, [-45, 65]],
  ['a ratio', ({ value0, value1 }) => value0 / value1, 5, [-6, 22]],
  [
    'a ratio that may lose its divisor',
    ({ value0, value1 }, sql) => (sql === 'positive' && value1 <= 0 ? null : value0 / value1),
    20,
    [-Infinity, Infinity],
  ],
])('limited biases move %s together', (_, formula, byDivisor, ends) => {
  const evaluation = anEvaluation(
    { a: [aValue(100, 0, { biasShifts: [-40, 60] }), aValue(10, 0, { biasShifts: [-byDivisor, byDivisor] })] },
    eachCell(formula),
    {
      measures: [aMeasure('sum', [0]), aMeasure('sum', [1])],
      statement: { unlimitedPostProcessing: { sql: 'unlimited', positiveSql: 'positive' } },
    },
  );
  const shifts = shiftsByBias(evaluation)(0, 1);
  expect([Math.min(...shifts), Math.max(...shifts)]).toEqual(ends);
});

test('a computed number inherits the mark of its cell, but the biases cancel in a total', () => {
  const cells = {
    a: [aValue(100, 3, { bias: aBias(10, 30, [Infinity]) })],
    b: [aValue(100, 90, { bias: aBias(-9) })],
    c: [aValue(1000)],
  };
  const biasAt = computedBiases(
    anEvaluation(
      cells,
      eachCell(({ value0 }) => -2 * value0),
    ),
  );
  expect([0, 1, 2].map((row) => biasAt(row, 1))).toEqual([
    { ...aBias(-20, -60, [-Infinity]), inheritsMark: true },
    { ...aBias(18), inheritsMark: false },
    { ...aBias(0), inheritsMark: false },
  ]);
  expect(computedBiases(anEvaluation(cells, allCells))(0, 1)).toEqual({
    ...aBias(1, 21, [Infinity]),
    inheritsMark: false,
  });
  expect(computedBiases(anEvaluation({ ...cells, c: [aValue(19_800)] }, allCells))(0, 1)!.openSides).toEqual([]);
  expect(computedBiases(anEvaluation({ c: cells.c }, allCells))(0, 1)).toBeUndefined();
});

test.each([
  ['sampleMean', 1, 1, Math.SQRT2],
  ['sampleMean', 1, 0, 1],
  ['sampleMean', 0, 0, 1],
  ['mean', 1, 1, 1],
] as const)("a %s times %i plus a sample's mean times %i is widened by %d", (kind, first, second, factor) => {
  const evaluation = anEvaluation(
    { a: [aValue(5, 1), aValue(7, 1)], b: undefined },
    eachCell(({ value0, value1 }) => first * value0 + second * value1),
    { measures: [aMeasure(kind, [0]), aMeasure('sampleMean', [0])] },
  );
  expect(correlationFactors(evaluation)(0, 1)).toBe(factor);
});

test.each([
  [199, [Infinity]],
  [200, [-Infinity, Infinity]],
])('with %i open cells, a total is probed or else left open: %j', (length, sides) => {
  const cells = Array.from({ length }, (_, key) => [
    key,
    [aValue(9, 0, { biasShifts: [Infinity], bias: aBias(0, 0, [Infinity]) })],
  ]);
  const evaluation = anEvaluation(Object.fromEntries(cells), allCells);
  expect([shiftsByBias(evaluation)(0, 1), computedBiases(evaluation)(0, 1)!.openSides]).toEqual([sides, sides]);
});
