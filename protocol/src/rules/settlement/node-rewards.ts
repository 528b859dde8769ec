/**
 * Pays node rewards when an epoch closes (rule K7). Minted SYM that is not yet promised goes to the
 * masters in equal shares, and to enterprises by their slices and aggregations verified in the
 * epoch. Minting follows the chain's time, so the epoch's length has no effect. A node with too
 * little stake gets nothing, and unassigned amounts carry over.
 */
import { U64_MAX } from '../../core/amounts.ts';
import { economyOf } from '../../economy/parameters.ts';
import { encodeNodeRewards } from '../../economy/inflation.ts';
import { BATCH_LIMITS, MAX_TRANSFERS, distribute, mergeTransfers } from '../../economy/settlement.ts';
import type { Transfer } from '../../economy/settlement-layout.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { policyInForce, type RuleContext } from '../common/context.ts';
import { bondedBy, decideLeaf, economyIn } from './chain-leaves.ts';
import type { Draft } from '../common/draft.ts';
import { contributorsOf } from './fee-split.ts';

const workersIndex = (epoch: number): string => `work/${epoch}`;

/** Counts one unit of work for each slice of a verified task, and one for its aggregation. */
export const recordWork = (
  draft: Draft,
  task: TaskRecord,
  epoch: number,
  { genesis }: Pick<RuleContext, 'genesis'>,
): void => {
  const fresh: string[] = [];
  for (const account of contributorsOf(task, genesis).executors) {
    const known = draft.get('work', `${epoch}/${account}`);
    draft.put('work', `${epoch}/${account}`, { done: (known?.done ?? 0) + 1 });
    if (!known) fresh.push(account);
  }
  if (fresh.length > 0)
    draft.put('index', workersIndex(epoch), [...(draft.get('index', workersIndex(epoch)) ?? []), ...fresh]);
};
/**
 * Takes back the work that `recordWork` counted for this task, for the enterprises that `isUnpaid`
 * selects. This has no effect if the task's epoch has already closed and paid.
 */
export const forgetWork = (
  draft: Draft,
  task: TaskRecord,
  isUnpaid: (enterprise: string) => boolean,
  { genesis }: RuleContext,
): void => {
  for (const account of contributorsOf(task, genesis).executors.filter(isUnpaid)) {
    const name = `${task.verifiedEpoch}/${account}`;
    const known = draft.get('work', name);
    if (known) draft.put('work', name, { done: known.done - 1 });
  }
};
/** Returns the epoch's work and deletes its records. */
const takeWork = (draft: Draft, epoch: number): readonly { account: string; weight: bigint }[] => {
  const accounts = draft.get('index', workersIndex(epoch)) ?? [];
  const work = accounts.map((account) => ({ account, weight: BigInt(draft.must('work', `${epoch}/${account}`).done) }));
  for (const account of accounts) draft.drop('work', `${epoch}/${account}`);
  if (accounts.length > 0) draft.drop('index', workersIndex(epoch));
  return work.filter(({ weight }) => weight > 0n);
};

const distributeIfAny = (amount: bigint, parts: readonly { account: string; weight: bigint }[]): Transfer[] =>
  parts.length === 0 ? [] : distribute(amount, parts);

export const rewardNodes = (draft: Draft, epoch: number, ctx: RuleContext): void => {
  const { stakes, nodeRewards } = economyOf(policyInForce(ctx));
  const work = takeWork(draft, epoch).filter(
    ({ account }) => bondedBy(draft, 'enterprise', account) >= stakes.enterprise,
  );
  const masters = ctx.genesis.masters
    .filter(({ publicKey }) => bondedBy(draft, 'master', publicKey) >= stakes.master)
    .map(({ rewardAddress: account }) => ({ account, weight: 1n }));
  const { minted, rewarded } = economyIn(draft);
  const unpaid = minted - rewarded;
  // A leaf holds at most 64 bits, and a tick must never fail.
  const available = unpaid < U64_MAX ? unpaid : U64_MAX;
  const toMasters = (available * BigInt(nodeRewards.masters)) / 10_000n;
  const transfers = mergeTransfers([
    ...distributeIfAny(toMasters, masters),
    ...distributeIfAny(available - toMasters, work),
  ]);
  const size = Math.min(BATCH_LIMITS.credits, MAX_TRANSFERS);
  for (let from = 0; from < transfers.length; from += size) {
    const part = transfers.slice(from, from + size);
    decideLeaf(draft, 'node-rewards', epoch, (number) => encodeNodeRewards({ number, transfers: part }));
  }
  const economy = economyIn(draft);
  const promised = transfers.reduce((sum, { amount }) => sum + amount, 0n);
  if (promised > 0n) draft.put('economy', '', { ...economy, rewarded: rewarded + promised });
};
