/**
 * Decides how many warm pods a pool has. Each Vault has a pool, and so do the aggregators.
 *
 * A warm pod is an enclave that starts before there is a task, and has places for several tasks. A
 * slice is one Vault's part of a task. It must finish within a time window.
 */

export interface PoolLimits {
  /** The minimum size while tasks arrive occasionally. Zero disables warm pods. */
  readonly least: number;
  /** The maximum size, which holds as long as the queue moves fast enough. */
  readonly most: number;
  /** The pool scales to zero after this long without a task. */
  readonly idleMs: number;
}
export interface WarmPodState {
  readonly name: string;
  /** One of its tasks. It is empty if the pod is idle, and undefined if not yet known. */
  readonly task: string | undefined;
  /** Whether the pod is young and has today's images, genesis and settings. */
  readonly current: boolean;
  /** Whether a container has terminated or the pod is being deleted. */
  readonly over: boolean;
}
export interface PoolInput {
  readonly pods: readonly WarmPodState[];
  /** The last result of `poolSize`. */
  readonly size: number;
  readonly lastTaskAt: number;
  /** No pod is created before this time, as a backoff after a failure. */
  readonly notBefore: number;
  /** Whether the pool's Vault or aggregator role exists and can get tasks. */
  readonly open: boolean;
  /** Whether a pod must make a start report, even if no task needs one. */
  readonly needsReport?: boolean;
}
export interface PoolDecision {
  readonly create: number;
  readonly remove: readonly string[];
}

/** Describes a queue in which at least one task has no place. */
export interface PoolBacklog {
  readonly waiting: number;
  /** The number of ready pods. */
  readonly ready: number;
  /** The time since the first task in the queue was dispatched. */
  readonly waitedMs: number;
  /** The time since a task last got a pod, or since the queue formed. */
  readonly stillMs: number;
  /** How many tasks got a place since the first one in the queue was dispatched. */
  readonly served: number;
  /** Whether the queue waits only for slices that should be short. */
  readonly behindShort: boolean;
  /** How long after dispatch a task can wait and still have time for a new pod to start. */
  readonly patienceMs: number;
  /** A queue that will be served within this time needs no further pods. */
  readonly soonMs: number;
}
/** A shorter wait would end before a new pod is ready. */
const SCALE_UP_AFTER_MS = 10_000;
/** A queue stalls when the pods serve long tasks, or tasks that wait for another Vault. */
const STALLED_MS = 30_000;
/**
 * If a short slice takes longer than this, it is waiting for its Vault, the masters or a crowded
 * node. More pods would share that bottleneck, and start more slices whose windows may expire.
 */
const CONGESTED_MS = 5_000;

/**
 * Doubles the pool while tasks wait, each time all of its pods are ready. The pool exceeds its
 * maximum only if tasks would otherwise miss their windows. A burst that moves well gets no pods,
 * because their start would take CPU time from it.
 */
export const poolSize = (
  size: number,
  { waiting, ready, waitedMs, stillMs, served, behindShort, patienceMs, soonMs }: PoolBacklog,
  most: number,
): number => {
  const isStalled = stillMs >= STALLED_MS;
  // At the rate so far, all waiting tasks get a place within `soonMs`.
  const drainsSoon = !isStalled && waiting * waitedMs < served * soonMs;
  // Each pod takes longer than `CONGESTED_MS` for a short slice.
  const isCongested = behindShort && ready * waitedMs > served * CONGESTED_MS;
  const isStillStarting = ready < size;
  const isLate = isStalled || waitedMs >= patienceMs;
  const isTooEarly = !isLate && waitedMs < SCALE_UP_AFTER_MS;
  if (drainsSoon || isCongested || isStillStarting || isTooEarly) return size;

  const doubled = ready + Math.min(ready, waiting);
  const ceiling = isLate ? Infinity : most;
  return Math.max(size, Math.min(doubled, ceiling));
};

/** A pod is asked for its tasks once it is ready, so this one is starting or broken. */
const isUnready = ({ task }: WarmPodState): boolean => task === undefined;
const isIdle = ({ task }: WarmPodState): boolean => task === '';
/** A pod that is known to serve a task is never removed. */
const isRemovable = (pod: WarmPodState): boolean => isUnready(pod) || isIdle(pod);

export const decidePool = (input: PoolInput, { least, idleMs }: PoolLimits, now: number): PoolDecision => {
  const forTasks = least === 0 || now - input.lastTaskAt >= idleMs ? 0 : Math.max(least, input.size);
  const wanted = input.open ? Math.max(forTasks, input.needsReport ? 1 : 0) : 0;
  // A pod that failed during a task stays until the task's Slice has reported the failure.
  const over = input.pods.filter((pod) => pod.over && isRemovable(pod));
  const living = input.pods.filter((pod) => !pod.over);
  const outdated = living.filter((pod) => !pod.current && isRemovable(pod));
  const useful = living.filter((pod) => pod.current);
  const unreadyFirst = [...useful.filter(isUnready), ...useful.filter(isIdle)];
  const surplus = unreadyFirst.slice(0, Math.max(0, useful.length - wanted));
  return {
    create: now < input.notBefore ? 0 : Math.max(0, wanted - useful.length),
    remove: [...over, ...outdated, ...surplus].map(({ name }) => name),
  };
};
