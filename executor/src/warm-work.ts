/**
 * In a warm pod, an executor process serves one submitter's tasks, one after another. A submitter's module runs in a
 * process that serves no other task, before or after (rule A2; docs/design/lifecycle.md, "Warm pods").
 */
import { status } from '@grpc/grpc-js';
import type { Work } from '@scs/proto';
import { clearRunMemory } from './run-memory.ts';
import { workUntilReleased, type ExecutorEnding, type ExecutorPorts } from './work.ts';

type Sidecar = ExecutorPorts['enclave'];
const PAUSE_MS = 100;

/**
 * Returns a sidecar client that gives work of one task only: the first that the sidecar offers.
 * Until then it ignores errors, because the previous task's sidecar may still be answering. It
 * reports the task as over at a later error, at another task's work, or if `accepts` refuses.
 */
const forOneTask = ({ enclave, sleep, stopped }: ExecutorPorts, accepts: (work: Work) => boolean): Sidecar => {
  let ownTask: string | undefined;
  const getWork: Sidecar['getWork'] = async (request, options): Promise<Work> => {
    while (!stopped()) {
      const work = await enclave.getWork(request, options).catch(() => undefined);
      if (work) {
        ownTask ??= work.task;
        if (work.task === ownTask && accepts(work)) return work;
      }
      if (ownTask !== undefined) break;
      await sleep(PAUSE_MS);
    }
    // A sidecar gives this status after its release, so it ends `workUntilReleased`.
    throw Object.assign(new Error('the task is over'), { code: status.ALREADY_EXISTS });
  };
  return { ...enclave, getWork };
};

/**
 * Serves tasks until this process must be replaced. A process that has served a task refuses a
 * module and another submitter's task, whose plan could read what is left in its memory. The
 * sidecar offers that work again to the next process. With `alwaysFresh`, every task gets a
 * process of its own.
 */
export const workInWarmPod = async (ports: ExecutorPorts, alwaysFresh: boolean): Promise<ExecutorEnding> => {
  let ownSubmitter: string | undefined;
  for (let tasksServed = 0; ; tasksServed++) {
    let needsOwnProcess = alwaysFresh;
    const accepts = ({ module, submitter }: Work): boolean => {
      ownSubmitter ??= submitter;
      if (module.length > 0 || submitter !== ownSubmitter) needsOwnProcess = true;
      return tasksServed === 0 || !needsOwnProcess;
    };
    const ending = await workUntilReleased({ ...ports, enclave: forOneTask(ports, accepts) });
    if (needsOwnProcess || ending.code === 'Failed' || ports.stopped()) return ending;
    await clearRunMemory();
  }
};
