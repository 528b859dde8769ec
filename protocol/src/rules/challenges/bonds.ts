/**
 * A challenger's bond is locked in the escrow like a fee (rule H4). Forfeited bonds reach the
 * treasury in a batch of their own, which the settlement contract treats like any other.
 */
import type { ChallengeRecord } from '../../task/challenge.ts';
import { BATCH_LIMITS, MAX_TRANSFERS, type SettledTask } from '../../economy/settlement.ts';
import type { Draft, ReadableState } from '../common/draft.ts';
import { changeLock } from '../admission/escrow.ts';
import { dequeue, enqueue, firstItems } from '../common/queue.ts';

type Bond = NonNullable<ChallengeRecord['bond']>;
const FORFEITS = 'forfeits';

const mark = (draft: Draft, id: string, state: Bond['state']): Bond => {
  const record = draft.must('challenge', id);
  const bond = { ...record.bond!, state };
  draft.put('challenge', id, { ...record, bond });
  return bond;
};

export const unlockBond = (draft: Draft, id: string, state: 'returned' | 'taken'): Bond => {
  const bond = mark(draft, id, state);
  changeLock(draft, bond.account, -bond.amount);
  return bond;
};

/** The bond stays locked until its batch has landed on the chain. */
export const forfeitBond = (draft: Draft, id: string, time: number): void => {
  mark(draft, id, 'forfeited');
  enqueue(draft, FORFEITS, [id, String(time)]);
};

/** Returns the log time since which the oldest forfeited bond has waited for a batch, if any. */
export const forfeitedSince = (state: ReadableState): number | undefined =>
  firstItems(state, FORFEITS, 1).map(([, time]) => Number(time))[0];

/**
 * Removes the next batch of forfeited bonds from the queue. Each is returned in the form of a task
 * whose whole charge goes to the treasury. The challenge's id fills the fields for a task's
 * digests.
 */
export const takeForfeits = (draft: Draft): readonly SettledTask[] => {
  const most = Math.min(BATCH_LIMITS.debits, MAX_TRANSFERS);
  const records = firstItems(draft, FORFEITS, most).map(([id]) => draft.must('challenge', id));
  dequeue(draft, FORFEITS, records.length);
  return records.map(({ id, bond }) => {
    const { account, amount } = bond!;
    return {
      leaf: { envelope: id, submitter: account, quote: amount, charge: amount, refund: 0n, evidence: id },
      split: { credits: [], dividends: 0n, treasury: amount },
    };
  });
};
