/** Chooses the master to restart after an upgrade, so that two always run (rule N1). */
import { QUORUM } from '@scs/protocol/core';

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

/** A master that fails soon after it became ready has not come back. */
export const SETTLE_MS = 10_000;

export interface RolloutHistory {
  readonly hasRestarted: boolean;
  /** Whether two masters were ready at some time during this rollout. */
  readonly hadMajority: boolean;
}
/** Has undefined for a master without a pod. */
type Pods = readonly (MasterPod | undefined)[];

export const hasMajority = (pods: Pods): boolean =>
  pods.filter((pod) => pod?.readyForMs !== undefined).length >= QUORUM;

export const decideRollout = (pods: Pods, { hasRestarted, hadMajority }: RolloutHistory): RolloutStep => {
  const indices = [...pods.keys()];
  const outdated = indices.filter((i) => pods[i]?.isOutdated === true && !pods[i].isLeaving);
  const unready = indices.filter((i) => pods[i]?.readyForMs === undefined);
  const unsettled = indices.filter((i) => (pods[i]?.readyForMs ?? -1) < SETTLE_MS);
  if (outdated.length === 0) {
    const awaited = hasRestarted ? unsettled : unready;
    return awaited.length > 0 ? { kind: 'wait', masters: awaited } : { kind: 'done' };
  }
  // A group without a majority has nothing to lose, and the upgrade may be its repair. If the
  // majority was lost on the way, the upgrade may be the cause, so one master must run it well.
  const isProven = indices.some((i) => !outdated.includes(i) && !unsettled.includes(i));
  const isRepair = !hasMajority(pods) && (!hadMajority || isProven);
  // Otherwise the one master that has not settled may go first. A rollback fixes a bad upgrade that
  // way.
  const master = outdated.find((i) => (isRepair ? unready.includes(i) : unsettled.every((other) => other === i)));
  return master === undefined ? { kind: 'wait', masters: unsettled } : { kind: 'restart', master };
};
