/**
 * Compiles the built-in programs. The kernel computes each subject's features, and the program
 * decides which row goes on to the plan's output (`outputs.ts`):
 *
 *   features, training   the features themselves
 *   rule                 1 if every feature is in its range, and else 0
 *   score                the model's score of the features
 */
import {
  featuresOf,
  PersonGuard,
  roundOf,
  scorer,
  shapeOf,
  tablesRead,
  type BuiltInProgram,
  type PlanTraining,
  type ProgramPlan,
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
const ruleHolds = ({ features, ranges }: Rule, values: readonly Word[]): Word => {
  let holds: Word = 1;
  for (const { feature, atLeast = 0, below = 2 ** 31 } of ranges) {
    const clamped = greatest(0, least(features[feature]!.most, values[feature]!));
    const isInRange = and(isLess(atLeast - 1, clamped), isLess(clamped, below));
    holds = and(holds, isInRange);
  }
  return holds;
};

/** Turns the values that the kernel gives for a subject into that subject's row. */
type MakeRow = (values: Int32Array) => { values: Int32Array | Float64Array };

const rowMaker = (program: BuiltInProgram, scratch: Scratch): MakeRow => {
  if (program.kind !== 'score') return (values) => ({ values });
  const scoreOf = scorer(program.model, scratch);
  const score = scratch(1);
  return (values) => ({ values: score.fill(scoreOf(values)) });
};

/** The time to throw and catch an exception. The padding allows it for every subject. */
const FAILURE_NS = 20_000;
const COPY_FEATURE_NS = 40;
const SCORING_NS = { feature: 200, parameter: 3 };
const TRAINING_NS = { subject: 5_000, outputNumber: 40, pairOfItems: 20 };
/** Up to four segments of a predictor's round each find a subject's bins and scores. */
const PREDICTOR_NS = { column: 400, term: 80, weight: 15 };

const predictorNs = (training: PlanTraining): number => {
  const { bins, terms, scores } = shapeOf(training);
  return PREDICTOR_NS.column * bins.length + terms * (PREDICTOR_NS.term + PREDICTOR_NS.weight * scores);
};

/** The worst-case cost of one subject's row, outside of the kernel. */
const rowCostNs = ({ compute }: ProgramPlan, program: BuiltInProgram): number => {
  const { length: features } = featuresOf(program);
  if (program.kind === 'score')
    return FAILURE_NS + SCORING_NS.feature * features + SCORING_NS.parameter * program.model.parameters.length;
  if (program.kind !== 'training') return COPY_FEATURE_NS * features;
  const { training } = program;
  const round = compute.round?.index ?? 0;
  const pairs = training.kind === 'items' ? features ** 2 : 0;
  const modelNs = training.kind === 'predictor' ? predictorNs(training) : 0;
  const outputNs = TRAINING_NS.outputNumber * roundOf(training, round).length;
  return FAILURE_NS + TRAINING_NS.subject + outputNs + TRAINING_NS.pairOfItems * pairs + modelNs;
};

export const builtInJob = (plan: ProgramPlan, builtIn: BuiltInProgram, collectorOf = outputOf): Job => {
  const features = featuresOf(builtIn);
  const program = new Program(tablesRead(plan));
  const maxValues = builtIn.kind === 'rule' ? [1] : features.map(({ most }) => most);
  // The kernel's row begins with a flag that says whether the subject takes part.
  const ranges = [1, ...maxValues].map((high) => ({ low: 0, high }));
  const rowIn = addRow(program, ranges, (person) => {
    const row = featureRow(person, plan, features);
    if (builtIn.kind !== 'rule') return row;
    const [takesPart, ...values] = row;
    return [takesPart!, ruleHolds(builtIn, values)];
  });
  const collect: Job['collect'] = (memory, { sizes, files, onFailure }) => {
    const kernelRow = rowIn(memory);
    const output = collectorOf(plan.compute, sizes.subjects, files.parameters ?? [], onFailure);
    // The guard wipes its scratch arrays before each subject, and turns a failure into zeros.
    const guard = new PersonGuard();
    const rowOf = rowMaker(builtIn, guard.scratch);
    // All subjects use these two arrays in turn.
    const values = new Int32Array(maxValues.length);
    const row = { values: new Int32Array(builtIn.kind === 'score' ? 1 : values.length) };
    return {
      afterPerson: (_, isCapped) => {
        // The kernel skips a subject above the record cap, so its row is still somebody else's.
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
