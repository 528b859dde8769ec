/** Runs the unit tests that SCS_TEST_FILES lists. Stryker needs a single project. */
import { defineConfig } from 'vitest/config';
import { root } from '../testing/repository.ts';
import { isolateEnvironment } from '../testing/test-environment.ts';

isolateEnvironment(process.env);

export default defineConfig({
  root,
  test: {
    include: process.env['SCS_TEST_FILES']?.split(' ') ?? [],
    setupFiles: ['scripts/testing/shared-worker.ts', 'scripts/testing/seed.ts'],
    hookTimeout: 600_000,
    expect: { poll: { timeout: 60_000 } },
    isolate: false,
    experimental: { viteModuleRunner: false, nodeLoader: false },
  },
});
