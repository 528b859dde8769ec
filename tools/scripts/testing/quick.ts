/** The stage of `make quick`: the checks, and the tests that are nearest to what changed. */
import { matchesGlob } from 'node:path';
import { affectedTests, withinBudget } from './affected.ts';
import { CHECKS, runChecks, type Check } from './checks.ts';
import { countByFolder, skipNotices } from './needs.ts';
import { FILES, LONG_FILES } from './projects.ts';
import { changedFiles } from './repository.ts';
import { readSources, resolvePackage } from './sources.ts';
import { say, sumOf, type Outcome } from './stage.ts';
import { expectedSeconds } from './times.ts';
import { runTests } from './vitest.ts';

/** Two cores take about 80 seconds for this. */
const PROCESSOR_SECONDS = 150;

const isQuick = (test: string): boolean =>
  [FILES.unit, FILES.contracts].some((files) => matchesGlob(test, files)) && !matchesGlob(test, LONG_FILES);

/** The lint is the one slow check that keeps nothing between runs. */
const checksOf = (code: readonly string[]): readonly Check[] => {
  const others = CHECKS.filter(({ name }) => name !== 'lint');
  if (code.length === 0) return others;
  const command = ['oxlint', '--type-aware', '--quiet', '--no-error-on-unmatched-pattern', ...code] as const;
  return [...others, { name: 'lint of the changed files', command }];
};

export const runQuick = async (stop: AbortSignal): Promise<Outcome> => {
  const changed = changedFiles(process.env['SCS_TEST_SINCE'] || undefined);
  const sources = readSources();
  const affected = affectedTests(changed, sources, resolvePackage);
  const chosen = withinBudget(affected.filter(isQuick), expectedSeconds, PROCESSOR_SECONDS);
  say(
    `Changed files: ${changed.length}. Test files that they can affect: ${affected.length}. To run: ${chosen.length}.`,
  );
  for (const notice of skipNotices(chosen)) say(notice);
  if (changed.length === 0) say('To test commits that are pushed already: make quick SINCE=HEAD~3');

  const checked = await runChecks(checksOf(changed.filter((file) => sources.has(file))), stop);
  const tested = await runTests(chosen, stop);

  const leftOut = affected.filter((test) => !chosen.includes(test));
  if (leftOut.length > 0) say(`Left out, though the changes can affect them: ${countByFolder(leftOut)}.`);
  for (const test of leftOut) if (changed.includes(test)) say(`Left out, though it changed: ${test}`);
  say('make test and make test-long run every file, and lint the unchanged files too.');
  return sumOf([checked, tested]);
};
