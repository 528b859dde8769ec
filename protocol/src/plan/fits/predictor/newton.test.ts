/** A predictor's steps and bounds, for 1,000 people and terms of ±0.5. Each term's sum of squares is then 250. */
import { describe, expect, test } from 'vitest';
import { aList, aPredictor, toFourPlaces } from '../../../testing/predictors.ts';
import type { Measured } from '../estimator.ts';
import { toTriangle, type Vector } from '../symmetric.ts';
import { classBound, numberBound, qualityBounds, slackFor } from './bounds.ts';
import { decodePredictor } from './model.ts';
import { finalWeights, nextWeights, type StepInput } from './newton.ts';

interface Case {
  /** The column of each term after the constant. */
  readonly columns?: readonly number[];
  readonly classes?: number;
  readonly gradient?: Vector;
  readonly noise?: number;
  /** The same for each term. */
  readonly curvature?: number;
  /** Only the constant and the first other term are leading, unless this has more rows. */
  readonly products?: Measured;
  readonly weights?: Vector;
  readonly moves?: Vector;
}
const productsOf = (square: number, together = 0, noise = 0): Measured => ({
  values: toTriangle([
    [250, together],
    [together, square],
  ]),
  noise,
});

const inputOf = (given: Case): StepInput => {
  const { columns = [0], classes = 0, gradient = [], noise = 0, curvature = 250, products = productsOf(250) } = given;
  const terms = [-1, ...columns].map((column) => ({
    column,
    values: column < 0 ? [0.5] : [0.5, -0.5],
    square: 0.25,
    fourth: 1 / 16,
  }));
  const scores = classes > 2 ? classes : 1;
  const each = (own: Vector = terms.map(() => 0)): Vector[] => Array.from({ length: scores }, () => own);
  const blank = decodePredictor(aPredictor([], aList(2)), []);
  return {
    shape: { bins: [...new Set(columns)].map(() => 1), terms: terms.length, leading: 2, classes, scores },
    model: { ...blank, reach: 2, weights: each(given.weights), moves: each(given.moves) },
    terms,
    people: 1_000,
    gradient: { values: gradient, noise },
    curvature: { values: each(terms.map(() => curvature)).flat(), noise: 0 },
    products,
  };
};

// The divisor of a step is the curvature, plus a penalty of 6, plus four times the gradient's noise.
test.each<[string, Case, number[]]>([
  ['divides by 256', { gradient: [128, -64] }, [0.5, -0.25]],
  ['is damped by noise', { gradient: [150, -75], noise: 11 }, [0.5, -0.25]],
  ['pulls each weight but the constant to zero', { gradient: [128, 76], weights: [2, 2] }, [0.5, 0.25]],
  ['repeats 30 % of a move along the gradient', { gradient: [128, 0], moves: [1, 2] }, [0.8, 0.6]],
  ['repeats none against it', { gradient: [128, 0], moves: [-1, 2] }, [0.5, 0]],
  ['repeats none across it', { gradient: [128, 0], moves: [0, 2] }, [0.5, 0]],
  ['solves for correlated terms', { gradient: [206, -28], products: productsOf(250, 100) }, [1, -0.5]],
  // The term of column 0 repeats 1 + 0.4² terms. A column without a leading term is taken to repeat 2.
  [
    'shortens the other terms of a repeated column',
    { columns: [0, 0, 1], gradient: [0, 0, 296, 506], products: productsOf(250, 100) },
    [0, 0, 1, 1],
  ],
  // The floor is 11 and the doubt 31, so the second term's curvature is 11 * 281 / 31.
  ['raises a vanishing eigenvalue', { gradient: [0, 6 + 3_091 / 31], products: productsOf(0, 0, 10) }, [0, 1]],
  ['has the curvature of two classes', { classes: 2, curvature: 62.5, gradient: [68.5, -137] }, [1, -2]],
  ['changes no log-odds by more than 2', { classes: 2, curvature: 62.5, gradient: [-685, 137] }, [-4, 2]],
  ['limits each column by itself', { classes: 2, curvature: 62.5, gradient: [68.5, 685] }, [1, 4]],
  ['has no such limit for a number', { gradient: [0, 2_560] }, [0, 10]],
  [
    'is a third shorter for three classes',
    { classes: 3, curvature: 50, gradient: [81, 0, 0, 162, -81, 0] },
    [1, 0, 0, 2, -1, 0],
  ],
])('a step %s', (_, given, moves) => {
  const next = nextWeights(inputOf(given));
  expect(toFourPlaces(next.moves.flat())).toEqual(moves);
  expect(toFourPlaces(next.weights.flat())).toEqual(moves.map((move, i) => move + (given.weights?.[i] ?? 0)));
});

