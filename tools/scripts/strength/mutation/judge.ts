/** Decides whether the tests notice a mutant. A mutant is killed if a test fails with it. */
import { dirname } from 'node:path';
import { remembered } from '@scs/protocol/core';
import { batchesOf, within, type Batch } from './batches.ts';
import { tryToKill } from './kill.ts';
import type { Mutant } from './mutants.ts';
import type { TestReach } from './reach.ts';
import type { Outcome, Run, Runner } from './runner.ts';

/**
 * With 'survived so far' and 'not tried', the time limit left out some or all of the runs. With 'timed out', a test did
 * not end in time. That is no kill, because a busy machine looks the same.
 */
export type Verdict = 'killed' | 'timed out' | 'survived' | 'survived so far' | 'not reached' | 'not tried';

/** A target's mutants, and the tests that reach them. */
export interface Coverage {
  readonly mutants: readonly Mutant[];
  readonly tests: readonly TestReach[];
  /** The keys of the mutants that run while their modules load, as those in constants do. */
  readonly reachedAtLoad: ReadonlySet<string>;
}

const PROCESS_START_SECONDS = 2;
/** This many of the tests that last killed a mutant of a file run early for its next mutant. */
const PREFERRED_KILLERS = 3;

/**
 * Returns the tests for a mutant that runs at load. A constant may matter to any test that uses its
 * file, or is named after it.
 */
const testsOfConstants = ({ mutants, tests, reachedAtLoad }: Coverage, file: string): TestReach[] => {
  const keysInFile = mutants.filter((mutant) => mutant.file === file).map(({ key }) => key);
  const hasOnlyConstants = keysInFile.every((key) => reachedAtLoad.has(key));
  if (hasOnlyConstants) return tests.filter((test) => dirname(test.file) === dirname(file));
  const ownTestFile = file.replace(/ts$/, 'test.ts');
  return tests.filter((test) => test.file === ownTestFile || keysInFile.some((key) => test.reached.has(key)));
};

const withProcessStart = (test: TestReach): TestReach => ({
  ...test,
  setUpSeconds: test.setUpSeconds + PROCESS_START_SECONDS,
});

const runOf = (mutant: Mutant, { file, testIds, cpuSeconds }: Batch): Run => ({
  file,
  testIds,
  mutant: mutant.id,
  expectedSeconds: cpuSeconds,
});

const verdictOf = (failure: Outcome): Verdict => (failure.timedOut ? 'timed out' : 'killed');

export class Judge {
  readonly #runner: Runner;
  readonly #coverage: Coverage;
  readonly #limitSeconds: number;
  readonly #testsOfConstants: (file: string) => TestReach[];
  /** The tests that have killed mutants of each source file, with the latest first. */
  readonly #killersByFile = new Map<string, string[]>();

  /** `limitSeconds` is the expected CPU time that the tests of one mutant may take. */
  constructor(runner: Runner, coverage: Coverage, limitSeconds: number) {
    this.#runner = runner;
    this.#coverage = coverage;
    this.#limitSeconds = limitSeconds;
    this.#testsOfConstants = remembered((file: string) => testsOfConstants(coverage, file));
  }

  /** Runs the tests that reach a mutant, until one fails or the time limit is spent. */
  async verdictOn(mutant: Mutant): Promise<Verdict> {
    // The runner keeps one worker, which loads each module only once.
    const needsNewProcess = this.#coverage.reachedAtLoad.has(mutant.key);
    const affordsNewProcess = this.#limitSeconds >= PROCESS_START_SECONDS;
    if (needsNewProcess && !affordsNewProcess) return 'not tried';

    const batches = needsNewProcess ? this.#batchesForNewProcess(mutant) : this.#batchesForKeptWorker(mutant);
    if (batches.length === 0) return 'not reached';
    const affordable = within(this.#limitSeconds, batches);
    for (const batch of affordable) {
      const kill = await tryToKill(this.#runner, { ...runOf(mutant, batch), inNewProcess: needsNewProcess });
      if (!kill) continue;
      if (kill.failedTest) this.#rememberKiller(mutant.file, kill.failedTest);
      return verdictOf(kill);
    }
    if (affordable.length < batches.length || !affordsNewProcess) return 'survived so far';

    // Try once more in a new process. A cache in the kept worker may have answered in the mutant's
    // place.
    const lateKill = await tryToKill(this.#runner, { ...runOf(mutant, batches[0]!), inNewProcess: true });
    return lateKill ? verdictOf(lateKill) : 'survived';
  }

  #batchesForNewProcess({ file }: Mutant): Batch[] {
    return batchesOf(file, this.#testsOfConstants(file).map(withProcessStart), []);
  }

  #batchesForKeptWorker({ file, key }: Mutant): Batch[] {
    const tests = this.#coverage.tests.filter(({ reached }) => reached.has(key));
    const killers = this.#killersByFile.get(file) ?? [];
    return batchesOf(file, tests, killers.slice(0, PREFERRED_KILLERS));
  }

  #rememberKiller(file: string, testId: string): void {
    const killers = this.#killersByFile.get(file) ?? [];
    if (testId !== killers[0]) this.#killersByFile.set(file, [testId, ...killers]);
  }
}
