/** The engines' threads, which all connections share. */
import type { Worker } from 'node:worker_threads';
import type { Catalogue } from '@scs/protocol/catalogue';
import { ThreadFailure, ThreadPool } from '@scs/runtime';
import { startEngineThread } from './start-engine-thread.ts';
import type { Engine } from './engine/engine.ts';
import type { Reply, Request } from './engine/main.ts';
import { SqlStateError, sqlError } from './wire/errors.ts';

const MAX_ENGINES = 4;
/** Starting an engine takes over a second, so a call gets this long to end by itself. */
const PATIENCE_MS = 400;

export class EnginePool {
  readonly #pool = new ThreadPool<Reply>({
    start: startEngineThread,
    maxThreads: MAX_ENGINES,
    patienceMs: PATIENCE_MS,
  });
  /** The last catalogue that was sent to each engine. */
  readonly #installed = new WeakMap<Worker, Catalogue | undefined>();
  /** Each engine installs this catalogue before its next call. */
  catalogue: Catalogue | undefined;

  /** Calls a method of the next free engine. Throws SqlStateError, or the signal's reason. */
  async call<Method extends keyof Engine>(
    signal: AbortSignal,
    method: Method,
    ...args: Parameters<Engine[Method]>
  ): Promise<ReturnType<Engine[Method]>> {
    const requestFor = (worker: Worker): Request => {
      const catalogue = this.#installed.get(worker) === this.catalogue ? undefined : this.catalogue;
      this.#installed.set(worker, this.catalogue);
      return { method, args, catalogue };
    };
    const { value, error } = await this.#pool.call({ requestFor, signal }).catch((failure: unknown) => {
      if (!(failure instanceof ThreadFailure)) throw failure;
      throw sqlError('internalError', `The server's PostgreSQL has stopped: ${failure.message}`);
    });
    if (error) throw new SqlStateError(error);
    return value as ReturnType<Engine[Method]>;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#pool.close(sqlError('adminShutdown', 'The server is stopping.'));
  }
}
