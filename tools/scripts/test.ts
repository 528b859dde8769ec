/**
 * Implements `make test` and `make test-long`: runs the checks and each kind of test, and prints times and totals. It
 * continues after failures, so one run shows them all.
 *
 * `node tools/scripts/test.ts unit e2e` runs only those stages, with both tiers of their short files.
 * `node tools/scripts/test.ts shards` prints the numbers of the shards of `make test-long`.
 */
import { totalmem } from 'node:os';
import { LONG_RUN } from '../../protocol/src/testing/long-run.ts';
import { CHECKS, FAST_CHECKS, runChecks, runChecksWhenIdle, SLOW_CHECKS } from './testing/checks.ts';
import { skipNotices } from './testing/needs.ts';
import { projectOf, shortTests, type Project } from './testing/projects.ts';
import { runQuick } from './testing/quick.ts';
import { leftToTestLong, longFiles, shortTiers, whatIsLeft } from './testing/runs.ts';
import { shardNumber, shardsOf } from './testing/shards.ts';
import { say, secondsSince, skipTexts, sumOf, type Outcome } from './testing/stage.ts';
import { runTimed } from './testing/timed.ts';
import { LENGTH, MEASURED_FILE, readMeasured } from './testing/times.ts';
import { runTests } from './testing/vitest.ts';

interface Stage {
  readonly run: (stop: AbortSignal) => Promise<Outcome>;
  readonly files: readonly string[];
  /** The next stages start without waiting for this one. */
  readonly overlaps?: boolean;
}

/** With less memory, the type check beside a cluster could make the machine swap. */
const OVERLAP_BYTES = 12 * 2 ** 30;

const refuse = (message: string): never => {
  say(message);
  return process.exit(2);
};

const filesOfShard = (shard: string): string[] => {
  const shards = shardsOf(leftToTestLong());
  const number = shardNumber(shard, shards.length);
  if (number === undefined) return refuse(`There is no shard ${shard}. Give 1 to ${shards.length}.`);
  say(`This is shard ${number} of ${shards.length}. To run it again: make test-long SHARD=${number}`);
  return shards[number - 1]!;
};

if (process.argv[2] === 'shards') {
  say(JSON.stringify(shardsOf(leftToTestLong()).map((_, index) => index + 1)));
  process.exit();
}
const named = process.argv.slice(2);
const shard = process.env['SCS_TEST_SHARD'];
const minutes = process.env['SCS_TEST_MINUTES'];
const tier = process.env['SCS_TEST_TIER'];
if ([shard, minutes, tier].filter(Boolean).length > 1) refuse('Give only one of SHARD, MINUTES and TIER.');
if (minutes && !/^\d{1,4}$/.test(minutes)) refuse(`MINUTES is ${minutes}. Give a whole number below 10000.`);
if (tier && tier !== 'slow') refuse(`TIER is ${tier}. Give slow, or run make test for the fast tier.`);
const isMakeTest = !LONG_RUN && !tier && named.length === 0;

const chooseFiles = (): readonly string[] => {
  if (isMakeTest) return shortTiers().fast;
  if (tier) return shortTiers().slow;
  if (!LONG_RUN) return shortTests().filter((file) => file.includes(process.env['SCS_TEST_ONLY'] ?? ''));
  if (minutes) return longFiles();
  say('This run leaves out the fast files that have no long mode. make test runs them.');
  return shard ? filesOfShard(shard) : leftToTestLong();
};
const chosenFiles = chooseFiles();

const testsOf = (...projects: readonly Project[]): Stage => {
  const files = chosenFiles.filter((file) => projects.includes(projectOf(file)));
  return { run: (stop) => runTests(files, stop), files };
};

const STAGES: Readonly<Record<string, Stage>> = {
  checks: { run: (stop) => runChecks(CHECKS, stop), files: [] },
  'fast checks': { run: (stop) => runChecks(FAST_CHECKS, stop), files: [] },
  'slow checks': { run: (stop) => runChecksWhenIdle(SLOW_CHECKS, stop), files: [], overlaps: true },
  // They run together, so that neither's longest test leaves a core idle.
  'unit and contracts': testsOf('unit', 'contracts'),
  integration: testsOf('integration'),
  e2e: testsOf('e2e'),
  unit: testsOf('unit'),
  contracts: testsOf('contracts'),
  quick: { run: runQuick, files: [] },
  ...(minutes && { 'long tests': { run: (stop) => runTimed(chosenFiles, Number(minutes), stop), files: chosenFiles } }),
};

const defaultStages = (): string[] => {
  if (minutes) return ['long tests'];
  const tests = ['unit and contracts', 'integration', 'e2e'].filter((name) => STAGES[name]!.files.length > 0);
  if (shard || tier) return tests;
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity);
  if (LONG_RUN || memoryBytes < OVERLAP_BYTES) return ['checks', ...tests];
  return ['slow checks', 'fast checks', ...tests];
};

const secondsText = (seconds: number): string => `${seconds.toFixed(1).padStart(7)} s`;

const costliestOf = (files: readonly string[]): string[] =>
  Object.entries(readMeasured()[LENGTH])
    .filter(([file]) => files.includes(file))
    .toSorted(([, a], [, b]) => b - a)
    .slice(0, 10)
    .map(([file, seconds]) => `${secondsText(seconds)}  ${file}`);

const outcomeText = ({ passed, failed, skipped }: Outcome): string =>
  `${passed} passed, ${failed} failed, ${skipped} skipped`;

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

const timeLines: string[] = [];
const runStage = async (name: string, { run, overlaps }: Stage): Promise<Outcome> => {
  const title = overlaps ? `${name}, beside the tests` : name;
  say(`\n==> ${title}`);
  const began = Date.now();
  const outcome = await run(stop);
  const seconds = secondsSince(began);
  say(`==> ${name}: ${outcomeText(outcome)} in ${seconds.toFixed(1)} s`);
  timeLines.push(`${secondsText(seconds)}  ${title}`);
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

const total = sumOf(outcomes);
const { failures, files } = total;
const costliest = costliestOf(files);
if (costliest.length > 0)
  say(`\nThe files with the most CPU time (${MEASURED_FILE} has all):\n${costliest.join('\n')}`);
say(`\nThe stages:\n${timeLines.join('\n')}`);
for (const failure of failures) say(`\n${failure}`);
if (failures.length > 0) say(`\nIn short:\n${failures.flatMap((failure) => failure.split('\n', 2)).join('\n')}`);
for (const notice of [...notices, ...skipTexts(total.skips)]) say(`\n${notice}`);
if (isMakeTest) say(`\n${whatIsLeft()}`);
say(`\n${stop.aborted ? 'Interrupted' : 'Done'} after ${secondsSince(start).toFixed(1)} s.`);
say(outcomeText(total));

// A run without tests is a mistake, unless it had no time for any.
const isEmpty = total.passed + total.skipped === 0 && !minutes;
if (total.failed > 0 || isEmpty) process.exitCode = 1;
if (stop.aborted) process.exitCode = 130;
