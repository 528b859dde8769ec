/** Runs test files with Vitest. */
import { addAbortListener } from 'node:events';
import { existsSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { runCommand, runQuietly } from './commands.ts';
import { unmetNeedOf } from './needs.ts';
import { batchOf, projectOf } from './projects.ts';
import { OUTCOME_VARIABLE } from './reporter.ts';
import { root } from './repository.ts';
import { NOTHING, sumOf, type Outcome } from './stage.ts';

/** After Ctrl-C, test/e2e/run.ts removes its cluster. */
const CLUSTER_REMOVAL_MS = 120_000;

const selecting = (files: readonly string[]): string[] => [
  ...[...new Set(files.map(projectOf))].map((project) => `--project=${project}`),
  ...files.map((file) => join(root, file)),
];

/** Loads the files without running their hooks or tests. One that does not load counts as one. */
const countTests = async (files: readonly string[], stop: AbortSignal): Promise<number> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-test-'));
  const listFile = join(folder.path, 'list.json');
  await runQuietly(['vitest', 'list', '--no-staticParse', `--json=${listFile}`, ...selecting(files)], { stop });
  const tests = existsSync(listFile) ? (JSON.parse(readFileSync(listFile, 'utf8')) as { file: string }[]) : [];
  const listed = new Set(tests.map(({ file }) => relative(root, file)));
  return tests.length + files.filter((file) => !listed.has(file)).length;
};

const runVitest = (files: readonly string[], outcomeFile: string, stop: AbortSignal): Promise<boolean> => {
  const args = ['run', '--reporter=default', '--reporter=./tools/scripts/testing/reporter.ts', ...selecting(files)];
  const options = { stop, variables: { [OUTCOME_VARIABLE]: outcomeFile } };
  return files.some((file) => projectOf(file) === 'e2e')
    ? runCommand(['node', 'test/e2e/run.ts', ...args], { ...options, graceMs: CLUSTER_REMOVAL_MS })
    : runCommand(['vitest', ...args], options);
};

const readOutcome = (file: string): Outcome =>
  existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Outcome) : NOTHING;

const runBatch = async (files: readonly string[], stop: AbortSignal): Promise<Outcome> => {
  const needsCluster = files.some((file) => projectOf(file) === 'integration');
  // No test's timeout has to cover this download. If it fails, the tests report why.
  if (needsCluster) await runCommand(['node', 'tools/cluster/cluster.ts', 'tools'], { stop });
  if (stop.aborted) return NOTHING;

  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-test-'));
  const outcomeFile = join(folder.path, 'outcome.json');
  // Stopping makes tests fail, so only the results until then count.
  let beforeStop = NOTHING;
  using _listener = addAbortListener(stop, () => {
    beforeStop = readOutcome(outcomeFile);
  });
  const ok = await runVitest(files, outcomeFile, stop);
  if (stop.aborted) return beforeStop;

  const outcome = readOutcome(outcomeFile);
  const lost = files.filter((file) => !outcome.files.includes(file));
  if (lost.length > 0) {
    const failures = [`✗ ${lost.length} test files did not run\n${lost.slice(0, 5).join(', ')}`];
    return sumOf([outcome, { ...NOTHING, failed: await countTests(lost, stop), failures }]);
  }
  if (ok || outcome.failed > 0) return outcome;
  return sumOf([outcome, { ...NOTHING, failed: 1, failures: ['✗ Vitest failed, though no test did'] }]);
};

/** Runs the files that this machine can run, and counts the others' tests as skipped. */
export const runTests = async (files: readonly string[], stop: AbortSignal): Promise<Outcome> => {
  const runnable = files.filter((file) => unmetNeedOf(file) === undefined);
  const others = files.filter((file) => !runnable.includes(file));
  const outcomes: Outcome[] = [];
  for (const batch of Map.groupBy(runnable, batchOf).values())
    if (!stop.aborted) outcomes.push(await runBatch(batch, stop));
  if (others.length > 0 && !stop.aborted) outcomes.push({ ...NOTHING, skipped: await countTests(others, stop) });
  return sumOf(outcomes);
};
