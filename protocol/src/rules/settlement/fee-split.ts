/**
 * Splits a task's fee among its contributors (rules K3, H5). Amounts are in base units of SYM. The
 * `credits` of a split are its transfers to accounts, not the contribution credits of `credits.ts`.
 */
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

const withoutForfeited = (split: FeeSplit, forfeited: readonly Transfer[]): FeeSplit => {
  const deductions = forfeited.map(({ account, amount }) => ({ account, amount: -amount }));
  return { ...split, credits: mergeTransfers([...split.credits, ...deductions]) };
};

/** Scales all amounts of a split in proportion, so that they add up to `total`. */
const scaledTo = (total: bigint, { credits, dividends, treasury }: FeeSplit): FeeSplit => {
  const scaled = distribute(total, [
    ...credits.map(({ account, amount }) => ({ account, weight: amount })),
    { account: 'dividends', weight: dividends },
    { account: 'treasury', weight: treasury },
  ]);
  const amountOf = (name: string): bigint => scaled.find(({ account }) => account === name)?.amount ?? 0n;
  return {
    credits: scaled.filter(({ account }) => account !== 'dividends' && account !== 'treasury'),
    dividends: amountOf('dividends'),
    treasury: amountOf('treasury'),
  };
};

/** Splits the submitter's payment. A forfeited share changes nobody else's amount. */
export const feeSplitOf = (task: TaskRecord, shares: FeeShares, genesis: Genesis): FeeSplit => {
  const contributors = contributorsOf(task, genesis);
  const forfeited = forfeitedShares(task);
  if (forfeited.length > 0) {
    const owed = withoutForfeited(splitFee(fullPriceOf(task), shares, contributors), forfeited);
    // `owed` adds up to the charge, of which contribution credits may cover a part (rule N3).
    return scaledTo(paidOf(task), owed);
  }
  if (contributors.operators.length > 0) return splitFee(paidOf(task), shares, contributors);
  // Without output there is no pot for dividends, so the treasury gets their share.
  const withoutDividends = { ...shares, dividends: 0, treasury: shares.treasury + shares.dividends };
  return splitFee(paidOf(task), withoutDividends, contributors);
};
