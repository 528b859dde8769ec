/**
 * Checks of the cost and its settlement: fee, Merkle path in the batch, certificate, shares and
 * chain (rules K1, K3, P1-P4). The masters settle many tasks in one batch of transfers, which a
 * contract on the chain carries out. Each check's function returns a problem, or undefined.
 */
import { fromHex, hex, leafFault, unlessMalformed } from '@scs/protocol/core';
import {
  batchFault,
  batchKey,
  decodeBatch,
  encodeBatch,
  encodeSettlementLeaf,
  installmentRoot,
  mergeTransfers,
  rootFromPath,
  type Batch,
  type FeeSplit,
  type Transfer,
} from '@scs/protocol/economy';
import { chainIdOf, type Genesis } from '@scs/protocol/governance';
import { genesisAt } from '@scs/protocol/log';
import {
  feeSplitOf,
  forfeitedShares,
  fullPriceOf,
  policyOf,
  priceOf,
  settlementLeafOf,
  sharesOfEnterprises,
} from '@scs/protocol/rules';
import { unansweredWarning } from '@scs/protocol/task';
import { check, skipCheck, type CheckBasis, type ProofCheck } from './check.ts';
import { mismatchProblem, firstProblem, type VerifyContext } from './context.ts';
import { tryDecodeTaskRecord } from './task-record.ts';

const UNSETTLED = 'the task is not settled yet';

/** An unanswered review is shown as a skipped check (H5). */
export const reviewChecks = ({ bundle }: VerifyContext): readonly ProofCheck[] => {
  const warning = unansweredWarning(tryDecodeTaskRecord(bundle.task)?.reviews);
  return warning === undefined
    ? []
    : [skipCheck('review', 'attestation', 'each challenged slice gave the same output again', warning)];
};

export const feeCheck = ({ record, context, envelope }: VerifyContext): ProofCheck =>
  check(
    'fee',
    'recomputation',
    'the charge follows from the policy and the Vaults that delivered, and is at most the quote and maxFee',
    () => {
      const { charge, quote, plan, parts, maxFee, policyVersion } = record();
      if (charge === undefined || quote === undefined || plan === undefined) return 'no charge is fixed';
      const policy = policyOf(context, policyVersion);
      const delivered = parts.filter((p) => p.state === 'released');
      const shareOf = sharesOfEnterprises(record(), policy.fees.shares, context.genesis);
      const isShare = ({ account, amount }: Transfer): boolean => amount === shareOf(account);
      return firstProblem(
        mismatchProblem('the charge', fullPriceOf(record()) === priceOf(policy, delivered, plan)),
        mismatchProblem('a refunded share', forfeitedShares(record()).every(isShare)),
        mismatchProblem('the quote', quote === envelope().quote),
        charge > quote || quote > maxFee ? 'the charge is above the quote or maxFee' : undefined,
      );
    },
  );

/**
 * Skips the check while there is no batch. It fails if the task claims to be completed without one.
 */
const checkOnceSettled = (
  verifying: VerifyContext,
  name: string,
  basis: CheckBasis,
  proves: string,
  findProblem: (batch: Batch) => string | undefined,
): ProofCheck => {
  const { task, bundle, batch, record } = verifying;
  if (bundle.batch && bundle.settlement) return check(name, basis, proves, () => findProblem(batch()!));
  // An unreadable record claims nothing. The record's own check reports it.
  const claimsCompletion = task.status?.state === 'completed' || unlessMalformed(record)?.state === 'completed';
  if (!claimsCompletion) return skipCheck(name, basis, proves, UNSETTLED);
  return check(name, basis, proves, () => 'the task is completed, but the proof of its settlement is missing');
};

export const settlementLeafCheck = (verifying: VerifyContext): ProofCheck =>
  checkOnceSettled(
    verifying,
    'settlement-leaf',
    'recomputation',
    'the charge is a leaf of the settlement batch: envelope, quote, charge, refund, evidence',
    (batch) => {
      const { index, count, path } = verifying.bundle.settlement!;
      const leaf = encodeSettlementLeaf(settlementLeafOf(verifying.record()));
      const root = rootFromPath(index, count, leaf, path.map(fromHex));
      return mismatchProblem(
        "the batch's root of tasks",
        root !== undefined && hex(root) === batch.tasksRoot && BigInt(count) === batch.taskCount,
      );
    },
  );

export const batchCheck = (verifying: VerifyContext): ProofCheck =>
  checkOnceSettled(
    verifying,
    'batch',
    'certificate',
    'two of three masters certified the settlement batch, of the epoch of the task',
    (batch) => {
      const { digest, record, bundle, committee } = verifying;
      const leaf = bundle.batch!;
      const { batch: number, verifiedEpoch } = record();
      if (number === undefined || leaf.key !== batchKey(number))
        return `the leaf is ${leaf.key}, not that of the task's batch`;
      return firstProblem(
        leafFault(leaf, digest, committee)?.code,
        mismatchProblem('the number', batch.number === number),
        mismatchProblem('the encoding', hex(encodeBatch(decodeBatch(fromHex(leaf.value)))) === leaf.value),
        mismatchProblem('the epoch', batch.epoch === BigInt(verifiedEpoch ?? -1)),
      );
    },
  );

