/**
 * The Vitest reporter of `tools/scripts/test.ts`. It records each file's time, and counts the
 * tests.
 */
import { writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import type { Reporter, SerializedError, TestCase, TestModule, TestSuite } from 'vitest/node';
import { root } from './repository.ts';
import { NOTHING, sumOf, type Outcome } from './stage.ts';
import { recordTimes, type FileTime } from './times.ts';

/** The reporter writes the run's `Outcome` into the file that this variable names. */
export const OUTCOME_VARIABLE = 'SCS_TEST_OUTCOME';

const rounded = (seconds: number): number => Math.round(seconds * 100) / 100;

const timeOf = (module: TestModule): FileTime => {
  const { collectDuration, duration } = module.diagnostic();
  const { processorSeconds } = module.meta();
  return {
    seconds: rounded((collectDuration + duration) / 1000),
    ...(processorSeconds !== undefined && { processorSeconds: rounded(processorSeconds) }),
  };
};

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
  return isSetUpBroken ? { ...NOTHING, failed: 1 } : { ...NOTHING, skipped: 1 };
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
  if (errors.length === 0) return inner;
  return sumOf([inner, { ...NOTHING, failed: inner.failed > 0 ? 0 : 1, failures: [failure(nameOf(suite), errors)] }]);
};

export default class CountingReporter implements Reporter {
  /** Records each file when it ends, so that a run that is cut off leaves its times. */
  onTestModuleEnd(module: TestModule): void {
    recordTimes({ files: { [nameOf(module)]: timeOf(module) } });
  }

  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly SerializedError[]): void {
    const outcome = sumOf([
      ...modules.map((module) => ({ ...outcomeOfSuite(module, false), files: [nameOf(module)] })),
      ...unhandled.map((error) => ({ ...NOTHING, failed: 1, failures: [failure('outside of a test', [error])] })),
    ]);
    const file = process.env[OUTCOME_VARIABLE];
    if (file) writeFileSync(file, JSON.stringify(outcome));
  }
}
