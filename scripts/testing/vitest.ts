/** The stages that Vitest runs. */
import { existsSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { root } from './repository.ts';
import { NOTHING, runCommand, type Outcome } from './stage.ts';

interface VitestReport {
  readonly numPassedTests: number;
  readonly numFailedTests: number;
  readonly numPendingTests: number;
  readonly numTodoTests: number;
  readonly numFailedTestSuites: number;
  readonly testResults: readonly {
    readonly name: string;
    readonly status: string;
    readonly message?: string;
    readonly assertionResults: readonly {
      readonly status: string;
      readonly fullName: string;
      readonly failureMessages?: readonly string[];
    }[];
  }[];
}
const shown = (name: string, message: string): string => `✗ ${name}\n${message.split('\n').slice(0, 12).join('\n')}`;
/** Returns each failed test and the start of its message, for the summary at the end. */
const failuresOf = ({ testResults }: VitestReport): string[] =>
  testResults.flatMap(({ name, status, message, assertionResults }) => {
    const file = relative(root, name);
    const failed = assertionResults.filter((test) => test.status === 'failed');
    if (failed.length === 0) return status === 'failed' ? [shown(file, message ?? '')] : [];
    return failed.map((test) => shown(`${file} > ${test.fullName}`, test.failureMessages?.join('\n') ?? ''));
  });

/** Runs the given files of the projects, or all of their files. */
export const runVitest = async (projects: readonly string[], files: readonly string[] = []): Promise<Outcome> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-test-'));
  const reportFile = join(folder.path, 'report.json');
  const ok = await runCommand('vitest', [
    'run',
    ...projects.flatMap((name) => ['--project', name]),
    '--reporter=default',
    '--reporter=json',
    `--outputFile.json=${reportFile}`,
    '--reporter=./scripts/testing/times-reporter.ts',
    ...files.map((file) => join(root, file)),
  ]);
  if (!existsSync(reportFile)) return { ...NOTHING, failed: 1 };
  const report = JSON.parse(readFileSync(reportFile, 'utf8')) as VitestReport;
  // A file that could not even be loaded has no tests to fail: it counts as one.
  const broken = report.testResults.filter((r) => r.status === 'failed' && r.assertionResults.length === 0).length;
  const failed = report.numFailedTests + broken;
  return {
    passed: report.numPassedTests,
    failed: !ok && failed === 0 ? 1 : failed,
    skipped: report.numPendingTests + report.numTodoTests,
    failures: failuresOf(report),
    files: report.testResults.map(({ name }) => relative(root, name)),
  };
};
