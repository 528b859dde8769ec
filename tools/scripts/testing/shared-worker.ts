/**
 * Runs before each file of unit and contract tests. The files share their worker process and its modules
 * (docs/design/tooling.md, "Tiers of tests"), so this also undoes what a file may have changed in that process.
 */
import { flushCompileCache } from 'node:module';
import { relative } from 'node:path';
import { afterAll, beforeAll, expect, vi } from 'vitest';
import { restartTaskNames } from '../../../protocol/src/testing/task-names.ts';
import { root } from './repository.ts';
import { expectedSeconds } from './times.ts';

const file = relative(root, expect.getState().testPath ?? '');
// The limit only catches a test that hangs. Its floor allows for the downloads of a fresh machine.
vi.setConfig({ testTimeout: Math.max(300, 10 * expectedSeconds(file)) * 1000 });
restartTaskNames();

// Node writes its cache at a normal exit, which neither a worker nor a killed child has.
beforeAll(() => flushCompileCache());

afterAll(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
});
