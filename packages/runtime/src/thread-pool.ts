/**
 * Threads for synchronous work of unknown length. One serves all calls while they are quick. If a
 * slow call makes others wait, another thread starts. Cancelling a slow call ends its thread.
 *
 *   starting -> idle <-> busy -> slow (after `patienceMs`) -> idle
 *
 * If all threads are slow and a new call waits, the latest slow call is postponed. It begins again
 * once that leaves room for a quick one, so calls must be safe to repeat. A thread that stays idle
 * for SPARE_IDLE_MS ends, unless all others are slow.
 */
import type { Worker } from 'node:worker_threads';

const SPARE_IDLE_MS = 60_000;

export interface ThreadPoolOptions {
  /** A thread replies once when it has started, and once to each request. */
  readonly start: () => Promise<Worker>;
  /** At least two. */
  readonly maxThreads: number;
  readonly patienceMs: number;
}

export interface ThreadReply {
  /** The thread must end, as when it holds memory that it can't free. */
  readonly isSpent?: boolean;
}

export interface ThreadCall {
  readonly requestFor: (worker: Worker) => unknown;
  readonly signal?: AbortSignal;
  readonly onSlow?: () => void;
}

/** A thread has crashed, or could not start. */
export class ThreadFailure extends Error {}

interface Job<Reply> extends ThreadCall {
  readonly resolve: (reply: Reply) => void;
  readonly reject: (error: unknown) => void;
}

interface Thread<Reply> {
  readonly worker: Promise<Worker>;
  state: 'starting' | 'idle' | 'busy' | 'slow';
  job?: Job<Reply> | undefined;
  timer?: NodeJS.Timeout;
}

export class ThreadPool<Reply extends ThreadReply> {
  readonly #options: ThreadPoolOptions;
  /** They are in the order in which their jobs began. */
  readonly #threads = new Set<Thread<Reply>>();
  readonly #queue: Job<Reply>[] = [];
  readonly #postponed: Job<Reply>[] = [];
  #closedBy: Error | undefined;

  constructor(options: ThreadPoolOptions) {
    this.#options = options;
    this.#dispatch();
  }

  /** Throws ThreadFailure, the signal's reason, or that of `close`. */
  async call(call: ThreadCall): Promise<Reply> {
    const { signal } = call;
    signal?.throwIfAborted();
    if (this.#closedBy) throw this.#closedBy;
    const { promise, resolve, reject } = Promise.withResolvers<Reply>();
    const job = { ...call, resolve, reject };
    const abandon = (): void => this.#abandon(job);
    signal?.addEventListener('abort', abandon);
    this.#queue.push(job);
    this.#dispatch();
    try {
      return await promise;
    } finally {
      signal?.removeEventListener('abort', abandon);
    }
  }

  async close(reason: Error): Promise<void> {
    this.#closedBy = reason;
    this.#rejectWaiting(reason);
    await Promise.all([...this.#threads].map((thread) => this.#end(thread, reason)));
  }

  #rejectWaiting(error: Error): void {
    for (const job of [...this.#queue.splice(0), ...this.#postponed.splice(0)]) job.reject(error);
  }

  /** The jobs of which the first may begin now. */
  #next(): Job<Reply>[] {
    const long = [...this.#threads].filter(({ state }) => state === 'slow').length;
    return this.#queue.length === 0 && long < this.#options.maxThreads - 1 ? this.#postponed : this.#queue;
  }

  #dispatch(): void {
    if (this.#closedBy) return;
    for (const thread of [...this.#threads].filter(({ state }) => state === 'idle')) {
      const jobs = this.#next();
      if (jobs[0]) this.#run(thread, jobs.shift()!, jobs === this.#postponed);
    }
    const threads = [...this.#threads];
    const isHeldUp = this.#next().length > 0 && threads.every(({ state }) => state === 'slow');
    if (threads.length > 0 && !isHeldUp) return;
    if (threads.length === this.#options.maxThreads) this.#postpone(threads.at(-1)!);
    this.#start();
  }

  #postpone(thread: Thread<Reply>): void {
    this.#postponed.push(thread.job!);
    thread.job = undefined;
    void this.#end(thread, undefined, { mayReplace: false });
  }

  #start(): void {
    const thread: Thread<Reply> = { worker: this.#options.start(), state: 'starting' };
    this.#threads.add(thread);
    const onFailure = (cause: unknown): void => this.#onFailure(thread, cause);
    const listen = (worker: Worker): void => {
      worker.on('message', (reply: Reply) => this.#onReply(thread, reply));
      worker.on('error', onFailure);
      worker.on('exit', onFailure);
    };
    thread.worker.then(listen, onFailure);
  }

  #onFailure(thread: Thread<Reply>, cause: unknown): void {
    if (!this.#threads.has(thread)) return;
    const error = new ThreadFailure(String(cause), { cause });
    const wasStarting = thread.state === 'starting';
    // A thread that can't start is tried again by the next call, and not in a loop.
    if (wasStarting) this.#rejectWaiting(error);
    void this.#end(thread, error, { mayReplace: !wasStarting });
  }

  /** Replaces the thread's one timer. */
  #setTimer(thread: Thread<Reply>, delayMs: number, act: () => void): void {
    clearTimeout(thread.timer);
    thread.timer = setTimeout(act, delayMs).unref();
  }

  #run(thread: Thread<Reply>, job: Job<Reply>, isSlow: boolean): void {
    thread.state = isSlow ? 'slow' : 'busy';
    thread.job = job;
    this.#threads.delete(thread);
    this.#threads.add(thread);
    thread.worker
      .then((worker) => worker.postMessage(job.requestFor(worker)))
      .catch((error: unknown) => this.#end(thread, error));
    this.#setTimer(thread, this.#options.patienceMs, () => this.#onSlow(thread, job));
  }

  #onSlow(thread: Thread<Reply>, { signal, onSlow }: Job<Reply>): void {
    if (signal?.aborted) return void this.#end(thread);
    thread.state = 'slow';
    onSlow?.();
    this.#dispatch();
  }

  #onReply(thread: Thread<Reply>, reply: Reply): void {
    if (!this.#threads.has(thread)) return;
    thread.job?.resolve(reply);
    if (reply.isSpent) return void this.#end(thread);
    thread.state = 'idle';
    thread.job = undefined;
    this.#setTimer(thread, SPARE_IDLE_MS, () => {
      const isSpare = [...this.#threads].some((other) => other !== thread && other.state !== 'slow');
      if (isSpare) void this.#end(thread);
    });
    this.#dispatch();
  }

  #abandon(job: Job<Reply>): void {
    job.reject(job.signal!.reason);
    for (const jobs of [this.#queue, this.#postponed]) if (jobs.includes(job)) jobs.splice(jobs.indexOf(job), 1);
    const thread = [...this.#threads].find((one) => one.job === job);
    if (thread?.state === 'slow') void this.#end(thread);
  }

  async #end(thread: Thread<Reply>, error?: unknown, { mayReplace = true } = {}): Promise<void> {
    this.#threads.delete(thread);
    clearTimeout(thread.timer);
    thread.job?.reject(error);
    if (mayReplace) this.#dispatch();
    const worker = await thread.worker.catch(() => undefined);
    await worker?.terminate();
  }
}
