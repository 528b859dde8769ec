/** Describes a startup failure in one line, with a code and runbook for disk errors (rule N2). */
import { conditionOf } from '../log/condition.ts';
import { DiskError } from '../log/storage/disk.ts';

export const describeStartupFailure = (error: unknown): string => {
  if (error instanceof DiskError) return `${error.code}: ${conditionOf(error.code, error.message).message}`;
  return error instanceof Error ? error.message : String(error);
};
