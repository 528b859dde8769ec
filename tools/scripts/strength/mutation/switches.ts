/** Runs before each test file. It switches a mutant on, or notes which ones each test reaches. */
import fc from 'fast-check';
import { afterAll, aroundEach, beforeEach, inject } from 'vitest';
import { cpuSeconds, mutation } from './state.ts';

export interface Usage {
  readonly cpuSeconds: number;
  readonly reached: readonly number[];
}
export interface Switches {
  readonly mutant?: number;
  /** A run fails if it takes several times as long. */
  readonly expectedSeconds: number;
  /** The instrumented modules, if the run is to note its usage. */
  readonly measured?: readonly string[];
}
declare module 'vitest' {
  interface ProvidedContext {
    switches: Switches;
  }
  interface TaskMeta {
    /** A file's usage is what happens outside its tests. */
    usage?: Usage;
    reachedAtLoad?: readonly number[];
  }
}

const { mutant = -1, expectedSeconds, measured } = inject('switches');
mutation.active = mutant;
mutation.cpuDeadline = cpuSeconds() + 1 + 3 * expectedSeconds;
mutation.hits = 0;
mutation.reached.fill(0);
// Shrinking a failed property takes many runs, and nobody reads the result.
fc.configureGlobal({ ...fc.readConfigureGlobal(), endOnFailure: true });

if (measured) {
  for (const source of measured) await import(source);
  const reachedAtLoad = mutation.takeReached();
  const fileStart = cpuSeconds();
  const reachedInSetUp: number[] = [];
  let inTests = 0;
  aroundEach(async (runTest, { task }) => {
    reachedInSetUp.push(...mutation.takeReached());
    const start = cpuSeconds();
    await runTest();
    task.meta.usage = { cpuSeconds: cpuSeconds() - start, reached: mutation.takeReached() };
    inTests += task.meta.usage.cpuSeconds;
  });
  // oxlint-disable-next-line no-empty-pattern -- Vitest reads the fixtures' names from this pattern.
  afterAll(({}, file) => {
    file.meta.usage = { cpuSeconds: cpuSeconds() - fileStart - inTests, reached: reachedInSetUp };
    file.meta.reachedAtLoad = reachedAtLoad;
  });
} else {
  let hasFailed = false;
  beforeEach(({ skip, onTestFailed }) => {
    skip(hasFailed);
    onTestFailed(() => {
      hasFailed = true;
    });
  });
}
