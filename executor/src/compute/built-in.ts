/**
 * The built-in programs: the kernel gives each subject's features, and a function makes its row.
 */
import {
  featuresOf,
  PersonGuard,
  roundOf,
  scorer,
  tablesRead,
  type BuiltInProgram,
  type Plan,
  type PlanCompute,
  type Scratch,
} from '@scs/protocol/plan';
import type { Job } from '../execution-context.ts';
import { Program } from '../kernel/program.ts';
import { addRow } from '../kernel/rows.ts';
import { and, greatest, isLess, least, type Word } from '../kernel/words.ts';
import { featureRow } from '../sql/programs.ts';
import { outputOf } from './outputs.ts';

type Rule = Extract<BuiltInProgram, { kind: 'rule' }>;

/** Returns 1 if every feature is in its range. It runs in the kernel, where nothing can fail. */
const ruleHolds = ({ features, ranges }: Rule, values: readonly Word[]): Word =>
  ranges.reduce<Word>((holds, { feature, atLeast = 0, below = 2 ** 31 }) => {
    const value = greatest(0, least(features[feature]!.most, values[feature]!));
    return and(holds, and(isLess(atLeast - 1, value), isLess(value, below)));
  }, 1);

/** Returns the function that makes a subject's row of the kernel's. Only a score computes more. */
const rowMaker = (
  program: BuiltInProgram,
  scratch: Scratch,
): ((values: Int32Array) => { values: Int32Array | Float64Array }) => {
  if (program.kind !== 'score') return (values) => ({ values });
  const scoreOf = scorer(program.model, scratch);
  const score = scratch(1);
  return (values) => ({ values: score.fill(scoreOf(values)) });
};

/** The time to throw and catch an exception. The padding allows it for every subject. */
const FAILURE_NS = 20_000;
/** The time to score a subject by the trees of one earlier round, twice. */
const TREES_NS = 700;

/** The worst-case cost of one subject's row, outside of the kernel. */
const rowCostNs = ({ compute }: Plan, program: BuiltInProgram): number => {
  const { length: features } = featuresOf(program);
  if (program.kind === 'score') return FAILURE_NS + 200 * features + 3 * program.model.parameters.length;
  if (program.kind !== 'training') return 40 * features;
  const { training } = program;
  const round = compute?.round?.index ?? 0;
  const pairs = training.kind === 'items' ? features ** 2 : 0;
  const trees = training.kind === 'trees' ? TREES_NS * round : 0;
  return FAILURE_NS + 5_000 + 40 * roundOf(training, round).length + 20 * pairs + trees;
};

export const builtInJob = (plan: Plan, compute: PlanCompute, builtIn: BuiltInProgram, collectorOf = outputOf): Job => {
  const features = featuresOf(builtIn);
  const program = new Program(tablesRead(plan));
  const highs = builtIn.kind === 'rule' ? [1] : features.map(({ most }) => most);
  // The kernel's row begins with a flag that says whether the subject takes part.
  const ranges = [1, ...highs].map((high) => ({ low: 0, high }));
  const rowIn = addRow(program, ranges, (person) => {
    const row = featureRow(person, plan, features);
    return builtIn.kind === 'rule' ? [row[0]!, ruleHolds(builtIn, row.slice(1))] : row;
  });
  const collect: Job['collect'] = (memory, { sizes, files, onFailure }) => {
    const kernelRow = rowIn(memory);
    const output = collectorOf(compute, sizes.subjects, files.parameters ?? [], onFailure);
    const guard = new PersonGuard();
    const rowOf = rowMaker(builtIn, guard.scratch);
    const values = new Int32Array(highs.length);
    const row = { values: new Int32Array(builtIn.kind === 'score' ? 1 : values.length) };
    return {
      afterPerson: (_, isCapped) => {
        if (isCapped) kernelRow.fill(0);
        for (let i = 0; i < values.length; i++) values[i] = kernelRow[1 + i]!;
        const takesPart = kernelRow[0]! | 0;
        const guarded = guard.vectorOrZeros(rowOf, values);
        const hasFailed = 'failure' in guarded;
        if (hasFailed && takesPart === 1) onFailure?.(guarded.failure);
        for (let i = 0; i < row.values.length; i++) row.values[i] = guarded.values[i] ?? 0;
        output.take(hasFailed ? 0 : takesPart, row);
      },
      result: output.found,
    };
  };
  return { program, nsPerPerson: rowCostNs(plan, builtIn), collect };
};
