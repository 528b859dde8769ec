/** Finds the lines that a change wrote, and the tests that are likely to run them. */
import { execFileSync, spawnSync } from 'node:child_process';
import { dirname } from 'node:path';
import { distancesFrom, type ResolvePackage, type Sources } from '../testing/affected.ts';
import { projectOf } from '../testing/projects.ts';
import { isShortTest } from './targets.ts';

/** The numbers of each file's new and edited lines, counted from 1. */
export type ChangedLines = ReadonlyMap<string, ReadonlySet<number>>;

/** A test is near a source if it lies beside it, or in its package and within this many imports. */
const NEAR_IMPORTS = 2;
const MAX_NEAREST = 5;
/** A test is on a topic if it has this many of the changed lines that mention it, and this share of them. */
const ON_TOPIC = { lines: 4, share: 0.15 };
/** `@@ -7,2 +9,3 @@` stands for three lines from line 9 on. Git leaves out a count of 1. */
const HUNK = /^@@ \S+ \+(\d+)(?:,(\d+))? @@/gm;

/** Finds the last commit of HEAD's history that `since` has too. The spare clone has no other, and no branch names. */
export const baseCommit = (since: string, folder: string): string => {
  const { status, stdout } = spawnSync('git', ['merge-base', 'HEAD', since], { cwd: folder, encoding: 'utf8' });
  if (status !== 0) throw new Error(`SINCE takes a commit of this repository, such as HEAD~3. Git finds no ${since}.`);
  return stdout.trim();
};

/** Compares the TypeScript files of HEAD with those of `base`. A renamed file has only its edited lines. */
export const changedLines = (base: string, folder: string): ChangedLines => {
  const format = ['--unified=0', '--inter-hunk-context=0', '--no-prefix', '--no-color', '--no-ext-diff'];
  const args = ['diff', ...format, '--find-renames', '-l0', base, 'HEAD', '--', '*.ts'];
  const diff = execFileSync('git', args, { cwd: folder, encoding: 'utf8', maxBuffer: Infinity });
  const changed = new Map<string, Set<number>>();
  for (const section of diff.split(/^diff --git /m)) {
    const file = /^\+\+\+ (.+)$/m.exec(section)?.[1];
    const lines = [...section.matchAll(HUNK)].flatMap(([, first, count = '1']) =>
      Array.from({ length: Number(count) }, (_, i) => Number(first) + i),
    );
    if (file !== undefined && lines.length > 0) changed.set(file, new Set(lines));
  }
  return changed;
};

/** The other kinds start servers and clusters, which takes too long for a mutant. */
const runsInProcess = (test: string): boolean => ['unit', 'contracts'].includes(projectOf(test));

const packageOf = (file: string): string | undefined => file.split('/src/')[0];

/** `subjects/wallet-changes.ts` is about `subject`, `wallet` and `change`. */
const topicsOf = (source: string): string[] => {
  const folderAndName = source.replace(/\.ts$/, '').split('/').slice(-2);
  return folderAndName.flatMap((name) => name.split('-')).map((word) => word.replace(/s$/, ''));
};

/** Lists the tests that hold a good share of the changed lines which mention some topic. */
const testsOnTopics = (
  tests: readonly string[],
  topics: readonly string[],
  changed: ChangedLines,
  sources: Sources,
): string[] => {
  const changedText = tests.flatMap((test) => {
    const lines = (sources.get(test) ?? '').toLowerCase().split('\n');
    return [...(changed.get(test) ?? [])].map((number) => ({ test, line: lines[number - 1] ?? '' }));
  });
  return topics.flatMap((topic) => {
    const mentions = changedText.filter(({ line }) => line.includes(topic));
    const needed = Math.max(ON_TOPIC.lines, ON_TOPIC.share * mentions.length);
    const byTest = Map.groupBy(mentions, ({ test }) => test);
    return [...byTest].filter(([, lines]) => lines.length >= needed).map(([test]) => test);
  });
};

/**
 * Chooses among the short tests that import a source, directly or not. Behind an entry point or a shared helper,
 * hundreds of tests are equally near. A test that far away counts if its changed lines use a word of the source's path.
 */
export const testsNear = (
  source: string,
  changed: ChangedLines,
  sources: Sources,
  resolvePackage: ResolvePackage,
): string[] => {
  const distances = distancesFrom([source], sources, resolvePackage);
  const importing = [...distances.keys()].filter(isShortTest).filter(runsInProcess);
  const isNear = (test: string): boolean =>
    dirname(test) === dirname(source) ||
    (packageOf(test) === packageOf(source) && distances.get(test)! <= NEAR_IMPORTS);
  // The distances come in ascending order.
  const nearest = importing.filter(isNear).slice(0, MAX_NEAREST);
  return [...new Set([...nearest, ...testsOnTopics(importing, topicsOf(source), changed, sources)])];
};
