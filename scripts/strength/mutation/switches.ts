/** Runs in the worker before each test file. It switches a mutant on, or notes which ones each test reaches. */
import { afterAll, aroundEach, beforeEach, inject } from 'vitest';

export interface Usage {
  readonly cpuSeconds: number;
  readonly reached: readonly string[];
}
export interface Switches {
  readonly mutant?: string;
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
    reachedAtLoad?: readonly string[];
  }
}

/** The instrumented code reads and writes these fields. */
interface StrykerState {
  activeMutant?: string | undefined;
  currentTestId?: string;
  readonly mutantCoverage: { perTest: Record<string, object> };
}

const scope: typeof globalThis & { __stryker__?: StrykerState } = globalThis;
const stryker = (scope['__stryker__'] ??= { mutantCoverage: { perTest: {} } });
const { mutant, measured } = inject('switches');
stryker.activeMutant = mutant;
stryker.mutantCoverage.perTest = {};
stryker.currentTestId = 'load';

const reachedBy = (id: string): string[] => Object.keys(stryker.mutantCoverage.perTest[id] ?? {});
const cpuSeconds = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
};

if (measured) {
  for (const source of measured) await import(source);
  const fileStart = cpuSeconds();
  let inTests = 0;
  stryker.currentTestId = 'file';
  aroundEach(async (runTest, { task }) => {
    const start = cpuSeconds();
    stryker.currentTestId = task.id;
    await runTest();
    stryker.currentTestId = 'file';
    task.meta.usage = { cpuSeconds: cpuSeconds() - start, reached: reachedBy(task.id) };
    inTests += task.meta.usage.cpuSeconds;
  });
  // oxlint-disable-next-line no-empty-pattern -- Vitest reads the fixtures' names from this pattern.
  afterAll(({}, file) => {
    file.meta.usage = { cpuSeconds: cpuSeconds() - fileStart - inTests, reached: reachedBy('file') };
    file.meta.reachedAtLoad = reachedBy('load');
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
