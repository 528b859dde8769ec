/** A predictor's sizes, bins and terms, against numbers that are derived on paper. */
import { describe, expect, test } from 'vitest';
import { predictorTraining } from '../../../rules/resolution/predictor-plan.ts';
import { aList, aNumber, aPredictor, toFourPlaces } from '../../../testing/predictors.ts';
import { range } from '../../models/fixed-point.ts';
import type { PlanFeature } from '../../models/plan.ts';
import type { FitColumn } from '../spec.ts';
import { binsOf, fineEdges, gridOf, labelScaleOf, sharesOf } from './bins.ts';
import { decodePredictor, encodePredictor, parameterCount } from './model.ts';
import { columnsWithRoom, shapeOf, sum } from './shape.ts';
import { effectsOf, termsOfBins } from './terms.ts';

const many = <T>(count: number, one: T): T[] => range(count).map(() => one);

describe('the plan', () => {
  const x: FitColumn = { name: 'x', type: 'number', low: '0', high: '9', step: '1' };
  const listOf = (count: number): FitColumn => ({ name: 'x', type: 'text', values: range(count).map(String) });

  test.each<[Partial<FitColumn>, PlanFeature | undefined]>([
    [{ low: '-2', high: '3', step: '0.5' }, aNumber(11, 5)],
    [{ low: '10', high: '20', type: 'date' }, aNumber(11, 1)],
    [{ low: '-20', high: '-10' }, aNumber(11, 11)],
    [{ high: '0' }, aNumber(1)],
    [{ high: '999999999' }, aNumber(1e9)],
    [{ type: 'boolean', values: ['false', 'true'] }, aList(2)],
    [{ high: '-1' }, undefined],
    [{ high: '1000000000' }, undefined],
    [{ high: '-9', step: '-1' }, undefined],
    [{ values: ['a'] }, undefined],
    [{ type: 'text' }, undefined],
  ])('reads the column %j', (change, feature) =>
    expect(predictorTraining([{ ...x, ...change }, listOf(2)], 6)).toEqual(
      feature && aPredictor([feature], aList(2), 6),
    ),
  );

  test('counts at most 4,000 listed values, with the classes', () => {
    const fits = (last: number) =>
      predictorTraining([...many(3, listOf(1_000)), listOf(last), listOf(2)], 8) !== undefined;
    expect([998, 999].map(fits)).toEqual([true, false]);
  });

  test.each<[PlanFeature[], PlanFeature, number[], number[]]>([
    [[aNumber(1_000), aNumber(5), aList(3)], aList(2), [20, 5, 3], [29, 29, 2, 1]],
    [[...many(13, aNumber(1_000)), aList(200)], aNumber(9), [...many(13, 18), 128], [363, 48, 0, 1]],
    [many(39, aNumber(1_000)), aList(3), many(39, 8), [313, 48, 3, 3]],
    [many(5, aList(200)), aList(2), many(5, 119), [596, 48, 2, 1]],
    [many(2, aList(200)), aList(32), [29, 29], [59, 48, 32, 32]],
    [many(20, aList(200)), aList(32), many(20, 3), [61, 48, 32, 32]],
  ])('fixes the bins and terms (%#)', (features, label, bins, [terms, leading, classes, scores]) =>
    expect(shapeOf(aPredictor(features, label))).toEqual({ bins, terms, leading, classes, scores }),
  );

  test('has room for fewer columns with more classes', () =>
    expect([0, 2, 4, 32].map(columnsWithRoom)).toEqual([199, 199, 158, 19]));
});

