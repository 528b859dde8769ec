/** Runs test files with Vitest. */
import { existsSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { unmetNeedOf } from './needs.ts';
import { projectOf } from './projects.ts';
import { OUTCOME_VARIABLE } from './reporter.ts';
import { root } from './repository.ts';
import { isInterrupted, NOTHING, runCommand, runQuietly, sumOf, type Outcome } from './stage.ts';

const selecting = (files: readonly string[]): string[] => [
  ...[...new Set(files.map(projectOf))].map((project) => `--project=${project}`),
  ...files.map((file) => join(root, file)),
];

const run = async (files: readonly string[]): Promise<Outcome> => {
  const needsCluster = files.some((file) => projectOf(file) === 'integration');
  // No test's timeout has to cover this download. If it fails, the tests report why.
  if (needsCluster) await runCommand('node', ['tools/cluster/cluster.ts', 'tools']);
  if (isInterrupted()) return NOTHING;

  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-test-'));
  const outcomeFile = join(folder.path, 'outcome.json');
  const args = ['run', '--reporter=default', '--reporter=./tools/scripts/testing/reporter.ts', ...selecting(files)];
  const variables = { [OUTCOME_VARIABLE]: outcomeFile };
  const ok = files.some((file) => projectOf(file) === 'e2e')
    ? await runCommand('node', ['test/e2e/run.ts', ...args], variables)
    : await runCommand('vitest', args, variables);
  const outcome = existsSync(outcomeFile) ? (JSON.parse(readFileSync(outcomeFile, 'utf8')) as Outcome) : NOTHING;

  const lost = isInterrupted() ? [] : files.filter((file) => !outcome.files.includes(file));
  if (lost.length > 0) {
    const failures = [`✗ ${lost.length} test files did not run\n${lost.slice(0, 5).join(', ')}`];
    return sumOf([outcome, { ...NOTHING, failed: await countTests(lost), failures }]);
  }
  if (ok || outcome.failed > 0 || isInterrupted()) return outcome;
  return sumOf([outcome, { ...NOTHING, failed: 1, failures: ['✗ Vitest failed, though no test did'] }]);
};

/** Loads the files without running their hooks or tests. One that does not load counts as one. */
const countTests = async (files: readonly string[]): Promise<number> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-test-'));
  const listFile = join(folder.path, 'list.json');
  await runQuietly('vitest', ['list', '--no-staticParse', `--json=${listFile}`, ...selecting(files)]);
  const tests = existsSync(listFile) ? (JSON.parse(readFileSync(listFile, 'utf8')) as { file: string }[]) : [];
  const listed = new Set(tests.map(({ file }) => relative(root, file)));
  return tests.length + files.filter((file) => !listed.has(file)).length;
};

/** Runs the files that this machine can run, and counts the others' tests as skipped. */
export const runTests = async (files: readonly string[]): Promise<Outcome> => {
  const runnable = files.filter((file) => unmetNeedOf(file) === undefined);
  const others = files.filter((file) => !runnable.includes(file));
  const ran = runnable.length > 0 ? await run(runnable) : NOTHING;
  if (others.length === 0 || isInterrupted()) return ran;
  return sumOf([ran, { ...NOTHING, skipped: await countTests(others) }]);
};
