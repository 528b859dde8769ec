import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { LONG_RUN } from './protocol/src/testing/long-run.ts';
import { isolateEnvironment, runnerSettings } from './tools/scripts/testing/test-environment.ts';
import { LongestFirst } from './tools/scripts/testing/longest-first.ts';
import { FILES, LONG_FILES } from './tools/scripts/testing/projects.ts';

// The workers of every project inherit this process' environment.
isolateEnvironment(process.env);
// With fewer garbage collections, esbuild takes a third less CPU time, and a third more memory.
process.env['GOGC'] ??= '400';

const PROCESSOR_TIME = 'tools/scripts/testing/processor-time.ts';
/** Node imports the sources itself, as in the programs. Vite's copies load and run more slowly. */
const NATIVE_IMPORTS = { experimental: { viteModuleRunner: false, nodeLoader: false } };
const SHARED_WORKERS = {
  ...NATIVE_IMPORTS,
  isolate: false,
  setupFiles: [PROCESSOR_TIME, 'tools/scripts/testing/shared-worker.ts', 'tools/scripts/testing/seed.ts'],
};

/**
 * Defines the project for one kind of test, so that `make` can run the kinds apart and count them
 * together. The timeouts only catch tests that hang, so they allow for the slowest machine.
 */
const project = (name: keyof typeof FILES, timeoutMs: number, more: object = {}) => ({
  test: {
    name,
    include: [FILES[name]],
    exclude: ['**/node_modules/**', ...(LONG_RUN ? [] : [LONG_FILES])],
    testTimeout: timeoutMs,
    hookTimeout: timeoutMs,
    expect: { poll: { timeout: 60_000 } },
    pool: 'forks' as const,
    setupFiles: [PROCESSOR_TIME],
    ...runnerSettings(process.env),
    ...more,
  },
});

export default defineConfig({
  test: {
    // Vitest leaves one core idle by default, which is half of a machine with two cores.
    maxWorkers: '100%',
    sequence: { sequencer: LongestFirst },
    projects: [
      project('unit', 600_000, SHARED_WORKERS),
      project('contracts', 600_000, SHARED_WORKERS),
      // Integration tests get extra workers, because they spend much of their time waiting for
      // challenge windows and epochs to end.
      project('integration', 600_000, {
        ...NATIVE_IMPORTS,
        maxWorkers: availableParallelism() + 2,
        sequence: { groupOrder: 1 },
      }),
      // More concurrent tests would only lengthen the queue of Tasks.
      project('e2e', 1_500_000, { ...NATIVE_IMPORTS, fileParallelism: false, maxConcurrency: 12 }),
    ],
  },
});
