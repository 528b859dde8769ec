/**
 * The Vitest reporter of `tools/scripts/test.ts`. It records each file's time, and counts the
 * tests.
 */
import { renameSync, writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import type { Reporter, SerializedError, TestCase, TestModule, TestSuite } from 'vitest/node';
import { runsAlone } from './projects.ts';
import { root } from './repository.ts';
import { NOTHING, sumOf, type Outcome } from './stage.ts';
import { CORES, noteMeasured } from './times.ts';

/** The reporter writes the run's `Outcome` into the file that this variable names. */
export const OUTCOME_VARIABLE = 'SCS_TEST_OUTCOME';

const failure = (name: string, errors: readonly SerializedError[]): string => {
  const lines = errors.flatMap(({ stack, message }) => (stack ?? message).split('\n'));
  return `✗ ${name}\n${lines.slice(0, 12).join('\n')}`;
};

const nameOf = (entity: TestCase | TestSuite | TestModule): string =>
  entity.type === 'module' ? relative(root, entity.moduleId) : `${nameOf(entity.module)} > ${entity.fullName}`;

/** Vitest reports the tests below a failed `beforeAll` as skipped. They count as failed here. */
const outcomeOfTest = (test: TestCase, isSetUpBroken: boolean): Outcome => {
  const { state, errors = [] } = test.result();
  if (state === 'passed') return { ...NOTHING, passed: 1 };
  if (state === 'failed') return { ...NOTHING, failed: 1, failures: [failure(nameOf(test), errors)] };
  if (isSetUpBroken) return { ...NOTHING, failed: 1 };
  const reason = test.meta().unavailable ?? 'A condition of the test does not hold here.';
  return { ...NOTHING, skipped: 1, skips: [{ name: nameOf(test), reason }] };
};

/** A file that does not load, or a failed `afterAll`, fails no test. It counts as one. */
const outcomeOfSuite = (suite: TestSuite | TestModule, isSetUpBroken: boolean): Outcome => {
  const errors = suite.errors();
  const isBroken = isSetUpBroken || errors.length > 0;
  const inner = sumOf(
    [...suite.children].map((child) =>
      child.type === 'test' ? outcomeOfTest(child, isBroken) : outcomeOfSuite(child, isBroken),
    ),
  );
  const reason = suite.meta().unavailable;
  if (reason !== undefined) return { ...inner, skips: [{ name: nameOf(suite), reason }] };
  if (errors.length === 0) return inner;
  return sumOf([inner, { ...NOTHING, failed: inner.failed > 0 ? 0 : 1, failures: [failure(nameOf(suite), errors)] }]);
};

const outcomeOfModule = (module: TestModule): Outcome => ({
  ...outcomeOfSuite(module, false),
  files: [nameOf(module)],
});

/** Pods are no children of the worker, so a file that installs a system is charged both cores while it runs. */
const cpuSecondsOf = (module: TestModule): number | undefined => {
  if (!runsAlone(nameOf(module))) return module.meta().processorSeconds;
  const { collectDuration, duration } = module.diagnostic();
  return (CORES * (collectDuration + duration)) / 1000;
};

/** The file is replaced in one step, because a run that is stopped reads it at any moment. */
const writeOutcome = (outcomes: readonly Outcome[]): void => {
  const file = process.env[OUTCOME_VARIABLE];
  if (!file) return;
  writeFileSync(`${file}.partial`, JSON.stringify(sumOf(outcomes)));
  renameSync(`${file}.partial`, file);
};

/** Writes after each file and each failure, so that a run that is cut off leaves its results. */
export default class CountingReporter implements Reporter {
  #ofEndedFiles = NOTHING;
  #failedInRunningFiles: TestCase[] = [];

  onTestCaseResult(test: TestCase): void {
    if (test.result().state !== 'failed') return;
    this.#failedInRunningFiles.push(test);
    this.#writeSoFar();
  }

  onTestModuleEnd(module: TestModule): void {
    const outcome = outcomeOfModule(module);
    const seconds = cpuSecondsOf(module);
    // A file that stopped early would look cheap.
    if (seconds !== undefined && outcome.failed + outcome.skipped === 0) noteMeasured(nameOf(module), seconds);
    this.#ofEndedFiles = sumOf([this.#ofEndedFiles, outcome]);
    this.#failedInRunningFiles = this.#failedInRunningFiles.filter((test) => test.module.id !== module.id);
    this.#writeSoFar();
  }

  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly SerializedError[]): void {
    writeOutcome([
      ...modules.map(outcomeOfModule),
      ...unhandled.map((error) => ({ ...NOTHING, failed: 1, failures: [failure('outside of a test', [error])] })),
    ]);
  }

  #writeSoFar(): void {
    writeOutcome([this.#ofEndedFiles, ...this.#failedInRunningFiles.map((test) => outcomeOfTest(test, false))]);
  }
}
