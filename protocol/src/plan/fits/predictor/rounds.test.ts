import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { encodeCanonical } from '../../../core/index.ts';
import { predictorTraining } from '../../../rules/resolution/predictor-plan.ts';
import { widestModel } from '../../../task/rounds.ts';
import { expectSafeUnderForgedModels } from '../../../testing/forged-models.ts';
import { LONG_RUN, soak } from '../../../testing/long-run.ts';
import { dot, range, total } from '../../models/fixed-point.ts';
import { columnsOf, type FeatureRow, type PlanTraining } from '../../models/plan.ts';
import { ModelState } from '../../models/state.ts';
import { acceptsModel, roundOf, roundRho, roundSums, trainingStep } from '../../models/training.ts';
import type { FitColumn } from '../spec.ts';

const amount: FitColumn = { name: 'amount', type: 'number', low: '-4000000', high: '5000000', step: '0.01' };
const grade: FitColumn = { name: 'grade', type: 'number', low: '1', high: '5', step: '1' };
const listOf = (values: number): FitColumn => ({ name: 'kind', type: 'text', values: range(values).map(String) });
const many = (count: number, column: FitColumn): FitColumn[] => range(count).map(() => column);

/** The state after each round, if every round's sums are these numbers in a circle. */
const statesAfter = (training: PlanTraining, numbers: readonly bigint[]): ModelState[] => {
  const states: ModelState[] = [];
  for (const round of range(training.rounds)) {
    const sums = range(roundOf(training, round).length).map((i) => numbers[(i + round) % numbers.length]!);
    states.push(ModelState.parse(trainingStep(training, states.at(-1), { sums, vaults: 3, microRho: 1000n })));
  }
  return states;
};
const paddedSize = (state: ModelState): number => encodeCanonical(widestModel(state)).length;
const numRuns = soak({ short: 10, long: 100 });

describe.each([
  ['yes or no', listOf(2)],
  ['a class', listOf(3)],
  ['a number', amount],
])('a predictor of %s', (_, label) => {
  const training = predictorTraining([grade, listOf(3), label], 5)!;
  const honest = statesAfter(training, [0n]);

  test('M5: any sums give a model that slices accept, and whose padded size tells nothing', async () => {
    const anySum = fc.oneof(fc.constant(0n), fc.bigInt(-(2n ** 36n), 2n ** 36n), fc.bigInt(-(2n ** 126n), 2n ** 126n));
    const property = fc.property(fc.array(anySum, { minLength: 1 }), (numbers) => {
      const states = statesAfter(training, numbers);
      expect(states.map(paddedSize)).toEqual(honest.map(paddedSize));
      for (const { rounds, parameters } of states.slice(0, -1))
        expect(acceptsModel(training, rounds, parameters)).toBe(true);
    });
    await fc.assert(property, { numRuns });
  });

  test.each(range(training.rounds))(
    "B4, B7: under any numbers as a model, a neighbour stays within round %i's bound",
    async (round) => {
      const length = honest[round - 1]?.parameters.length ?? 0;
      const anyParameter = fc.oneof(fc.nat(5), fc.nat(2 ** 21), fc.integer());
      const anyModel = fc.array(anyParameter, { minLength: length, maxLength: length });
      const anyRow = fc.tuple(...columnsOf(training).map(({ most }) => fc.nat(most)));
      const property = fc.property(anyModel, anyRow, fc.array(anyRow), (model, person, others) => {
        // A row that fails would throw.
        const sumsOf = (rows: readonly FeatureRow[]): bigint[] => {
          const sums = roundSums(training, round, model);
          rows.forEach(sums.add);
          return sums.total();
        };
        const without = sumsOf(others);
        const change = sumsOf([person, ...others]).map((sum, i) => sum - without[i]!);
        expect(change).toEqual(sumsOf([person]));
        expect(dot(change, change)).toBeLessThanOrEqual(BigInt(roundOf(training, round).bound) ** 2n);
        expect(acceptsModel(training, round, [...model, 0])).toBe(false);
      });
      await fc.assert(property, { numRuns });
    },
  );

  if (LONG_RUN)
    test('B4: no change of a real model lets a row decide a failure', () => expectSafeUnderForgedModels(training));
});

test.each([
  ['numbers', [...many(39, amount), amount]],
  ['long lists', [...many(39, listOf(102)), listOf(3)]],
  ['classes', [...many(19, amount), listOf(32)]],
])('the most %s fit into a Task, and their model into the state', (_, columns) => {
  const training = predictorTraining(columns, 5)!;
  const rounds = range(training.rounds);
  expect(Math.max(...rounds.map((round) => roundOf(training, round).length))).toBeLessThanOrEqual(8193);
  expect(total(rounds.map((round) => roundRho(training, round, 5000n)))).toBeLessThanOrEqual(5000n);
  if (LONG_RUN)
    expect(Math.max(...statesAfter(training, [2n ** 33n, 2n ** 31n]).map(paddedSize))).toBeLessThan(149_000);
});

test.each([
  [[grade, listOf(1)]],
  [[grade, listOf(33)]],
  [[...many(20, grade), listOf(32)]],
  [[...many(4, listOf(1000)), listOf(2)]],
  [[{ ...grade, step: '0' }, grade]],
  [[{ ...amount, step: '0.001' }, grade]],
  [[{ name: 'untyped', low: '0', high: '1', step: '1' }, grade]],
])('T1: columns beyond the limits are refused: %#', (columns) => expect(predictorTraining(columns, 8)).toBeUndefined());
