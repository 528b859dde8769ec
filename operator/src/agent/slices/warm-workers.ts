/**
 * The agent's calls to its warm pods, and the tasks that each of them has. The pods know their own
 * tasks, so a restarted agent asks them.
 */
import type { Pod } from '../../kube/objects.ts';
import type { Diagnosis } from '../pod-diagnosis.ts';

interface CallOptions {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
}
interface ServeReply {
  readonly task: string;
  readonly tasks: readonly { readonly task: string; readonly code: string; readonly message: string }[];
  readonly places: number;
}
/** The API of a warm pod. It is the port for `Worker` in proto/scs/v1/worker.proto. */
export interface WorkerPort {
  serve(request: { readonly task: string }, options: CallOptions): Promise<ServeReply>;
  leave(request: { readonly task: string }, options: CallOptions): Promise<unknown>;
  close(): void;
}

/**
 * Call timeouts. A pod that misses one goes with all its tasks, so they allow for a crowded node.
 */
const SERVE_MS = 15_000;
const LEAVE_MS = 15_000;

interface WarmWorker {
  readonly port: WorkerPort;
  /** Undefined until the pod has answered. */
  places?: number;
  /** The pod's tasks, each with the cause of its failure if there is one. */
  readonly tasks: Map<string, Diagnosis | undefined>;
  isChecking?: boolean;
}

export class WarmWorkers {
  readonly #connect: (podIp: string) => WorkerPort;
  readonly #workers = new Map<string, WarmWorker>();
  constructor(connect: (podIp: string) => WorkerPort) {
    this.#connect = connect;
  }

  /** Returns how many tasks the pod can have, or undefined if it has not answered yet. */
  placesOf(pod: Pod): number | undefined {
    return this.#workers.get(pod.metadata.name)?.places;
  }
  tasksOf(pod: string): readonly string[] {
    return [...(this.#workers.get(pod)?.tasks.keys() ?? [])];
  }
  faultOf(pod: Pod, task: string): Diagnosis | undefined {
    return this.#workers.get(pod.metadata.name)?.tasks.get(task);
  }

  /**
   * Gives the pod a task, and returns whether it took it. An empty task only asks for its tasks.
   */
  async serve(pod: Pod, task: string, signal: AbortSignal): Promise<boolean> {
    const worker = this.#workerOf(pod);
    if (task !== '') worker.tasks.set(task, undefined); // Reserve the place before the pod replies.
    const reply = await worker.port.serve({ task }, { timeoutMs: SERVE_MS, signal });
    const served = reply.tasks.map((one) => one.task);
    // Later replies may name a task that has left since, so only the first one is taken over.
    if (worker.places === undefined) for (const one of served) worker.tasks.set(one, undefined);
    worker.places = reply.places;
    if (!served.includes(task)) worker.tasks.delete(task);
    return served.includes(task);
  }

  async leave(pod: Pod, task: string, signal: AbortSignal): Promise<void> {
    const { port, tasks } = this.#workerOf(pod);
    await port.leave({ task }, { timeoutMs: LEAVE_MS, signal });
    tasks.delete(task);
  }

  /** Asks a busy pod in the background whether tasks have failed in it. */
  checkFaults(pod: Pod, onFault: (task: string) => void): void {
    const worker = this.#workers.get(pod.metadata.name);
    if (!worker || worker.tasks.size === 0 || worker.isChecking) return;
    const take = ({ tasks }: ServeReply): void => {
      for (const { task, code, message } of tasks) {
        if (code === '' || !worker.tasks.has(task)) continue;
        worker.tasks.set(task, { reason: code, message });
        onFault(task);
      }
    };
    worker.isChecking = true;
    void worker.port
      .serve({ task: '' }, { timeoutMs: SERVE_MS })
      // The watch of pods reports one that has ended.
      .then(take, () => undefined)
      .finally(() => (worker.isChecking = false));
  }

  forget(pod: string): void {
    this.#workers.get(pod)?.port.close();
    this.#workers.delete(pod);
  }
  keepOnly(pods: ReadonlySet<string>): void {
    for (const pod of this.#workers.keys()) if (!pods.has(pod)) this.forget(pod);
  }

  #workerOf({ metadata: { name }, status }: Pod): WarmWorker {
    const worker = this.#workers.get(name) ?? { port: this.#connect(status?.podIP ?? ''), tasks: new Map() };
    this.#workers.set(name, worker);
    return worker;
  }
}