describe('the cells of a histogram', () => {
  test('are first equal, and grow threefold from zero', () => {
    expect(gridOf(aNumber(32))).toEqual([1, 2, ...range(15).map((i) => 3 + 2 * i)]);
    expect(gridOf(aNumber(160, 81)).join(' ')).toBe('1 11 21 31 41 51 61 71 78 80 81 82 84 91 101 111 121 131 141 151');
    expect(gridOf(aNumber(3, 3))).toEqual([1, 2, 3]);
  });

  const amount = aNumber(16_000);
  /** `counts` has the people by the first value of their cell. The cells from 1,001 on are 1,000 wide. */
  const edgesFor = (counts: Record<number, number>, noise: number): number[] =>
    fineEdges(amount, { values: [777, ...gridOf(amount).map((edge) => counts[edge] ?? 0)], noise }, 1_000);

  // Eight cells have 4.3, 15.6, 31.6, 50, 68.4, 84.4 and 95.7 % of the people below their cuts.
  const IN_ONE_CELL = [1_041, 1_161, 1_321, 1_501, 1_681, 1_841, 1_961];
  test.each<[string, Record<number, number>, number[]]>([
    ['one cell', { 1_001: 1_000 }, IN_ONE_CELL],
    ['one cell, with noise beside it', { 244: 24, 1_001: 1_000, 2_001: 24, 15_001: 200 }, IN_ONE_CELL],
    ['a late cell, with noise before it', { 244: 60, 9_001: 1_000 }, IN_ONE_CELL.map((edge) => edge + 8_000)],
    ['two cells', { 1_001: 500, 2_001: 500 }, [1_101, 1_301, 1_601, 2_001, 2_401, 2_701, 2_901]],
    ['one value, which weighs 150, and one cell', { 1: 700, 1_001: 450 }, [2, 1_091, 1_331, 1_581, 1_791, 1_941]],
  ])('then lie on the rounded quantiles of %s', (_, counts, cuts) =>
    expect(edgesFor(counts, 50)).toEqual([1, ...cuts, ...many(39 - cuts.length, 16_001)]),
  );

  test('are fewer under more noise, and single values if those are few', () => {
    const used = (noise: number): number => edgesFor({ 1_001: 1_000 }, noise).filter((edge) => edge <= 16_000).length;
    expect([1, 20, 500].map(used)).toEqual([40, 20, 8]);
    expect(fineEdges(aNumber(8), { values: many(9, 0), noise: 500 }, 1_000)).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
  });

  test.each([
    [
      [-10, 60, 50],
      [0, 0.55, 0.45],
    ],
    [
      [30, 50],
      [0.4, 0.6],
    ],
  ])('with the counts %j of 100 people have the shares %j', (counts, shares) =>
    expect(toFourPlaces(sharesOf(counts, 100))).toEqual(shares),
  );
});

describe('the bins', () => {
  const EDGES = [1, 11, 21, 31, 41, 51];

  test.each([
    ['NULL within its noise', [1, 11, 21, 101], [27, 50, 30, 20, 99], [1, 11, 21, 101], [0, 0.5, 0.3, 0.2, 0]],
    ['NULL beyond its noise', [1, 11, 100], [29, 31, 20, 20], [1, 11, 100], [0.29, 0.31, 0.2, 0.2]],
    ['two cells too many', EDGES, [0, 30, 5, 5, 30, 10, 20], [1, 11, 41, 51], [0, 0.3, 0.4, 0.1, 0.2]],
    ['a thin lower tail', EDGES, [0, 5, 10, 35, 10, 10, 30], [1, 11, 21, 31, 51], [0, 0.05, 0.1, 0.35, 0.2, 0.3]],
    ['a thin upper tail', EDGES, [0, 30, 10, 10, 35, 10, 5], [1, 11, 31, 41, 51], [0, 0.3, 0.2, 0.35, 0.1, 0.05]],
  ])('of a number with %s', (_, edges, values, keys, shares) =>
    expect(toFourPlaces(binsOf(aNumber(100), edges, { values, noise: 10 }, 100, keys.length))).toEqual({
      keys,
      shares,
    }),
  );

  test('of a list are its most common values', () =>
    expect(toFourPlaces(binsOf(aList(4), [], { values: [40, 5, 20, 10, 25], noise: 1 }, 100, 2))).toEqual({
      keys: [2, 4],
      shares: [0.55, 0.2, 0.25],
    }));
});

test.each([
  // The people stand at 90, 105.5, 115.5 and 125.5, because the first cell's neighbour is only 10 wide.
  [[100, 400, 400, 100, 0], 0, { centre: 110, unit: 9, reach: 1.805 }],
  // Three deviations of noise hide 120 people, so both tails move in to 105.5 and 115.5.
  [[100, 320, 480, 100, 0], 40, { centre: 111, unit: 5, reach: 1.038 }],
  // The people stand at 125.5 and 141.
  [[0, 0, 0, 900, 100], 0, { centre: 127, unit: 5, reach: 2.649 }],
  [[0, 1_000, 0, 0, 0], 0, { centre: 106, unit: 1, reach: 1 }],
])('a label with the counts %j and the noise %i has the scale %j', (counts, noise, { reach, ...scale }) =>
  expect(labelScaleOf(aNumber(1_000), [1, 101, 111, 121, 131], { values: [7, ...counts], noise }, 1_000)).toEqual({
    ...scale,
    reach: expect.closeTo(reach, 2),
  }),
);

