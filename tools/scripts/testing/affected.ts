/**
 * Finds the tests near a change. Nearly every test imports `protocol/` in the end, so the tests
 * that a change can affect are ranked by their distance from it, and the nearest ones run.
 *
 * After a change of `quote.ts`, `quote.test.ts` has distance 1. `task.test.ts`, which imports
 * `task.ts`, which imports `quote.ts`, has distance 2.
 */
import { basename, dirname, join, matchesGlob } from 'node:path';

/** The text of each TypeScript file, by its path. */
export type Sources = ReadonlyMap<string, string>;
/** Gives the file that an import such as `@scs/protocol/core` means. */
export type ResolvePackage = (specifier: string) => string | undefined;

/** These tests read or start whole folders, so their text names none of the files. */
const READERS: readonly (readonly [files: string, tests: readonly string[]])[] = [
  ['**/*.md', ['charts/docs.test.ts', 'tools/scripts/manual.test.ts']],
  ['charts/scs*/**', ['charts/docs.test.ts', 'charts/generate.test.ts']],
  ['contracts/**/*.move', ['contracts/move-tests.test.ts', 'contracts/differential.test.ts']],
  ['protocol/src/**/*.ts', ['protocol/src/purity.test.ts']],
  ['tools/{demo,cluster}/**', ['test/{integration,e2e}/demo-*']],
  ['tools/{cluster,images}/**', ['test/e2e/cluster.*']],
  ['charts/scs*/**', ['test/integration/charts/*', 'test/e2e/{gitops,house-rules}.*']],
  ['operator/src/agent/**', ['test/e2e/pods.*']],
  ['operator/src/signer/**', ['test/integration/signer/*', 'test/e2e/signer.*']],
  ['proto/src/aptos/**', ['test/integration/network/gateway*', 'test/e2e/gateway.*']],
  ['packages/{statistics/src/answer/**,trial/src/comparison.ts}', ['test/sql/printed/*']],
  ['packages/planner/src/{version,choose-plan,split/private-sums}.ts', ['test/sql/next-planner.*']],
  ['packages/console/**', ['test/integration/console.*']],
  ['packages/pg-server/**', ['test/sql/serve/*']],
  ['packages/python/**', ['packages/python/tests/*']],
  ['vault/page/**', ['test/integration/person/*']],
];
/** A change of these can affect any test. */
const EVERYTHING =
  '{package-lock.json,vitest.config.ts,tools/scripts/testing/seed.ts,tools/scripts/testing/shared-worker.ts}';

/** Matches imports, and paths of programs such as `new URL('./child.ts', import.meta.url)`. */
const NAMED_MODULE = /'(\.{1,2}\/[^'\n]+|@scs\/[^'\n]+|[\w-]+\/[\w./-]+\.ts)'/g;

const importersIn = (sources: Sources, resolvePackage: ResolvePackage): ReadonlyMap<string, readonly string[]> => {
  const importers = new Map<string, string[]>();
  for (const [file, text] of sources)
    for (const [, name = ''] of text.matchAll(NAMED_MODULE)) {
      let target: string | undefined = name;
      if (name.startsWith('.')) target = join(dirname(file), name);
      if (name.startsWith('@')) target = resolvePackage(name);
      if (target !== undefined) importers.set(target, [...(importers.get(target) ?? []), file]);
    }
  return importers;
};

/** Finds the users of files that they read and don't import, such as fixtures. */
const readersOf = (changed: readonly string[], sources: Sources): string[] => {
  const programs = changed.filter((file) => !file.endsWith('.test.ts'));
  const listed = READERS.flatMap(([files, tests]) => (programs.some((file) => matchesGlob(file, files)) ? tests : []));
  const isListed = (file: string): boolean =>
    file.endsWith('.test.ts') && listed.some((tests) => matchesGlob(file, tests));
  const names = changed.filter((file) => !/\.(tsx?|md)$/.test(file)).map((file) => basename(file));
  // A name without an extension, such as `run`, would match ordinary words.
  const texts = [...new Set(names)].map((name) => (name.includes('.') ? name : `/${name}'`));
  return [...sources]
    .filter(([file, source]) => isListed(file) || texts.some((text) => source.includes(text)))
    .map(([file]) => file);
};

/** Adds every file that imports one of the given files, directly or not, with its distance. */
const withImporters = (
  start: ReadonlyMap<string, number>,
  sources: Sources,
  resolvePackage: ResolvePackage,
): ReadonlyMap<string, number> => {
  const importers = importersIn(sources, resolvePackage);
  const distances = new Map(start);
  // A Map's iterator also visits the entries that the loop adds, so this is a breadth-first search.
  for (const [file, distance] of distances)
    for (const importer of importers.get(file) ?? [])
      if (!distances.has(importer)) distances.set(importer, distance + 1);
  return distances;
};

/** Gives each file that the changes can affect, with its distance from the nearest of them. */
export const distancesFrom = (
  changed: readonly string[],
  sources: Sources,
  resolvePackage: ResolvePackage,
): ReadonlyMap<string, number> => {
  const start = new Map(changed.map((file) => [file, 0]));
  for (const reader of readersOf(changed, sources)) if (!start.has(reader)) start.set(reader, 1);
  return withImporters(start, sources, resolvePackage);
};

/** Lists the long files, and the test files that have a long mode, themselves or in a helper. */
export const longTests = (sources: Sources, resolvePackage: ResolvePackage): string[] => {
  const withLongMode = withImporters(new Map([['protocol/src/testing/long-run.ts', 0]]), sources, resolvePackage);
  const tests = [...sources.keys()].filter((file) => file.endsWith('.test.ts'));
  return tests.filter((file) => file.endsWith('.long.test.ts') || withLongMode.has(file));
};

const sharedFolders = (a: string, b: string): number => {
  const others = b.split('/');
  const firstOther = a.split('/').findIndex((name, i) => name !== others[i]);
  return firstOther === -1 ? others.length : firstOther;
};

/** Lists the test files that the changes can affect, the nearest first. */
export const affectedTests = (
  changed: readonly string[],
  sources: Sources,
  resolvePackage: ResolvePackage,
): string[] => {
  const distances = distancesFrom(changed, sources, resolvePackage);
  const isEverything = changed.some((file) => matchesGlob(file, EVERYTHING));
  return [...sources.keys()]
    .filter((file) => file.endsWith('.test.ts') && (isEverything || distances.has(file)))
    .map((file) => ({
      file,
      distance: distances.get(file) ?? sources.size,
      nearness: Math.max(...changed.map((one) => sharedFolders(file, one))),
    }))
    .toSorted((a, b) => a.distance - b.distance || b.nearness - a.nearness)
    .map(({ file }) => file);
};

/** Takes the tests in order, and passes over those that no longer fit. The first always runs. */
export const withinBudget = (
  tests: readonly string[],
  secondsOf: (test: string) => number,
  budgetSeconds: number,
): string[] => {
  const taken: string[] = [];
  let left = budgetSeconds;
  for (const test of tests) {
    if (taken.length > 0 && secondsOf(test) > left) continue;
    taken.push(test);
    left -= secondsOf(test);
  }
  return taken;
};
