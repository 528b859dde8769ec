/** Runs before each test file. It switches a mutant on, or notes which ones each test reaches. */
import * as fc from 'fast-check';
import { afterAll, aroundEach, beforeEach, inject } from 'vitest';
import { cpuSeconds, mutation } from './state.ts';

export interface Usage {
  readonly cpuSeconds: number;
  /** The ids of the mutants whose code ran. */
  readonly reached: readonly number[];
}
export interface Switches {
  /** The id of the mutant to switch on. */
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

const NO_MUTANT = -1;
/** A mutant counts as an endless loop after this grace and this multiple of the expected time. */
const DEADLINE_GRACE_SECONDS = 1;
const DEADLINE_FACTOR = 3;

/** Sets the state that the instrumented sources read, and clears that of the worker's last run. */
const setSwitches = ({ mutant = NO_MUTANT, expectedSeconds }: Switches): void => {
  mutation.active = mutant;
  mutation.cpuDeadline = cpuSeconds() + DEADLINE_GRACE_SECONDS + DEADLINE_FACTOR * expectedSeconds;
  mutation.hits = 0;
  mutation.reached.fill(0);
};

/** Registers hooks that note the usage of each test, and of the file, in Vitest's metadata. */
const recordUsage = (reachedAtLoad: readonly number[]): void => {
  const fileStart = cpuSeconds();
  const reachedInSetUp: number[] = [];
  let secondsInTests = 0;
  aroundEach(async (runTest, { task }) => {
    reachedInSetUp.push(...mutation.takeReached());
    const start = cpuSeconds();
    await runTest();
    task.meta.usage = { cpuSeconds: cpuSeconds() - start, reached: mutation.takeReached() };
    secondsInTests += task.meta.usage.cpuSeconds;
  });
  // oxlint-disable-next-line no-empty-pattern -- Vitest reads the fixtures' names from this pattern.
  afterAll(({}, file) => {
    file.meta.usage = { cpuSeconds: cpuSeconds() - fileStart - secondsInTests, reached: reachedInSetUp };
    file.meta.reachedAtLoad = reachedAtLoad;
  });
};

/** One failed test is enough to kill a mutant. */
const skipAfterFirstFailure = (): void => {
  let hasFailed = false;
  beforeEach(({ skip, onTestFailed }) => {
    skip(hasFailed);
    onTestFailed(() => {
      hasFailed = true;
    });
  });
};

const switches = inject('switches');
setSwitches(switches);
// Shrinking a failed property takes many runs, and nobody reads the result.
fc.configureGlobal({ ...fc.readConfigureGlobal(), endOnFailure: true });

if (switches.measured) {
  for (const source of switches.measured) await import(source);
  recordUsage(mutation.takeReached());
} else {
  skipAfterFirstFailure();
}
