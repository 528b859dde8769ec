/**
 * Predicts whether a report, a task's SQL statements, might not fit into a slice's memory, or
 * whether its padded running time might exceed the policy's window (rule B4, ADR 0100). The Vault
 * checks this before it reserves, because the executor finds out only when the budget is spent.
 */
import { demandedMs } from '@scs/executor/demands';
import type { Policy } from '@scs/protocol/governance';
import { planOfVault } from '@scs/protocol/plan';
import { bandSubjects } from '@scs/protocol/rules';
import type { LinkedSize } from '@scs/protocol/sql';
import type { TaskRecord } from '@scs/protocol/task';
import { withinCpuLimit } from '../cpu-limit.ts';
import { partOf } from '../../masters/duty.ts';
import type { TaskCheckContext } from '../../permissions/task-checks.ts';

/** The Vault does not know its slices' machines. They may be so many times as slow. */
const SLOWNESS = 2;
/** Compiling takes milliseconds. A plan that is made to take longer must not stop the Vault. */
const COMPILING_MS = 5_000;

const SMALLER_RANGES = "the Vault's operator may lower spec.resources.rangeRecords";

/**
 * Says why a report might not fit, or returns undefined. `records` are those of one range. `linked`
 * is set if the links are row numbers.
 */
export const timeProblem = (
  record: TaskRecord,
  { store }: Pick<TaskCheckContext, 'store'>,
  policy: Policy,
  records: number,
  linked?: ReadonlyMap<string, LinkedSize>,
): string | undefined => {
  const plan = planOfVault(record.plan!, store.vault);
  const subjects = Math.min(records, bandSubjects(policy, partOf(record, store.vault)!.sizeBand));
  let ms: unknown;
  try {
    ms = withinCpuLimit(COMPILING_MS, () => demandedMs(plan, { records, subjects }, linked));
  } catch (thrown) {
    return `the report can't be compiled (${String(thrown).slice(0, 100)}): split it`;
  }
  // `demandedMs` gives the worst-case time, or undefined if the memory might not suffice.
  if (typeof ms !== 'number') {
    const remedy = plan.recordCap ? 'sort or join fewer columns' : `activate protocol version 6; ${SMALLER_RANGES}`;
    return `one person's rows might not fit into a slice's memory: split the report, or ${remedy}`;
  }
  // The masters have checked the time of the other plans.
  return !plan.sql || SLOWNESS * ms < policy.windows.executionMs
    ? undefined
    : `the report could outlast the policy's window: split it, or compute less for each record; ${SMALLER_RANGES}`;
};
