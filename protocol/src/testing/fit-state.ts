/** The state that a fit would have after its last round, if that had measured the given sums. */
import { toMemory } from '../plan/fits/estimator.ts';
import { toParameters } from '../plan/fits/legacy/standardize.ts';
import { encodeModel } from '../plan/fits/weighted/model.ts';
import {
  weightedSums,
  type Measured,
  type ModelState,
  type PlanTraining,
  type WeightedModel,
  type WeightedSums,
} from '../plan/index.ts';

export const aFitState = (
  { rounds }: PlanTraining,
  sums: readonly Measured[],
  legacyModel?: Parameters<typeof toParameters>[0],
): ModelState => ({
  rounds,
  parameters: legacyModel ? toParameters(legacyModel) : [],
  memory: toMemory(sums),
  subjects: { all: 0 },
  findings: [],
});

export const aWeightedState = (training: PlanTraining, model: WeightedModel, sums: WeightedSums): ModelState => {
  const names = Object.keys(weightedSums(training, aFitState(training, []))) as (keyof WeightedSums)[];
  const lists = names.map((name) => sums[name] ?? { values: [], noise: 0 });
  return { ...aFitState(training, lists), parameters: encodeModel(training, model) };
};
