/** The built-in programs: SQL computes each subject's features, and a function makes its row. */
import { featuresOf, roundOf, scorer, type BuiltInProgram, type Plan } from '@scs/protocol/plan';
import { rowsCost, type PublicSizes } from '@scs/protocol/sql';
import { featureFault } from '../column-checks.ts';
import { done, type ExecutorOutcome } from '../fault.ts';
import type { PlanResult, ExecutionContext } from '../execution-context.ts';
import type { RowCollector } from './outputs.ts';
import { featureRows } from '../sql/programs.ts';
import { readRows } from '../sql/rows.ts';

/** Returns the function that scores a subject, or undefined if the features are the output. */
const subjectScorerOf = (program: BuiltInProgram): ((features: Int32Array) => number) | undefined => {
  if (program.kind === 'score') return scorer(program.model);
  if (program.kind !== 'rule') return undefined;
  return (features) =>
    program.ranges.reduce(
      (all, { feature, atLeast = 0, below = 2 ** 31 }) =>
        all & Number(features[feature]! >= atLeast) & Number(features[feature]! < below),
      1,
    );
};

/** The worst-case cost of one subject's row, outside of the database. */
const rowCost = ({ compute }: Plan, program: BuiltInProgram): number => {
  const { length: features } = featuresOf(program);
  if (program.kind === 'score') return 200 * features + 3 * program.model.parameters.length;
  if (program.kind !== 'training') return 40 * features;
  const pairs = program.training.kind === 'items' ? features ** 2 : 0;
  return 5_000 + 40 * roundOf(program.training, compute?.round?.index ?? 0).length + 20 * pairs;
};

export const builtInCost = (plan: Plan, program: BuiltInProgram, sizes: PublicSizes): number =>
  rowsCost(featureRows(plan, featuresOf(program)), sizes) + sizes.subjects * rowCost(plan, program);

export const runBuiltIn = async (
  execution: ExecutionContext,
  program: BuiltInProgram,
  output: RowCollector,
): Promise<ExecutorOutcome<PlanResult>> => {
  const { plan, columns } = execution;
  const features = featuresOf(program);
  const unfit = features.map((feature) => featureFault(feature, columns)).find(Boolean);
  if (unfit) return unfit;
  const verdict = subjectScorerOf(program);
  const values = new Int32Array(features.length);
  const row = { values: verdict ? new Int32Array(1) : values };
  const take = ([parts, ...found]: readonly Int32Array[]): void =>
    parts!.forEach((part, subject) => {
      for (let i = 0; i < values.length; i++) values[i] = found[i]![subject]!;
      if (verdict) row.values[0] = verdict(values);
      output.take(part, row);
    });
  await readRows(execution, featureRows(plan, features), take);
  return done(output.found());
};
