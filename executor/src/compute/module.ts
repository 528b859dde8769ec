/**
 * Runs a submitter's module over each subject's records (ADR 0037). The module controls its running
 * time, which `release-time.ts` hides.
 */
import { hash } from 'node:crypto';
import {
  moduleProblem,
  programMs,
  rowLength,
  Sandbox,
  tablesRead,
  PersonGuard,
  type Plan,
  type PlanCompute,
  type PlanProgram,
} from '@scs/protocol/plan';
import { inputFault } from '../column-checks.ts';
import type { ExecutionContext, Job } from '../execution-context.ts';
import { failed, type ExecutorOutcome } from '../fault.ts';
import { Program } from '../kernel/program.ts';
import { addRows } from '../kernel/rows.ts';
import { recordOperators } from '../sql/programs.ts';
import { outputOf } from './outputs.ts';

type ModuleProgram = Extract<PlanProgram, { kind: 'module' }>;

const NOTHING = { values: new Int32Array() };
const INT32 = { low: -(2 ** 31), high: 2 ** 31 - 1 };

const setUp = ({ files }: ExecutionContext, compute: PlanCompute, program: ModuleProgram) => {
  const parameters = compute.round ? [compute.round.index, ...(files.parameters ?? [])] : program.parameters;
  const sizes = { columns: program.inputs.length, outputs: rowLength(compute), parameters: parameters.length };
  return { module: files.module ?? new Uint8Array(), shape: { ...program, ...sizes }, parameters };
};

/** Returns undefined if the module may run. */
export const moduleFault = (
  execution: ExecutionContext,
  compute: PlanCompute,
  program: ModuleProgram,
): ExecutorOutcome<never> | undefined => {
  const { module, shape, parameters } = setUp(execution, compute, program);
  const { bandSubjects = 0 } = execution.files;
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
  // A round's parameters are private, so a refusal must not depend on their values.
  const problem = moduleProblem(module, shape, compute.round ? [] : parameters);
  return problem === undefined ? undefined : failed('ProgramRefused', problem);
};

export const moduleJob = (plan: Plan, compute: PlanCompute, given: ModuleProgram): Job => {
  const { inputs, mostRecords, fuel } = given;
  const width = inputs.length;
  const program = new Program(tablesRead(plan));
  const ranges = [{ low: 0, high: 1 }, ...inputs.map(() => INT32)];
  const rowsIn = addRows(program, ranges, mostRecords, recordOperators(plan, inputs));
  const collect: Job['collect'] = (memory, execution) => {
    const { module, shape, parameters } = setUp(execution, compute, given);
    const sandbox = new Sandbox(module, shape, parameters);
    const output = outputOf(compute, execution.sizes.subjects, execution.files.parameters ?? []);
    const rows = rowsIn(memory);
    const numbers = new Int32Array(mostRecords * width);
    const guard = new PersonGuard();
    const run = (records: number) => sandbox.run(numbers.subarray(0, records * width), records);
    return {
      afterPerson: (_, isCapped) => {
        // `rows` begins with its number of rows, and each row with a flag. The next row overwrites
        // one whose flag is 0, which filters the records without a branch.
        let records = 0;
        for (let row = 0; row < (isCapped ? 0 : rows[0]!); row++) {
          const at = 1 + row * ranges.length;
          for (let i = 0; i < width; i++) numbers[records * width + i] = rows[at + 1 + i]!;
          records += rows[at]! | 0;
        }
        if (records > 0) output.take(1, guard.vectorOrZeros(run, records));
        else output.take(0, NOTHING);
      },
      result: output.found,
    };
  };
  return { program, fuel, collect };
};
