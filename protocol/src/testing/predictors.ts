/** Small predictors whose numbers can be derived on paper. */
import { toMemory, type Measured, type RealSegment } from '../plan/fits/estimator.ts';
import { decodePredictor, encodePredictor, type PredictorModel } from '../plan/fits/predictor/model.ts';
import { predictorSums, type PredictorSums } from '../plan/fits/predictor/rounds.ts';
import type { FeatureRow, PlanFeature, PlanTraining } from '../plan/models/plan.ts';
import type { ModelState } from '../plan/models/state.ts';
import { unguardedScratch } from '../plan/person-guard.ts';

export const aList = (most: number): PlanFeature => ({ name: 'x', kind: 'column', where: [], most, scale: 'linear' });
export const aNumber = (most: number, zero = 1): PlanFeature => ({ ...aList(most), zero });
export const aPredictor = (features: PlanFeature[], label: PlanFeature, rounds = 8): PlanTraining => ({
  kind: 'predictor',
  features,
  label,
  rounds,
});

/**
 * Each column lists two values, and half of the people have each. So its first term is 0.5 or -0.5, and its second is
 * 0 unless the value is missing. The terms' order is: the constant 0.5, each column's first, each column's second.
 */
export const evenParameters = (training: PlanTraining, changes: Partial<PredictorModel> = {}): number[] =>
  encodePredictor({
    ...decodePredictor(training, []),
    columns: training.features.map(() => ({ keys: [1, 2], shares: [0, 0.5, 0.5] })),
    ...changes,
  });

export const stateWith = (rounds: number, parameters: number[], sums: Partial<PredictorSums>): ModelState => ({
  rounds,
  parameters,
  memory: toMemory(Object.values<Measured>({ ...predictorSums([]), ...sums })),
  subjects: { all: 0 },
  findings: [],
});

/** Returns one person's vector as the next round reads it, and the norm to which it is clipped. */
export const contributionTo = (
  { length, bound, writer, read }: RealSegment,
  parameters: readonly number[],
  row: FeatureRow,
): { readonly values: readonly number[]; readonly norm: number } => {
  const integers = new Float64Array(length);
  writer(parameters, unguardedScratch)(row, integers);
  const { values, noise } = read({ sums: Array.from(integers, BigInt), deviation: BigInt(bound) }, parameters);
  return { values, norm: noise };
};

/** Rounds each number within a value to four places. */
export const toFourPlaces = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value, (_, one: unknown) => (typeof one === 'number' ? Number(one.toFixed(4)) : one)));
