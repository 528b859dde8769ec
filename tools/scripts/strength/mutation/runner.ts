/** Runs chosen tests of one file at a time, with or without a mutant. */
import { availableParallelism, loadavg } from 'node:os';
import { resolve } from 'node:path';
import { createVitest, type TestModule, type Vitest } from 'vitest/node';
import { isolateEnvironment } from '../../testing/test-environment.ts';
import { KeptWorker } from './kept-worker.ts';
import type { Switches } from './switches.ts';

export interface Run extends Switches {
  readonly file: string;
  /** The default is all tests of the file. */
  readonly testIds?: readonly string[];
  readonly inNewProcess?: boolean;
}
export interface Outcome {
  readonly passed: boolean;
  readonly seconds: number;
  /** The run was ended by the wall clock, which the machine's load may have caused. */
  readonly timedOut: boolean;
  /** A crash, a time-out or a failed hook names no test. */
  readonly failedTest?: string | undefined;
  readonly module?: TestModule | undefined;
}
export interface Runner {
  run(run: Run): Promise<Outcome>;
  /** Ends the worker process that the runs share. The next run starts a new one. */
  restart(): void;
}

/** A worker counts as hung after this grace period and this multiple of the expected time. */
const WATCHDOG_GRACE_SECONDS = 15;
const WATCHDOG_FACTOR = 5;
/** On a busy machine, the watchdog would end each new worker during its imports. */
const slowdown = (): number => Math.max(loadavg()[0]! / availableParallelism(), 1);
/** Vitest's message when a test or a hook exceeds a time limit of its own. */
const TIME_LIMIT_ERROR = /^(Test|Hook) timed out/;

/** Starts a silent Vitest, which asks `currentWorker` for the process of each run. */
const startVitest = (currentWorker: () => KeptWorker): Promise<Vitest> =>
  createVitest({
    config: false,
    watch: false,
    cache: false,
    update: 'none',
    reporters: [{}],
    pool: { name: 'kept', createPoolWorker: (options) => currentWorker().lend(options) },
    setupFiles: [
      'tools/scripts/testing/seed.ts',
      'tools/scripts/strength/mutation/switches.ts',
      'tools/scripts/testing/shared-worker.ts',
    ],
    testTimeout: 600_000,
    hookTimeout: 600_000,
    expect: { poll: { timeout: 60_000 } },
    isolate: false,
    experimental: { viteModuleRunner: false, nodeLoader: false },
  });

const runTests = async (vitest: Vitest, worker: KeptWorker, run: Run): Promise<Outcome> => {
  const { file, testIds, inNewProcess, ...switches } = run;
  const project = vitest.getRootProject();
  project.provide('switches', switches);
  const filter = testIds === undefined ? undefined : { testIds: [...testIds] };
  const specification = project.createSpecification(resolve(file), filter);

  const start = performance.now();
  const limitSeconds = slowdown() * (WATCHDOG_GRACE_SECONDS + WATCHDOG_FACTOR * switches.expectedSeconds);
  let wasStopped = false;
  const watchdog = setTimeout(() => {
    wasStopped = true;
    worker.kill();
  }, limitSeconds * 1000);
  const { unhandledErrors } = await vitest.runTestSpecifications([specification]);
  clearTimeout(watchdog);
  if (inNewProcess) worker.kill();

  const module = specification.testModule;
  const [firstFailed] = module?.children.allTests('failed') ?? [];
  const passed = unhandledErrors.length === 0 && module?.ok() === true;
  const errors = [...(module?.errors() ?? []), ...(firstFailed?.result().errors ?? [])];
  const timedOut = wasStopped || errors.some(({ message }) => TIME_LIMIT_ERROR.test(message));
  return { passed, timedOut, seconds: (performance.now() - start) / 1000, failedTest: firstFailed?.id, module };
};

export const startRunner = async (): Promise<Runner & AsyncDisposable> => {
  isolateEnvironment(process.env);
  const sharedWorker = new KeptWorker();
  let currentWorker = sharedWorker;
  const vitest = await startVitest(() => currentWorker);
  return {
    run(run) {
      currentWorker = run.inNewProcess ? new KeptWorker() : sharedWorker;
      return runTests(vitest, currentWorker, run);
    },
    restart: () => sharedWorker.kill(),
    async [Symbol.asyncDispose]() {
      sharedWorker.kill();
      await vitest.close();
      // Vitest sets the exit code when a test fails, as tests of mutants should.
      process.exitCode = 0;
    },
  };
};
