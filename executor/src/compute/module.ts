/**
 * Runs a submitter's WebAssembly module in a sandbox, once for each subject's records
 * (docs/design/models.md, "The sandbox"). The module controls its own running time, so `release-time.ts` pads that
 * time. The padding allows for `bandSubjects`, the most subjects that the Vault's public size band can have.
 */
import { hash } from 'node:crypto';
import {
  moduleProblem,
  PersonGuard,
  programMs,
  rowLength,
  Sandbox,
  tablesRead,
  type PlanCompute,
  type PlanOf,
  type PlanProgram,
  type ProgramShape,
} from '@scs/protocol/plan';
import { inputFault } from '../column-checks.ts';
import type { ExecutionContext, Job } from '../execution-context.ts';
import { failed, type ExecutorOutcome } from '../fault.ts';
import { Program } from '../kernel/program.ts';
import { addRows } from '../kernel/rows.ts';
import { recordOperators } from '../sql/programs.ts';
import { outputOf } from './outputs.ts';

type ModuleProgram = Extract<PlanProgram, { kind: 'module' }>;

const EMPTY_ROW = { values: new Int32Array() };
const FLAG = { low: 0, high: 1 };
const INT32 = { low: -(2 ** 31), high: 2 ** 31 - 1 };

interface SandboxInputs {
  readonly module: Uint8Array;
  readonly shape: ProgramShape;
  readonly parameters: readonly number[];
}

const sandboxInputs = ({ files }: ExecutionContext, compute: PlanCompute, program: ModuleProgram): SandboxInputs => {
  const { parameters } = program;
  const sizes = { columns: program.inputs.length, outputs: rowLength(compute), parameters: parameters.length };
  return { module: files.module ?? new Uint8Array(), shape: { ...program, ...sizes }, parameters };
};

/** Returns undefined if the module may run. */
export const moduleFault = (
  execution: ExecutionContext,
  compute: PlanCompute,
  program: ModuleProgram,
): ExecutorOutcome<never> | undefined => {
  const { module, shape, parameters } = sandboxInputs(execution, compute, program);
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
  const problem = moduleProblem(module, shape, parameters);
  return problem === undefined ? undefined : failed('ProgramRefused', problem);
};

/** Compiles a job in which the kernel lists a subject's records, and the module makes a row. */
export const moduleJob = (plan: PlanOf<'compute'>, moduleProgram: ModuleProgram): Job => {
  const { compute } = plan;
  const { inputs, mostRecords, fuel } = moduleProgram;
  const width = inputs.length;
  const program = new Program(tablesRead(plan));
  // A row of the kernel has a flag that says whether the record matches, and then its inputs.
  const ranges = [FLAG, ...inputs.map(() => INT32)];
  const rowsIn = addRows(program, ranges, mostRecords, recordOperators(plan, inputs));
  const collect: Job['collect'] = (memory, execution) => {
    const { module, shape, parameters } = sandboxInputs(execution, compute, moduleProgram);
    const sandbox = new Sandbox(module, shape, parameters);
    const output = outputOf(compute, execution.sizes.subjects, []);
    const rows = rowsIn(memory);
    const moduleInput = new Int32Array(mostRecords * width);
    const guard = new PersonGuard();
    const run = (records: number): ReturnType<Sandbox['run']> =>
      sandbox.run(moduleInput.subarray(0, records * width), records);
    return {
      afterPerson: (_, isCapped) => {
        // `rows` begins with its number of rows.
        const rowCount = isCapped ? 0 : rows[0]!;
        let records = 0;
        for (let row = 0; row < rowCount; row++) {
          const flagAt = 1 + row * ranges.length;
          const inputsAt = flagAt + 1;
          for (let i = 0; i < width; i++) moduleInput[records * width + i] = rows[inputsAt + i]!;
          // The next row overwrites one whose flag is 0, which filters without a branch.
          records += rows[flagAt]! | 0;
        }
        if (records > 0) output.take(1, guard.vectorOrZeros(run, records));
        else output.take(0, EMPTY_ROW);
      },
      result: output.found,
    };
  };
  return { program, fuel, collect };
};
