/** Builds a line of the Vault's log from a task's record (rule C5). */
import { digest, encodeCanonical } from '@scs/protocol/core';
import { storedPlan } from '@scs/protocol/plan';
import { certifiedUse, VaultUse } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import {
  authorizationRefusal,
  LATEST_TIME,
  readsOf,
  taskPolicy,
  vaultBudgetLimit,
  type TaskCheckContext,
} from '../permissions/task-checks.ts';

/**
 * Hashes all that others choose of a computation. The spec has the signed terms with their lookups,
 * and a round's number. The plan has the digests of its program and of its model.
 */
export const computationDigest = ({ namespace, name, spec, plan }: TaskRecord): string =>
  digest('computation', encodeCanonical({ namespace, name, spec, plan: plan ? storedPlan(plan) : null }));

const PRINTABLE_UID = /^[\w-]{1,64}$/;
/** Any number of this many digits fits a BIGINT. */
const MAX_EARNINGS_DIGITS = 18;
/** One line that can't be stored, listed or printed would make the whole log unreadable. */
const StorableUse = VaultUse.refine(
  ({ uid, time, earnings = '0' }) =>
    PRINTABLE_UID.test(uid) && time >= 0 && time <= LATEST_TIME && earnings.length <= MAX_EARNINGS_DIGITS,
);

/** Returns undefined if the record is malformed, is held, or does not ask this Vault. */
export const certifiedLine = (record: TaskRecord, context: TaskCheckContext): VaultUse | undefined => {
  const { store, genesis, manifest } = context;
  try {
    const policy = taskPolicy(record, context);
    const use = certifiedUse(record, store.vault, genesis, policy?.fees.shares);
    const { plan, vaultPart } = record;
    const limit = policy && plan ? vaultBudgetLimit(plan, { policy, manifest }, vaultPart) : undefined;
    const reads = readsOf(record, context)?.map(({ table, column }) => ({ table, column }));
    // Masters must not put a statement under the name of a submitter who never signed it.
    const isUnauthorized = authorizationRefusal(record, context) !== undefined;
    const difference = isUnauthorized ? { time: Date.now(), certified: { signature: null } } : undefined;
    return StorableUse.safeParse({ ...use, reads, limit: limit?.toString(), difference }).data;
  } catch {
    // A certificate does not vouch for a record's shape.
    return undefined;
  }
};

/** Returns the line of a task that the Vault answers now. It keeps the record’s statement. */
export const ownLine = (record: TaskRecord, context: TaskCheckContext): VaultUse | undefined => {
  const line = certifiedLine(record, context);
  if (!line) return undefined;
  const { code: _code, reason: _reason, earnings: _earnings, ...statement } = line;
  const computation = computationDigest(record);
  return { ...statement, time: Date.now(), microRho: '0', outcome: 'running', isFinal: false, computation };
};
