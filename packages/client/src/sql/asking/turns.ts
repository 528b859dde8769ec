import { ScsError } from '../../errors.ts';

const untilAborted = (ended: Promise<void>, signal: AbortSignal): Promise<void> =>
  new Promise((resolve, reject) => {
    const stop = () => reject(new ScsError('Interrupted', 'Interrupted.'));
    if (signal.aborted) return stop();
    signal.addEventListener('abort', stop, { once: true });
    void ended.then(resolve).finally(() => signal.removeEventListener('abort', stop));
  });

/** Runs work that shares a key one after the other, and all other work side by side. */
export class Turns {
  readonly #running = new Map<string, Promise<void>>();

  /** Throws ScsError if the signal aborts before the turn has come. */
  async take<T>(keys: readonly string[], signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    const blocking = () => keys.map((key) => this.#running.get(key)).find((other) => other !== undefined);
    for (let other = blocking(); other; other = blocking()) await untilAborted(other, signal);
    const { promise, resolve } = Promise.withResolvers<void>();
    for (const key of keys) this.#running.set(key, promise);
    try {
      return await work();
    } finally {
      for (const key of keys) this.#running.delete(key);
      resolve();
    }
  }
}
