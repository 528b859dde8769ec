/**
 * Types for the fields that a task's record and a Vault's part are sure to have at each stage (T2).
 * A record only gains fields, so each stage extends the previous one. A transition requires the
 * fields of its new state, and `isIn` narrows a record to them.
 */
import type { TaskState } from '../resources/task.ts';
import type { HistoryEntry, TaskRecord, VaultPart } from './task-record.ts';
import type { ValidityPeriod } from '../attestation/guest.ts';

type With<T, K extends keyof T> = T & Required<Pick<T, K>>;

export type ResolvedTask = With<TaskRecord, 'plan' | 'reservedEpoch'>;
export type QuotedTask = With<ResolvedTask, 'quote' | 'aggregators' | 'aggregator'>;
export type DispatchedTask = With<QuotedTask, 'envelope'>;
/** It has a result, or it ended after output had left (K10). Either way it settles. */
export type ChargedTask = With<TaskRecord, 'verifiedEpoch'>;

interface Stages extends Record<TaskState, TaskRecord> {
  resolving: ResolvedTask;
  dispatched: DispatchedTask;
  awaiting_settlement: ChargedTask;
}
export type TaskIn<S extends TaskState> = Stages[S];

/**
 * The parent of a training passes through the states without their fields: its rounds have them.
 */
export type ParentTask = With<TaskRecord, 'training'>;
export const isParent = (task: TaskRecord): task is ParentTask => task.training !== undefined;

/** The task asks the Vaults that have a rule for its submitter, before it is resolved (C5). */
export type HeldTask = With<TaskRecord, 'hold'>;
export const isHeld = (task: TaskRecord): task is HeldTask => task.state === 'accepted' && task.hold !== undefined;
export const awaitsReadmission = (task: Pick<TaskRecord, 'state' | 'hold'> | undefined): boolean =>
  task?.state === 'accepted' && task.hold?.needed === 0;
/** Returns the block that locked the fee with which the task runs. */
export const lastAdmission = ({ readmission, history }: TaskRecord): Pick<HistoryEntry, 'height' | 'time'> =>
  readmission ?? history[0]!;
/** The Vault has put the statement of a held task before its owners. */
export const awaitsOwners = ({ state, refusal }: VaultPart): boolean => state === 'asked' && refusal !== undefined;

export const isIn = <S extends TaskState>(task: TaskRecord, state: S): task is TaskIn<S> & { readonly state: S } =>
  task.state === state && !isParent(task);
/** These two predicates stay true for the rest of the task's life. */
export const wasResolved = (task: TaskRecord): task is ResolvedTask => task.plan !== undefined;
export const wasDispatched = (task: TaskRecord): task is DispatchedTask => task.envelope !== undefined;

export type ReservedPart = With<VaultPart, 'reservedMicroRho' | 'snapshotCommitment' | 'consentCommitment'>;
export type ReleasedPart = With<ReservedPart, 'release'>;

export const isReserved = (part: VaultPart): part is ReservedPart => part.state === 'reserved';
/** The Vault has reserved, and its output is still to come. */
export const isUnreleased = (part: VaultPart): part is ReservedPart =>
  part.state === 'reserved' || part.state === 'ready';
export const isReleased = (part: VaultPart): part is ReleasedPart => part.state === 'released';

/**
 * The parts whose output enters the aggregate (M4). There are none until the survivors are fixed.
 */
export const survivingParts = ({ parts, survivors = [] }: TaskRecord): readonly ReleasedPart[] => {
  const kept = new Set(survivors);
  return parts.filter(isReleased).filter(({ vault }) => kept.has(vault));
};

/** The enterprise whose turn it is to aggregate. */
export const aggregatorOf = ({ aggregators, aggregator }: QuotedTask): string => aggregators[aggregator]!;

/**
 * Whether the enterprise is to run an aggregator for the task: it has the turn, or is on standby
 * (M4).
 */
export const mayAggregate = (
  { aggregators, aggregator = 0, standbyAggregators = [] }: TaskRecord,
  enterprise: string,
): boolean => aggregators?.[aggregator] === enterprise || standbyAggregators.includes(enterprise);

/**
 * Returns the period in which a task's attestation collateral must be valid. It depends only on the record, so masters,
 * Vaults and enclaves always agree. A task dispatched before version 3 has no period, and keeps the rules of its
 * version (docs/design/attestation.md, "SEV-SNP and TDX").
 */
export const periodOf = ({ masked, history, finalDeadline }: TaskRecord): ValidityPeriod | undefined =>
  masked && { from: history.find(({ state }) => state === 'dispatched')?.time ?? finalDeadline, until: finalDeadline };
