/**
 * The arithmetic of settlement (rules K3, P3, K9). Amounts are exact integers in base units of SYM
 * (10^-8), and no unit is lost or created. `settlement-layout.ts` has the layouts that the chain
 * reads. The contract checks the same sums.
 */
import { hex } from '../core/encoding/bytes.ts';
import { isDigest } from '../core/encoding/hash.ts';
import { isAddress } from '../core/keys.ts';
import { encodeSettlementLeaf, listRoot, type Batch, type SettlementLeaf, type Transfer } from './settlement-layout.ts';

/** Basis points of a charge; the five sum to 10,000 (K3). */
export interface FeeShares {
  readonly operators: number;
  readonly executors: number;
  readonly verifiers: number;
  readonly dividends: number;
  readonly treasury: number;
}
export interface FeeSplit {
  readonly credits: readonly Transfer[];
  readonly dividends: bigint;
  readonly treasury: bigint;
}
/**
 * The addresses that did the work. An address listed twice, for two slices say, has twice the
 * weight.
 */
export interface Contributors {
  readonly operators: readonly string[];
  readonly executors: readonly string[];
  readonly verifiers: readonly string[];
}
/** A task that is ready for a batch, with its provable leaf and the split of its charge. */
export interface SettledTask {
  readonly leaf: SettlementLeaf;
  readonly split: FeeSplit;
}

export const BASIS_POINTS = 10_000;

/**
 * The contract's limits (`scs::settlement`). A larger batch aborts, so the batcher stays within
 * them.
 */
export const BATCH_LIMITS = { tasks: 10_000, debits: 256, credits: 256 } as const;
/** The debits and credits of a batch together. Aptos can't execute all that the contract takes. */
export const MAX_TRANSFERS = 200;

const U64_MAX = 2n ** 64n - 1n;
const byText = (a: string, b: string): number => {
  if (a === b) return 0;
  return a < b ? -1 : 1;
};
const total = (transfers: readonly Transfer[]): bigint => transfers.reduce((sum, t) => sum + t.amount, 0n);

/** Returns one non-zero transfer per account, ascending by address, as the contract requires. */
export const mergeTransfers = (transfers: readonly Transfer[]): Transfer[] => {
  const amounts = new Map<string, bigint>();
  for (const { account, amount } of transfers) amounts.set(account, (amounts.get(account) ?? 0n) + amount);
  return [...amounts]
    .map(([account, amount]) => ({ account, amount }))
    .filter(({ amount }) => amount > 0n)
    .toSorted((a, b) => byText(a.account, b.account));
};

interface RoundedShare extends Transfer {
  readonly remainder: bigint;
}
const byLargestRemainder = (a: RoundedShare, b: RoundedShare): number => {
  if (a.remainder === b.remainder) return byText(a.account, b.account);
  return a.remainder > b.remainder ? -1 : 1;
};

/**
 * Divides an amount by the largest remainder method (K3). Each account gets its proportional share,
 * rounded down. The remaining units go one each to the largest remainders, and ties go to the lower
 * address. The result is merged as by `mergeTransfers`. Throws RangeError on a negative amount or
 * weight, or if there is an amount but no weight.
 */
export const distribute = (amount: bigint, parts: readonly { account: string; weight: bigint }[]): Transfer[] => {
  if (amount < 0n || parts.some(({ weight }) => weight < 0n))
    throw new RangeError('amounts and weights are not negative');
  if (amount === 0n) return [];
  const merged = mergeTransfers(parts.map(({ account, weight }) => ({ account, amount: weight })));
  const weights = total(merged);
  if (weights === 0n) throw new RangeError('nobody to distribute to');
  const shares = merged.map(({ account, amount: weight }) => ({
    account,
    amount: (amount * weight) / weights,
    remainder: (amount * weight) % weights,
  }));
  const unitsLeft = Number(amount - total(shares));
  for (const share of shares.toSorted(byLargestRemainder).slice(0, unitsLeft)) share.amount += 1n;
  return mergeTransfers(shares);
};

