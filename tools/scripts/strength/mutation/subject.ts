/** Chooses a run's mutants and tests, either from listed targets or from a change. */
import { remembered } from '@scs/protocol/core';
import { allFiles, root } from '../../testing/repository.ts';
import { readSources, resolvePackage } from '../../testing/sources.ts';
import { changedLines, testsNear } from '../change.ts';
import { filesOf, GUARDS, isLoadable } from '../targets.ts';
import { instrument, type Mutant } from './mutants.ts';

export interface Subject {
  /** The mutants of all instrumented files. */
  readonly instrumented: readonly Mutant[];
  /** A test's cached reach holds for runs with the same scope. */
  readonly scope: readonly string[];
  /** The sample is drawn from these. */
  readonly mutants: readonly Mutant[];
  /** Lists the test files that should catch faults in a source. */
  testsOf(source: string): readonly string[];
}

const GUARD_NAMES = Object.keys(GUARDS);

/** The default targets are the guards of privacy and money. */
export const instrumentTargets = async (names: readonly string[]): Promise<Subject> => {
  const { sources, tests } = filesOf(names.length > 0 ? names : GUARD_NAMES, allFiles());
  // The guards are instrumented together, so that a test's reach is measured once for all.
  const scope = names.every((name) => GUARD_NAMES.includes(name)) ? GUARD_NAMES : names;
  const instrumented = await instrument(filesOf(scope, allFiles()).sources);
  const mutants = instrumented.filter(({ file }) => sources.includes(file));
  return { instrumented, scope, mutants, testsOf: () => tests };
};

/** A mutant belongs to the change if it begins on a changed line. Targets narrow the sources, and not the tests. */
export const instrumentChange = async (base: string, names: readonly string[]): Promise<Subject> => {
  const changed = changedLines(base, root);
  const targetFiles = names.length > 0 ? filesOf(names, allFiles()).sources : allFiles().filter(isLoadable);
  const texts = readSources();
  const instrumented = await instrument(targetFiles.filter((file) => changed.has(file)));
  const resolve = remembered(resolvePackage);
  return {
    instrumented,
    // A source's tests may lie in any folder, so each new mutant outdates the reach of all.
    scope: instrumented.map(({ key }) => key),
    mutants: instrumented.filter(({ file, line }) => changed.get(file)?.has(line)),
    testsOf: (source) => testsNear(source, changed, texts, resolve),
  };
};
