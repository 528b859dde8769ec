/** The layout of one Vault's rows in a join across Vaults, and the memory that the rows need. */
import { planOfVault, type Plan } from '@scs/protocol/plan';
import { rowLayout, type ResolvedJoin } from '@scs/protocol/sql';
import { joinRowBytes, joinSizeClass } from '@scs/protocol/task';
import { partialShapes, rowPooling, type PoolRows } from '@scs/proto';
import { EnclaveFault } from '../fault.ts';

export const joinPlanOf = (plan: Plan): ResolvedJoin => {
  if (plan.kind === 'join') return plan.sql;
  throw new EnclaveFault('TaskUnfit', 'The certified plan is no join.');
};

const sideOf = (plan: Plan, vault: string): number =>
  joinPlanOf(plan).sides.findIndex(({ domain }) => domain === planOfVault(plan, vault).domain);

export const fieldCount = (plan: Plan, vault: string): number =>
  rowLayout(joinPlanOf(plan), sideOf(plan, vault)).length;
/** Returns the function that merges the rows of two subjects who share an identifier. */
export const poolingOf = (plan: Plan, vault: string): PoolRows =>
  rowPooling(partialShapes(joinPlanOf(plan), sideOf(plan, vault)));

/** The overhead per subject: their ID, range and place in the sort, and a share of its buffers. */
const INDEX_BYTES = 20;
/** The memory that a slice needs for its rows, with `subjects` rounded up to a public size. */
export const sliceBytes = (plan: Plan, vault: string, subjects: number): number =>
  joinSizeClass(subjects) * (joinRowBytes(fieldCount(plan, vault)) + INDEX_BYTES);

const MIB = 1024 * 1024;
/** The approximate memory that the sidecar needs for its own code and for messages in transit. */
const OWN_BYTES = 160 * MIB;

/**
 * Throws JoinTooLarge if `bytes` don't fit into memory. Otherwise the system would kill the process
 * without an explanation. `bytes` must follow from public sizes, so that the failure reveals
 * nothing (rule B4). A `limit` of zero means that there is no limit.
 */
export const requireRoom = (bytes: number, limit = process.constrainedMemory()): void => {
  if (limit === 0 || bytes + OWN_BYTES <= limit) return;
  throw new EnclaveFault(
    'JoinTooLarge',
    `The join's rows take ${Math.ceil(bytes / MIB)} MiB, and this enclave has room for ${Math.floor((limit - OWN_BYTES) / MIB)}. Ask for fewer columns or events.`,
  );
};
