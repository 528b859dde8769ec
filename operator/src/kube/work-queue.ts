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
  /** The longest time for which a key has failed at each try, or 0. */
  failingFor(ms: number): void;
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

interface Run {
  /** Wall-clock time. */
  readonly startedAt: number;
  wasAddedAgain: boolean;
}

const DEFAULT_MAX_DEPTH = 100_000;
const DEFAULT_BACKOFF: Backoff = { baseMs: 200, capMs: 60_000 };
const silent: QueueObserver = { depth: () => {}, finished: () => {}, refused: () => {}, failingFor: () => {} };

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
  return new DeduplicatingQueue(options);
}

class DeduplicatingQueue<K extends string> implements WorkQueue<K> {
  readonly #options: WorkQueueOptions<K>;
  readonly #clock: Clock;
  readonly #observer: QueueObserver;
  /** The waiting keys of all groups together. */
  readonly #waiting = new Set<K>();
  readonly #groups = new Map<string | undefined, Group<K>>();
  readonly #running = new Map<K, Run>();
  readonly #delayed = new Map<K, { readonly dueAt: number; readonly cancel: AbortController }>();
  /** Keys whose last try failed, the longest failing first. `since` is on the monotonic clock. */
  readonly #failing = new Map<K, { readonly failures: number; readonly since: number }>();
  readonly #giveUp = new AbortController();
  readonly #idleWaiters = new Set<() => void>();
  #isOpen = true;

  constructor(options: WorkQueueOptions<K>) {
    this.#options = options;
    this.#clock = options.clock ?? realClock;
    this.#observer = options.observer ?? silent;
  }

  add(key: K): boolean {
    if (!this.#isOpen) return false;
    const run = this.#running.get(key);
    if (run) {
      run.wasAddedAgain = true;
      return true;
    }
    if (this.#waiting.has(key)) return true;
    if (this.#isFull()) return this.#refuse();
    const group = this.#groupOf(key);
    group.waiting.add(key);
    this.#waiting.add(key);
    this.#observer.depth(this.#waiting.size);
    this.#startMore(group);
    return true;
  }

  addAfter(key: K, ms: number): boolean {
    if (ms <= 0) return this.add(key);
    if (!this.#isOpen) return false;
    const dueAt = monotonic(this.#clock) + ms;
    const existing = this.#delayed.get(key);
    if (existing && existing.dueAt <= dueAt) return true;
    if (!existing && this.#isFull()) return this.#refuse();
    existing?.cancel.abort(WOKEN);
    const cancel = new AbortController();
    this.#delayed.set(key, { dueAt, cancel });
    void this.#clock.sleep(ms, cancel.signal).then(() => {
      if (cancel.signal.aborted) return;
      this.#delayed.delete(key);
      this.add(key);
    });
    return true;
  }

  depth(): number {
    return this.#waiting.size;
  }

  lastProgressAt(): number {
    const starts = [...this.#running.values()].map((run) => run.startedAt);
    return Math.min(this.#clock.now(), ...starts);
  }

  async stop(graceMs = 10_000): Promise<number> {
    this.#isOpen = false;
    for (const { cancel } of this.#delayed.values()) cancel.abort();
    this.#delayed.clear();
    this.#failing.clear();
    this.#observer.failingFor(0);
    const timer = new AbortController();
    const grace = this.#clock.sleep(graceMs, timer.signal);
    await Promise.race([this.#untilIdle(), grace]);
    timer.abort();
    const abandoned = this.#running.size + this.#waiting.size;
    this.#giveUp.abort();
    this.#waiting.clear();
    return abandoned;
  }

  #isFull(): boolean {
    return this.#waiting.size + this.#delayed.size >= (this.#options.maxDepth ?? DEFAULT_MAX_DEPTH);
  }

  #refuse(): false {
    this.#observer.refused();
    return false;
  }

  #groupOf(key: K): Group<K> {
    const name = this.#options.groupOf?.(key);
    const group = this.#groups.get(name) ?? { waiting: new Set<K>(), running: 0 };
    this.#groups.set(name, group);
    return group;
  }

  #startMore(group: Group<K>): void {
    for (const key of group.waiting) {
      if (group.running >= this.#options.concurrency || this.#giveUp.signal.aborted) break;
      this.#waiting.delete(key);
      group.waiting.delete(key);
      void this.#run(key, group);
    }
    this.#observer.depth(this.#waiting.size);
    if (this.#running.size === 0) for (const wake of this.#idleWaiters) wake();
  }

  async #run(key: K, group: Group<K>): Promise<void> {
    const run: Run = { startedAt: this.#clock.now(), wasAddedAgain: false };
    const monotonicStart = monotonic(this.#clock);
    this.#running.set(key, run);
    group.running += 1;
    let requeueAfterMs: number | undefined;
    let failed = false;
    try {
      requeueAfterMs = (await this.#options.reconcile(key, this.#giveUp.signal))?.requeueAfterMs;
      this.#failing.delete(key);
      const outcome = requeueAfterMs === undefined ? 'done' : 'requeued';
      this.#observer.finished(outcome, monotonic(this.#clock) - monotonicStart);
    } catch (thrown) {
      failed = true;
      requeueAfterMs = this.#recordFailure(key, thrown, monotonic(this.#clock) - monotonicStart);
    }
    this.#running.delete(key);
    group.running -= 1;
    const [longest] = this.#failing.values();
    this.#observer.failingFor(longest ? monotonic(this.#clock) - longest.since : 0);
    if (requeueAfterMs !== undefined) this.addAfter(key, requeueAfterMs);
    // A failed key always waits for its backoff.
    if (run.wasAddedAgain && !failed) this.add(key);
    this.#startMore(group);
  }

  /** Returns the key's backoff. */
  #recordFailure(key: K, thrown: unknown, tookMs: number): number {
    const { backoff = DEFAULT_BACKOFF, random = Math.random, logger } = this.#options;
    const before = this.#failing.get(key);
    const failures = (before?.failures ?? 0) + 1;
    if (this.#isOpen) this.#failing.set(key, { failures, since: before?.since ?? monotonic(this.#clock) });
    const retryInMs = backoffMs(failures, backoff, random);
    this.#observer.finished('failed', tookMs);
    logger.warn({ key, failures, retryInMs, ...errorFields(thrown) }, 'reconcile failed; trying again');
    return retryInMs;
  }

  #untilIdle(): Promise<void> {
    if (this.#running.size === 0 && this.#waiting.size === 0) return Promise.resolve();
    return new Promise((resolve) => this.#idleWaiters.add(resolve));
  }
}
