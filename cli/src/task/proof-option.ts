/** How `result` and `verify` are told which task to read. */
import { UsageError } from '@scs/client/core';
import { taskName } from '@scs/client/cluster';
import { decodeSavedResult, findProof, readSavedResult, type TaskProof } from '@scs/client/tasks';
import type { Invocation, Options } from '../shell/command.ts';

export const SAVED_OPTION = {
  file: {
    short: 'f',
    value: 'FILE',
    help: "what result --save wrote, in place of task/NAME: the cluster's Task may be gone",
  },
} satisfies Options;

/**
 * Returns a loader for `task/NAME` or `--file`. Throws UsageError at once. The loader throws
 * ScsError.
 */
export const proofLoader = (invocation: Invocation<'file'>): (() => Promise<TaskProof>) => {
  const file = invocation.text('file');
  const [word] = invocation.positionals;
  if (file === undefined) {
    const name = taskName(word);
    return () => findProof(invocation, name);
  }
  if (word !== undefined) throw new UsageError('Give task/NAME or --file, not both.');
  return async () => decodeSavedResult(await readSavedResult(file));
};