test.each<[string, number, Case, number[], number[]]>([
  ['is whole if it is the only one', 1, { gradient: [128, 64] }, [0.5, 0.25], [0, 0.0625]],
  ['is otherwise 60 % of one', 2, { gradient: [128, 70], weights: [1, 1] }, [1.3, 1.15], [0, 0.0625]],
  // The weight 0.1 has the influence 0.003822, has reached 0.9556 of the truth, and has the noise variance 0.001978.
  // So its true square is estimated at 0.008786, and its factor is 0.9556 * 0.008786 / 0.01.
  ['shrinks a weight that is near its noise', 2, { gradient: [50, 50], noise: 11 }, [0.1, 0.084], [0, 0.0566]],
  ['keeps one that is far from it', 2, { gradient: [0, 5_000], noise: 11 }, [0, 10], [0, 0.0618]],
])('the last step %s', (_, steps, given, weights, moves) =>
  expect(toFourPlaces(finalWeights(inputOf(given), steps))).toEqual({ weights: [weights], moves: [moves] }),
);

describe('the bounds', () => {
  test('widen with the fourth root of the clarity, from 400 on', () =>
    expect([1, 400, 6_400, 1e9].map(slackFor)).toEqual([1, 1, 2, 8]));

  test('leave room for the rarest of more than two classes', () =>
    expect([classBound([0.9, 0.1]), classBound([0.5, 0.25, 0.25])]).toEqual([0.5, Math.sqrt(1.375)]));

  test.each<[Case, number[], number]>([
    [{}, [5, 1], 0.75],
    [{ columns: [0, 1] }, [5, 1, -1], 0.5],
    [{ products: productsOf(0) }, [5, 1], 0.875],
    [{}, [0, 3], 0.15],
  ])('of a number shrink with the variance that is left (%#)', (given, weights, unexplained) =>
    expect(numberBound(inputOf(given), weights)).toBeCloseTo(0.55 * 2 * Math.sqrt(unexplained), 6),
  );

  // The score's deviation is 2, and its mean is half of the constant's weight.
  test.each([
    [0, 2, 1, 100, [-3, 8, 4, 2.8]],
    [0, 2, 1e4, 100, [-15, 32, 23, 8]],
    [0, 2, 1e8, 100, [-39, 80, 32, 40]],
    [3, 2, 1e4, 100, [-9, 20, 23, 8]],
    [2, -2, 1e4, 100, [-8.5, 20, 23, 8]],
    [2, 8, 1e4, 100, [-10, 20, 23, 8]],
    [2, -8, 1e4, 100, [-10, 20, 23, 8]],
    [0, 2, 1e4, 1, [-3, 12, 23, 8]],
  ])(
    'of the last round, for %i classes, the constant %i and the clarity %i',
    (classes, constant, clarity, far, expected) => {
      const input = inputOf({ classes });
      const terms = input.terms.with(1, { ...input.terms[1]!, values: [-far, 2 * far] });
      const { lowScore, scoreSpan, bands, residualLimit } = qualityBounds({ ...input, terms }, [constant, 4], clarity);
      expect(toFourPlaces([lowScore, scoreSpan, bands, residualLimit / (1.1 * Math.sqrt(0.15))])).toEqual(expected);
    },
  );
});
