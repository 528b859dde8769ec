/**
 * The writer's steps that store a line of the Vault's log (docs/design/governance.md, "A Vault's audit log"). The log
 * has one line, a `VaultUse`, for each task that asked this Vault. A stored line with a `computation` (a digest of the
 * task) is the Vault's own. A line without one only repeats the masters' record.
 */
import type { CertifiedValues, VaultUse } from '@scs/protocol/rules';
import { chargeOf } from '../budget/reservations.ts';
import type { TaskStepContext } from '../tasks/attempts.ts';
import { eventsOf, isOpening } from '../tasks/task-events.ts';
import { mergedUse, withDifference, type OwnFacts } from './merge-use.ts';
import { putUse, useEntry, useOfTask, useRow } from './use-table.ts';

interface Storing {
  /** The task has no line yet. */
  readonly isNew: boolean;
  readonly isJournaled: boolean;
  readonly proof?: string;
}
/** Stores a line, which takes the place of the task's earlier one. */
export const storeUse = (
  { sql, cache, journal }: TaskStepContext,
  use: VaultUse,
  { isNew, isJournaled, proof }: Storing,
): Promise<void> => {
  if (isJournaled) journal('use', useEntry(use, proof));
  return putUse(sql, useRow(use, isJournaled ? cache.head.sequence : null), { isNew });
};

/** Stores the first line of a task that has no reservation. */
export const noteUse = async (step: TaskStepContext, use: VaultUse, isJournaled: boolean): Promise<void> => {
  if (await useOfTask(step.sql, use.uid)) return;
  await storeUse(step, use, { isNew: true, isJournaled });
};

export interface CertifiedUse {
  readonly use: VaultUse;
  readonly proof: string;
  /** The record asks another key, such as that of an earlier Vault of this name. */
  readonly asksOtherKey: boolean;
}

const NOTHING_DONE: OwnFacts = { charge: 0n, isOpen: false, isSpent: false, hasOutput: false };

const ownFacts = async ({ cache, flushed }: TaskStepContext, task: string): Promise<OwnFacts | undefined> => {
  const reservation = await cache.findReservation(flushed, task);
  if (!reservation) return undefined;
  const events = await eventsOf(await flushed(), reservation);
  const kinds = new Set(events.map(({ what }) => what));
  const { state } = reservation;
  return {
    charge: chargeOf(reservation),
    isOpen: state === 'reserved',
    isSpent: state === 'committed' || events.some(isOpening),
    // Release 6 and earlier wrote no events, so any task that they charged may have an output.
    hasOutput: kinds.has('reserved') ? kinds.has('output') : state !== 'released',
  };
};

/** Adds the masters' record to a task's line. A final line stays as it is. */
export const saveUse = async (step: TaskStepContext, { use, proof, asksOtherKey }: CertifiedUse): Promise<void> => {
  const known = await useOfTask(step.sql, use.uid);
  if (known?.isFinal) return;
  const facts = await ownFacts(step, use.uid);
  const isOwn = known?.computation !== undefined;
  // The reservation is past its retention, and the line alone has its charge.
  if (!facts && isOwn && known.microRho !== '0') return;
  const line =
    asksOtherKey && !facts && !isOwn
      ? { ...use, computation: undefined }
      : mergedUse(known, use, facts ?? NOTHING_DONE, step.now());
  if (JSON.stringify(known) === JSON.stringify(line)) return;
  const isJournaled = line.isFinal || line.difference !== known?.difference;
  await storeUse(step, line, { isNew: !known, isJournaled, proof });
};

/**
 * Notes in the Vault's own line that the masters have `shown` other values for its task. A final
 * line stops being final, until `saveUse` adds the masters' record as its proof.
 */
export const noteDifference = async (step: TaskStepContext, task: string, shown: CertifiedValues): Promise<void> => {
  const known = await useOfTask(step.sql, task);
  if (known?.computation === undefined) return;
  const line = withDifference(known, shown, step.now());
  if (line !== known) await storeUse(step, { ...line, isFinal: false }, { isNew: false, isJournaled: true });
};
