/**
 * The engines' threads. One serves all connections while statements are quick. If a slow one makes
 * others wait, another engine starts. PGlite can't be interrupted, so cancelling ends its thread.
 *
 *   starting -> idle <-> busy -> slow (after PATIENCE_MS) -> ended (after MAX_CALL_MS)
 *
 * A slow engine that replies is idle again. An engine that stays idle for SPARE_IDLE_MS ends,
 * unless all others are slow.
 */
import type { Worker } from 'node:worker_threads';
import type { Catalogue } from '@scs/protocol/catalogue';
import { startEngineThread } from './start-engine-thread.ts';
import type { Engine } from './engine/engine.ts';
import type { Reply, Request } from './engine/main.ts';
import { SqlStateError, sqlError } from './wire/errors.ts';

const MAX_ENGINES = 4;
/** Starting an engine takes over a second, so a call gets this long to end by itself. */
const PATIENCE_MS = 400;
const MAX_CALL_MS = 120_000;
const SPARE_IDLE_MS = 60_000;

interface Job extends Pick<Request, 'method' | 'args'> {
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
}

interface Thread {
  readonly worker: Promise<Worker>;
  state: 'starting' | 'idle' | 'busy' | 'slow';
  /** The last catalogue that was sent to the engine. */
  catalogue?: Catalogue | undefined;
  job?: Job | undefined;
  /** The job's caller has stopped waiting. */
  isAbandoned?: boolean;
  timer?: NodeJS.Timeout;
}

export class EnginePool {
  readonly #threads = new Set<Thread>();
  readonly #queue: Job[] = [];
  #isClosed = false;
  /** Each engine installs this catalogue before its next call. */
  catalogue: Catalogue | undefined;

  constructor() {
    this.#dispatch();
  }

  /** Calls a method of the next free engine. Throws SqlStateError, or the signal's reason. */
  async call<Method extends keyof Engine>(
    signal: AbortSignal,
    method: Method,
    ...args: Parameters<Engine[Method]>
  ): Promise<ReturnType<Engine[Method]>> {
    signal.throwIfAborted();
    if (this.#isClosed) throw sqlError('adminShutdown', 'The server is stopping.');
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const job = { method, args, resolve, reject };
    const abandon = (): void => this.#abandon(job, signal.reason);
    signal.addEventListener('abort', abandon);
    this.#queue.push(job);
    this.#dispatch();
    try {
      return (await promise) as ReturnType<Engine[Method]>;
    } finally {
      signal.removeEventListener('abort', abandon);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    const stopping = sqlError('adminShutdown', 'The server is stopping.');
    for (const job of this.#queue.splice(0)) job.reject(stopping);
    await Promise.all([...this.#threads].map((thread) => this.#end(thread, stopping)));
  }

  #dispatch(): void {
    if (this.#isClosed) return;
    const threads = [...this.#threads];
    for (const thread of threads)
      if (thread.state === 'idle' && this.#queue[0]) this.#run(thread, this.#queue.shift()!);
    const isHeldUp = this.#queue.length > 0 && threads.every(({ state }) => state === 'slow');
    if (threads.length === 0 || (isHeldUp && threads.length < MAX_ENGINES)) this.#start();
  }

  #start(): void {
    const thread: Thread = { worker: startEngineThread(), state: 'starting' };
    this.#threads.add(thread);
    const onFailure = (cause: unknown): void => this.#onFailure(thread, cause);
    const listen = (worker: Worker): void => {
      worker.on('message', (reply: Reply) => this.#onReply(thread, reply));
      worker.on('error', onFailure);
      worker.on('exit', onFailure);
    };
    thread.worker.then(listen, onFailure);
  }

  #onFailure(thread: Thread, cause: unknown): void {
    if (!this.#threads.has(thread)) return;
    const error = sqlError('internalError', `The server's PostgreSQL has stopped: ${String(cause)}`);
    const wasStarting = thread.state === 'starting';
    // An engine that can't start is tried again by the next call, and not in a loop.
    if (wasStarting) for (const job of this.#queue.splice(0)) job.reject(error);
    void this.#end(thread, error, { mayReplace: !wasStarting });
  }

  /** Replaces the thread's one timer. */
  #setTimer(thread: Thread, delayMs: number, act: () => void): void {
    clearTimeout(thread.timer);
    thread.timer = setTimeout(act, delayMs).unref();
  }

  #run(thread: Thread, job: Job): void {
    const catalogue = thread.catalogue === this.catalogue ? undefined : this.catalogue;
    thread.state = 'busy';
    thread.job = job;
    thread.isAbandoned = false;
    thread.catalogue = this.catalogue;
    const request: Request = { method: job.method, args: job.args, catalogue };
    thread.worker.then((worker) => worker.postMessage(request)).catch((error: unknown) => this.#end(thread, error));
    this.#setTimer(thread, PATIENCE_MS, () => this.#onSlow(thread));
  }

  #onSlow(thread: Thread): void {
    if (thread.isAbandoned) return void this.#end(thread);
    thread.state = 'slow';
    const tooLong = `The statement has computed for ${MAX_CALL_MS / 1000} s on this machine, and was ended.`;
    this.#setTimer(thread, MAX_CALL_MS, () => void this.#end(thread, sqlError('queryCanceled', tooLong)));
    this.#dispatch();
  }

  /** An engine also replies once without a job, when it has started. */
  #onReply(thread: Thread, { value, error, isSpent }: Reply): void {
    if (!this.#threads.has(thread)) return;
    if (error) thread.job?.reject(new SqlStateError(error));
    else thread.job?.resolve(value);
    if (isSpent) return void this.#end(thread);
    thread.state = 'idle';
    thread.job = undefined;
    this.#setTimer(thread, SPARE_IDLE_MS, () => {
      const isSpare = [...this.#threads].some((other) => other !== thread && other.state !== 'slow');
      if (isSpare) void this.#end(thread);
    });
    this.#dispatch();
  }

  #abandon(job: Job, reason: unknown): void {
    job.reject(reason);
    if (this.#queue.includes(job)) this.#queue.splice(this.#queue.indexOf(job), 1);
    const thread = [...this.#threads].find((one) => one.job === job);
    if (thread?.state === 'slow') void this.#end(thread);
    else if (thread) thread.isAbandoned = true;
  }

  async #end(thread: Thread, error?: unknown, { mayReplace = true } = {}): Promise<void> {
    this.#threads.delete(thread);
    clearTimeout(thread.timer);
    thread.job?.reject(error);
    if (mayReplace) this.#dispatch();
    const worker = await thread.worker.catch(() => undefined);
    await worker?.terminate();
  }
}
