/**
 * The number of Vaults that a task may ask, and from which on it is wide (rule A5;
 * docs/design/lifecycle.md, "Tasks over many Vaults").
 */
import { someOf } from '../../core/lists.ts';
import type { Rejection } from '../../core/rejection.ts';
import type { VaultRecord } from '../../log/state.ts';
import { MAX_MEMBERS } from '../../task/masked-sums/masking.ts';
import type { TaskRecord } from '../../task/task-record.ts';

/** Up to so many Vaults, one leaf is faster than several, and one command holds all evidence. */
export const MAX_NARROW = 8;

export const isWide = (vaults: readonly VaultRecord[]): boolean => vaults.length > MAX_NARROW;

export const widthRejection = (vaults: readonly VaultRecord[]): Rejection | undefined => {
  const problem = `it would ask ${vaults.length} Vaults, and a task takes ${MAX_MEMBERS}; choose some in spec.coordination.vaults`;
  return vaults.length <= MAX_MEMBERS ? undefined : { code: 'SpecInvalid', problem };
};

/** Lists items in a rejection. Every Vault reads it, so that of a wide task has only the first. */
export const listedFor = ({ wide }: TaskRecord, items: readonly string[], separator = ', '): string =>
  someOf(items, wide ? MAX_NARROW : Infinity, separator);
