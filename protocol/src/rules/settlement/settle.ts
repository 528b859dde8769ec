/**
 * Applies `settlement.batch` (rules P1, P2, P3, K3, K10). A batch holds tasks of one epoch in the
 * order in which they became ready, limited by count, delay and the contract's bounds. Its BCS
 * encoding is the leaf `batch/<n>` that goes to the chain.
 */
import {
  BATCH_LIMITS,
  buildBatch,
  buildInstallments,
  MAX_TRANSFERS,
  tasksThatFit,
  type SettledTask,
} from '../../economy/settlement.ts';
import {
  batchKey,
  encodeBatch,
  evidenceDigest,
  type Batch,
  type SettlementLeaf,
} from '../../economy/settlement-layout.ts';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import type { Transfer } from '../../economy/settlement-layout.ts';
import type { SettlementRecord } from '../../log/state.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { isReleased } from '../../task/task-stages.ts';
import { fault, policyOf, type Fault, type RuleContext } from '../common/context.ts';
import { applyCredits, creditsOfBatch, paidOf } from './credits.ts';
import { fillPots, shareOfVault } from './dividend-pots.ts';
import type { Draft } from '../common/draft.ts';
import { pendingLeafState } from './chain-leaves.ts';
import { contributorsOf, feeSplitOf, hasForfeited } from './fee-split.ts';
import { openNextBatch, nextPendingBatch, takeReady, waitingTasks } from './settlement-queue.ts';
import { takeForfeits } from '../challenges/bonds.ts';

/** A failed task has no aggregate, so its evidence is that of the Vaults' releases (rule K10). */
const evidenceOf = (task: TaskRecord): string =>
  task.evidence ??
  evidenceDigest(
    encodeCanonical(task.parts.filter(isReleased).map(({ vault, release }) => ({ vault, evidence: release.evidence }))),
  );

/**
 * Returns the task's leaf under its batch's `tasksRoot`, which is the same before and after the
 * batch lands. Throws if the task has no charge.
 */
export const settlementLeafOf = (task: TaskRecord): SettlementLeaf => {
  const { envelope, quote, charge } = task;
  if (envelope === undefined || quote === undefined || charge === undefined)
    throw new Error(`task ${task.uid} has no charge`);
  const paid = paidOf(task);
  return {
    envelope,
    submitter: task.spec.submitter,
    quote,
    charge: paid,
    refund: quote - paid,
    evidence: evidenceOf(task),
  };
};

interface Entry {
  readonly task: TaskRecord;
  readonly settled: SettledTask;
  /** The dividends for the subjects of each Vault that delivered. */
  readonly share: bigint;
  /** The contribution credits that the Vaults' enterprises earn (`credits.ts`). */
  readonly earned: readonly Transfer[];
}
/**
 * Builds the batch's entries. Credits are used in order, and the rest of each charge is
 * distributed.
 */
const entriesOf = (draft: Draft, tasks: readonly TaskRecord[], ctx: RuleContext): readonly Entry[] => {
  const credits = creditsOfBatch(draft, ctx.genesis);
  return tasks.map((stored): Entry => {
    const creditUsed = credits.use(stored.spec.submitter, stored.charge ?? 0n);
    const task = creditUsed > 0n ? { ...stored, creditUsed } : stored;
    const leaf = settlementLeafOf(task);
    const { operators } = contributorsOf(task, ctx.genesis);
    const split = feeSplitOf(task, policyOf(ctx, task.policyVersion).fees.shares, ctx.genesis);
    const earners = operators.filter((enterprise) => !hasForfeited(task, enterprise));
    const share = shareOfVault(split.dividends, operators.length);
    return { task, settled: { leaf, split }, share, earned: credits.earned(task, leaf.charge, earners) };
  });
};
const sharesByVault = (entries: readonly Entry[]): ReadonlyMap<string, bigint> => {
  const shares = new Map<string, bigint>();
  for (const { task, share } of entries)
    for (const { vault } of task.parts.filter(isReleased))
      if (share > 0n) shares.set(vault, (shares.get(vault) ?? 0n) + share);
  return shares;
};
/** Assigns the tasks to the batch, updates credits and fills the Vaults' pots. */
const assignToBatch = (draft: Draft, number: bigint, entries: readonly Entry[]): void => {
  const { epoch } = draft.must('meta');
  for (const { task, share } of entries)
    draft.put('task', task.uid, { ...task, batch: number, ...(share > 0n && { dividend: { epoch, share } }) });
  const used = entries.map(({ task }) => ({ account: task.spec.submitter, amount: task.creditUsed ?? 0n }));
  applyCredits(
    draft,
    used,
    entries.flatMap(({ earned }) => earned),
  );
  fillPots(draft, sharesByVault(entries));
};

