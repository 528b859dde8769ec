/** Runs chosen tests of one file at a time, with or without a mutant. */
import { resolve } from 'node:path';
import { createVitest, type TestModule } from 'vitest/node';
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
  /** A crash, a time-out or a failed hook names no test. */
  readonly failedTest?: string | undefined;
  readonly module?: TestModule | undefined;
}
export interface Runner {
  run(run: Run): Promise<Outcome>;
  restart(): void;
}

export const startRunner = async (): Promise<Runner & AsyncDisposable> => {
  isolateEnvironment(process.env);
  const kept = new KeptWorker();
  let worker = kept;
  const vitest = await createVitest({
    config: false,
    watch: false,
    cache: false,
    update: 'none',
    reporters: [{}],
    pool: { name: 'kept', createPoolWorker: (options) => worker.lend(options) },
    setupFiles: ['testing/seed', 'strength/mutation/switches', 'testing/shared-worker'].map(
      (f) => `tools/scripts/${f}.ts`,
    ),
    hookTimeout: 600_000,
    expect: { poll: { timeout: 60_000 } },
    isolate: false,
    experimental: { viteModuleRunner: false, nodeLoader: false },
  });
  const project = vitest.getRootProject();
  return {
    async run({ file, testIds, inNewProcess, ...switches }) {
      worker = inNewProcess ? new KeptWorker() : kept;
      project.provide('switches', switches);
      const specification = project.createSpecification(resolve(file), testIds && { testIds: [...testIds] });
      const start = performance.now();
      const watchdog = setTimeout(() => worker.kill(), (15 + 5 * switches.expectedSeconds) * 1000);
      const { unhandledErrors } = await vitest.runTestSpecifications([specification]);
      clearTimeout(watchdog);
      if (inNewProcess) worker.kill();
      const module = specification.testModule;
      const [failed] = module?.children.allTests('failed') ?? [];
      const passed = unhandledErrors.length === 0 && module?.ok() === true;
      return { passed, seconds: (performance.now() - start) / 1000, failedTest: failed?.id, module };
    },
    restart: () => kept.kill(),
    async [Symbol.asyncDispose]() {
      kept.kill();
      await vitest.close();
      // Vitest sets the exit code when a test fails, as tests of mutants should.
      process.exitCode = 0;
    },
  };
};
