/** Describes a task's statement for the owners who must approve it. */
import { formatEpsilon, formatSym } from '@scs/protocol/core';
import { splitFee } from '@scs/protocol/economy';
import type { Policy } from '@scs/protocol/governance';
import { tablesUsed, type Plan } from '@scs/protocol/plan';
import { ruleFor } from '@scs/protocol/resources';
import { priceOf, questionOf } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import { readsOf, vaultBudgetLimit, type TaskCheckContext } from './task-checks.ts';
import type { NewRequest } from './approvals.ts';

/** The earnings as operator and executor, if all Vaults deliver and another one aggregates. */
const earningsOf = ({ parts, hold }: TaskRecord, plan: Plan, policy: Policy): bigint => {
  const operators = Array.from({ length: hold?.vaults ?? parts.length }, (_, i) => `vault ${i}`);
  const contributors = { operators, executors: [...operators, 'aggregator'], verifiers: [] };
  const { credits } = splitFee(hold?.price ?? priceOf(policy, parts, plan), policy.fees.shares, contributors);
  return credits.find(({ account }) => account === operators[0])?.amount ?? 0n;
};

export const newRequest = (record: TaskRecord, plan: Plan, policy: Policy, context: TaskCheckContext): NewRequest => {
  const { namespace, name, spec } = record;
  const {
    manifest,
    store: { vault },
  } = context;
  const limit = vaultBudgetLimit(plan, { manifest, policy }, (record.hold ?? record).vaultPart);
  const percent = ruleFor(manifest, spec.submitter)?.budgetPercent ?? 100;
  const basisPoints = Math.min(100 * percent, policy.privacy.actorShareBasisPoints);
  return {
    ...questionOf(spec, vault),
    submitter: spec.submitter,
    task: `${namespace}/${name}`,
    class: spec.class,
    sql: spec.sql,
    tables: tablesUsed(plan, vault),
    reads: (readsOf(record, context) ?? []).map(({ table, column }) => ({ table, column })),
    share: String((limit * BigInt(basisPoints)) / 10_000n),
    cost: {
      epsilon: formatEpsilon(plan.epsilon),
      microRho: String(plan.microRho),
      limit: String(limit),
      earnings: formatSym(earningsOf(record, plan, policy)),
    },
  };
};
