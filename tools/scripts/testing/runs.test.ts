import { matchesGlob } from 'node:path';
import { expect, test } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { projectOf } from './projects.ts';
import { allFiles } from './repository.ts';
import { leftToTestLong, longFiles, shortTiers, whatIsLeft } from './runs.ts';
import { NAMED } from './tiers.ts';

/** This also finds names that no run would take, such as `a.spec.ts` and `a.test.tsx`. */
const testFiles = allFiles().filter((file) => /\.(test|spec)\.[cm]?[jt]sx?$/.test(file));
const isLong = (file: string): boolean => file.endsWith('.long.test.ts');
const { fast, slow } = shortTiers();

test('make test and make test-long together run every test file', () => {
  expect(() => testFiles.map(projectOf)).not.toThrow();
  expect(new Set([...fast, ...leftToTestLong()])).toEqual(new Set(testFiles));
});

test('CI runs each short file once in its first two runs, and can draw each long file in its third', () => {
  expect([...fast, ...slow].toSorted()).toEqual(testFiles.filter((file) => !isLong(file)).toSorted());
  expect(longFiles().filter(isLong)).toEqual(testFiles.filter(isLong));
});

test('make test has tests of every program and package', () => {
  const folders = [...manifest.workspaces, 'packages/python', 'charts'];
  // The one exception only installs Node.
  const untested = folders.filter((folder) => !fast.some((file) => file.startsWith(`${folder}/`)));
  expect(untested).toEqual(['tools/scripts/node']);
});

test('each named test exists', () => {
  const patterns = Object.values(NAMED).flat();
  expect(patterns.filter((pattern) => !fast.some((file) => matchesGlob(file, pattern)))).toEqual([]);
});

test('make test counts the files that it leaves', () => {
  expect(whatIsLeft()).toMatch(new RegExp(`${slow.length} slow files, .*TIER=slow\\n +${longFiles().length} files`));
});