/** Returns no transfers if there are no accounts. */
const distributeEqually = (amount: bigint, accounts: readonly string[]): Transfer[] => {
  if (accounts.length === 0) return [];
  const parts = accounts.map((account) => ({ account, weight: 1n }));
  return distribute(amount, parts);
};

/**
 * Splits a charge among its recipients (K3). An empty group's share goes to the treasury. Throws
 * RangeError unless the shares sum to 10,000 basis points.
 */
export const splitFee = (charge: bigint, shares: FeeShares, who: Contributors): FeeSplit => {
  const { operators, executors, verifiers, dividends, treasury } = shares;
  const points = { operators, executors, verifiers, dividends, treasury };
  if (Object.values(points).reduce((a, b) => a + b, 0) !== BASIS_POINTS)
    throw new RangeError('fee shares must sum to 10,000 basis points');
  // The charge is first divided among the five groups, whose names stand in for accounts.
  const groups = Object.entries(points).map(([group, weight]) => ({ account: group, weight: BigInt(weight) }));
  const pots = distribute(charge, groups);
  const potOf = (group: keyof FeeShares): bigint => pots.find(({ account }) => account === group)?.amount ?? 0n;
  const credits = [
    ...distributeEqually(potOf('operators'), who.operators),
    ...distributeEqually(potOf('executors'), who.executors),
    ...distributeEqually(potOf('verifiers'), who.verifiers),
  ];
  const toDividends = potOf('dividends');
  return { credits: mergeTransfers(credits), dividends: toDividends, treasury: charge - total(credits) - toDividends };
};

export interface SettlementSums {
  readonly debits: bigint;
  readonly credits: bigint;
  readonly dividends: bigint;
  readonly treasury: bigint;
}

export const settlementSums = (batch: Batch): SettlementSums => ({
  debits: total(batch.debits),
  credits: total(batch.credits),
  dividends: batch.dividends,
  treasury: batch.treasury,
});

export type BatchFault =
  | { code: 'SumsDiffer'; debits: bigint; distributed: bigint }
  | { code: 'TransfersNotOrdered'; list: 'debits' | 'credits' }
  | { code: 'ZeroAmount'; list: 'debits' | 'credits' }
  | { code: 'TooMany'; list: 'debits' | 'credits' | 'tasks'; count: number; limit: number }
  | { code: 'AmountOverflow' }
  | { code: 'MalformedBatch'; what: 'address' | 'digest' | 'amount' };

const listFault = (list: 'debits' | 'credits', transfers: readonly Transfer[]): BatchFault | undefined => {
  if (transfers.length > BATCH_LIMITS[list])
    return { code: 'TooMany', list, count: transfers.length, limit: BATCH_LIMITS[list] };
  for (const [i, { account, amount }] of transfers.entries()) {
    if (!isAddress(account)) return { code: 'MalformedBatch', what: 'address' };
    if (amount === 0n) return { code: 'ZeroAmount', list };
    if (i > 0 && account <= transfers[i - 1]!.account) return { code: 'TransfersNotOrdered', list };
  }
  return undefined;
};

/** Returns why the contract would reject the batch, or undefined if it is valid (P3). */
export const batchFault = (batch: Batch): BatchFault | undefined => {
  if (!isDigest(batch.tasksRoot)) return { code: 'MalformedBatch', what: 'digest' };
  const sums = settlementSums(batch);
  const amounts = [...batch.debits, ...batch.credits].map((t) => t.amount).concat(batch.dividends, batch.treasury);
  if (amounts.some((n) => n < 0n)) return { code: 'MalformedBatch', what: 'amount' };
  if (Object.values(sums).some((sum) => sum > U64_MAX)) return { code: 'AmountOverflow' };
  if (batch.taskCount < 1n || batch.taskCount > BATCH_LIMITS.tasks)
    return { code: 'TooMany', list: 'tasks', count: Number(batch.taskCount), limit: BATCH_LIMITS.tasks };
  const fault = listFault('debits', batch.debits) ?? listFault('credits', batch.credits);
  if (fault) return fault;
  const distributed = sums.credits + sums.dividends + sums.treasury;
  return sums.debits === distributed ? undefined : { code: 'SumsDiffer', debits: sums.debits, distributed };
};

