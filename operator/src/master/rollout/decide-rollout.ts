/** Chooses the master to restart after an upgrade, so that two always run (rule N1). */
import { QUORUM } from '@scs/protocol/core';
import { areOthersLinked, type MasterLink } from '@scs/runtime';

export interface MasterPod {
  /** The pod was made from an earlier template than its StatefulSet has now. */
  readonly isOutdated: boolean;
  /** Undefined while it is not ready, and once it is being deleted. */
  readonly readyForMs: number | undefined;
  readonly isLeaving: boolean;
}
export type RolloutStep =
  | { readonly kind: 'done' }
  | { readonly kind: 'restart'; readonly master: number }
  | { readonly kind: 'wait'; readonly masters: readonly number[] };

/** A master has settled once it has been ready for this long. It may still fail before that. */
export const SETTLE_MS = 10_000;

export interface RolloutHistory {
  readonly hasRestarted: boolean;
  /** Whether two masters were ready at some time during this rollout. */
  readonly hadMajority: boolean;
}
/** Has undefined for a master without a pod. */
type Pods = readonly (MasterPod | undefined)[];

const isReady = (pod: MasterPod | undefined): boolean => pod?.readyForMs !== undefined;
const isUnsettled = (pod: MasterPod | undefined): boolean =>
  pod?.readyForMs === undefined || pod.readyForMs < SETTLE_MS;
const needsRestart = (pod: MasterPod | undefined): boolean => pod !== undefined && pod.isOutdated && !pod.isLeaving;

export const hasMajority = (pods: Pods): boolean => pods.filter(isReady).length >= QUORUM;

/**
 * Whether to restart unready masters without waiting for the others, because the upgrade may repair
 * a group that has no majority. If the group lost its majority during this rollout, the upgrade may
 * be the cause. One upgraded master must then have settled first.
 */
const mayUpgradeRepair = (pods: Pods, hadMajority: boolean): boolean => {
  if (hasMajority(pods)) return false;
  if (!hadMajority) return true;
  return pods.some((pod) => !needsRestart(pod) && !isUnsettled(pod));
};

export const decideRollout = (
  pods: Pods,
  { hasRestarted, hadMajority }: RolloutHistory,
  links: readonly MasterLink[],
): RolloutStep => {
  const masters = [...pods.keys()];
  const outdated = masters.filter((master) => needsRestart(pods[master]));
  const unready = masters.filter((master) => !isReady(pods[master]));
  const unsettled = masters.filter((master) => isUnsettled(pods[master]));
  if (outdated.length === 0) {
    const awaited = hasRestarted ? unsettled : unready;
    return awaited.length > 0 ? { kind: 'wait', masters: awaited } : { kind: 'done' };
  }
  // A master may restart if all others have settled, even if it has not settled itself. A rollback
  // can thus replace the master that a bad upgrade broke.
  const haveOthersSettled = (master: number): boolean => unsettled.every((other) => other === master);
  // Two masters are both ready while each hears only the third, and would stop without it.
  const isSpare = (master: number): boolean => !isReady(pods[master]) || areOthersLinked(links, master);
  const restartable = mayUpgradeRepair(pods, hadMajority) ? unready : masters.filter(haveOthersSettled).filter(isSpare);
  const next = outdated.find((master) => restartable.includes(master));
  return next === undefined ? { kind: 'wait', masters: unsettled } : { kind: 'restart', master: next };
};

const SLOT_MS = 30_000;
const OPENING_MS = 8_000;

/**
 * Clusters share no lock, so two operators who upgrade at once would each see the other's master
 * ready. Each seat therefore has a time slot, and restarts only at its start. The rest of the slot
 * lets the others notice.
 */
export const isTurnOf = (master: number, now: number): boolean =>
  Math.floor(now / SLOT_MS) % 3 === master && now % SLOT_MS < OPENING_MS;
