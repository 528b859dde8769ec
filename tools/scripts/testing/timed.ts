/** The stage of `make test-long MINUTES=n`, with which CI fills its time. */
import { randomInt } from 'node:crypto';
import { distancesFrom } from './affected.ts';
import { fillTime, OVERTIME_MINUTES, rankLongTests, type Candidate } from './long-plan.ts';
import { unmetNeedOf } from './needs.ts';
import { changedFiles, recentBase } from './repository.ts';
import { longSecondsOf } from './shards.ts';
import { readSources, resolvePackage } from './sources.ts';
import { NOTHING, say, sumOf, type Outcome } from './stage.ts';
import { runTests } from './vitest.ts';

const MINUTE_MS = 60_000;

const listOf = (candidates: readonly Candidate[]): string =>
  candidates.map(({ file, reason }) => `  ${file}${reason === 'drawn at random' ? '' : ` (${reason})`}`).join('\n');

const rank = (files: readonly string[], minutes: number): Candidate[] => {
  // An author could steer a seed that follows from the commit.
  const seed = process.env['SCS_TEST_SEED'] || String(randomInt(2 ** 32));
  const since = process.env['SCS_TEST_SINCE'] || recentBase();
  const changed = changedFiles(since);
  say(`${changed.length} files have changed since ${since}. The seed is ${seed}.`);
  say(`To get the same order again: make test-long MINUTES=${minutes} SEED=${seed} SINCE=${since}`);
  const distances = distancesFrom(changed, readSources(), resolvePackage);
  return rankLongTests(files, { secondsOf: longSecondsOf, distances, seed });
};

/** A file that was stopped may hang, so it counts as one failed test. */
const unfinished = (files: readonly string[], outcome: Outcome): Outcome => {
  const reason = `It had not ended ${OVERTIME_MINUTES} minutes after the planned end of the run.`;
  const failures = files.filter((file) => !outcome.files.includes(file)).map((file) => `✗ ${file}\n${reason}`);
  return { ...NOTHING, failed: failures.length, failures };
};

export const runTimed = async (files: readonly string[], minutes: number, interrupt: AbortSignal): Promise<Outcome> => {
  const endMs = performance.now() + minutes * MINUTE_MS;
  const overtime = AbortSignal.timeout((minutes + OVERTIME_MINUTES) * MINUTE_MS);
  const stop = AbortSignal.any([interrupt, overtime]);
  const secondsLeft = (): number => (stop.aborted ? 0 : (endMs - performance.now()) / 1000);

  const impossible = files.filter((file) => unmetNeedOf(file) !== undefined);
  const possible = files.filter((file) => !impossible.includes(file));
  const outcomes = [await runTests(impossible, stop)];
  const run = async (batch: readonly Candidate[], plannedSeconds: number): Promise<void> => {
    say(`\n==> about ${Math.round(plannedSeconds)} of the ${Math.round(secondsLeft())} s left:\n${listOf(batch)}`);
    const names = batch.map(({ file }) => file);
    const outcome = await runTests(names, stop);
    outcomes.push(outcome);
    if (overtime.aborted) outcomes.push(unfinished(names, outcome));
  };

  const leftOut = await fillTime(rank(possible, minutes), { secondsLeft, run });
  if (leftOut.length > 0 && !interrupt.aborted)
    say(`\n${leftOut.length} of ${possible.length} files did not fit, and are not counted:\n${listOf(leftOut)}`);
  return sumOf(outcomes);
};
