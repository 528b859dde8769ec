/** Skips the tests whose fixture throws `Unavailable`. CI runs without this, so there they fail. */
import { test, TestRunner, type RunnerTask, type RunnerTestSuite } from 'vitest';
import { Unavailable } from '../host/unavailable.ts';

declare module 'vitest' {
  interface TaskMeta {
    /** The reason why this test, or every test of this suite, was skipped. */
    unavailable?: string;
  }
}

/** Only the first error counts. Later ones come from tearing down what never started. */
const skipIfUnavailable = ({ result, meta }: RunnerTask): void => {
  const first = result?.errors?.[0];
  if (result === undefined || first?.name !== Unavailable.name) return;
  meta.unavailable = first.message;
  result.state = 'skip';
  delete result.errors;
  // Vitest's own summary gives no reason.
  console.warn(`Skipped: ${first.message}`);
};

export default class SkippingRunner extends TestRunner {
  /** A file that stops while it loads has not declared its tests, so it counts as one. */
  override async importFile(...args: Parameters<TestRunner['importFile']>): Promise<void> {
    try {
      await super.importFile(...args);
    } catch (error) {
      if (!(error instanceof Error) || error.name !== Unavailable.name) throw error;
      // oxlint-disable-next-line vitest/expect-expect -- This test only carries the reason to skip.
      test('the whole file', () => Promise.reject(error));
    }
  }

  override onAfterRunTask(task: RunnerTask): void {
    skipIfUnavailable(task);
    super.onAfterRunTask(task);
  }

  override onAfterRunSuite(suite: RunnerTestSuite): Promise<void> {
    skipIfUnavailable(suite);
    return super.onAfterRunSuite(suite);
  }
}