const amountOf = (transfers: readonly Transfer[], account: string): bigint =>
  transfers.find((t) => t.account === account)?.amount ?? 0n;

/**
 * Returns the genesis with the masters of each generation, latest first. A batch pays the masters
 * who were in office when it was made (P5).
 */
const generationsOf = ({ genesis, committee }: VerifyContext): readonly Genesis[] =>
  Array.from({ length: Number(committee.generation) + 1 }, (_, back) =>
    genesisAt(genesis, committee.generation - BigInt(back)),
  );

/**
 * Adds the transfers of the earlier installments to those of the task's batch. The contract takes
 * batches in order, so they have landed if that one has. Throws if one is not certified.
 */
const withInstallments = ({ bundle, record, digest, committee }: VerifyContext, last: Batch): Batch => {
  let { debits, credits } = last;
  const latestFirst = bundle.installments ?? [];
  for (const [i, leaf] of latestFirst.entries()) {
    const number = last.number - BigInt(i + 1);
    const batch = decodeBatch(fromHex(leaf.value));
    const isOfTask = leaf.key === batchKey(number) && batch.tasksRoot === installmentRoot(settlementLeafOf(record()));
    const problem = leafFault(leaf, digest, committee)?.code ?? batchFault(batch)?.code;
    if (!isOfTask || problem) throw new Error(`batch ${number}: ${problem ?? 'it is no installment of this task'}`);
    debits = mergeTransfers([...debits, ...batch.debits]);
    credits = mergeTransfers([...credits, ...batch.credits]);
  }
  return { ...last, debits, credits };
};

const underpaidCredit = (split: FeeSplit, batch: Batch): Transfer | undefined =>
  split.credits.find(({ account, amount }) => amountOf(batch.credits, account) < amount);

/** Splits the fee for the generation of masters that the batch pays, or else for the latest. */
const expectedSplit = (verifying: VerifyContext, batch: Batch): FeeSplit => {
  const task = verifying.record();
  const { shares } = policyOf(verifying.context, task.policyVersion).fees;
  const splits = generationsOf(verifying).map((genesis) => feeSplitOf(task, shares, genesis));
  return splits.find((split) => !underpaidCredit(split, batch)) ?? splits[0]!;
};

/**
 * Other tasks share the batch, so its transfers must be at least this task's. If the batch has only
 * this task, the debit must be exact.
 */
export const payoutCheck = (verifying: VerifyContext): ProofCheck =>
  checkOnceSettled(
    verifying,
    'payout',
    'recomputation',
    "the batch takes the charge from the submitter, pays this task's shares, and adds up",
    (last) => {
      const batch = withInstallments(verifying, last);
      const { charge, submitter } = settlementLeafOf(verifying.record());
      const split = expectedSplit(verifying, batch);
      const underpaid = underpaidCredit(split, batch);
      const debited = amountOf(batch.debits, submitter);
      const paysFunds = batch.dividends >= split.dividends && batch.treasury >= split.treasury;
      const hasOtherTasks = batch.taskCount > 1n;
      return firstProblem(
        batchFault(last)?.code,
        debited >= charge ? undefined : 'less than the charge is taken from the submitter',
        underpaid && `${underpaid.account} is paid less than its share`,
        paysFunds ? undefined : 'dividends or treasury get less than their share',
        hasOtherTasks || debited === charge ? undefined : 'more than the charge is taken from the submitter',
      );
    },
  );

export const chainCheck = (verifying: VerifyContext): ProofCheck => {
  const { chain, digest, genesis, record } = verifying;
  const proves = 'the contract on the chain accepted this batch, of this group, once and for ever';
  if (typeof chain === 'string') return skipCheck('chain', 'chain', proves, chain);
  return checkOnceSettled(verifying, 'chain', 'chain', proves, (batch) => {
    const { transaction } = record();
    return firstProblem(
      mismatchProblem('the chain', chain.chainId === chainIdOf(genesis)),
      mismatchProblem('the genesis in the contract', chain.genesis === digest),
      chain.batch === undefined ? 'the chain has no such batch' : undefined,
      mismatchProblem("the batch's root of tasks on the chain", chain.batch?.tasksRoot === batch.tasksRoot),
      mismatchProblem('the number of tasks on the chain', chain.batch?.taskCount === batch.taskCount),
      chain.transaction && mismatchProblem("the transaction's success", chain.transaction.success),
      chain.transaction &&
        mismatchProblem("the transaction's version", chain.transaction.version === String(transaction?.version)),
    );
  });
};
