import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { decodeCanonical, encodeCanonical } from '../../core/encoding/canonical.ts';
import { load } from '../../rules/legacy/gen/release-10-rules.js';
import { expectSafeUnderForgedModels } from '../../testing/forged-models.ts';
import { aTraining, itemRows, trainOn } from '../../testing/training.ts';
import { dot, log2, range, total } from './fixed-point.ts';
import { itemWeights } from './items.ts';
import { columnsOf } from './plan.ts';
import { scoreOfProbability } from './scoring.ts';
import { MAX_ROUNDS } from './spec.ts';
import { ModelState } from './state.ts';
import { roundOf, roundRho, roundSums, trainingStep } from './training.ts';

const EPSILON_1 = 500_000n;

test('X3: the integer functions are close to the real ones', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 2 ** 52 }), (n) => Math.abs(log2(n) / 65_536 - Math.log2(n)) < 2e-5),
  );
  expect(['0.1', '0.5', '0.75'].map(scoreOfProbability)).toEqual([-8999, 0, 4499]);
});

describe.each([1, 2])('items in %i rounds', (rounds) => {
  const training = aTraining('items', { rounds });
  const rows = fc.tuple(...columnsOf(training).map(({ most }) => fc.oneof(fc.constantFrom(0, most), fc.nat(most))));
  const anySums = fc.array(
    fc.oneof(fc.bigInt(-(10n ** 6n), 10n ** 8n), fc.bigInt(-(10n ** 38n), 10n ** 38n), fc.constant(0n)),
    {
      minLength: 1,
    },
  );

  test('B7: whatever the sums, the step gives a model, and under it no subject moves the next sums beyond the bound', () =>
    fc.assert(
      fc.property(rows, anySums, (row, values) => {
        let state: ModelState | undefined;
        for (const round of range(training.rounds)) {
          const { length, bound } = roundOf(training, round);
          const own = roundSums(training, round, state?.parameters ?? []);
          own.add(row);
          expect(own.total()).toHaveLength(length);
          expect(dot(own.total(), own.total())).toBeLessThanOrEqual(BigInt(bound * bound));
          const sums = range(length).map((i) => values[i % values.length]!);
          state = ModelState.parse(
            decodeCanonical(encodeCanonical(trainingStep(training, state, { sums, vaults: 3, microRho: EPSILON_1 }))),
          );
        }
      }),
      { numRuns: 50 },
    ));

  test("X4: each round is release 10's, so that its saved results verify", () =>
    fc.assert(
      fc.property(rows, anySums, (row, values) => {
        let before: ModelState | undefined;
        for (const round of range(rounds)) {
          const sums = range(roundOf(training, round).length).map((i) => values[i % values.length]!);
          const [today, released] = [{ roundOf, roundRho, roundSums, trainingStep }, load()].map((release) => {
            const own = release.roundSums(training, round, before?.parameters ?? []);
            own.add(row);
            const microRho = release.roundRho(training, round, EPSILON_1);
            const state = release.trainingStep(training, before, { sums, vaults: 3, microRho });
            return { ...release.roundOf(training, round), own: own.total(), microRho, state };
          });
          expect(today).toEqual(released);
          before = today!.state;
        }
      }),
      { numRuns: 50 },
    ));

  test('B4, B7: under a forged model, no row decides a failure or exceeds the bound', () =>
    expectSafeUnderForgedModels(training));

  test('B5: the rounds spend the budget and no more', () => {
    const left = 123_457n - total(range(rounds).map((round) => roundRho(training, round, 123_457n)));
    expect(left >= 0n && left < rounds).toBe(true);
  });

  test('X3: neither the order of subjects nor their Vaults change the exact model', () => {
    const all = itemRows(300);
    expect(trainOn(training, [all.slice(100).toReversed(), all.slice(0, 100)])).toEqual(trainOn(training, [all]));
  });
});

test('items that go together recommend each other, far better than popularity does', () => {
  const { parameters, quality } = trainOn(aTraining('items'), [itemRows(1000), itemRows(1000, 1)], EPSILON_1);
  for (const [item, weights] of itemWeights(12, parameters).entries())
    expect(weights.indexOf(Math.max(...weights)) % 4).toBe(item % 4);
  expect(quality!.value).toBeGreaterThan(2 * quality!.baseline);
});

test.each([
  ['logistic', 1],
  ['trees', 3],
  ['ols', 3],
  ['logit', 4],
  ['cox', 4],
] as const)('B5: each round of a saved training of kind %s has the cost that release 10 charged', (kind, least) => {
  for (let rounds = least; rounds <= MAX_ROUNDS; rounds++) {
    const training = { ...aTraining('logistic'), kind, rounds };
    const costs = (costOf: typeof roundRho) => range(rounds).map((round) => costOf(training, round, 123_457n));
    expect(costs(roundRho)).toEqual(costs(load().roundRho));
  }
});
