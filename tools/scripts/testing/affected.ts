/**
 * Chooses the tests of `make quick`. Nearly every test imports `protocol/` in the end, so the tests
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

/** These tests read whole folders, so their text names none of the files. */
const READERS: readonly (readonly [files: string, tests: readonly string[]])[] = [
  ['**/*.md', ['charts/docs.test.ts', 'tools/scripts/manual.test.ts']],
  ['charts/scs*/**', ['charts/docs.test.ts', 'charts/generate.test.ts']],
  ['contracts/**/*.move', ['contracts/move-tests.test.ts', 'contracts/differential.test.ts']],
  ['protocol/src/**/*.ts', ['protocol/src/purity.test.ts']],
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

/** Finds the users of a file that they read and don't import, such as a fixture. */
const readersOf = (file: string, sources: Sources): string[] => {
  const listed = READERS.flatMap(([files, tests]) => (matchesGlob(file, files) ? tests : []));
  if (/\.(tsx?|md)$/.test(file)) return listed;
  return [...listed, ...[...sources].flatMap(([reader, text]) => (text.includes(basename(file)) ? [reader] : []))];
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
  const importers = importersIn(sources, resolvePackage);
  const distances = new Map(changed.map((file) => [file, 0]));
  for (const reader of changed.flatMap((file) => readersOf(file, sources)))
    if (!distances.has(reader)) distances.set(reader, 1);
  // A Map's iterator also visits the entries that the loop adds, so this is a breadth-first search.
  for (const [file, distance] of distances)
    for (const importer of importers.get(file) ?? [])
      if (!distances.has(importer)) distances.set(importer, distance + 1);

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
