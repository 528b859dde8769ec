/** The inputs and the result of running a plan. */
import type { OnFailure, Plan } from '@scs/protocol/plan';
import type { Program } from './kernel/program.ts';
import type { LockedDatabase } from './locked-database.ts';
import type { Input, RangeFooters, RangeSizes } from './scan/files.ts';
import type { Columns } from './statement.ts';

/** The inputs that the sidecar provides with the plan. */
export interface PlanInputs extends Input {
  /** The WebAssembly module that the plan names. */
  readonly module?: Uint8Array;
  /** The model parameters that a round of training starts from. */
  readonly parameters?: readonly number[];
  /** The maximum number of subjects in the Vault's public size band. */
  readonly bandSubjects?: number;
  /** The part of `bandSubjects` that falls to these files, if they are not the whole snapshot. */
  readonly shareSubjects?: number;
}
export interface PlanResult {
  /**
   * The output's numbers (`outputParts`) for all cells, including empty ones. They are clipped but
   * not yet noised.
   */
  readonly cells: readonly bigint[];
  /**
   * One bit per eligible subject, in ascending order, set if the subject is in any cell. Only the
   * Vault receives it. It is empty if the plan keeps no audience.
   */
  readonly audience: Uint8Array;
  /**
   * One row of little-endian int32 per eligible subject, if the plan keeps features. For an
   * audience of the best part they are the scores, and `audience` marks who takes part. For a join
   * they are the subjects' rows.
   */
  readonly features?: Uint8Array;
}
export interface ExecutionContext {
  readonly database: LockedDatabase;
  readonly plan: Plan;
  readonly files: PlanInputs;
  readonly footers: RangeFooters;
  readonly columns: Columns;
  readonly memoryBytes: number;
  readonly timeoutMs: number;
  readonly sizes: RangeSizes;
  /**
   * Hears of each person whose vector could not be computed. A slice leaves it unset, because it
   * must not reveal such a failure (rule B4).
   */
  readonly onFailure?: OnFailure;
}

/** Reads what the program leaves in its memory. */
export interface Collector<Result> {
  /**
   * Called for each eligible subject in ascending order, right after the program ran for them.
   * `place` is their index in that order. A capped person has more records than the plan's cap. The
   * program does not run for them, so the row in its memory is still an earlier person's.
   */
  readonly afterPerson?: (place: number, isCapped: boolean) => void;
  /** Returns the result after the last person. `capped` is the number of capped people. */
  readonly result: (capped: number) => Result;
}

/** A compiled plan. It follows from the plan alone. */
export interface Job<Result = PlanResult> {
  readonly program: Program;
  /** The longest that `afterPerson` takes on the reference machine, without a module's time. */
  readonly nsPerPerson?: number;
  /** The most instructions that a module runs for one person. */
  readonly fuel?: number;
  readonly collect: (memory: ArrayBuffer, execution: ExecutionContext) => Collector<Result>;
}
