import { defineConfig } from 'vitest/config';
import { LONG_RUN } from './protocol/src/testing/long-run.ts';
import { isolateEnvironment } from './scripts/test-environment.ts';

// The workers of every project inherit this process' environment.
isolateEnvironment(process.env);

/**
 * One project a kind of test, so that `make` can run them apart and count them together. Times are
 * for what hangs, on the slowest machine.
 */
const project = (name: string, include: string[], timeoutMs: number, more: object = {}) => ({
  test: {
    name,
    include,
    exclude: ['**/node_modules/**', ...(LONG_RUN ? [] : ['**/*.long.test.ts'])],
    testTimeout: timeoutMs,
    hookTimeout: timeoutMs,
    expect: { poll: { timeout: 60_000 } },
    pool: 'forks' as const,
    ...more,
  },
});

export default defineConfig({
  test: {
    // by default one core is left idle: of two, that is half
    maxWorkers: '100%',
    projects: [
      project(
        'unit',
        [
          '{protocol,proto,runtime,ingest,images,operator,vault,enclave-sidecar,executor,client,trial,cli,test/bench,test/cluster,test/kata,test/privacy,test/simulation,test/sql,charts,scripts}/**/*.test.ts',
        ],
        600_000,
        { testTimeout: 10_000, setupFiles: ['scripts/time-limits.ts', 'scripts/seed.ts'] },
      ),
      project('contracts', ['contracts/**/*.test.ts'], 600_000, { setupFiles: ['scripts/seed.ts'] }),
      project('integration', ['test/integration/**/*.test.ts'], 600_000),
      project('e2e', ['test/e2e/**/*.test.ts'], 900_000, {
        fileParallelism: false,
        maxConcurrency: 12,
        experimental: { viteModuleRunner: false, nodeLoader: false },
      }),
    ],
  },
});
