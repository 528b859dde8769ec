/**
 * A warm pod stays running to serve many tasks, which its enterprise's agent assigns
 * (docs/design/lifecycle.md, "Warm pods"). Each task occupies one of the pod's places until it ends.
 */
import type { FreshProcesses } from '@scs/runtime';
import { faultOf } from '../fault.ts';

export interface ServedTask {
  readonly task: string;
  /** The cause, if the task's enclave has failed. */
  readonly code?: string;
  readonly message?: string;
}
export interface Places {
  readonly count: number;
  /** Starts the task if a place is free, and returns all tasks. With '' it only lists them. */
  serve(task: string): readonly ServedTask[];
  /** Ends the task, and resolves when its keys and files are gone. */
  leave(task: string): Promise<void>;
}

interface Place {
  readonly stop: AbortController;
  readonly ended: Promise<void>;
  fault?: Omit<ServedTask, 'task'>;
}

export class SharedPlaces implements Places {
  /** The most tasks at a time. The agent decides how many of these places it uses. */
  readonly count = 64;
  readonly #places = new Map<string, Place>();
  readonly #run: (task: string, signal: AbortSignal) => Promise<unknown>;
  constructor(run: (task: string, signal: AbortSignal) => Promise<unknown>) {
    this.#run = run;
  }

  serve(task: string): readonly ServedTask[] {
    if (task !== '' && !this.#places.has(task) && this.#places.size < this.count) this.#start(task);
    return [...this.#places].map(([served, { fault }]) => ({ task: served, ...fault }));
  }

  async leave(task: string): Promise<void> {
    const place = this.#places.get(task);
    place?.stop.abort();
    await place?.ended;
    if (this.#places.get(task) === place) this.#places.delete(task);
  }

  async leaveAll(): Promise<void> {
    await Promise.all([...this.#places.keys()].map((task) => this.leave(task)));
  }

  /** A failure ends only its own task, which keeps its place until the agent has seen the cause. */
  #start(task: string): void {
    const stop = new AbortController();
    const ended = this.#run(task, stop.signal).then(
      () => void this.#places.delete(task),
      (error: unknown) => void (place.fault = faultOf(error)),
    );
    const place: Place = { stop, ended };
    this.#places.set(task, place);
  }
}

/** The one place of a pod that starts a process for each task. A failure ends that pod. */
export const onePlace = (processes: Pick<FreshProcesses, 'serve' | 'leave'>): Places => ({
  count: 1,
  serve: (given) => {
    const task = processes.serve(given);
    return task === '' ? [] : [{ task }];
  },
  leave: (task) => processes.leave(task),
});
