/** Whole runs of a predictor on a few kinds of people. `rounds.test.ts` has the runs under forged numbers. */
import { describe, expect, test } from 'vitest';
import { sha256Hex } from '../../../core/encoding/hash.ts';
import { encodeCanonical } from '../../../core/index.ts';
import { aList, aNumber, aPredictor, toFourPlaces } from '../../../testing/predictors.ts';
import { range } from '../../models/fixed-point.ts';
import type { FeatureRow, PlanFeature, PlanTraining } from '../../models/plan.ts';
import type { ModelState } from '../../models/state.ts';
import { roundSums } from '../../models/training.ts';
import { decodePredictor } from './model.ts';
import { hasLearned, predictor, predictorSums } from './rounds.ts';
import { effectsOf, termsOfBins } from './terms.ts';

interface Run {
  /** Each row stands for so many people. */
  readonly copies?: number;
  /** The deviation of the noise, in people who use a round's whole bound. */
  readonly noise?: number;
  readonly rounds?: number;
}
const statesOf = (training: PlanTraining, rows: readonly FeatureRow[], run: Run = {}): ModelState[] => {
  const { copies = 10_000, noise = 0, rounds = training.rounds } = run;
  const deviation = BigInt(noise * 2 ** 24);
  const states: ModelState[] = [];
  for (const round of range(rounds)) {
    const sums = roundSums(training, round, states.at(-1)?.parameters ?? []);
    rows.forEach(sums.add);
    // The noise takes the values -1.5 to 1.5 deviations in a fixed order.
    const noised = sums
      .total()
      .map((sum, i) => BigInt(copies) * sum + (deviation * BigInt(((i * i + i + round) % 7) - 3)) / 2n);
    const totals = predictor
      .segments(training, round)
      .map(({ length }) => ({ sums: noised.splice(0, length), deviation }));
    states.push(predictor.step(training, states.at(-1), totals));
  }
  return states;
};
/** `people` has the number of rows with each label, from NULL on, for the values 1 and 2 of one column. */
const rowsOf = (...people: number[][]): number[][] =>
  people.flatMap((counts, value) => counts.flatMap((count, label) => range(count).map(() => [value + 1, label])));

test('the budget is 4 % and 7 % for the bins, 77 % for the steps, and 12 % for the quality', () => {
  expect(predictor.shares(8).map((share) => share / 5)).toEqual([4, 7, 24.2, 13.2, 13.2, 13.2, 13.2, 12]);
  const partsOf = (round: number) =>
    predictor.segments(aPredictor([aList(2)], aList(2)), round).map(({ bound }) => bound ** 2 / 2 ** 48);
  // The first step gives 5/11 to its curvature, products and variation, as 18 : 75 : 7.
  expect(toFourPlaces([2, 3, 6, 7].map(partsOf))).toEqual([
    [0.5455, 0.0818, 0.3409, 0.0318],
    [0.96, 0.04],
    [0.96, 0.04],
    [1],
  ]);
});

describe('without noise', () => {
  const training = aPredictor([aList(2)], aList(2));
  const scoresIn = (own: PlanTraining, { parameters }: ModelState): number[][] => {
    const { columns, weights } = decodePredictor(own, parameters);
    return weights.map((one) =>
      effectsOf(termsOfBins(own, columns), one, 0)
        .slice(1)
        .map((effect) => effect + one[0]! / 2),
    );
  };
  const near = (values: readonly number[]): unknown[] => values.map((value) => expect.closeTo(value, 1));

  test('it counts the people, begins at their share, and ends at the log-odds of each value', () => {
    const states = statesOf(training, rowsOf([1, 3, 1], [0, 2, 2]));
    expect(states.map(hasLearned)).toEqual([false, false, true, true, true, true, true, true]);
    expect(states.map(({ subjects, stop }) => [subjects.all, stop])).toEqual(states.map(() => [80_000, undefined]));
    expect(scoresIn(training, states[1]!)).toEqual([near([Math.log(3 / 5), Math.log(3 / 5)])]);
    expect(scoresIn(training, states[7]!)).toEqual([near([-Math.log(3), 0])]);
    expect(predictorSums(states[7]!.memory)).toMatchObject({
      unlabelled: { values: near([10_000]) },
      classes: { values: near([50_000, 30_000]) },
      products: { values: [] },
      // The two values' shares of yes lie 1/8 from their mean, and the label's variance is 15/64.
      explained: { values: [expect.closeTo(1 / 15, 3)] },
    });
  });

  test('each of three classes begins at the logarithm of its share', () => {
    const three = aPredictor([aList(2)], aList(3));
    const state = statesOf(three, rowsOf([0, 2, 0, 0], [0, 0, 1, 1]), { rounds: 3 });
    expect(scoresIn(three, state[1]!).map(([score]) => score)).toEqual(near([0.5, 0.25, 0.25].map(Math.log)));
    // The label's variance is 5/8, and 1/4 of it is left within the values.
    expect(predictorSums(state[2]!.memory).explained.values).toEqual([expect.closeTo(0.6, 3)]);
  });

  test("a number ends at each value's mean", () => {
    const own = aPredictor([aList(2)], aNumber(5));
    const last = statesOf(own, rowsOf([0, 1, 1], [0, 0, 0, 0, 1, 1])).at(-1)!;
    const { centre, unit } = decodePredictor(own, last.parameters);
    expect(scoresIn(own, last)[0]!.map((score) => centre + unit * score)).toEqual(near([1.5, 4.5]));
  });

  test.each([
    [0, 0, 'labels'],
    [1, 0, undefined],
    [1, 16_000, 'labels'],
  ])('with %i of ten in the second class and the noise %i, the second round stops for %s', (second, noise, stop) =>
    expect(statesOf(training, rowsOf([0, 10 - second, second]), { noise, rounds: 2 })[1]!.stop).toBe(stop),
  );
});

describe('X3: a replay gives the states of release 9, bit for bit', () => {
  const FEW = [aNumber(100_000, 5_000), aNumber(4), aList(5)];
  const MANY = [...FEW, aList(40), aNumber(700)];
  /** The first column is skewed, the label follows it, and each eleventh value is NULL. */
  const rowsFor = (features: readonly PlanFeature[], label: PlanFeature): number[][] =>
    range(60).map((person) => {
      const size = (person + 1) / 61;
      const parts = features.map((_, i) => (i === 0 ? size * size * size : ((person * (2 * i + 5)) % 61) / 61));
      const mixed = 0.7 * size + 0.3 * parts[1]!;
      return [...features, label].map(({ most }, i) =>
        (person + i) % 11 === 0 ? 0 : 1 + Math.floor(most * (parts[i] ?? mixed * mixed)),
      );
    });

  // Release 9 computed these digests. Masters and challengers of any release must agree, so a change of this
  // arithmetic needs a new protocol version, and never a new digest.
  test.each([
    [FEW, aList(2), 1, '18352e90d181027c'],
    [FEW, aList(2), 64, '3130d11b6ef7b94e'],
    [FEW, aList(4), 16, '6ea45acca31bbe6e'],
    [FEW, aNumber(10_000), 0.125, '998dce6e62872a1e'],
    [FEW, aNumber(10_000), 64, 'dd3d324e84c7a568'],
    [MANY, aList(2), 8, '62f7ab58b959f0ed'],
  ])('in case %#', (features, label, noise, digest) => {
    const states = statesOf(aPredictor(features, label, 6), rowsFor(features, label), { copies: 100, noise });
    expect(sha256Hex(encodeCanonical(states)).slice(0, 16)).toBe(digest);
  });
});
