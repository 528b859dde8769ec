/** In a pilot, the aggregator's host can give the next round any list of parameters. */
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { dot, range } from '../plan/models/fixed-point.ts';
import { columnsOf, type FeatureRow, type PlanTraining } from '../plan/models/plan.ts';
import type { ModelState } from '../plan/models/state.ts';
import { acceptsModel, roundOf, roundSums, trainingStep } from '../plan/models/training.ts';

type Model = readonly number[];

const MAX = 2 ** 31 - 1;
const parameter = fc.oneof(fc.constantFrom(0, 1, -1, MAX, -MAX), fc.integer({ min: -MAX, max: MAX }));

const replaced = (model: Model, at: number, value: number): Model => model.toSpliced(at, 1, value);
const CHANGES: readonly (typeof replaced)[] = [
  replaced,
  (model, at, value) => replaced(model, at, Math.abs(value)),
  (model, at) => replaced(model, at, -(model[at] ?? 1)),
  (model, at) => replaced(model, at, (model[at] ?? 0) >> 10),
  (model, at, value) => [...model].fill(value, at, at + 4),
  (model, at, value) => (value > 0 ? model.toSpliced(at, 0, value) : model.slice(0, at)),
];

/** An arbitrary list rarely has a model's shape, so a forgery is a real model with some changes. */
const forgeriesOf = (model: Model): fc.Arbitrary<Model> =>
  fc
    .array(fc.tuple(fc.constantFrom(...CHANGES), fc.nat(model.length), parameter), { minLength: 1, maxLength: 3 })
    .map((changes) => changes.reduce((forged, [change, at, value]) => change(forged, at, value), model));

const sumsOf = (training: PlanTraining, round: number, model: Model, rows: readonly FeatureRow[]) => {
  const failures: string[] = [];
  const { add, total } = roundSums(training, round, model, (failure) => failures.push(failure));
  for (const row of rows) add(row);
  return { sums: total(), failures };
};

/** The model that each round starts from. */
const modelsOf = (training: PlanTraining, totals: (round: number, model: Model) => bigint[]): Model[] => {
  const models: Model[] = [];
  let state: ModelState | undefined;
  for (let round = 0; round < training.rounds && !state?.stop; round++) {
    models.push(state?.parameters ?? []);
    state = trainingStep(training, state, { sums: totals(round, models[round]!), vaults: 1, microRho: 10n ** 8n });
  }
  return models;
};

const expectEveryStepAccepted = async (training: PlanTraining): Promise<void> => {
  const anySum = fc.oneof(fc.constant(0n), fc.bigInt(-(2n ** 30n), 2n ** 36n), fc.bigInt(-(2n ** 126n), 2n ** 126n));
  await fc.assert(
    fc.property(fc.array(anySum, { minLength: 1 }), (numbers) => {
      const totals = (round: number): bigint[] =>
        range(roundOf(training, round).length).map((i) => numbers[(i + round) % numbers.length]!);
      return modelsOf(training, totals).every((model, round) => acceptsModel(training, round, model));
    }),
  );
};

/** A model of the wrong shape may fail before the first row, which tells nothing. */
const canStart = (training: PlanTraining, round: number, model: Model): boolean => {
  try {
    roundSums(training, round, model);
    return true;
  } catch {
    return false;
  }
};

/**
 * Tests both defences apart. No row fails under a model that is accepted. Under any other, a row
 * still can't throw, exceed the bound, or change what another row adds.
 */
export const expectSafeUnderForgedModels = async (training: PlanTraining): Promise<void> => {
  await expectEveryStepAccepted(training);
  const anyRow = fc.tuple(...columnsOf(training).map(({ most }) => fc.oneof(fc.constantFrom(0, most), fc.nat(most))));
  const people = await fc.sample(anyRow, { numRuns: 300, seed: 1 });
  const models = modelsOf(training, (round, model) => sumsOf(training, round, model, people).sums);
  expect(models.map((model, round) => acceptsModel(training, round, model))).toEqual(
    range(training.rounds).map(() => true),
  );

  const forgeries = fc.oneof(...models.map((real, round) => forgeriesOf(real).map((model) => ({ round, model }))));
  await fc.assert(
    fc.property(forgeries, fc.array(anyRow, { minLength: 4, maxLength: 6 }), ({ round, model }, rows) => {
      const isAccepted = acceptsModel(training, round, model);
      fc.pre(isAccepted || canStart(training, round, model));
      const together = sumsOf(training, round, model, rows);
      const alone = rows.map((row) => sumsOf(training, round, model, [row]));
      const bound = BigInt(roundOf(training, round).bound);

      if (isAccepted) expect(together.failures).toEqual([]);
      expect(together.sums).toEqual(together.sums.map((_, i) => alone.reduce((sum, own) => sum + own.sums[i]!, 0n)));
      for (const { sums, failures } of alone)
        expect(dot(sums, sums)).toBeLessThanOrEqual(failures.length > 0 ? 0n : bound ** 2n);
    }),
    { numRuns: 400 },
  );
};
