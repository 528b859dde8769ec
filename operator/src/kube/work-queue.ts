import {
  backoffMs,
  errorFields,
  monotonic,
  realClock,
  WOKEN,
  type Backoff,
  type Clock,
  type Logger,
} from '@scs/runtime';

/** A reconcile's request to run again. Without it, the key waits for the next change. */
export interface Requeue {
  readonly requeueAfterMs?: number;
}

export interface WorkQueueOptions<K extends string> {
  /** Reconciles one key. It should honour the signal and throw only errors that a retry may fix. */
  readonly reconcile: (key: K, signal: AbortSignal) => Promise<Requeue | void>;
  /** The most keys of one group that run at once. */
  readonly concurrency: number;
  /** A group's keys never wait for another's. By default all keys form one group. */
  readonly groupOf?: (key: K) => string | undefined;
  /**
   * The most waiting and delayed keys, by default 100,000. Further keys are refused and counted,
   * and a resync adds them again.
   */
  readonly maxDepth?: number;
  readonly backoff?: Backoff;
  readonly clock?: Clock;
  readonly random?: () => number;
  readonly logger: Logger;
  readonly observer?: QueueObserver;
}

/** Hooks for metrics. */
export interface QueueObserver {
  depth(keys: number): void;
  finished(outcome: 'done' | 'requeued' | 'failed', tookMs: number): void;
  refused(): void;
}

export interface WorkQueue<K extends string> {
  /** Queues the key once, however often it is added. Returns false if full or stopped. */
  add(key: K): boolean;
  /** Queues the key after a delay. The earliest of several delays wins. */
  addAfter(key: K, ms: number): boolean;
  /** Counts the waiting keys, without the delayed ones. */
  depth(): number;
  /** Returns when the oldest running reconcile began, or the current wall-clock time if idle. */
  lastProgressAt(): number;
  /** Drains the queue, and aborts the rest after the grace period. Returns the abandoned count. */
  stop(graceMs?: number): Promise<number>;
}

interface Group<K> {
  readonly waiting: Set<K>;
  running: number;
}

const silent: QueueObserver = { depth: () => {}, finished: () => {}, refused: () => {} };

/**
 * Creates a deduplicating queue that never runs the same key concurrently. A key that is added
 * while it runs is run again afterwards.
 *
 *     add -> waiting -> running -> done
 *              ^          |-- added again while running -> waiting
 *              |          `-- failed, requeueAfterMs ----> delayed
 *              `------------------------------------------- due
 */
export function createWorkQueue<K extends string>(options: WorkQueueOptions<K>): WorkQueue<K> {
  const { reconcile, concurrency, clock = realClock, random = Math.random, logger, observer = silent } = options;
  const maxDepth = options.maxDepth ?? 100_000;
  const backoff = options.backoff ?? { baseMs: 200, capMs: 60_000 };
  const waiting = new Set<K>();
  const groups = new Map<string | undefined, Group<K>>();
  const running = new Map<K, { readonly startedAt: number; again: boolean }>();
  const delayed = new Map<K, { readonly dueAt: number; readonly cancel: AbortController }>();
  const failures = new Map<K, number>();
  const giveUp = new AbortController();
  const idleWaiters = new Set<() => void>();
  let open = true;

  const fits = (): boolean => {
    if (open && waiting.size + delayed.size < maxDepth) return true;
    if (open) observer.refused();
    return false;
  };

  const add = (key: K): boolean => {
    const currentRun = running.get(key);
    if (open && currentRun !== undefined) currentRun.again = true;
    if (open && (currentRun !== undefined || waiting.has(key))) return true;
    if (!fits()) return false;
    const name = options.groupOf?.(key);
    const group = groups.get(name) ?? { waiting: new Set<K>(), running: 0 };
    groups.set(name, group);
    group.waiting.add(key);
    waiting.add(key);
    observer.depth(waiting.size);
    startMore(group);
    return true;
  };

  const addAfter = (key: K, ms: number): boolean => {
    if (ms <= 0) return add(key);
    const dueAt = monotonic(clock) + ms;
    const earlier = delayed.get(key);
    if (open && earlier !== undefined && earlier.dueAt <= dueAt) return true;
    if (earlier === undefined && !fits()) return false;
    if (!open) return false;
    earlier?.cancel.abort(WOKEN);
    const cancel = new AbortController();
    delayed.set(key, { dueAt, cancel });
    void clock.sleep(ms, cancel.signal).then(() => {
      if (cancel.signal.aborted) return;
      delayed.delete(key);
      add(key);
    });
    return true;
  };

  const run = async (key: K, group: Group<K>): Promise<void> => {
    const thisRun = { startedAt: clock.now(), again: false };
    const beganAt = monotonic(clock);
    running.set(key, thisRun);
    group.running += 1;
    let requeueAfterMs: number | undefined;
    let failed = false;
    try {
      requeueAfterMs = (await reconcile(key, giveUp.signal))?.requeueAfterMs;
      failures.delete(key);
      observer.finished(requeueAfterMs === undefined ? 'done' : 'requeued', monotonic(clock) - beganAt);
    } catch (thrown) {
      const count = (failures.get(key) ?? 0) + 1;
      if (open) failures.set(key, count);
      failed = true;
      requeueAfterMs = backoffMs(count, backoff, random);
      observer.finished('failed', monotonic(clock) - beganAt);
      logger.warn(
        { key, failures: count, retryInMs: requeueAfterMs, ...errorFields(thrown) },
        'reconcile failed; trying again',
      );
    }
    running.delete(key);
    group.running -= 1;
    if (requeueAfterMs !== undefined) addAfter(key, requeueAfterMs);
    if (thisRun.again && !failed) add(key); // A failed key always waits for its backoff.
    startMore(group);
  };

  const startMore = (group: Group<K>): void => {
    for (const key of group.waiting) {
      if (group.running >= concurrency || giveUp.signal.aborted) break;
      waiting.delete(key);
      group.waiting.delete(key);
      void run(key, group);
    }
    observer.depth(waiting.size);
    if (running.size === 0) for (const wake of idleWaiters) wake();
  };

  const settled = (): Promise<void> =>
    running.size === 0 && waiting.size === 0 ? Promise.resolve() : new Promise((resolve) => idleWaiters.add(resolve));

  return {
    add,
    addAfter,
    depth: () => waiting.size,
    lastProgressAt: () => Math.min(clock.now(), ...[...running.values()].map((r) => r.startedAt)),
    stop: async (graceMs = 10_000) => {
      open = false;
      for (const { cancel } of delayed.values()) cancel.abort();
      delayed.clear();
      const over = new AbortController();
      const grace = clock.sleep(graceMs, over.signal);
      await Promise.race([settled(), grace]);
      over.abort();
      const left = running.size + waiting.size;
      giveUp.abort();
      waiting.clear();
      return left;
    },
  };
}
