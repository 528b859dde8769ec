/** The executor's loop in the test's process, for `startEnclave` (`proto/src/testing/group.ts`). */
import { digestOf } from '@scs/protocol/testing/keys.ts';
import { sleep } from '@scs/runtime';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { thisMachine } from '../machine.ts';
import { PlanRunner } from '../run-plan.ts';
import { workUntilReleased, type ExecutorPorts } from '../work.ts';

/** The process' CPU time is that of the whole test, and would have submitters suspended. */
const sharedProcess = { ...thisMachine, cpuMs: () => 0 };

/** `run` replaces the running of one plan. */
export const realExecutor =
  (run?: PlanRunner['run']) =>
  async (enclave: ExecutorPorts['enclave'], signal: AbortSignal): Promise<string> => {
    const { code } = await workUntilReleased({
      enclave,
      plans: run ? { prepare: () => Promise.resolve(), run } : new PlanRunner(1, sharedProcess),
      sleep: (ms) => sleep(ms, signal),
      stopped: () => signal.aborted,
      log: silent,
      program: digestOf('executor'),
    });
    return code;
  };
