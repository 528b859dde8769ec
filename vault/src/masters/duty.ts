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
  | { readonly kind: 'answer' }
  /** The output is stored, but its release is not decided yet. */
  | { readonly kind: 'send receipt' }
  /**
   * Charges the whole reservation, as the release statement says (B5). `height` is the height of
   * the release, if one was decided.
   */
  | { readonly kind: 'commit'; readonly used: bigint; readonly height?: bigint }
  | { readonly kind: 'give back' };

export const partOf = (record: TaskRecord, vault: string): VaultPart | undefined =>
  record.parts.find((part) => part.vault === vault);

/** Checks whether the task is past the point at which a release can be decided (T3, T4). */
const isPastRelease = ({ state, cancelRequested, survivors }: TaskRecord): boolean =>
  (state !== 'accepted' && state !== 'resolving' && state !== 'dispatched') ||
  cancelRequested === true ||
  survivors !== undefined;

export const dutyOf = (
  record: TaskRecord,
  vault: string,
  reservation: Reservation | undefined,
  stored: boolean,
): Duty => {
  const part = partOf(record, vault);
  if (!part) return { kind: 'nothing' };
  const open = reservation?.state === 'reserved';
  if (part.release)
    return open ? { kind: 'commit', used: reservation.ask, height: part.release.height } : { kind: 'nothing' };
  if (record.state === 'resolving' && part.state === 'asked' && reservation?.state !== 'released')
    return { kind: 'answer' };
  const isExcluded = part.state === 'late' || part.state === 'absent' || part.state === 'refused';
  if (open && (isPastRelease(record) || isExcluded || (record.state === 'dispatched' && part.state === 'asked')))
    // Whether and when a slice fails can leak its records, so a slice with an enclave is charged
    // (B2, B4). The store also charges any task that it has opened.
    return part.enclave ? { kind: 'commit', used: reservation.ask } : { kind: 'give back' };
  if (open && stored && record.state === 'dispatched') return { kind: 'send receipt' };
  return { kind: 'nothing' };
};

/**
 * Checks whether another Vault's request for approval ended the task before this Vault answered.
 * Its own owners are then asked too, so that all can decide at the same time (ADR 0119).
 */
export const endedForApproval = (record: TaskRecord, vault: string): boolean =>
  record.state === 'rejected' &&
  partOf(record, vault)?.state === 'absent' &&
  record.parts.some(({ refusal }) => refusal?.code === 'ApprovalPending');
