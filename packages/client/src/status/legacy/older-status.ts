/** Derives the fields of a task's status that masters of earlier releases do not write. */
import type { Task, TaskStatus } from '@scs/protocol/resources';
import { coverageFrom, reasonOfPart, type Coverage, type TaskRecord } from '@scs/protocol/task';
import { tryDecodeTaskRecord } from '../../verify/task-record.ts';

/** These masters put the whole record in the status. Only `verify` checks it. */
export const embeddedRecord = ({ proof }: TaskStatus): TaskRecord | undefined => proof && tryDecodeTaskRecord(proof);

/** Without a record, the final deadline follows from the time of admission. */
export const derivedDeadlines = (
  { spec }: Task,
  status: TaskStatus,
): { readonly deadline?: string; readonly finalDeadline?: string } => {
  const record = embeddedRecord(status);
  const admitted = Date.parse(status.history?.[0]?.time ?? '');
  const final = record?.finalDeadline ?? admitted + spec.deadlineSeconds * 1000;
  return {
    ...(record && { deadline: new Date(record.deadline).toISOString() }),
    ...(Number.isFinite(final) && { finalDeadline: new Date(final).toISOString() }),
  };
};

/** Reads the coverage from the Vaults that were asked. */
export const derivedCoverage = ({ result, vaults = [] }: TaskStatus): Coverage | undefined => {
  if (!result || result.invalid || vaults.length === 0) return undefined;
  const missing = vaults
    .filter(({ state }) => state !== 'released')
    .map(({ vault, state }) => ({ vault, reason: reasonOfPart(state) }));
  return coverageFrom(vaults.length - missing.length, missing);
};
