/**
 * Runs a WebAssembly program on sample records, with a slice's sandbox and clipping. It runs once
 * for each subject, and fuel measures its work. An output vector that is longer than the bound is
 * clipped, which limits one person's effect on the sum.
 */
import {
  ClippedSum,
  euclideanNorm,
  moduleProblem,
  ProgramLimits,
  programMs,
  Sandbox,
  writeRow,
  type ProgramShape,
} from '@scs/protocol/plan';
import type { Compute, Program } from '@scs/protocol/resources';
import { ScsError } from '@scs/client/core';
import { alignColumns } from '@scs/runtime';
import { largestSubjects } from './largest-subjects.ts';
import type { SampleRecords } from './sample.ts';

interface SubjectRun {
  readonly subject: string;
  readonly records: number;
  readonly fuel: number;
  readonly output: readonly number[];
  /** The clipped output, if clipping changed it. */
  readonly clipped?: readonly number[];
  readonly failure?: string;
}
export interface ProgramTrial {
  readonly subjects: readonly SubjectRun[];
  /** The worst run of a made-up subject with `mostRecords` records, and the fuel that it needs. */
  readonly largest: Pick<SubjectRun, 'records' | 'fuel' | 'failure'>;
  /** For a vector, its sum before noise. */
  readonly sum?: readonly number[];
}

const outputCount = ({ vector, features }: Compute['output']): number => {
  if (vector) return vector.length ?? vector.names?.length ?? 1;
  return features?.names?.length ?? 1;
};
const shapeOf = (program: Program, outputSpec: Compute['output']): ProgramShape => ({
  ...program,
  columns: program.inputs.length,
  outputs: outputCount(outputSpec),
  parameters: program.parameters?.length ?? 0,
});
const clippedSum = (rows: readonly (readonly number[])[], bound: number): number[] => {
  const sum = new ClippedSum(rows[0]!.length, bound);
  for (const row of rows) sum.add({ values: Int32Array.from(row) });
  return sum.total().map(Number);
};

const MOST_FUEL = ProgramLimits.shape.fuel.maxValue!;

/** Runs with the most fuel that any Task may have, to learn how much the program needs. */
const tryLargest = (
  module: Uint8Array,
  program: Program,
  shape: ProgramShape,
  sample: SampleRecords,
): ProgramTrial['largest'] => {
  const records = program.mostRecords;
  const sandbox = new Sandbox(module, { ...shape, fuel: MOST_FUEL }, program.parameters);
  let needed = 0;
  for (const subject of largestSubjects(sample, records)) {
    const { fuel, failure } = sandbox.run(subject.flat(), records);
    if (failure !== undefined) return { records, fuel, failure };
    needed = Math.max(needed, fuel);
  }
  return {
    records,
    fuel: needed,
    ...(needed > program.fuel && { failure: `out of fuel; raise fuel to ${needed} or more` }),
  };
};

/** Runs the program for each subject. Throws ScsError for a module that a slice would refuse. */
export const tryProgram = (
  module: Uint8Array,
  program: Program,
  outputSpec: Compute['output'],
  sample: SampleRecords,
): ProgramTrial => {
  const shape = shapeOf(program, outputSpec);
  const problem = moduleProblem(module, shape, program.parameters);
  if (problem !== undefined) throw new ScsError('ProgramRefused', problem);
  const sandbox = new Sandbox(module, shape, program.parameters);
  const bound = outputSpec.vector?.bound;
  const subjects = Array.from(sample, ([subject, records]): SubjectRun => {
    const kept = records.slice(0, program.mostRecords);
    const { fuel, failure, ...returned } = sandbox.run(kept.flat(), kept.length);
    const row = new Int32Array(shape.outputs);
    writeRow(returned, row);
    const output = [...row];
    const exceedsBound = bound !== undefined && euclideanNorm(row) > bound;
    return {
      subject,
      records: records.length,
      fuel,
      output,
      ...(exceedsBound && { clipped: clippedSum([output], bound) }),
      ...(failure !== undefined && { failure }),
    };
  });
  const largest = tryLargest(module, program, shape, sample);
  if (bound === undefined) return { subjects, largest };
  const outputs = subjects.map(({ output }) => output);
  return { subjects, largest, sum: clippedSum(outputs, bound) };
};

const MAX_SHOWN_SUBJECTS = 20;
const MAX_SHOWN_VALUES = 12;

const shortList = (values: readonly (number | string)[]): string => {
  const list = values.slice(0, MAX_SHOWN_VALUES).join(', ');
  return values.length > MAX_SHOWN_VALUES ? `${list}, ...` : list;
};

const outcomeOf = ({ output, clipped, failure }: SubjectRun): string => {
  if (failure !== undefined) return `zeros: ${failure}`;
  return clipped ? `${shortList(output)} (clipped to ${shortList(clipped)})` : shortList(output);
};

const subjectTable = (runs: readonly SubjectRun[]): string[] => {
  const failedFirst = [...runs.filter((run) => run.failure), ...runs.filter((run) => !run.failure)];
  const shown = failedFirst.slice(0, MAX_SHOWN_SUBJECTS);
  const rows = shown.map((run) => [run.subject, `${run.records}`, `${run.fuel}`, outcomeOf(run)]);
  const lines = alignColumns([['SUBJECT', 'RECORDS', 'FUEL'.padStart(8), 'OUTPUT'], ...rows], [false, true, true]);
  if (runs.length > shown.length) lines.push(`... and ${runs.length - shown.length} more; -o json shows all`);
  return lines;
};

const sumLines = ({ subjects, sum }: ProgramTrial, { vector }: Compute['output']): string[] => {
  if (!sum) return [];
  const clippedCount = subjects.filter(({ clipped }) => clipped).length;
  const namedSums = sum.map((value, i) => (vector?.names ? `${vector.names[i]} ${value}` : value));
  return [
    `clipped   ${clippedCount} of ${subjects.length} subjects to length ${vector?.bound}`,
    `sum       ${shortList(namedSums)}, before noise`,
  ];
};

export const trialLines = (trial: ProgramTrial, program: Program, outputSpec: Compute['output']): string[] => {
  const { subjects, largest } = trial;
  const costliest = subjects.reduce((a, b) => (b.fuel > a.fuel ? b : a));
  const cutCount = subjects.filter(({ records }) => records > program.mostRecords).length;
  const lost = cutCount > 0 ? `, without those of the highest ${program.inputs[0]}; raise mostRecords` : '';
  const secondsPerMillion = Math.ceil(programMs(program, 1_000_000) / 1000);
  return [
    ...subjectTable(subjects),
    '',
    `fuel      at most ${costliest.fuel} of ${program.fuel}, for ${costliest.subject}`,
    `largest   ${largest.fuel} of ${program.fuel}, for a made-up subject with ${largest.records} records`,
    `cut       ${cutCount} of ${subjects.length} subjects to ${program.mostRecords} records${lost}`,
    ...sumLines(trial, outputSpec),
    `time      ${secondsPerMillion} s for a million subjects, by the declared fuel and pages`,
    `digest    ${program.digest}`,
  ];
};
