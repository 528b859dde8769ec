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

interface Tried {
  readonly subject: string;
  readonly records: number;
  readonly fuel: number;
  readonly output: readonly number[];
  /** The clipped output, if clipping changed it. */
  readonly clipped?: readonly number[];
  readonly failure?: string;
}
export interface ProgramTrial {
  readonly subjects: readonly Tried[];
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

/** Throws ScsError for a module that a slice would refuse. */
export const tryProgram = (
  module: Uint8Array,
  program: Program,
  asked: Compute['output'],
  sample: SampleRecords,
): ProgramTrial => {
  const shape = shapeOf(program, asked);
  const problem = moduleProblem(module, shape, program.parameters);
  if (problem !== undefined) throw new ScsError('ProgramRefused', problem);
  const sandbox = new Sandbox(module, shape, program.parameters);
  const bound = asked.vector?.bound;
  const subjects = Array.from(sample, ([subject, records]): Tried => {
    const seen = records.slice(0, program.mostRecords);
    const { fuel, failure, ...given } = sandbox.run(seen.flat(), seen.length);
    const row = new Int32Array(shape.outputs);
    writeRow(given, row);
    const output = [...row];
    const clipping = bound !== undefined && euclideanNorm(row) > bound && { clipped: clippedSum([output], bound) };
    return { subject, records: records.length, fuel, output, ...clipping, ...(failure !== undefined && { failure }) };
  });
  const outputs = subjects.map(({ output }) => output);
  return { subjects, ...(bound !== undefined && { sum: clippedSum(outputs, bound) }) };
};

const MAX_SHOWN = 20;
const listed = (items: readonly (number | string)[]): string =>
  [...items.slice(0, 12), ...(items.length > 12 ? ['...'] : [])].join(', ');
const outcomeOf = ({ output, clipped, failure }: Tried): string =>
  failure === undefined ? `${listed(output)}${clipped ? ` (clipped to ${listed(clipped)})` : ''}` : `zeros: ${failure}`;

/** Subjects for whom the program failed come first. */
const table = (subjects: readonly Tried[]): string[] => {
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
  const among = (is: (one: Tried) => unknown): string => `${subjects.filter(is).length} of ${subjects.length} subjects`;
  const costliest = subjects.reduce((a, b) => (b.fuel > a.fuel ? b : a));
  const named = sum?.map((value, i) => (vector?.names ? `${vector.names[i]} ${value}` : value));
  return [
    ...table(subjects),
    '',
    `fuel      at most ${costliest.fuel} of ${program.fuel}, for ${costliest.subject}`,
    `cut       ${among(({ records }) => records > program.mostRecords)} to ${program.mostRecords} records`,
    ...(named
      ? [
          `clipped   ${among(({ clipped }) => clipped)} to length ${vector?.bound}`,
          `sum       ${listed(named)}, before noise`,
        ]
      : []),
    `time      ${Math.ceil(programMs(program, 1_000_000) / 1000)} s for a million subjects, by the declared fuel and pages`,
    `digest    ${program.digest}`,
  ];
};
