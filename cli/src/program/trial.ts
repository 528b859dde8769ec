/** Runs a program on sample records, with a slice's sandbox and clipping. */
import {
  ClippedSum,
  euclideanNorm,
  moduleProblem,
  programMs,
  Sandbox,
  writeRow,
  type ProgramShape,
} from '@scs/protocol/plan';
import type { Compute, Program } from '@scs/protocol/resources';
import { ScsError } from '@scs/client/core';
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
  /** For a vector, its sum before noise. */
  readonly sum?: readonly number[];
}

const shapeOf = (program: Program, { vector, features }: Compute['output']): ProgramShape => ({
  ...program,
  columns: program.inputs.length,
  outputs: vector?.length ?? (vector ?? features)?.names?.length ?? 1,
  parameters: program.parameters?.length ?? 0,
});
const clippedSum = (rows: readonly (readonly number[])[], bound: number): number[] => {
  const sum = new ClippedSum(rows[0]!.length, bound);
  for (const row of rows) sum.add({ values: Int32Array.from(row) });
  return sum.total().map(Number);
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
    const clipping = bound !== undefined && euclideanNorm(row) > bound && { clipped: clippedSum([output], bound) };
    return { subject, records: records.length, fuel, output, ...clipping, ...(failure !== undefined && { failure }) };
  });
  const outputs = subjects.map(({ output }) => output);
  return { subjects, ...(bound !== undefined && { sum: clippedSum(outputs, bound) }) };
};

const MAX_SHOWN = 20;
const shortList = (items: readonly (number | string)[]): string =>
  [...items.slice(0, 12), ...(items.length > 12 ? ['...'] : [])].join(', ');
const outcomeOf = ({ output, clipped, failure }: SubjectRun): string =>
  failure === undefined
    ? `${shortList(output)}${clipped ? ` (clipped to ${shortList(clipped)})` : ''}`
    : `zeros: ${failure}`;

/** Formats a row for each subject. Subjects for whom the program failed come first. */
const table = (subjects: readonly SubjectRun[]): string[] => {
  const shown = subjects.toSorted((a, b) => Number(!a.failure) - Number(!b.failure)).slice(0, MAX_SHOWN);
  const width = Math.max(7, ...shown.map(({ subject }) => subject.length));
  const line = (subject: string, records: string, fuel: string, output: string): string =>
    `${subject.padEnd(width)}  ${records.padStart(7)}  ${fuel.padStart(8)}  ${output}`;
  return [
    line('SUBJECT', 'RECORDS', 'FUEL', 'OUTPUT'),
    ...shown.map((one) => line(one.subject, `${one.records}`, `${one.fuel}`, outcomeOf(one))),
    ...(subjects.length > MAX_SHOWN ? [`... and ${subjects.length - MAX_SHOWN} more; -o json shows all`] : []),
  ];
};

export const trialLines = (
  { subjects, sum }: ProgramTrial,
  program: Program,
  { vector }: Compute['output'],
): string[] => {
  const shareText = (matches: (one: SubjectRun) => unknown): string =>
    `${subjects.filter(matches).length} of ${subjects.length} subjects`;
  const costliest = subjects.reduce((a, b) => (b.fuel > a.fuel ? b : a));
  const namedSums = sum?.map((value, i) => (vector?.names ? `${vector.names[i]} ${value}` : value));
  return [
    ...table(subjects),
    '',
    `fuel      at most ${costliest.fuel} of ${program.fuel}, for ${costliest.subject}`,
    `cut       ${shareText(({ records }) => records > program.mostRecords)} to ${program.mostRecords} records`,
    ...(namedSums
      ? [
          `clipped   ${shareText(({ clipped }) => clipped)} to length ${vector?.bound}`,
          `sum       ${shortList(namedSums)}, before noise`,
        ]
      : []),
    `time      ${Math.ceil(programMs(program, 1_000_000) / 1000)} s for a million subjects, by the declared fuel and pages`,
    `digest    ${program.digest}`,
  ];
};
