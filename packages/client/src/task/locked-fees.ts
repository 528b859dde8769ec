/**
 * Computes how much of an escrow running tasks have locked (rule K2). The lock is in the masters'
 * log, so the chain does not know it.
 */
import { formatSym, parseSym } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';

export interface LockedFees {
  /** In SYM. */
  readonly amount: string;
  readonly namespace: string;
  readonly tasks: number;
}

export const lockedBy = (tasks: readonly Task[], address: string, namespace: string): LockedFees => {
  const locks = tasks
    .filter(({ spec }) => spec.submitter === address)
    .map(({ status }) => parseSym(status?.fee?.locked ?? '0'))
    .filter((lock) => lock > 0n);
  return { amount: formatSym(locks.reduce((sum, lock) => sum + lock, 0n)), namespace, tasks: locks.length };
};

export const lockedText = (locked: LockedFees | undefined): string =>
  locked
    ? `${locked.amount} SYM of the escrow, by ${locked.tasks} ${locked.tasks === 1 ? 'task' : 'tasks'} in namespace ${locked.namespace}`
    : 'unknown: it takes a cluster that lists your tasks (-n NAMESPACE)';
