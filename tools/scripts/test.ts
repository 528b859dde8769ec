/**
 * Implements `make test`: runs the checks and each kind of test, and prints times and totals. `node
 * tools/scripts/test.ts unit e2e` runs only those. It continues after failures, so one run shows
 * them all. `node tools/scripts/test.ts shards` prints the numbers of the shards of `make
 * test-long`.
 */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { LONG_RUN } from '../../protocol/src/testing/long-run.ts';
import { longTests } from './testing/affected.ts';
import { CHECKS, FAST_CHECKS, runChecks, runChecksWhenIdle, SLOW_CHECKS } from './testing/checks.ts';
import { skipNotices } from './testing/needs.ts';
import { projectOf, shortTests, type Project } from './testing/projects.ts';
import { runQuick } from './testing/quick.ts';
import { commitCount } from './testing/repository.ts';
import { shardNumber, shardsOf } from './testing/shards.ts';
import { readSources, resolvePackage } from './testing/sources.ts';
import { NOTHING, say, secondsSince, skipTexts, sumOf, type Outcome } from './testing/stage.ts';
import { checkTally, TALLY_VARIABLE } from './testing/tally.ts';
import { runTimed } from './testing/timed.ts';
import { readTimes, recordTimes, TIMES_FILE } from './testing/times.ts';
import { runTests } from './testing/vitest.ts';

interface Stage {
  readonly run: (stop: AbortSignal) => Promise<Outcome>;
  readonly files: readonly string[];
  /** The time that it should take on two cores. A stage that takes longer gets a warning. */
  readonly budgetSeconds?: number;
  /** The next stages start without waiting for this one. */
  readonly overlaps?: boolean;
}

/** With less memory, the type check beside a cluster could make the machine swap. */
const OVERLAP_BYTES = 12 * 2 ** 30;

const refuse = (message: string): never => {
  say(message);
  return process.exit(2);
};

const longFiles = (): string[] => longTests(readSources(), resolvePackage);

const filesOfShard = (shard: string): string[] => {
  const shards = shardsOf(longFiles());
  const number = shardNumber(shard, shards.length, commitCount);
  if (number === undefined) return refuse(`There is no shard ${shard}. Give 1 to ${shards.length}.`);
  if (shard === 'commit') say('SHARD=commit is deprecated. MINUTES=30 chooses tests by what has changed.');
  say(`This is shard ${number} of ${shards.length}. To run it again: make test-long SHARD=${number}`);
  return shards[number - 1]!;
};

if (process.argv[2] === 'shards') {
  say(JSON.stringify(shardsOf(longFiles()).map((_, index) => index + 1)));
  process.exit();
}
const shard = LONG_RUN ? process.env['SCS_TEST_SHARD'] : undefined;
const minutes = LONG_RUN ? process.env['SCS_TEST_MINUTES'] : undefined;
if (shard && minutes) refuse('Give SHARD or MINUTES, not both.');
if (minutes && !/^\d{1,4}$/.test(minutes)) refuse(`MINUTES is ${minutes}. Give a whole number below 10000.`);

const chooseFiles = (): string[] => {
  if (!LONG_RUN) return shortTests();
  say('This run leaves out the files that have no long mode. make test runs them.');
  return shard ? filesOfShard(shard) : longFiles();
};
const chosenFiles = chooseFiles();

const testsOf = (projects: readonly Project[], budgetSeconds: number): Stage => {
  const files = chosenFiles.filter((file) => projects.includes(projectOf(file)));
  return { run: (stop) => runTests(files, stop), files, budgetSeconds };
};

const STAGES: Readonly<Record<string, Stage>> = {
  checks: { run: (stop) => runChecks(CHECKS, stop), files: [], budgetSeconds: 120 },
  'fast checks': { run: (stop) => runChecks(FAST_CHECKS, stop), files: [], budgetSeconds: 50 },
  'slow checks': { run: (stop) => runChecksWhenIdle(SLOW_CHECKS, stop), files: [], overlaps: true },
  // They run together, so that neither's longest test leaves a core idle.
  'unit and contracts': testsOf(['unit', 'contracts'], 520),
  integration: testsOf(['integration'], 270),
  e2e: testsOf(['e2e'], 290),
  unit: testsOf(['unit'], 490),
  contracts: testsOf(['contracts'], 60),
  quick: { run: runQuick, files: [], budgetSeconds: 200 },
  ...(minutes && { 'long tests': { run: (stop) => runTimed(chosenFiles, Number(minutes), stop), files: chosenFiles } }),
};
const TESTS = ['unit and contracts', 'integration', 'e2e'];

