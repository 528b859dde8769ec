import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { decodeCanonical, encodeCanonical } from '../../core/encoding/canonical.ts';
import { expectSafeUnderForgedModels } from '../../testing/forged-models.ts';
import { aFeature, aTraining, exactAuc, itemRows, labelledRows, trainOn } from '../../testing/training.ts';
import { sigmoid, dot, log2, ONE, range, total } from './fixed-point.ts';
import { itemWeights } from './items.ts';
import { learners, scoreOfProbability } from './learners.ts';
import { columnsOf } from './plan.ts';
import { ModelState } from './state.ts';
import { roundOf, roundRho, roundSums, trainingStep } from './training.ts';

const EPSILON_1 = 500_000n;
const vaults = range(3).map((seed) => labelledRows(1000, seed));
const unseen = labelledRows(1500, 9);
const changed = (change: (row: number[], i: number) => number[]) => vaults.map((rows) => rows.map(change));

test('X3: the integer functions are close to the real ones', () => {
  fc.assert(fc.property(fc.integer({ min: 1, max: 2 ** 52 }), (n) => Math.abs(log2(n) / 65_536 - Math.log2(n)) < 2e-5));
  const errors = range(40 * ONE).map((i) => Math.abs(sigmoid(i - 20 * ONE) - ONE / (1 + Math.exp(20 - i / ONE))));
  expect(errors.reduce((a, b) => Math.max(a, b))).toBeLessThan(2);
  expect(['0.1', '0.5', '0.75'].map(scoreOfProbability)).toEqual([-8999, 0, 4499]);
});

describe.each([
  aTraining('logistic'),
  aTraining('logistic', { targetAuc: 999 }),
  aTraining('trees', { rounds: 4 }),
  aTraining('items'),
])('$kind in $rounds rounds', (training) => {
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
          if (training.label)
            expect(learners[training.kind].problem(training.features.length, state.parameters)).toBeUndefined();
        }
      }),
      { numRuns: 50 },
    ));

  test('B4, B7: under a forged model, no row decides a failure or exceeds the bound', () =>
    expectSafeUnderForgedModels(training));

  test('B5: the rounds spend the budget and no more', () => {
    const { least, most } = learners[training.kind].rounds;
    for (let rounds = least; rounds <= most; rounds++) {
      const left = 123_457n - total(range(rounds).map((round) => roundRho({ ...training, rounds }, round, 123_457n)));
      expect(left >= 0n && left < rounds).toBe(true);
    }
  });

  test('X3: neither the order of subjects nor their Vaults change the exact model', () => {
    const all = training.label ? labelledRows(300) : itemRows(300);
    expect(trainOn(training, [all.slice(100).toReversed(), all.slice(0, 100)])).toEqual(trainOn(training, [all]));
  });
});

test('logistic regression finds the weights that made the labels', () => {
  const { parameters, findings } = trainOn(aTraining('logistic'), [labelledRows(20_000)]);
  const [base, first, ...weights] = parameters.map((value) => value / ONE);
  [5, -3, 0, 0].forEach((weight, i) => expect(Math.abs(weights[i]! - weight)).toBeLessThan(0.3));
  expect(Math.abs(base! + first! / 2 + 1)).toBeLessThan(0.15);
  expect(findings).toEqual([]);
});

test('trees learn what no line separates', () => {
  const crossed = (seed: number) => labelledRows(2000, seed, (a, b) => (a < 0.5 === b < 0.5 ? 2 : -2));
  const aucOf = (kind: 'logistic' | 'trees') =>
    exactAuc(aTraining(kind), trainOn(aTraining(kind), [crossed(0)], EPSILON_1).parameters, crossed(1));
  expect(aucOf('logistic')).toBeLessThan(0.55);
  expect(aucOf('trees')).toBeGreaterThan(0.8);
});

test('items that go together recommend each other, far better than popularity does', () => {
  const { parameters, quality } = trainOn(aTraining('items'), [itemRows(1000), itemRows(1000, 1)], EPSILON_1);
  for (const [item, weights] of itemWeights(12, parameters).entries())
    expect(weights.indexOf(Math.max(...weights)) % 4).toBe(item % 4);
  expect(quality!.value).toBeGreaterThan(2 * quality!.baseline);
});

test('the measured AUC is off by about the noise that it states', () => {
  const training = aTraining('logistic', { rounds: 2 });
  const squares = range(30).map((seed) => {
    const { parameters, quality } = trainOn(training, [vaults[0]!], 100_000n, seed);
    return ((quality!.value - 1000 * exactAuc(training, parameters, vaults[0]!)) / quality!.noise) ** 2;
  });
  expect(Math.abs(Math.sqrt(squares.reduce((a, b) => a + b) / 30) - 1)).toBeLessThan(0.4);
});

describe.each(['logistic', 'trees'] as const)('%s', (kind) => {
  const training = aTraining(kind);
  test('three Vaults at epsilon 1 come close to the weights that made the labels', () => {
    const best = exactAuc(aTraining('logistic'), [0, 0, 5 * ONE, -3 * ONE, 0, 0], unseen);
    expect(exactAuc(training, trainOn(training, vaults, EPSILON_1).parameters, unseen)).toBeGreaterThan(best - 0.02);
  });
  test('I2: training stops at its target, with the model that was measured', () => {
    const { stop, rounds, quality, parameters } = trainOn({ ...training, rounds: 8, targetAuc: 750 }, vaults);
    expect([stop, rounds]).toEqual(['metric', kind === 'trees' ? 3 : 2]);
    expect(Math.abs(quality!.value / 1000 - exactAuc(training, parameters, vaults.flat()))).toBeLessThan(0.02);
  });
  test('labels that most subjects lack are named, and those subjects teach nothing', () => {
    const rows = changed((row, i) => [...row, Number(i % 4 === 0)]);
    const { findings, parameters, subjects } = trainOn({ ...training, known: aFeature('known', 1) }, rows);
    expect([findings, subjects.all]).toEqual([[{ code: 'LabelsMissing' }], 3000]);
    expect(parameters).toEqual(trainOn(training, [rows.flat().filter((row) => row[5] === 1)]).parameters);
  });
  test('a label that nobody has ends training after one round', () => {
    const rows = changed((row) => row.with(4, 0));
    expect(trainOn(training, rows)).toMatchObject({ rounds: 1, stop: 'labels', findings: [{ code: 'LabelConstant' }] });
  });
  test('a constant feature is named', () => {
    const rows = changed((row) => row.with(2, 7));
    expect(trainOn(training, rows).findings).toEqual([{ code: 'FeatureConstant', feature: 2 }]);
  });
  test('a feature that equals the label is found out', () => {
    const rows = changed((row) => row.with(1, 100 * row[4]!));
    expect(trainOn(training, rows).findings).toEqual([
      { code: 'LabelLeaks', ...(kind === 'logistic' && { feature: 1 }) },
    ]);
  });
});
