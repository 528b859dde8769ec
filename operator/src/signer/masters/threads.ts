/** Keeps a Task's SQL from holding the event loop, a worker or the turn to sign (docs/design/signer.md). */
import { hash } from 'node:crypto';
import { ScsError } from '@scs/client/core';
import { exceedsLimit, outOfMemory } from '@scs/client/postgres';
import { BoundedMap, errorCode, ThreadFailure, ThreadPool } from '@scs/runtime';
import { Delay } from '../applied-task.ts';
import type { Computations } from './computations.ts';
import { startThread, type Reply, type Request } from './thread.ts';

/** The pod's memory limit has room for two statements at their own limits. */
const MAX_THREADS = 2;
/** An ordinary statement ends sooner even on a loaded machine, and never shows `Computing`. */
const PATIENCE_MS = 5_000;
const KEPT = { slowCalls: 100, refusals: 1000 };

/** Reads the value from its holder, because a Buffer's `toJSON` has made an array of it. */
function asJson(this: Record<string, unknown>, key: string, value: unknown): unknown {
  const bytes = this[key];
  if (bytes instanceof Uint8Array) return hash('sha256', bytes);
  if (value instanceof Map || value instanceof Set) return [...value];
  return typeof value === 'bigint' ? String(value) : value;
}

const computing = (): Delay =>
  new Delay('Computing', "The statement's own computing takes long. It goes on apart from the other Tasks.");

export class Threads {
  readonly #pool: ThreadPool<Reply>;
  /** By the digest of its request. A call that still runs has no outcome. */
  readonly #slowCalls = new BoundedMap<string, { outcome?: Promise<unknown> }>(KEPT.slowCalls);
  readonly #refusals = new BoundedMap<string, ScsError>(KEPT.refusals);

  constructor(patienceMs = PATIENCE_MS) {
    this.#pool = new ThreadPool({ start: startThread, maxThreads: MAX_THREADS, patienceMs });
  }

  /**
   * Throws Delay if the call is slow. It goes on, and an equal call later gets its outcome. A
   * `subject` that has exceeded a limit is refused without computing. Throws ScsError.
   */
  async run<Name extends keyof Computations>(
    subject: string,
    name: Name,
    input: Parameters<Computations[Name]>[0],
  ): Promise<Awaited<ReturnType<Computations[Name]>>> {
    const refusal = this.#refusals.get(subject);
    if (refusal) throw refusal;
    const key = hash('sha256', JSON.stringify([name, input], asJson));
    const slow = this.#slowCalls.get(key);
    if (slow && !slow.outcome) throw computing();
    return (await (slow?.outcome ?? this.#begin(subject, key, { name, input }))) as never;
  }

  #begin(subject: string, key: string, request: Request): Promise<unknown> {
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const call: { outcome?: Promise<unknown> } = {};
    const onSlow = (): void => {
      this.#slowCalls.set(key, call);
      reject(computing());
    };
    const outcome = this.#compute(request, onSlow);
    const onError = (error: unknown): void => {
      if (exceedsLimit(error)) this.#refusals.set(subject, error);
      reject(error);
    };
    void outcome.then(resolve, onError).then(() => void (call.outcome = outcome));
    return promise;
  }

  async #compute(request: Request, onSlow: () => void): Promise<unknown> {
    const { value, refusal } = await this.#pool.call({ requestFor: () => request, onSlow }).catch((error: unknown) => {
      if (!(error instanceof ThreadFailure)) throw error;
      throw errorCode(error.cause) === 'ERR_WORKER_OUT_OF_MEMORY' ? outOfMemory() : error.cause;
    });
    if (refusal) throw new ScsError(refusal.code, refusal.message);
    return value;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#pool.close(new ScsError('Interrupted', 'The signer is stopping.'));
  }
}
