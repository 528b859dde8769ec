/** The inputs and the result of running a plan. */
import type { Plan } from '@scs/protocol/plan';
import type { PublicSizes } from '@scs/protocol/sql';
import type { LockedDatabase } from './locked-database.ts';
import type { Input } from './sql/records.ts';
import type { Columns } from './statement.ts';

/** The inputs that the sidecar provides with the plan. */
export interface PlanInputs extends Omit<Input, 'subjects'> {
  /** The WebAssembly module that the plan names. */
  readonly module?: Uint8Array;
  /** The model parameters that a round of training starts from. */
  readonly parameters?: readonly number[];
  /** The maximum number of subjects in the Vault's public size band. */
  readonly bandSubjects?: number;
  /** The part of `bandSubjects` that falls to these files, if they are not the whole snapshot. */
  readonly shareSubjects?: number;
  /** The days of the period that the Vault has declared, unless it is 0. */
  readonly days?: number;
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
  readonly columns: Columns;
  readonly memoryBytes: number;
  readonly timeoutMs: number;
  /** Learns into how many ranges a statement is split, for any numbers of records and subjects. */
  readonly onSplit?: ((ranges: (sizes: Pick<PublicSizes, 'records' | 'subjects'>) => number) => void) | undefined;
}