const defaultStages = (): string[] => {
  if (minutes) return ['long tests'];
  if (shard) return TESTS.filter((name) => STAGES[name]!.files.length > 0);
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity);
  if (LONG_RUN || memoryBytes < OVERLAP_BYTES) return ['checks', ...TESTS];
  return ['fast checks', 'slow checks', ...TESTS];
};

const secondsText = (seconds: number): string => `${seconds.toFixed(1).padStart(7)} s`;

const slowestOf = (files: readonly string[]): string[] =>
  Object.entries(readTimes().files)
    .filter(([file]) => files.includes(file))
    .slice(0, 10)
    .map(([file, { seconds }]) => `${secondsText(seconds)}  ${file}`);

const besideBudget = (name: string, seconds: number, budgetSeconds?: number): string => {
  if (LONG_RUN || budgetSeconds === undefined) return `${secondsText(seconds)}  ${name}`;
  const warning = seconds > budgetSeconds ? '  (warning: over its budget)' : '';
  return `${secondsText(seconds)} of ${String(budgetSeconds).padStart(4)} s  ${name}${warning}`;
};

const outcomeText = ({ passed, failed, skipped }: Outcome): string =>
  `${passed} passed, ${failed} failed, ${skipped} skipped`;

const named = process.argv.slice(2);
const stages = (named.length > 0 ? named : defaultStages()).map((name) => ({
  name,
  ...(STAGES[name] ?? refuse(`There is no stage ${name}. Stages: ${Object.keys(STAGES).join(', ')}.`)),
}));
const notices = skipNotices(stages.flatMap(({ files }) => files));
for (const notice of notices) say(notice);
// After a signal the commands clean up, and the run still prints its summary.
const stopper = new AbortController();
const stop = stopper.signal;
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const) process.on(signal, () => stopper.abort());
// Ctrl-C also ends the reader of a pipe. A crash here would leave the commands running.
process.stdout.on('error', () => stopper.abort());

using scratch = mkdtempDisposableSync(join(tmpdir(), 'scs-tally-'));
const tallyFile = join(scratch.path, 'tally');
process.env[TALLY_VARIABLE] = tallyFile;

const timeLines: string[] = [];
const runStage = async (name: string, { run, budgetSeconds, overlaps }: Stage): Promise<Outcome> => {
  const title = overlaps ? `${name}, beside the tests` : name;
  say(`\n==> ${title}`);
  const began = Date.now();
  const outcome = await run(stop);
  const seconds = secondsSince(began);
  say(`==> ${name}: ${outcomeText(outcome)} in ${seconds.toFixed(1)} s`);
  timeLines.push(besideBudget(title, seconds, budgetSeconds));
  recordTimes({ stages: { [name]: seconds } });
  return outcome;
};

const start = Date.now();
const started: Promise<Outcome>[] = [];
for (const stage of stages) {
  if (stop.aborted) break;
  const outcome = runStage(stage.name, stage);
  started.push(outcome);
  if (!stage.overlaps) await outcome;
}
if (timeLines.length < started.length && !stop.aborted) say('\n==> waiting for the slow checks');
const outcomes = await Promise.all(started);

const usesCluster = stages.some(({ name }) => name === 'integration' || name === 'e2e');
const isLimited = !LONG_RUN && usesCluster && !stop.aborted;
const counts = isLimited ? checkTally(tallyFile) : { lines: [], outcome: NOTHING };
const total = sumOf([...outcomes, counts.outcome]);
const { failures, files } = total;
if (files.length > 0) say(`\nThe slowest files:\n${slowestOf(files).join('\n')}`);
say(`\nThe stages (${TIMES_FILE} has all times):\n${timeLines.join('\n')}`);
if (isLimited) say(`\nThe counts that are limited:\n${counts.lines.join('\n')}`);
for (const failure of failures) say(`\n${failure}`);
if (failures.length > 0) say(`\nIn short:\n${failures.flatMap((failure) => failure.split('\n', 2)).join('\n')}`);
for (const notice of [...notices, ...skipTexts(total.skips)]) say(`\n${notice}`);
say(`\n${stop.aborted ? 'Interrupted' : 'Done'} after ${secondsSince(start).toFixed(1)} s.`);
say(outcomeText(total));

// A run without tests is a mistake, unless it had no time for any.
const isEmpty = total.passed + total.skipped === 0 && !minutes;
if (total.failed > 0 || isEmpty) process.exitCode = 1;
if (stop.aborted) process.exitCode = 130;
