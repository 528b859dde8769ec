/**
 * Implements `make test`: runs the checks and each kind of test, and prints times and totals. `node
 * tools/scripts/test.ts unit e2e` runs only those. It continues after failures, so one run shows
 * them all. `node tools/scripts/test.ts shards` prints the numbers of the shards of `make
 * test-long`.
 */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LONG_RUN } from '../../protocol/src/testing/long-run.ts';
import { CHECKS, runChecks } from './testing/checks.ts';
import { skipNotices } from './testing/needs.ts';
import { projectOf, testFiles, type Project } from './testing/projects.ts';
import { runQuick } from './testing/quick.ts';
import { commitCount } from './testing/repository.ts';
import { shardNumber, shardsOf } from './testing/shards.ts';
import { interrupt, isInterrupted, NOTHING, say, secondsSince, sumOf, type Outcome } from './testing/stage.ts';
import { checkTally, TALLY_VARIABLE } from './testing/tally.ts';
import { readTimes, recordTimes, TIMES_FILE } from './testing/times.ts';
import { runTests } from './testing/vitest.ts';

interface Stage {
  readonly run: () => Promise<Outcome>;
  readonly files: readonly string[];
  /** The time that it should take on two cores. A stage that takes longer gets a warning. */
  readonly budgetSeconds: number;
}

const refuse = (message: string): never => {
  say(message);
  return process.exit(2);
};

const filesOfShard = (shard: string): string[] => {
  const shards = shardsOf(testFiles(true));
  const number = shardNumber(shard, shards.length, commitCount);
  if (number === undefined) return refuse(`There is no shard ${shard}. Give 1 to ${shards.length}, or commit.`);
  say(`This is shard ${number} of ${shards.length}. To run it again: make test-long SHARD=${number}`);
  return shards[number - 1]!;
};

if (process.argv[2] === 'shards') {
  say(JSON.stringify(shardsOf(testFiles(true)).map((_, index) => index + 1)));
  process.exit();
}
const shard = LONG_RUN ? process.env['SCS_TEST_SHARD'] : undefined;
const chosenFiles = shard ? filesOfShard(shard) : testFiles();

const testsOf = (projects: readonly Project[], budgetSeconds: number): Stage => {
  const files = chosenFiles.filter((file) => projects.includes(projectOf(file)));
  return { run: () => runTests(files), files, budgetSeconds };
};

const STAGES: Readonly<Record<string, Stage>> = {
  checks: { run: () => runChecks(CHECKS), files: [], budgetSeconds: 120 },
  // They run together, so that neither's longest test leaves a core idle.
  'unit and contracts': testsOf(['unit', 'contracts'], 520),
  integration: testsOf(['integration'], 270),
  e2e: testsOf(['e2e'], 290),
  unit: testsOf(['unit'], 490),
  contracts: testsOf(['contracts'], 60),
  quick: { run: runQuick, files: [], budgetSeconds: 200 },
};
/** The budgets of these and of the checks add up to 20 minutes. */
const TESTS = ['unit and contracts', 'integration', 'e2e'];

const secondsText = (seconds: number): string => `${seconds.toFixed(1).padStart(7)} s`;

const slowestOf = (files: readonly string[]): string[] =>
  Object.entries(readTimes().files)
    .filter(([file]) => files.includes(file))
    .slice(0, 10)
    .map(([file, { seconds }]) => `${secondsText(seconds)}  ${file}`);

const besideBudget = (name: string, seconds: number, budgetSeconds: number): string => {
  if (LONG_RUN) return `${secondsText(seconds)}  ${name}`;
  const warning = seconds > budgetSeconds ? '  (warning: over its budget)' : '';
  return `${secondsText(seconds)} of ${String(budgetSeconds).padStart(4)} s  ${name}${warning}`;
};

const outcomeText = ({ passed, failed, skipped }: Outcome): string =>
  `${passed} passed, ${failed} failed, ${skipped} skipped`;

const named = process.argv.slice(2);
const byDefault = shard ? TESTS.filter((name) => STAGES[name]!.files.length > 0) : ['checks', ...TESTS];
const stages = (named.length > 0 ? named : byDefault).map((name) => ({
  name,
  ...(STAGES[name] ?? refuse(`There is no stage ${name}. Stages: ${Object.keys(STAGES).join(', ')}.`)),
}));
const notices = skipNotices(stages.flatMap(({ files }) => files));
for (const notice of notices) say(notice);
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, interrupt);

using scratch = mkdtempDisposableSync(join(tmpdir(), 'scs-tally-'));
const tallyFile = join(scratch.path, 'tally');
process.env[TALLY_VARIABLE] = tallyFile;

const start = Date.now();
const outcomes: Outcome[] = [];
const timeLines: string[] = [];
for (const { name, run, budgetSeconds } of stages) {
  if (isInterrupted()) break;
  say(`\n==> ${name}`);
  const began = Date.now();
  const outcome = await run();
  const seconds = secondsSince(began);
  say(`==> ${name}: ${outcomeText(outcome)} in ${seconds.toFixed(1)} s`);
  outcomes.push(outcome);
  timeLines.push(besideBudget(name, seconds, budgetSeconds));
  recordTimes({ stages: { [name]: seconds } });
}

const isLimited = !LONG_RUN && named.length === 0 && !isInterrupted();
const counts = isLimited ? checkTally(tallyFile) : { lines: [], outcome: NOTHING };
const total = sumOf([...outcomes, counts.outcome]);
const { failures, files } = total;
if (files.length > 0) say(`\nThe slowest files:\n${slowestOf(files).join('\n')}`);
say(`\nThe stages (${TIMES_FILE} has all times):\n${timeLines.join('\n')}`);
if (isLimited) say(`\nThe counts that are limited:\n${counts.lines.join('\n')}`);
for (const failure of failures) say(`\n${failure}`);
if (failures.length > 0) say(`\nIn short:\n${failures.flatMap((failure) => failure.split('\n', 2)).join('\n')}`);
for (const notice of notices) say(`\n${notice}`);
say(`\n${isInterrupted() ? 'Interrupted' : 'Done'} after ${secondsSince(start).toFixed(1)} s.`);
say(outcomeText(total));
process.exitCode = isInterrupted() ? 130 : total.failed > 0 || total.passed + total.skipped === 0 ? 1 : 0;
