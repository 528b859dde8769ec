/**
 * Runs a submitter's module over each subject's records (ADR 0037). The module controls its running
 * time, which `release-time.ts` hides.
 */
import { hash } from 'node:crypto';
import { moduleProblem, programMs, rowLength, Sandbox, type PlanCompute, type PlanProgram } from '@scs/protocol/plan';
import { inputFault } from '../column-checks.ts';
import { done, failed, type ExecutorOutcome } from '../fault.ts';
import type { PlanResult, ExecutionContext } from '../execution-context.ts';
import { forEachRange } from '../subject-ranges.ts';
import type { RowCollector } from './outputs.ts';
import { recordsStatement } from '../sql/programs.ts';

type Program = Extract<PlanProgram, { kind: 'module' }>;

/** The amount of fuel between two checks for cancellation. */
const FUEL_PER_BATCH = 200_000_000;
const NOTHING = { values: new Int32Array() };

/** Gathers the rows of `recordsStatement` into subjects. `end` finishes the last one of a range. */
const subjectGatherer = ({ inputs, mostRecords }: Program, sandbox: Sandbox, output: RowCollector) => {
  const width = inputs.length;
  const numbers = new Int32Array(mostRecords * width);
  let [current, records] = [0, 0];
  const end = (): void => {
    if (records > 0) output.take(1, sandbox.run(numbers.subarray(0, records * width), records));
    else if (current > 0) output.take(0, NOTHING);
    current = records = 0;
  };
  const take = ([places, matches, ...values]: readonly Int32Array[]): void => {
    for (let row = 0; row < places!.length; row++) {
      if (places![row] !== current) end();
      current = places![row]!;
      if (records === mostRecords) continue;
      for (let i = 0; i < width; i++) numbers[records * width + i] = values[i]![row]!;
      records += matches![row]!;
    }
  };
  return { take, end };
};

const runOverSubjects = async (
  execution: ExecutionContext,
  program: Program,
  sandbox: Sandbox,
  output: RowCollector,
): Promise<void> => {
  const { database, plan, columns, files } = execution;
  const { take, end } = subjectGatherer(program, sandbox, output);
  await forEachRange(
    execution,
    async (subjects, alone) => {
      const statement = recordsStatement(
        plan,
        program.inputs,
        columns,
        { ...files, subjects },
        alone ? program.mostRecords : undefined,
      );
      await database.integers(statement, take, Math.ceil(FUEL_PER_BATCH / program.fuel));
      end();
    },
    { subject: 0, record: 30 + 10 * program.inputs.length },
  );
};

export const runModule = async (
  execution: ExecutionContext,
  compute: PlanCompute,
  program: Program,
  output: RowCollector,
): Promise<ExecutorOutcome<PlanResult>> => {
  const { module = new Uint8Array(), parameters: ofRound = [], bandSubjects = 0 } = execution.files;
  const unfit = program.inputs.map((input) => inputFault(input, execution.columns)).find(Boolean);
  if (unfit) return unfit;
  if (hash('sha256', module, 'hex') !== program.digest)
    return failed('ProgramRefused', 'The module is not the one that the task names.');
  const allowedMs = programMs(program, bandSubjects);
  if (allowedMs >= execution.timeoutMs)
    return failed(
      'ProgramRefused',
      `At this Vault's size band the program is held for ${allowedMs} ms, and a slice has ${execution.timeoutMs}. Declare less fuel or fewer pages.`,
    );
  const parameters = compute.round ? [compute.round.index, ...ofRound] : program.parameters;
  const shape = {
    ...program,
    columns: program.inputs.length,
    outputs: rowLength(compute),
    parameters: parameters.length,
  };
  // A round's parameters are private, so a refusal must not depend on their values.
  const problem = moduleProblem(module, shape, compute.round ? [] : parameters);
  if (problem !== undefined) return failed('ProgramRefused', problem);
  await runOverSubjects(execution, program, new Sandbox(module, shape, parameters), output);
  return done(output.found());
};
