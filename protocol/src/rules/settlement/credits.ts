/**
 * Data contribution credits (rule N3). An enterprise whose Vault serves an unaffiliated payer earns
 * a part of the payment as credits, which offset the fees of its own tasks. Credits are not money:
 * the part of a fee that they cover is neither taken from escrow nor distributed. A task earns
 * fewer credits than was paid for it. Amounts are in base units of SYM.
 */
import { economyOf } from '../../economy/parameters.ts';
import type { Genesis } from '../../governance/genesis.ts';
import { sideOf } from '../../governance/side.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import type { Transfer } from '../../economy/settlement-layout.ts';
import { distribute, mergeTransfers } from '../../economy/settlement.ts';
import { policyOf } from '../common/context.ts';
import type { Draft, ReadableState } from '../common/draft.ts';

export const creditOf = (state: ReadableState, account: string): bigint => state.get('credit', account)?.balance ?? 0n;

/** Returns the part of a charge that is paid in SYM. Credits cover the rest. */
export const paidOf = ({ charge, creditUsed }: Pick<TaskRecord, 'charge' | 'creditUsed'>): bigint =>
  (charge ?? 0n) - (creditUsed ?? 0n);

/**
 * Returns each enterprise's credits for a fee of `paid`. The policy's fraction is rounded down and
 * divided equally among the Vaults that delivered, by largest remainder. Nobody gets the shares of
 * the payer's affiliates.
 */
export const earnedCredits = (
  paid: bigint,
  operators: readonly string[],
  basisPoints: number,
  isAffiliated: (enterprise: string) => boolean,
): Transfer[] =>
  operators.length === 0
    ? []
    : distribute(
        (paid * BigInt(basisPoints)) / 10_000n,
        operators.map((account) => ({ account, weight: 1n })),
      ).filter(({ account }) => !isAffiliated(account));

/**
 * Tracks the credits that a batch's tasks use and earn, in order. Only `applyCredits` writes them.
 */
export const creditsOfBatch = (state: ReadableState, genesis: Genesis) => {
  const used = new Map<string, bigint>();
  return {
    /** Covers as much of the charge as the payer's credits allow. */
    use: (payer: string, charge: bigint): bigint => {
      const left = creditOf(state, payer) - (used.get(payer) ?? 0n);
      const amount = left < charge ? left : charge;
      if (amount > 0n) used.set(payer, (used.get(payer) ?? 0n) + amount);
      return amount;
    },
    earned: (task: TaskRecord, paid: bigint, operators: readonly string[]): Transfer[] => {
      const { creditBasisPoints } = economyOf(policyOf({ genesis, state }, task.policyVersion));
      const { submitter } = task.spec;
      const side = sideOf(submitter, state.get('actor', submitter));
      return earnedCredits(paid, operators, creditBasisPoints, (enterprise) => side.includes(enterprise));
    },
  };
};

/** Stores the credits that the batch's tasks used and earned. */
export const applyCredits = (draft: Draft, used: readonly Transfer[], earned: readonly Transfer[]): void => {
  for (const { account, amount } of mergeTransfers(used))
    draft.put('credit', account, { balance: creditOf(draft, account) - amount });
  for (const { account, amount } of mergeTransfers(earned))
    draft.put('credit', account, { balance: creditOf(draft, account) + amount });
};
