/** The stage of `make quick`: the checks, and the tests that are nearest to what changed. */
import { readFileSync } from 'node:fs';
import { join, matchesGlob, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { affectedTests, withinBudget } from './affected.ts';
import { CHECKS, runChecks, type Check } from './checks.ts';
import { countByFolder, skipNotices } from './needs.ts';
import { FILES, LONG_FILES } from './projects.ts';
import { allFiles, changedFiles, root } from './repository.ts';
import { isInterrupted, NOTHING, say, sumOf, type Outcome } from './stage.ts';
import { expectedSeconds, readTimes } from './times.ts';
import { runTests } from './vitest.ts';

/** Two cores take about 80 seconds for this. */
const PROCESSOR_SECONDS = 150;

const resolvePackage = (specifier: string): string | undefined => {
  try {
    return relative(root, fileURLToPath(import.meta.resolve(specifier)));
  } catch {
    // The text is no import, or the check of imports reports it.
    return undefined;
  }
};

const isQuick = (test: string): boolean =>
  [FILES.unit, FILES.contracts].some((files) => matchesGlob(test, files)) && !matchesGlob(test, LONG_FILES);

/** The lint is the one slow check that keeps nothing between runs. */
const checksOf = (code: readonly string[]): readonly Check[] => {
  const others = CHECKS.filter(({ name }) => name !== 'lint');
  if (code.length === 0) return others;
  const command = ['oxlint', '--type-aware', '--quiet', '--no-error-on-unmatched-pattern', ...code] as const;
  return [...others, { name: 'lint of the changed files', command }];
};

export const runQuick = async (): Promise<Outcome> => {
  const changed = changedFiles(process.env['SCS_TEST_SINCE'] || undefined);
  const code = allFiles().filter((file) => /\.tsx?$/.test(file));
  const sources = new Map(code.map((file) => [file, readFileSync(join(root, file), 'utf8')]));
  const affected = affectedTests(changed, sources, resolvePackage);
  const times = readTimes();
  const chosen = withinBudget(affected.filter(isQuick), (test) => expectedSeconds(test, times), PROCESSOR_SECONDS);
  say(
    `Changed files: ${changed.length}. Test files that they can affect: ${affected.length}. To run: ${chosen.length}.`,
  );
  for (const notice of skipNotices(chosen)) say(notice);
  if (changed.length === 0) say('To test commits that are pushed already: make quick SINCE=HEAD~3');

  const checked = await runChecks(checksOf(changed.filter((file) => sources.has(file))));
  const tested = isInterrupted() ? NOTHING : await runTests(chosen);

  const leftOut = affected.filter((test) => !chosen.includes(test));
  if (leftOut.length > 0) say(`Left out, though the changes can affect them: ${countByFolder(leftOut)}.`);
  for (const test of leftOut) if (changed.includes(test)) say(`Left out, though it changed: ${test}`);
  say('make test runs every file, and lints the unchanged files too.');
  return sumOf([checked, tested]);
};