const checkTask = ({ leaf, split }: SettledTask): void => {
  if (leaf.charge < 0n || leaf.charge + leaf.refund !== leaf.quote || leaf.refund < 0n)
    throw new RangeError(`task ${leaf.envelope}: charge and refund are not the quote`);
  if (total(split.credits) + split.dividends + split.treasury !== leaf.charge)
    throw new RangeError(`task ${leaf.envelope}: the split is not the charge`);
};

/**
 * Builds one batch (P1, P3). The order of the tasks fixes their indices under `tasksRoot`. Throws
 * RangeError if a task's figures don't add up or the contract would reject the batch. Both indicate
 * a bug in the caller.
 */
export const buildBatch = (input: { number: bigint; epoch: bigint; tasks: readonly SettledTask[] }): Batch => {
  const { number, epoch, tasks } = input;
  for (const task of tasks) checkTask(task);
  const batch: Batch = {
    number,
    epoch,
    tasksRoot: hex(listRoot(tasks.map(({ leaf }) => encodeSettlementLeaf(leaf)))),
    taskCount: BigInt(tasks.length),
    debits: mergeTransfers(tasks.map(({ leaf }) => ({ account: leaf.submitter, amount: leaf.charge }))),
    credits: mergeTransfers(tasks.flatMap(({ split }) => split.credits)),
    dividends: tasks.reduce((sum, { split }) => sum + split.dividends, 0n),
    treasury: tasks.reduce((sum, { split }) => sum + split.treasury, 0n),
  };
  const fault = batchFault(batch);
  if (fault) throw new RangeError(`batch ${number}: ${fault.code}`);
  return batch;
};

/** The root of every installment but the last: the task's leaf without its amounts. */
export const installmentRoot = (leaf: SettlementLeaf): string =>
  hex(listRoot([encodeSettlementLeaf({ ...leaf, quote: 0n, charge: 0n, refund: 0n })]));

/**
 * Builds consecutive batches for one task that credits more accounts than a batch allows (P1). Each
 * debits the submitter by the amount that it pays out. The last has the task's leaf, the dividends
 * and the treasury's share. The contract requires a leaf, so the others have one without amounts.
 */
export const buildInstallments = ({
  number,
  epoch,
  task,
  mostTransfers,
}: {
  number: bigint;
  epoch: bigint;
  task: SettledTask;
  mostTransfers: number;
}): readonly Batch[] => {
  checkTask(task);
  // One transfer of each batch is the submitter's debit.
  const creditsPerBatch = Math.min(BATCH_LIMITS.credits, mostTransfers - 1);
  const count = Math.ceil(task.split.credits.length / creditsPerBatch);
  return Array.from({ length: count }, (_, i) => {
    const isLast = i === count - 1;
    const credits = task.split.credits.slice(i * creditsPerBatch, (i + 1) * creditsPerBatch);
    const split = isLast ? { ...task.split, credits } : { credits, dividends: 0n, treasury: 0n };
    const charge = total(credits) + split.dividends + split.treasury;
    const payment = { leaf: { ...task.leaf, quote: charge, charge, refund: 0n }, split };
    return {
      ...buildBatch({ number: number + BigInt(i), epoch, tasks: [payment] }),
      tasksRoot: isLast ? hex(listRoot([encodeSettlementLeaf(task.leaf)])) : installmentRoot(task.leaf),
    };
  });
};

/**
 * Returns how many of the first tasks fit in one batch (P1), or 0 if the first needs installments.
 */
export const tasksThatFit = (tasks: readonly SettledTask[], mostTransfers: number): number => {
  const debits = new Set<string>();
  const credits = new Set<string>();
  for (const [i, { leaf, split }] of tasks.entries()) {
    if (leaf.charge > 0n) debits.add(leaf.submitter);
    for (const { account } of split.credits) credits.add(account);
    if (i >= BATCH_LIMITS.tasks || debits.size > BATCH_LIMITS.debits || credits.size > BATCH_LIMITS.credits) return i;
    if (debits.size + credits.size > mostTransfers) return i;
  }
  return tasks.length;
};