describe('the terms', () => {
  const terms = termsOfBins(aPredictor([aList(2), aNumber(100), aList(2)], aList(2)), [
    { keys: [1, 2], shares: [0.2, 0.5, 0.3] },
    { keys: [1, 51], shares: [0.2, 0.4, 0.4] },
    { keys: [1, 2], shares: [0, 0.1, 0.9] },
  ]);

  test('set each value against the rarer ones, and each side of a cut against the other', () =>
    expect(toFourPlaces(terms)).toEqual([
      { column: -1, values: [0.5], square: 0.25, fourth: 0.0625 },
      { column: 1, values: [0, -0.559, 0.559], square: 0.25, fourth: 0.0781 },
      { column: 0, values: [-0.433, 0.433, -0.433], square: 0.1875, fourth: 0.0352 },
      { column: 1, values: [0.8, -0.2, -0.2], square: 0.16, fourth: 0.0832 },
      { column: 0, values: [-0.6, 0, 0.4], square: 0.12, fourth: 0.0336 },
      { column: 2, values: [0, -0.9, 0.1], square: 0.09, fourth: 0.0657 },
      { column: 2, values: [0.7071, 0, 0], square: 0, fourth: 0 },
    ]));

  test("add up to a column's effect by their weights", () =>
    expect(toFourPlaces(effectsOf(terms, [9, 2, 9, 10, 9, 9, 9], 1))).toEqual([8, -3.118, -0.882]));

  test('of a number are uncorrelated, and put its outer bins at the squared distance 2.5', () => {
    const shares = [0.1, 0.2, 0.3, 0.15, 0.25, 0];
    const own = termsOfBins(aPredictor([aNumber(100)], aList(2)), [{ keys: [1, 11, 21, 100, 101], shares }]).slice(1);
    const lists = [many(6, 1), ...own.map(({ values }) => values)];
    const products = lists.flatMap((a, i) =>
      lists.slice(0, i).map((b) => sum(shares.map((p, k) => p * a[k]! * b[k]!))),
    );
    expect(toFourPlaces(products)).toEqual(many(15, 0));
    expect(sum(own.map(({ values }) => (values[4]! - values[1]!) ** 2))).toBeCloseTo(2.5, 4);
  });
});

describe('B4: the parameters', () => {
  const training = aPredictor([aList(2)], aList(3));
  const zeros = many(3, [0, 0, 0]);
  const LEAST = { centre: 0, unit: 1, reach: 1, residualBound: 0.01, slack: 1, lowScore: -2_000, scoreSpan: 0.001 };
  const MOST = { centre: 2e9, unit: 2e9, reach: 2e3, residualBound: 2e3, slack: 2e3, lowScore: 2e3, scoreSpan: 2e3 };

  test.each([
    [-(2 ** 31), { ...LEAST, bands: 2, residualLimit: 0.01 }],
    [2 ** 31 - 1, { ...MOST, bands: 32, residualLimit: 2e3 }],
  ])('that are all %i give a valid model', (number, settings) =>
    expect(decodePredictor(training, many(32, number))).toMatchObject({
      ...settings,
      columns: [{ shares: many(3, 1 / 3) }],
    }),
  );

  test('keep a model, with shares that add up to 1 and weights within ±2,000', () => {
    const settings = { ...LEAST, centre: 7, unit: 3, slack: 1.5, lowScore: -0.25, bands: 9, residualLimit: 4 };
    const moves = zeros.with(2, [0, 0, 0.125]);
    const columns = [{ keys: [1, 2], shares: [-1, 0.1, 0.3] }];
    const parameters = encodePredictor({ ...settings, columns, weights: zeros.with(1, [1e6, -1e6, -0.5]), moves });
    expect([parameters.length, parameterCount(training)]).toEqual([32, 32]);
    expect(toFourPlaces(decodePredictor(training, parameters))).toEqual({
      ...settings,
      columns: [{ keys: [1, 2], shares: [0, 0.25, 0.75] }],
      weights: zeros.with(1, [2_000, -2_000, -0.5]),
      moves,
    });
  });
});
