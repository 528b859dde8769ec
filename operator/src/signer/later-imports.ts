/** Finds out whether the answer in a Task's Secret is outdated. */
import { ScsError } from '@scs/client/core';
import { laterImports } from '@scs/client/results';
import type { TaskStatus } from '@scs/protocol/resources';
import type { Masters } from './masters/masters.ts';
import type { Step } from './records.ts';

export type LaterImports = NonNullable<NonNullable<TaskStatus['signer']>['laterImports']>;

/** An answer is delivered even if the Domains can't be read. */
export const laterImportsOf = async (masters: Masters, { answer }: Step): Promise<LaterImports> => {
  const counted = answer?.imports;
  if (!counted?.importCounts.some(({ imports }) => imports !== undefined)) return 'Unknown';
  try {
    const { imported, unknown } = laterImports(counted, await masters.importCounts(counted.domains));
    if (imported.length > 0) return 'Some';
    return unknown.length > 0 ? 'Unknown' : 'None';
  } catch (error) {
    if (error instanceof ScsError) return 'Unknown';
    throw error;
  }
};
