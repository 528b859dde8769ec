/**
 * Applies `chain.observed`: escrow balances at a ledger version, and the batches that the chain has
 * finalized (rules K2, P2, P4). Readings never go backwards, and a large one arrives in parts. A
 * batch with another root than the log's can't come from this chain, and is refused.
 */
import type { CommandOf } from '../../log/commands.ts';
import { batchKey, decodeBatch } from '../../economy/settlement-layout.ts';
import type { EscrowRecord } from '../../log/state.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { fault, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { paidOf } from './credits.ts';
import { bondedBy, economyFault, finalizeLeaves, readEconomy } from './chain-leaves.ts';
import { changeLock } from '../admission/escrow.ts';
import { transitioned, saveTask } from '../common/lifecycle.ts';
import { roundSettled } from '../execution/training.ts';
import { unlockBond } from '../challenges/bonds.ts';
import { recordPenalties } from '../challenges/lifecycle.ts';

type Observed = CommandOf<'chain.observed'>;
type Settled = Observed['settled'][number];

const staleReadingFault = (draft: Draft, command: Observed): Fault | undefined => {
  const { chain } = draft.must('meta');
  if (!chain) return undefined;
  if (command.ledgerVersion < chain.ledgerVersion || command.time < chain.time)
    return fault('ReadingBehind', `ledger version ${chain.ledgerVersion} is decided`);
  const nothingNew = command.ledgerVersion === chain.ledgerVersion && command.time === chain.time;
  return nothingNew ? fault('AlreadyDecided', `ledger version ${chain.ledgerVersion} is decided`) : undefined;
};

/**
 * A partial reading does not advance the ledger version. It must change something, or it could be
 * repeated forever.
 */
const partFault = (draft: Draft, { partial, escrows, settled, economy }: Observed): Fault | undefined => {
  if (!partial) return undefined;
  if (settled.length > 0) return fault('Conflicts', 'a part of a reading settles nothing');
  const changesSomething =
    escrows.some(({ account, balance, withdrawing }) => {
      const known = draft.get('escrow', account);
      return known?.balance !== balance || known.withdrawing !== withdrawing;
    }) || economy?.bonds.some(({ role, holder, bonded }) => bondedBy(draft, role, holder) !== bonded);
  return changesSomething ? undefined : fault('AlreadyDecided', 'all that this part tells is decided');
};

const readingFault = (draft: Draft, { escrows, ledgerVersion }: Observed): Fault | undefined => {
  for (const { account, balance } of escrows) {
    const known = draft.get('escrow', account);
    if (!known) return fault('ActorUnknown', `no actor with an escrow is registered at ${account}`);
    if (known.ledgerVersion > ledgerVersion)
      return fault('ReadingBehind', `the escrow of ${account} is decided at a later version`);
    // The balance depends only on the version. The withdrawing amount also depends on the chain's
    // time.
    if (balance !== known.balance && known.ledgerVersion === ledgerVersion && ledgerVersion > 0n)
      return fault('Conflicts', `the escrow of ${account} at version ${ledgerVersion} was decided otherwise`);
  }
  const accounts = new Set(escrows.map(({ account }) => account));
  return accounts.size === escrows.length ? undefined : fault('Conflicts', 'an account is read twice');
};
const readEscrows = (draft: Draft, { escrows, ledgerVersion }: Observed): void => {
  for (const { account, balance, withdrawing } of escrows) {
    const known = draft.must('escrow', account);
    draft.put('escrow', account, { ...known, balance, withdrawing, ledgerVersion });
  }
};

/** Batches must land in order, once each, and with the root that the log holds (rule P4). */
const settledFault = (draft: Draft, { settled, ledgerVersion }: Observed): Fault | undefined => {
  let next = (draft.must('meta').chain?.settled ?? 0n) + 1n;
  for (const { batch, tasksRoot, version } of settled) {
    if (batch !== next)
      return fault(batch < next ? 'AlreadyDecided' : 'BatchMismatch', `batch ${next} settles next, not ${batch}`);
    const bytes = draft.state.map.get(batchKey(batch));
    if (!bytes || decodeBatch(bytes).tasksRoot !== tasksRoot)
      return fault('BatchMismatch', `batch ${batch} was not decided with this root`);
    if (version > ledgerVersion) return fault('BatchMismatch', `batch ${batch} is newer than the ledger version read`);
    next += 1n;
  }
  return undefined;
};

/**
 * Deducts the charge from a balance that was read before the batch landed, so that it is not spent
 * twice.
 */
const afterCharge = (escrow: EscrowRecord, charge: bigint, version: bigint): EscrowRecord => {
  if (escrow.ledgerVersion >= version) return escrow;
  return { ...escrow, balance: escrow.balance > charge ? escrow.balance - charge : 0n };
};
const settleTask = (
  draft: Draft,
  task: TaskRecord,
  { transaction: hash, version }: Settled,
  ctx: RuleContext,
): void => {
  const { submitter } = task.spec;
  draft.put('escrow', submitter, afterCharge(draft.must('escrow', submitter), paidOf(task), version));
  changeLock(draft, submitter, -task.locked);
  const landed: TaskRecord = { ...task, locked: 0n, transaction: { hash, version } };
  saveTask(draft, landed.state === 'awaiting_settlement' ? transitioned(landed, 'completed', ctx) : landed);
  roundSettled(draft, landed, ctx);
};
const finalize = (draft: Draft, settled: Settled, ctx: RuleContext): void => {
  const name = String(settled.batch);
  const record = draft.must('settlement', name);
  const { transaction: hash, version } = settled;
  draft.put('settlement', name, { ...record, transaction: { hash, version } });
  // A batch's record is named by its bare number, which `String` gives.
  finalizeLeaves(draft, String, settled.batch, settled.batch);
  for (const uid of record.tasks) settleTask(draft, draft.must('task', uid), settled, ctx);
  for (const id of record.bonds ?? []) {
    const { account, amount } = unlockBond(draft, id, 'taken');
    draft.put('escrow', account, afterCharge(draft.must('escrow', account), amount, version));
  }
};

export const chainObserved: Rule<'chain.observed'> = (draft, command, ctx) => {
  const { economy } = command;
  const refusal =
    staleReadingFault(draft, command) ??
    partFault(draft, command) ??
    readingFault(draft, command) ??
    settledFault(draft, command) ??
    (economy && economyFault(draft, economy));
  if (refusal) return refusal;
  readEscrows(draft, command);
  if (economy) readEconomy(draft, economy);
  recordPenalties(draft, ctx);
  if (command.partial) return undefined;
  for (const settled of command.settled) finalize(draft, settled, ctx);
  const { ledgerVersion, time, settled } = command;
  const last = settled.at(-1)?.batch ?? draft.must('meta').chain?.settled ?? 0n;
  draft.put('meta', '', { ...draft.must('meta'), chain: { ledgerVersion, time, settled: last } });
  return undefined;
};
