/** How many warm pods a place has: pure. A place is a Vault, or the enterprise's aggregators. */

export interface PoolLimits {
  /** Kept where tasks come now and then; with 0 no pod is warm. */
  readonly least: number;
  /** However many tasks come at once. */
  readonly most: number;
  /** Without a task for so long, none is kept. */
  readonly idleMs: number;
}
export interface WarmPodState {
  readonly name: string;
  /** Uid of the task that it serves; empty when it waits; undefined when it has not said yet. */
  readonly task: string | undefined;
  /** Whether the agent would make it the same today: images, genesis, runtime class, settings. */
  readonly current: boolean;
  /** Whether something in it has ended, or it is on its way out. */
  readonly over: boolean;
}
export interface PoolInput {
  readonly pods: readonly WarmPodState[];
  /** Tasks that the place served at once lately. */
  readonly atOnce: number;
  readonly lastTaskAt: number;
  /** No pod is made before; one that failed is not followed at once. */
  readonly notBefore: number;
  /** Whether the place is there and may have tasks. */
  readonly open: boolean;
}
export interface PoolDecision {
  readonly create: number;
  readonly remove: readonly string[];
}

export const decidePool = (input: PoolInput, { least, most, idleMs }: PoolLimits, now: number): PoolDecision => {
  const wanted = !input.open || least === 0 || now - input.lastTaskAt >= idleMs ? 0 : Math.min(most, Math.max(least, input.atOnce));
  const isIdle = ({ task }: WarmPodState): boolean => !task;
  // Of one that ended with its task, the task's Slice tells first.
  const over = input.pods.filter((pod) => pod.over && isIdle(pod));
  const living = input.pods.filter((pod) => !pod.over);
  const outdated = living.filter((pod) => !pod.current && isIdle(pod));
  const useful = living.filter((pod) => pod.current);
  // Who serves a task is left alone; it goes when it is idle.
  const surplus = useful.filter(isIdle).slice(0, Math.max(0, useful.length - wanted));
  return {
    create: now < input.notBefore ? 0 : Math.max(0, wanted - useful.length),
    remove: [...over, ...outdated, ...surplus].map(({ name }) => name),
  };
};
