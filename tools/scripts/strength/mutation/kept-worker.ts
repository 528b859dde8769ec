/** Keeps one Vitest worker between runs, because imports cost more than most tests. */
import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';
import type { PoolOptions, PoolWorker } from 'vitest/node';

/** Node never frees a module, and each run imports its test file again. */
const MAX_RUNS = 1000;

export class KeptWorker {
  #child: ChildProcess | undefined;
  #runs = 0;

  kill(): void {
    this.#child?.kill('SIGKILL');
    this.#child = undefined;
    this.#runs = 0;
  }

  /**
   * Lends Vitest the kept process for one run. Vitest asks its worker to start and to stop in each
   * run. Only the first start reaches the process, and the other replies are faked to keep it
   * alive.
   */
  lend({ distPath, env, execArgv }: PoolOptions): PoolWorker {
    if (!this.#child?.connected || this.#runs === MAX_RUNS) this.kill();
    const program = join(distPath, 'workers/forks.js');
    this.#child ??= fork(program, { env, execArgv, stdio: 'ignore', serialization: 'advanced' });
    this.#runs += 1;
    const child = this.#child;
    for (const event of ['message', 'error', 'exit']) child.removeAllListeners(event);
    const answer = (type: string): boolean => child.emit('message', { type, __vitest_worker_response__: true });
    return {
      name: 'kept',
      on: (event, listener) => child.on(event, listener),
      off: (event, listener) => child.off(event, listener),
      send: (request) => {
        if (request.type === 'stop') answer('stopped');
        else if (request.type === 'start' && this.#runs > 1) answer('started');
        // A failed send means that the process has ended, which its exit event reports.
        else child.send(request, () => {});
      },
      deserialize: (data) => data,
      start: () => Promise.resolve(),
      stop: () => Promise.resolve(),
    };
  }
}
