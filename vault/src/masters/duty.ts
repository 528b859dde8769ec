/**
 * A pure function that derives the Vault's next step for a certified task from the Vault's own
 * state (rules B2, B3, M4, T4).
 *
 *   asked ──answer──> reserved ──store──> stored ──release statement──> decided: commit
 *
 * If the task ends or continues without this Vault before a release is decided, the Vault commits
 * the reservation if an enclave may have opened the snapshot, and returns it otherwise.
 */
import type { TaskRecord, VaultPart } from '@scs/protocol/task';
import type { Reservation } from '../store/budget/reservations.ts';

export type Duty =
  | { readonly kind: 'nothing' }
  /** Tell the masters whether this Vault reserves privacy budget for the task, or refuses it. */
  | { readonly kind: 'answer' }
  /** The output is stored, so send the release statement, which asks the masters to release it. */
  | { readonly kind: 'send receipt' }
  /**
   * Charges the whole reservation, as the release statement says (B5). `height` is the height of
   * the release, if one was decided.
   */
  | { readonly kind: 'commit'; readonly used: bigint; readonly height?: bigint }
  | { readonly kind: 'give back' };

export const partOf = (record: TaskRecord, vault: string): VaultPart | undefined =>
  record.parts.find((part) => part.vault === vault);

/**
 * Checks whether the task is past the point at which a release can be decided (T3, T4). `survivors`
 * is set once the masters have chosen the Vaults whose outputs enter the result.
 */
const isPastRelease = ({ state, cancelRequested, survivors }: TaskRecord): boolean =>
  (state !== 'accepted' && state !== 'resolving' && state !== 'dispatched') ||
  cancelRequested === true ||
  survivors !== undefined;

/** Checks whether the task goes on without this Vault's part. */
const isLeftOut = (record: TaskRecord, { state }: VaultPart): boolean => {
  if (state === 'asked') return record.state === 'dispatched';
  return state === 'late' || state === 'absent' || state === 'refused';
};

export const dutyOf = (
  record: TaskRecord,
  vault: string,
  reservation: Reservation | undefined,
  hasOutput: boolean,
): Duty => {
  const part = partOf(record, vault);
  if (!part) return { kind: 'nothing' };
  const awaitsAnswer = !part.release && record.state === 'resolving' && part.state === 'asked';
  // The state `released` of a reservation means that its budget was given back.
  if (awaitsAnswer && reservation?.state !== 'released') return { kind: 'answer' };

  if (reservation?.state !== 'reserved') return { kind: 'nothing' };
  if (part.release) return { kind: 'commit', used: reservation.ask, height: part.release.height };
  if (isPastRelease(record) || isLeftOut(record, part)) {
    // Whether and when a slice fails can leak its records, so a slice with an enclave is charged
    // (B2, B4). The store also charges any task that it has opened.
    return part.enclave ? { kind: 'commit', used: reservation.ask } : { kind: 'give back' };
  }
  if (hasOutput && record.state === 'dispatched') return { kind: 'send receipt' };
  return { kind: 'nothing' };
};

/**
 * Checks whether another Vault's request for approval ended the task before this Vault answered. Its own owners are
 * then asked too, so that all can decide at the same time (docs/design/governance.md, "Rules and approved statements").
 */
export const endedForApproval = (record: TaskRecord, vault: string): boolean =>
  record.state === 'rejected' &&
  partOf(record, vault)?.state === 'absent' &&
  record.parts.some(({ refusal }) => refusal?.code === 'ApprovalPending');
