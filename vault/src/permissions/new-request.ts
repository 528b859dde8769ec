/** Describes a task's statement for the owners who must approve it. */
import { formatEpsilon, formatSym } from '@scs/protocol/core';
import { splitFee } from '@scs/protocol/economy';
import type { Policy } from '@scs/protocol/governance';
import { tablesUsed, type Plan } from '@scs/protocol/plan';
import { ruleFor, type SubmitterRule } from '@scs/protocol/resources';
import { priceOf, questionOf } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import { readsOf, vaultBudgetLimit, type TaskCheckContext } from './task-checks.ts';
import type { NewRequest } from './approvals.ts';

const BASIS_POINTS_PER_PERCENT = 100;
const ALL_BASIS_POINTS = 10_000n;

/**
 * Estimates one Vault's earnings as operator and executor, if all Vaults deliver and another one
 * aggregates. It splits the fee among placeholder accounts, and takes the first Vault's credit.
 */
const earningsOf = ({ parts, hold }: TaskRecord, plan: Plan, policy: Policy): bigint => {
  const vaultCount = hold?.vaults ?? parts.length;
  const price = hold?.price ?? priceOf(policy, parts, plan);
  const operators = Array.from({ length: vaultCount }, (_, i) => `vault ${i}`);
  const contributors = { operators, executors: [...operators, 'aggregator'], verifiers: [] };
  const { credits } = splitFee(price, policy.fees.shares, contributors);
  return credits.find(({ account }) => account === operators[0])?.amount ?? 0n;
};

/** Returns a submitter's part of the budget `limit`: its rule's share, capped by the policy's. */
const submitterShare = (limit: bigint, rule: SubmitterRule | undefined, policy: Policy): bigint => {
  const percent = rule?.budgetPercent ?? 100;
  const basisPoints = Math.min(BASIS_POINTS_PER_PERCENT * percent, policy.privacy.actorShareBasisPoints);
  return (limit * BigInt(basisPoints)) / ALL_BASIS_POINTS;
};

export const newRequest = (record: TaskRecord, plan: Plan, policy: Policy, context: TaskCheckContext): NewRequest => {
  const { namespace, name, spec, hold } = record;
  const { manifest } = context;
  const { vault } = context.store;
  // A task that waits for approvals has its figures in `hold`.
  const vaultPart = hold ? hold.vaultPart : record.vaultPart;
  const limit = vaultBudgetLimit(plan, { manifest, policy }, vaultPart);
  return {
    ...questionOf(spec, vault),
    submitter: spec.submitter,
    task: `${namespace}/${name}`,
    class: spec.class,
    sql: spec.sql,
    tables: tablesUsed(plan, vault),
    reads: (readsOf(record, context) ?? []).map(({ table, column }) => ({ table, column })),
    share: String(submitterShare(limit, ruleFor(manifest, spec.submitter), policy)),
    cost: {
      epsilon: formatEpsilon(plan.epsilon),
      microRho: String(plan.microRho),
      limit: String(limit),
      earnings: formatSym(earningsOf(record, plan, policy)),
    },
  };
};
