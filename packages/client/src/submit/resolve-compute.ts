/** Checks and describes a task's program and output, for `resolve` and `submit`. */
import {
  keptColumn,
  moduleProblem,
  programMs,
  rowLength,
  trainingOf,
  type PlanCompute,
  type PlanFeature,
  type PlanInput,
  type PlanOutput,
  type PlanPredicate,
  type PlanProgram,
  type PlanTraining,
} from '@scs/protocol/plan';
import type { TaskSpec } from '@scs/protocol/resources';
import { moduleBytes } from '@scs/protocol/rules';
import { ScsError } from '../errors.ts';
import { KIND_NAMES } from '../spec-train/card-lines.ts';

/** Throws ScsError for a WebAssembly module that the slices, which run it, would refuse. */
export const checkModule = ({ module: code }: TaskSpec, compute: PlanCompute): void => {
  const { program } = compute;
  if (program.kind !== 'module' || code === undefined) return;
  const { inputs, parameters } = program;
  const shape = { ...program, columns: inputs.length, outputs: rowLength(compute), parameters: parameters.length };
  const problem = moduleProblem(moduleBytes(code), shape, parameters);
  if (problem !== undefined) throw new ScsError('ProgramRefused', problem);
};

type Line = readonly [name: string, value: string];
/** Describes a list of alternative predicates in words. */
type DescribePredicates = (alternatives: readonly PlanPredicate[]) => string;

const inputLines = (input: PlanInput, place: number, describe: DescribePredicates): Line[] => {
  const name = `input ${place}`;
  if (input.kind === 'group') return input.groups.map((group, i) => [i === 0 ? name : '', `${i}: ${describe(group)}`]);
  if (input.kind === 'day') return [[name, `${input.column} as days since 1970, in steps of ${input.step}`]];
  return [[name, `${input.column}, clipped to ${input.low}..${input.high}`]];
};

/**
 * Whether the feature reads a kept feature, which an earlier task left in the Vaults. A plan
 * encodes a rule on a kept feature as a feature with that single condition.
 */
const readsKept = ({ where }: PlanFeature): boolean =>
  where.flat().some(({ column }) => column.startsWith(keptColumn('')));

const WASM_PAGE_KIB = 64;

const moduleLines = (program: Extract<PlanProgram, { kind: 'module' }>, describe: DescribePredicates): Line[] => {
  const { digest, fuel, pages, mostRecords, inputs } = program;
  const secondsPerMillion = Math.ceil(programMs(program, 1_000_000) / 1000);
  return [
    ['program', `module ${digest}`],
    ['each subject', `${fuel} fuel, ${WASM_PAGE_KIB * pages} KiB of memory, ${mostRecords} records at most`],
    ['time', `${secondsPerMillion} s for a million subjects, whatever the program does`],
    ...inputs.flatMap((input, place) => inputLines(input, place, describe)),
  ];
};

const featureLines = (features: readonly PlanFeature[], describe: DescribePredicates): Line[] =>
  features
    .filter((feature) => !readsKept(feature))
    .map(({ name, kind, column, where, most }): Line => {
      const conditions = where.length === 0 ? '' : ` where ${where.map(describe).join(' and ')}`;
      return ['feature', `${name}: ${kind} of ${column ?? 'records'}${conditions}, at most ${most}`];
    });

const ruleLines = (
  { features, ranges }: Extract<PlanProgram, { kind: 'rule' }>,
  describe: DescribePredicates,
): Line[] =>
  ranges.map(({ feature: index, ...range }): Line => {
    const feature = features[index]!;
    if (readsKept(feature)) return ['rule', describe(feature.where.flat())];
    return ['rule', describe([{ op: 'range', column: feature.name, ...range }])];
  });

const programLines = (program: PlanProgram, describe: DescribePredicates): Line[] => {
  if (program.kind === 'module') return moduleLines(program, describe);
  if (program.kind === 'training') return [];
  if (program.kind === 'score') {
    const { kind, features } = program.model;
    return [['program', `score by a model of kind ${kind} with ${features.length} features`]];
  }
  const lines = featureLines(program.features, describe);
  return program.kind === 'rule' ? [...lines, ...ruleLines(program, describe)] : lines;
};

const outputText = (output: PlanOutput): string => {
  if (output.kind === 'features')
    return `${output.names.join(', ')}, kept by each Vault as ${output.name} for ${output.expiresSeconds} s`;
  if (output.kind === 'vector') return `a vector of ${output.length}, each subject's clipped to length ${output.bound}`;
  const { atLeast, bestPerMillion } = output;
  const who =
    bestPerMillion === undefined ? 'subjects' : `about the best ${bestPerMillion / 10_000} % of each Vault's subjects`;
  return atLeast === undefined ? who : `${who} whose number is at least ${atLeast}`;
};

const trainingLines = ({ kind, features, label, rounds }: PlanTraining): Line[] => {
  const duration = rounds === 1 ? 'one round' : `at most ${rounds} rounds`;
  const model: Line = ['model', `${KIND_NAMES[kind]}, in ${duration}`];
  if (!label) return [model, ['items', features.map(({ name }) => name).join(', ')]];
  return [model, ['columns', [...new Set([...features, label].map(({ name }) => name))].join(', ')]];
};

export const computeLines = (compute: PlanCompute, describe: DescribePredicates): Line[] => {
  const { program, output, kept } = compute;
  const training = trainingOf(compute);
  const lines: Line[] = [];
  if (kept) lines.push(['reads', `${kept.names.join(', ')} of the kept features ${kept.name}`]);
  lines.push(...programLines(program, describe));
  if (training) lines.push(...trainingLines(training));
  else lines.push(['output', outputText(output)]);
  return lines;
};
