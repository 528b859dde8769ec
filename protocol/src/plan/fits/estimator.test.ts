import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { fitTraining } from '../../rules/resolution/fit-plan.ts';
import { widestModel } from '../../task/rounds.ts';
import { expectSafeUnderForgedModels } from '../../testing/forged-models.ts';
import { dot, range } from '../models/fixed-point.ts';
import { columnsOf, type PlanTraining } from '../models/plan.ts';
import { ModelState } from '../models/state.ts';
import { roundOf, roundSums, trainingStep } from '../models/training.ts';
import { logisticCurve } from './numerics.ts';
import type { FitSpec } from './spec.ts';
import { eigenpairs, fromTriangle, withEigenvalues } from './symmetric.ts';

const age = { name: 'age', low: '0', high: '100' };
const ward = { name: 'ward', values: ['a', 'b', 'c'] };
const died = { name: 'died', values: ['false', 'true'] };
const method = 'weighted';
const LINEAR: FitSpec = { kind: 'linear', method, label: 'age', columns: [ward, died, age] };
const LOGISTIC: FitSpec = { kind: 'logistic', method, label: 'died', columns: [age, ward, died] };
const SURVIVAL: FitSpec = {
  kind: 'survival',
  time: 'age',
  event: 'died',
  columns: [{ ...age, step: '25' }, ward, died],
};
const COX: FitSpec = {
  ...SURVIVAL,
  kind: 'cox',
  method,
  columns: [age, ward, { ...age, name: 'days', step: '25' }, died],
};

const visits = { name: 'visits', low: '0', high: '30', whole: true };
const POISSON: FitSpec = { kind: 'poisson', method, label: 'visits', time: 'age', columns: [ward, age, visits] };
const treated = { ...died, name: 'treated', interacts: ['age'] };
const WEIGHTED: FitSpec[] = [
  LINEAR,
  { ...LOGISTIC, risks: 'treated', columns: [age, treated, died] },
  POISSON,
  COX,
  { ...LINEAR, revision: 2 },
  { ...POISSON, revision: 2 },
  { ...COX, revision: 2 },
];

const trainingFor = (fit: FitSpec): PlanTraining => {
  const training = fitTraining(fit);
  if (!training.ok) throw new Error(JSON.stringify(training.rejection));
  return training.value;
};

/** The state after each round, if every round's sums are these numbers in a circle. */
const statesAfter = (training: PlanTraining, numbers: readonly bigint[]): ModelState[] => {
  const states: ModelState[] = [];
  for (const round of range(training.rounds)) {
    const sums = range(roundOf(training, round).length).map((i) => numbers[(i + round) % numbers.length]!);
    states.push(trainingStep(training, states.at(-1), { sums, vaults: 3, microRho: 1000n }));
  }
  return states;
};
const anySums = fc.array(
  fc.oneof(fc.constant(0n), fc.bigInt(-(2n ** 36n), 2n ** 36n), fc.bigInt(-(2n ** 126n), 2n ** 126n)),
  { minLength: 1 },
);

describe.each([SURVIVAL, ...WEIGHTED])('$kind, revision $revision', (fit) => {
  const training = trainingFor(fit);

  test('M5: any sums give a valid model, whose padded size tells nothing of them', async () => {
    const sizes = statesAfter(training, [0n]).map((state) => encodeCanonical(widestModel(state)).length);
    await fc.assert(
      fc.property(anySums, (numbers) => {
        for (const [round, state] of statesAfter(training, numbers).entries()) {
          expect(encodeCanonical(widestModel(state))).toHaveLength(sizes[round]!);
          expect(encodeCanonical(ModelState.parse(state)).length).toBeLessThan(sizes[round]!);
        }
      }),
    );
  });

  test('B4, B7: under a forged model, no row decides a failure or exceeds the bound', () =>
    expectSafeUnderForgedModels(training));

  test('B7: under any model, no row adds more than the bound', async () => {
    const anyRow = fc.tuple(...columnsOf(training).map(({ most }) => fc.nat(most)));
    await fc.assert(
      fc.property(anySums, anyRow, (numbers, row) => {
        const states = statesAfter(training, numbers);
        for (const round of states.keys()) {
          const { add, total } = roundSums(training, round, states[round - 1]?.parameters ?? []);
          add(row);
          expect(dot(total(), total())).toBeLessThanOrEqual(BigInt(roundOf(training, round).bound) ** 2n);
        }
      }),
    );
  });
});

test.each<FitSpec>([LINEAR, { ...COX, revision: 2 }, { ...LOGISTIC, revision: 2 }])(
  'the largest fit of kind $kind fits into a model',
  (fit) => {
    const columns = [...range(32).map((i) => ({ ...age, name: `x${i}`, high: '60', step: '1' })), died];
    expect(ModelState.safeParse(statesAfter(trainingFor({ ...fit, columns }), [5n, 9n]).at(-1)).error).toBeUndefined();
  },
);

test.each<[FitSpec, string]>([
  [{ kind: 'linear' }, 'needs spec.fit.label'],
  [{ kind: 'linear', label: 'y' }, 'columns is missing'],
  [{ ...SURVIVAL, rounds: 5 }, 'takes no spec.fit.rounds'],
  [{ ...LOGISTIC, rounds: 3 }, 'takes 4 to 16 rounds'],
  [{ ...LOGISTIC, columns: [died, age] }, 'are not those'],
  [{ ...LOGISTIC, columns: [{ name: 'x' }, died] }, 'are not those'],
  [{ ...LOGISTIC, columns: [...range(17).map(() => ward), died] }, 'are not those'],
  [{ ...SURVIVAL, columns: [{ ...age, step: '0' }, died] }, 'are not those'],
  [{ ...SURVIVAL, columns: [{ ...age, step: '5' }, age, died] }, 'are not those'],
  [{ ...POISSON, method: undefined }, 'needs spec.fit.method'],
  [{ ...SURVIVAL, revision: 2 }, 'takes no spec.fit.revision'],
  [{ ...SURVIVAL, method }, 'takes no spec.fit.method'],
  [{ ...POISSON, columns: [age, ward, visits] }, 'are not those'],
  [{ ...POISSON, columns: [ward, age, { ...visits, high: '2.5' }] }, 'are not those'],
  [{ ...LOGISTIC, columns: [treated, age, died] }, 'are not those'],
  [{ ...LOGISTIC, risks: 'ward' }, 'are not those'],
  [{ ...COX, columns: [ward, age, died] }, 'are not those'],
  [{ ...COX, columns: [{ ...age, step: '5' }, died] }, 'are not those'],
])('T1: a fit that makes no sense is refused: %#', (fit, problem) =>
  expect(fitTraining(fit)).toMatchObject({ rejection: { problem: expect.stringContaining(problem) } }),
);

test('eigenvalues and their vectors give the matrix back', () =>
  fc.assert(
    fc.property(fc.array(fc.integer({ min: -9, max: 9 }), { minLength: 15, maxLength: 15 }), (triangle) => {
      const matrix = fromTriangle(triangle, 5);
      expect(withEigenvalues(eigenpairs(matrix), (value) => value).flat()).toEqual(
        matrix.flat().map((value) => expect.closeTo(value, 9)),
      );
    }),
  ));

test.each([-40, -8, -0.3, 0, 2, 25])('the logistic curve at %d', (score) =>
  expect(logisticCurve(score)).toBeCloseTo(1 / (1 + Math.exp(-score)), 10),
);
