/** B7: the vector that one person adds to each round of a predictor, and the norm to which it is clipped. */
import { describe, expect, test } from 'vitest';
import { aList, aNumber, aPredictor, contributionTo, evenParameters } from '../../../testing/predictors.ts';
import { toFourPlaces } from '../../../testing/predictors.ts';
import { range } from '../../models/fixed-point.ts';
import type { PlanTraining } from '../../models/plan.ts';
import { unguardedScratch } from '../../person-guard.ts';
import type { RealSegment } from '../estimator.ts';
import type { PredictorModel } from './model.ts';
import { Person } from './person.ts';
import { qualitySegment } from './quality.ts';
import { curvatureSegment, gradientSegment, histogramSegments, productSegment, variationSegment } from './sums.ts';

type Changes = Partial<PredictorModel>;
const near = (values: readonly number[]): unknown[] => values.map((value) => expect.closeTo(value, 4));

// A person with the value 1 has the terms 0.5, 0.5 and 0.
// The terms' mean squares add up to 0.5, and their mean fourth powers to 1/8.
const TWO = aPredictor([aList(2)], aList(2));
const THREE = aPredictor([aList(2)], aList(3));
const NUMBER = aPredictor([aList(2)], aNumber(1_000));
const ZEROS = [0, 0, 0];
const MODELS = new Map<PlanTraining, Changes>([
  // With the value 1, the chance of the second class is 3/4. With the value 2, the score is 0.
  [TWO, { weights: [[Math.log(3), Math.log(3), 0]] }],
  // The chances are 1/2, 1/4 and 1/4.
  [THREE, { weights: [[2 * Math.LN2, 0, 0], ZEROS, ZEROS] }],
  // With the value 1, the score is 1, which predicts 110.
  [NUMBER, { weights: [[1, 1, 0]], centre: 100, unit: 10, reach: 3 }],
]);
const parametersOf = (training: PlanTraining, changes: Changes): number[] =>
  evenParameters(training, { residualBound: 10, ...MODELS.get(training), ...changes });

describe('a histogram', () => {
  const training = aPredictor([aNumber(32), aList(2), aNumber(3)], aList(3));
  const edges = [1, 5, 9, ...range(29).map(() => 33), 1, 3, 4];

  // The grid of the first column has the edges 1, 2, 3, 5, 7, 9 and so on.
  test.each([
    [0, [9, 2, 2, 3], [1, 6, 2, 3]],
    [1, [9, 2, 2, 3], [1, 3, 2, 1, 3]],
    [1, [0, 0, 0, 1], [1, 0, 0, 0, 1]],
    [1, [9, 2, 2, 0], [0, -1, -1, -1, -1]],
  ])('of round %i counts the row %j in the cells %j', (round, row, cells) => {
    const counted = histogramSegments(training, round).map((segment) => contributionTo(segment, edges, row));
    expect(toFourPlaces(counted)).toEqual(
      counted.map(({ values }, i) => ({ values: values.map((_, cell) => Number(cell === cells[i])), norm: 1 })),
    );
  });

  test.each([
    [0, [2, 18, 4, 4], [0.08, 0.325, 0.325, 0.27]],
    [1, [2, 33, 3, 4, 4], [0.08, 0.2167, 0.2167, 0.2167, 0.27]],
  ])('of round %i has the lengths %j, with the shares %j of the budget', (round, lengths, shares) => {
    const segments = histogramSegments(training, round);
    expect(segments.map(({ length }) => length)).toEqual(lengths);
    expect(toFourPlaces(segments.map(({ bound }) => bound ** 2 / 2 ** 48))).toEqual(shares);
  });
});

