/**
 * Finds a report that an executor would have to hold beyond the policy's window (rule B4,
 * ADR 0100). The executor refuses it too, but only when the budget is spent.
 */
import type { Policy } from '@scs/protocol/governance';
import { planOfVault } from '@scs/protocol/plan';
import { bandSubjects } from '@scs/protocol/rules';
import { ALL_DAYS, daysOfPeriod, vaultCost } from '@scs/protocol/sql';
import type { TaskRecord } from '@scs/protocol/task';
import { partOf } from './duty.ts';
import type { TaskCheckContext } from './task-checks.ts';

/** The Vault does not know its slices' machines. They may be so many times as slow. */
const SLOWNESS = 2;

/** `records` are those of one range. */
export const timeProblem = (
  record: TaskRecord,
  { store, manifest }: Pick<TaskCheckContext, 'store' | 'manifest'>,
  policy: Policy,
  records: number,
): string | undefined => {
  const { sql, domain } = planOfVault(record.plan!, store.vault);
  if (!sql) return undefined;
  const subjects = Math.min(records, bandSubjects(policy, partOf(record, store.vault)!.sizeBand));
  const ms = vaultCost(sql, domain, { records, subjects, days: daysOfPeriod(manifest.period) || ALL_DAYS }) / 1e6;
  return SLOWNESS * ms < policy.windows.executionMs
    ? undefined
    : "the report could outlast the policy's window: split it, or compute less for each record; the Vault's operator may lower spec.resources.rangeRecords";
};
