/** Chooses the master to restart after an upgrade, so that two always run (rule N1). */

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

/** `pods` has undefined for a master without a pod. `hasBegun` means that one was restarted. */
export const decideRollout = (pods: readonly (MasterPod | undefined)[], hasBegun: boolean): RolloutStep => {
  const all = [...pods.keys()];
  const outdated = all.filter((i) => pods[i]?.isOutdated === true && !pods[i].isLeaving);
  const away = all.filter((i) => (pods[i]?.readyForMs ?? -1) < SETTLE_MS);
  if (outdated.length === 0) return hasBegun && away.length > 0 ? { kind: 'wait', masters: away } : { kind: 'done' };
  // The one master that is away may go first. That is how a rollback fixes a bad upgrade.
  const master = outdated.find((i) => away.every((other) => other === i));
  return master === undefined ? { kind: 'wait', masters: away } : { kind: 'restart', master };
};