/**
 * The batches that one command decides. The tasks or bonds are settled when the last has landed.
 */
interface DecidedBatches {
  readonly batches: readonly Batch[];
  readonly names: Pick<SettlementRecord, 'tasks' | 'bonds'>;
}

/**
 * A batch's earners share its shortfall. So a submitter whose escrow may not cover its locked fees
 * shares no batch with another (P3). Returns the first tasks that may go together.
 */
const withDebtorsApart = (draft: Draft, tasks: readonly TaskRecord[]): readonly TaskRecord[] => {
  const debtors = tasks.map(({ spec: { submitter } }) => {
    const escrow = draft.get('escrow', submitter);
    return escrow && escrow.balance - escrow.withdrawing < escrow.locked ? submitter : undefined;
  });
  const end = debtors.findIndex((debtor) => debtor !== debtors[0]);
  return end < 0 ? tasks : tasks.slice(0, end);
};

/**
 * Takes as many waiting tasks as fit into a batch. If the first task alone needs too many
 * transfers, it is paid in installments over several batches.
 */
const takeTasks = (draft: Draft, number: bigint, epoch: number, maxTasks: number, ctx: RuleContext): DecidedBatches => {
  const waiting = waitingTasks(draft, epoch, Math.min(maxTasks, BATCH_LIMITS.tasks));
  const candidates = entriesOf(draft, withDebtorsApart(draft, waiting), ctx);
  const count = tasksThatFit(
    candidates.map(({ settled }) => settled),
    MAX_TRANSFERS,
  );
  const isTooWide = count === 0;
  const entries = candidates.slice(0, isTooWide ? 1 : count);
  const place = { number, epoch: BigInt(epoch) };
  const tasks = entries.map(({ settled }) => settled);
  const batches = isTooWide
    ? buildInstallments({ ...place, task: tasks[0]!, mostTransfers: MAX_TRANSFERS })
    : [buildBatch({ ...place, tasks })];
  takeReady(draft, epoch, entries.length);
  assignToBatch(draft, batches.at(-1)!.number, entries);
  return { batches, names: { tasks: entries.map(({ task }) => task.uid) } };
};
/**
 * Builds a batch of the bonds that were forfeited in challenges. Each bond takes the form of a task
 * whose charge goes to the treasury, with the challenge's id in the field `envelope`.
 */
const takeBonds = (draft: Draft, number: bigint, epoch: number): DecidedBatches => {
  const tasks = takeForfeits(draft);
  const bonds = tasks.map(({ leaf }) => leaf.envelope);
  return { batches: [buildBatch({ number, epoch: BigInt(epoch), tasks })], names: { tasks: [], bonds } };
};

/** `number` must be that of the next batch, and its tasks must be due. */
export const settleBatch = (draft: Draft, number: bigint, ctx: RuleContext): Fault | undefined => {
  const meta = draft.must('meta');
  if (number < meta.nextBatch) return fault('AlreadyDecided', `batch ${number} is decided`);
  if (number > meta.nextBatch) return fault('NotDue', `batch ${meta.nextBatch} comes before ${number}`);
  const policy = policyOf(ctx, meta.policyVersion);
  const waiting = nextPendingBatch(draft, policy);
  if (!waiting || waiting.due > ctx.time) return fault('NotDue', `no batch is due at ${ctx.time}`);
  const { epoch } = waiting;
  const { batches, names } = waiting.bonds
    ? takeBonds(draft, number, epoch)
    : takeTasks(draft, number, epoch, policy.settlement.maxTasks, ctx);
  for (const batch of batches) {
    const record = { number: batch.number, epoch, state: pendingLeafState(batch.number, meta.chain?.settled ?? 0n) };
    draft.putRaw(batchKey(batch.number), encodeBatch(batch));
    draft.put('settlement', String(batch.number), { ...record, ...(batch === batches.at(-1) ? names : { tasks: [] }) });
  }
  draft.put('meta', '', { ...meta, nextBatch: number + BigInt(batches.length) });
  const nextPending = nextPendingBatch(draft, policy);
  if (nextPending) openNextBatch(draft, nextPending.epoch);
  return undefined;
};
