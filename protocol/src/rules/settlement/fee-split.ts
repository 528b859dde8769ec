/** Splits a task's fee among its contributors (rules K3, H5). Amounts are in base units of SYM. */
import type { Genesis } from '../../governance/genesis.ts';
import type { Transfer } from '../../economy/settlement-layout.ts';
import {
  distribute,
  mergeTransfers,
  splitFee,
  type Contributors,
  type FeeShares,
  type FeeSplit,
} from '../../economy/settlement.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { aggregatorOf, isReleased, wasDispatched } from '../../task/task-stages.ts';
import { paidOf } from './credits.ts';

/**
 * Operators are the enterprises whose Vaults delivered. Executors are those and, if there is an
 * aggregate, the aggregator. Verifiers are the masters (rule K3).
 */
export const contributorsOf = (task: TaskRecord, genesis: Genesis): Contributors => {
  const operators = task.parts.filter(isReleased).map(({ enterprise }) => enterprise);
  const aggregator = wasDispatched(task) && task.evidence !== undefined ? [aggregatorOf(task)] : [];
  return {
    operators,
    executors: [...operators, ...aggregator],
    verifiers: genesis.masters.map(({ rewardAddress }) => rewardAddress),
  };
};

/**
 * The shares that enterprises lost by not answering a challenge. The submitter does not pay them.
 */
export const forfeitedShares = ({ reviews = [] }: Pick<TaskRecord, 'reviews'>): readonly Transfer[] =>
  reviews.flatMap(({ enterprise: account, forfeitedShare: amount }) =>
    amount === undefined ? [] : [{ account, amount }],
  );
export const hasForfeited = (task: TaskRecord, enterprise: string): boolean =>
  forfeitedShares(task).some(({ account }) => account === enterprise);

/** Returns the full price of the work: the charge plus the refunded shares. */
export const fullPriceOf = (task: TaskRecord): bigint =>
  forfeitedShares(task).reduce((sum, { amount }) => sum + amount, task.charge ?? 0n);

/** Returns each enterprise's part of the full price, as operator and as executor. */
export const sharesOfEnterprises = (
  task: TaskRecord,
  shares: FeeShares,
  genesis: Genesis,
): ((enterprise: string) => bigint) => {
  const { credits } = splitFee(fullPriceOf(task), shares, { ...contributorsOf(task, genesis), verifiers: [] });
  const amounts = new Map(credits.map(({ account, amount }) => [account, amount]));
  return (enterprise) => amounts.get(enterprise) ?? 0n;
};

/** Splits the submitter's payment. A forfeited share changes nobody else's amount. */
export const feeSplitOf = (task: TaskRecord, shares: FeeShares, genesis: Genesis): FeeSplit => {
  const contributors = contributorsOf(task, genesis);
  const forfeited = forfeitedShares(task);
  // Without output there is no pot for dividends, so the treasury gets their share.
  if (contributors.operators.length === 0 && forfeited.length === 0)
    return splitFee(
      paidOf(task),
      { ...shares, dividends: 0, treasury: shares.treasury + shares.dividends },
      contributors,
    );
  if (forfeited.length === 0) return splitFee(paidOf(task), shares, contributors);
  const { credits, dividends, treasury } = splitFee(fullPriceOf(task), shares, contributors);
  const kept = mergeTransfers([...credits, ...forfeited.map(({ account, amount }) => ({ account, amount: -amount }))]);
  // These add up to the charge. If credits covered a part of it, all shrink in proportion (rule
  // N3).
  const owed = [...kept, { account: 'dividends', amount: dividends }, { account: 'treasury', amount: treasury }];
  const paid = distribute(
    paidOf(task),
    owed.map(({ account, amount }) => ({ account, weight: amount })),
  );
  const paidTo = (name: string): bigint => paid.find(({ account }) => account === name)?.amount ?? 0n;
  return {
    credits: paid.filter(({ account }) => account !== 'dividends' && account !== 'treasury'),
    dividends: paidTo('dividends'),
    treasury: paidTo('treasury'),
  };
};