describe('a step', () => {
  const CLIPPED = { residualBound: 0.25, slack: 2 };
  const [gradient, curvature, products, variation] = [
    gradientSegment,
    curvatureSegment,
    productSegment,
    variationSegment,
  ];

  test.each<
    [(training: PlanTraining, share: number) => RealSegment, PlanTraining, Changes, number[], number[], number]
  >([
    [gradient, TWO, {}, [1, 1], [-0.375, -0.375, 0], 10 * Math.SQRT1_2],
    [gradient, TWO, {}, [2, 2], [0.25, -0.25, 0], 10 * Math.SQRT1_2],
    [gradient, TWO, { weights: [ZEROS] }, [0, 2], [0.25, 0, Math.SQRT1_2 / 2], 10 * Math.SQRT1_2],
    [gradient, TWO, CLIPPED, [1, 1], [-0.25, -0.25, 0], Math.SQRT1_2 / 2],
    [gradient, TWO, {}, [1, 0], ZEROS, 10 * Math.SQRT1_2],
    [gradient, NUMBER, {}, [1, 130], [1, 1, 0], 10 * Math.SQRT1_2],
    [gradient, THREE, {}, [2, 2], [-0.25, 0.25, 0, 0.375, -0.375, 0, -0.125, 0.125, 0], 10 * Math.SQRT1_2],
    [curvature, TWO, {}, [1, 1], [3 / 64, 3 / 64, 0], 1.3 / 4 / Math.sqrt(8)],
    [curvature, TWO, CLIPPED, [1, 1], [2 / 64, 2 / 64, 0], 2.6 / 4 / Math.sqrt(8)],
    [curvature, NUMBER, {}, [2, 130], [0.25, 0.25, 0], 1.3 / Math.sqrt(8)],
    [curvature, THREE, {}, [1, 2], [4, 4, 0, 3, 3, 0, 3, 3, 0].map((one) => one / 64), 1.3 / 8],
    [products, TWO, CLIPPED, [1, 1], [0.25, Math.SQRT2 / 4, 0, 0.25, 0, 0], 1],
    [products, TWO, {}, [1, 0], [...ZEROS, ...ZEROS], 0.5],
    [variation, TWO, CLIPPED, [1, 1], [0.375], 0.6],
    [variation, THREE, {}, [1, 2], [0.875], 12],
    [variation, NUMBER, { slack: 2 }, [1, 130], [4], 240],
  ])('sums, in case %#', (segmentOf, training, changes, row, values, norm) =>
    expect(contributionTo(segmentOf(training, 1), parametersOf(training, changes), row)).toEqual({
      values: near(values),
      norm: expect.closeTo(norm, 4),
    }),
  );

  test('finds the bin of a number by its edges, and that of a listed value by its key', () => {
    const training = aPredictor([aNumber(2), aList(2)], aList(2));
    const columns = [
      [1, 2],
      [4, 7],
    ].map((keys) => ({ keys, shares: [0, 0.5, 0.5] }));
    const person = new Person(training, evenParameters(training, { columns }), unguardedScratch);
    const termsOf = (row: number[]): unknown => {
      person.read(row);
      return toFourPlaces([person.x[1], person.x[2]]);
    };
    expect(
      [
        [1, 4, 1],
        [5, 7, 1],
        [0, 5, 1],
      ].map(termsOf),
    ).toEqual([
      [-0.559, 0.5],
      [0.559, -0.5],
      [0, 0],
    ]);
  });
});

describe('the last round', () => {
  // A move of 1 on the term 0.5 gives her the influence 1/4.
  test.each<[PlanTraining, Changes, number, number]>([
    [NUMBER, { moves: [[0, 1, 0]] }, 130, 1 - 0.5 / 0.75],
    [NUMBER, { moves: [[0, 2, 0]] }, 130, 1 - 2 / 0.2],
    [NUMBER, { moves: [[0, 1, 0]], residualBound: 1 }, 130, 1 - 0.25 / 0.875],
    [TWO, { moves: [[0, 2, 0]] }, 1, Math.log(3) + 0.75 / (1 - 3 / 16)],
  ])("takes a person's own gradient out of her score (%#)", (training, changes, label, score) => {
    const person = new Person(training, parametersOf(training, changes), unguardedScratch);
    expect([person.readAsNew([1, label]), ...person.scores]).toEqual(near([1, score]));
  });

  const BANDS = { lowScore: -1, scoreSpan: 4, bands: 5 };
  test.each<[PlanTraining, Changes, number[], number[]]>([
    [TWO, BANDS, [1, 1], [2]],
    [TWO, BANDS, [2, 2], [33]],
    [TWO, { ...BANDS, scoreSpan: 1 }, [1, 2], [36]],
    [TWO, { ...BANDS, lowScore: 3 }, [1, 1], [0]],
    [TWO, BANDS, [1, 0], []],
    [THREE, {}, [1, 1], [1, 2]],
    [THREE, {}, [1, 3], [0, 4]],
    [THREE, { weights: [ZEROS, ZEROS, ZEROS] }, [1, 1], [0, 2]],
    [THREE, {}, [1, 0], []],
  ])('counts a person of a class (%#)', (training, changes, row, cells) =>
    expect(toFourPlaces(contributionTo(qualitySegment(training), parametersOf(training, changes), row))).toEqual({
      values: range(training === TWO ? 64 : 5).map((cell) => Number(cells.includes(cell))),
      norm: training === TWO ? 1 : 1.4142,
    }),
  );

  const WEIGHTS = [0.35, 0.6, 0.55, 0.6, 1.5, 0.55, 0.55, 0.1, 1 / 60];
  test.each<[Changes, number[], number[]]>([
    [{}, [1, 120], [0.5, 0.25, 0.5, 0.25, 0.25, 0, 0, 0, 0]],
    [{}, [1, 150], [0.5, 0.25, 1, 1, 0.6, 1, 0, 1, 3]],
    [{}, [1, 70], [0.5, 0.25, -1, 1, -0.6, 0, 1, -1, 3]],
    [{ residualLimit: 1 }, [2, 1], [0, 0, -1, 1, 0, 0, 1, -4, 24]],
    [{ residualLimit: 1 }, [2, 999], [0, 0, 1, 1, 0, 1, 0, 4, 24]],
    [{ scoreSpan: 2, residualLimit: 4 }, [1, 120], [1, 1, 0.5, 0.25, 0.5, 0, 0, 0, 0]],
    [{}, [1, 0], range(9).map(() => 0)],
  ])('sums the moments of a number (%#)', (changes, row, moments) => {
    const parameters = parametersOf(NUMBER, { lowScore: -2, scoreSpan: 4, residualLimit: 2, ...changes });
    expect(contributionTo(qualitySegment(NUMBER), parameters, row)).toEqual({
      values: near(moments.map((moment, i) => moment * WEIGHTS[i]!)),
      norm: expect.closeTo(1.4, 4),
    });
  });
});
