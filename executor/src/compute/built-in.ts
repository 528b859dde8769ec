/**
 * The built-in programs: the kernel gives each subject's features, and a function makes its row.
 */
import {
  featuresOf,
  roundOf,
  scorer,
  tablesRead,
  type BuiltInProgram,
  type Plan,
  type PlanCompute,
} from '@scs/protocol/plan';
import type { Job } from '../execution-context.ts';
import { Program } from '../kernel/program.ts';
import { addRow } from '../kernel/rows.ts';
import { featureRow } from '../sql/programs.ts';
import { outputOf } from './outputs.ts';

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

/** The worst-case cost of one subject's row, outside of the kernel. */
const rowCost = ({ compute }: Plan, program: BuiltInProgram): number => {
  const { length: features } = featuresOf(program);
  if (program.kind === 'score') return 200 * features + 3 * program.model.parameters.length;
  if (program.kind !== 'training') return 40 * features;
  const pairs = program.training.kind === 'items' ? features ** 2 : 0;
  return 5_000 + 40 * roundOf(program.training, compute?.round?.index ?? 0).length + 20 * pairs;
};

export const builtInJob = (plan: Plan, compute: PlanCompute, builtIn: BuiltInProgram): Job => {
  const features = featuresOf(builtIn);
  const program = new Program(tablesRead(plan));
  const ranges = [1, ...features.map(({ most }) => most)].map((high) => ({ low: 0, high }));
  const rowIn = addRow(program, ranges, (person) => featureRow(person, plan, features));
  const collect: Job['collect'] = (memory, { sizes, files }) => {
    const found = rowIn(memory);
    const output = outputOf(compute, sizes.subjects, files.parameters ?? []);
    const verdict = subjectScorerOf(builtIn);
    const values = new Int32Array(features.length);
    const row = { values: verdict ? new Int32Array(1) : values };
    return {
      afterPerson: (_, isCapped) => {
        if (isCapped) found.fill(0);
        for (let i = 0; i < values.length; i++) values[i] = found[1 + i]!;
        if (verdict) row.values[0] = verdict(values);
        output.take(found[0]! | 0, row);
      },
      result: output.found,
    };
  };
  return { program, nsPerPerson: rowCost(plan, builtIn), collect };
};
