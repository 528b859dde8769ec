/** The state that a fit would have after its last round, if that had measured the given sums. */
import { toMemory } from '../plan/fits/estimator.ts';
import { encodeModel } from '../plan/fits/weighted/model.ts';
import {
  weightedSums,
  type Measured,
  type ModelState,
  type PlanTraining,
  type Standardization,
  type WeightedModel,
  type WeightedSums,
} from '../plan/index.ts';

/** An unweighted regression's parameters, of which its readers take only the columns. */
const unweightedParameters = (columns: readonly Standardization[]): number[] =>
  [0, 0, ...columns.map(() => 0), ...columns.flatMap(({ centre, scale }) => [centre, scale])].map(
    (real) => real * 2 ** 20,
  );

export const aFitState = (
  { rounds }: PlanTraining,
  sums: readonly Measured[],
  unweightedColumns?: readonly Standardization[],
): ModelState => ({
  rounds,
  parameters: unweightedColumns ? unweightedParameters(unweightedColumns) : [],
  memory: toMemory(sums),
  subjects: { all: 0 },
  findings: [],
});

export const aWeightedState = (training: PlanTraining, model: WeightedModel, sums: WeightedSums): ModelState => {
  const names = Object.keys(weightedSums(training, aFitState(training, []))) as (keyof WeightedSums)[];
  const lists = names.map((name) => sums[name] ?? { values: [], noise: 0 });
  return { ...aFitState(training, lists), parameters: encodeModel(training, model) };
};
