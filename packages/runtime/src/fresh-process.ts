/**
 * Gives a task a process of its own (rule A2). A program forks itself ahead of the task, and the
 * child loads its code and waits. Whatever the task leaves in memory ends with the child.
 */
import { fork } from 'node:child_process';
import { readdirSync } from 'node:fs';

export interface FreshProcess {
  /** Sends the process its task once it has loaded. */
  readonly give: (task: string) => void;
  /** Sends SIGTERM, and SIGKILL if the process does not exit. */
  readonly stop: () => void;
  /** The exit code, which is 1 if a signal ended the process. */
  readonly ended: Promise<number>;
}
const STOPS_WITHIN_MS = 3_000;
const LOADED = 'loaded';

/** Forks `program`, which defaults to the running one. */
export const startFreshProcess = (program = process.argv[1] ?? ''): FreshProcess => {
  const child = fork(program, { stdio: 'inherit' });
  const loaded = Promise.withResolvers<void>();
  const ended = Promise.withResolvers<number>();
  child.once('message', () => loaded.resolve());
  child.once('error', () => ended.resolve(1));
  child.once('exit', (code) => ended.resolve(code ?? 1));
  return {
    // If the process exits before it has loaded, `ended` reports that.
    give: (task) => void loaded.promise.then(() => child.connected && child.send(task, () => undefined)),
    stop: () => {
      child.kill('SIGTERM');
      const kill = setTimeout(() => child.kill('SIGKILL'), STOPS_WITHIN_MS);
      void ended.promise.then(() => clearTimeout(kill));
    },
    ended: ended.promise,
  };
};

/** Returns whether `startFreshProcess` started this process. */
export const isFreshProcess = (): boolean => process.send !== undefined;

/** In a child, reports that it has loaded and waits for the task. Undefined means none comes. */
export const waitForTask = (signal: AbortSignal): Promise<string | undefined> =>
  new Promise((resolve) => {
    process.once('message', (task) => resolve(task as string));
    process.once('disconnect', () => resolve(undefined));
    signal.addEventListener('abort', () => resolve(undefined), { once: true });
    process.send?.(LOADED);
  });

/** As a container's first process, checks whether a task left another process behind. */
const hasLeftoverProcess = (): boolean =>
  process.pid === 1 && readdirSync('/proc').some((name) => /^\d+$/.test(name) && name !== '1');

export interface FreshProcessPorts {
  readonly start: () => FreshProcess;
  /** Removes the files that a task left. */
  readonly tidy: () => Promise<void>;
}
/** Runs one fresh process after another, each for one task. */
export class FreshProcesses {
  readonly #ports: FreshProcessPorts;
  #task = '';
  #process: FreshProcess | undefined;
  /** Resolves when the current process has ended and the next one is waiting. */
  #next = Promise.withResolvers<void>();
  constructor(ports: FreshProcessPorts) {
    this.#ports = ports;
  }

  /** Gives the task to the waiting process, if any. Returns the task being served, or ''. */
  serve(task: string): string {
    if (task !== '' && this.#task === '' && this.#process) {
      this.#task = task;
      this.#process.give(task);
    }
    return this.#task;
  }
  /** Ends the task, and resolves when nothing of it is left. */
  async leave(task: string): Promise<void> {
    if (task === '' || this.#task !== task) return;
    const next = this.#next.promise;
    this.#left = true;
    this.#process?.stop();
    await next;
  }
  /** Whether `leave` stopped the current process. Its exit code then counts as no failure. */
  #left = false;

  /** Runs until `signal` aborts or a child fails. Returns the exit code for this program. */
  async run(signal: AbortSignal): Promise<number> {
    signal.addEventListener('abort', () => this.#process?.stop(), { once: true });
    while (!signal.aborted) {
      await this.#ports.tidy();
      if (signal.aborted) break;
      this.#process = this.#ports.start();
      this.#task = '';
      this.#left = false;
      this.#next.resolve();
      this.#next = Promise.withResolvers();
      const code = await this.#process.ended;
      if (signal.aborted) break;
      if (code !== 0 && !this.#left) return code;
      if (hasLeftoverProcess()) return 1;
    }
    return 0;
  }
}
