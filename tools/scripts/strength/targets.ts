/**
 * Defines the targets for measuring the strength of tests. A target is a set of sources, with the
 * tests that should catch faults in them.
 */
import { dirname } from 'node:path';

interface Target {
  readonly sources: readonly string[];
  readonly tests: readonly string[];
}

/** A guard is code in which a fault costs somebody privacy or money. All paths are prefixes. */
export const GUARDS: Readonly<Record<string, Target>> = {
  budget: {
    sources: ['protocol/src/rules/budget/', 'vault/src/store/budget/', 'vault/src/store/tasks/'],
    tests: ['protocol/src/rules/', 'vault/src/store/', 'vault/src/tasks/', 'vault/src/masters/'],
  },
  authorisation: {
    sources: [
      'protocol/src/rules/permissions/',
      'vault/src/permissions/',
      'vault/src/tasks/checks/',
      'vault/src/masters/rollback-check',
      'vault/src/rights/authentication/',
    ],
    tests: [
      'protocol/src/rules/',
      'vault/src/permissions/',
      'vault/src/masters/',
      'vault/src/tasks/',
      'vault/src/rights/',
      'test/sql/approvals/',
    ],
  },
  consent: {
    sources: [
      'vault/src/store/subjects/',
      'vault/src/store/personal-data/erase',
      'vault/src/import/delivery/consent',
      'packages/ingest/src/staging/consents/consent',
    ],
    tests: [
      'vault/src/store/',
      'vault/src/import/delivery/',
      'vault/src/rights/',
      'packages/ingest/src/staging/consents/',
    ],
  },
  noise: {
    sources: ['protocol/src/privacy/', 'executor/src/kernel/', 'enclave-sidecar/src/slice/'],
    tests: [
      'protocol/src/privacy/',
      'executor/src/kernel/',
      'executor/src/compute/',
      'executor/src/sql/',
      'executor/src/measures',
      'executor/src/same-work',
      'executor/src/work',
      'enclave-sidecar/src/slice/',
      'enclave-sidecar/src/round',
      'enclave-sidecar/src/join/joiner',
    ],
  },
  money: {
    sources: ['protocol/src/rules/admission/', 'protocol/src/rules/settlement/', 'protocol/src/economy/'],
    tests: ['protocol/src/rules/', 'protocol/src/economy/', 'protocol/src/vectors.test.ts'],
  },
  signer: { sources: ['operator/src/signer/'], tests: ['operator/src/signer/', 'test/group/signer-failures.test.ts'] },
  sponsor: { sources: ['operator/src/sponsor/'], tests: ['operator/src/sponsor/'] },
};

const ANALYSIS_PACKAGES = ['planner', 'statistics', 'client', 'trial', 'study-report'].map(
  (name) => `packages/${name}/`,
);

export const NAMED_TARGETS: Readonly<Record<string, Target>> = {
  ...GUARDS,
  // The share of the planner that the fuzzer's statements reach.
  grammar: { sources: ['packages/planner/'], tests: ['test/sql/fuzz/'] },
  // A fault here gives an analyst a wrong answer.
  analysis: {
    sources: ANALYSIS_PACKAGES,
    tests: [
      ...ANALYSIS_PACKAGES,
      'test/sql/',
      'cli/src/commands/tasks/',
      'cli/src/task/',
      'cli/src/masters/',
      'cli/src/study/',
      'cli/src/format-',
    ],
  },
};

export const isSource = (file: string): boolean =>
  /^(packages\/)?[\w-]+\/src\/.*\.ts$/.test(file) && !/\.(test|d)\.ts$|\/(testing|gen)\//.test(file);
/** A run loads every source of its targets, and an entry point would start its program. */
export const isLoadable = (file: string): boolean => isSource(file) && !file.endsWith('/main.ts');
/** These start a server or generate their statements, which takes too long for a mutant. */
const SLOW_TESTS = /^test\/sql\/(serve\/|tables\/generated)/;
export const isShortTest = (file: string): boolean => /(?<!\.long)\.test\.ts$/.test(file) && !SLOW_TESTS.test(file);

const targetOf = (name: string): Target => {
  const named = NAMED_TARGETS[name];
  if (named) return named;
  if (name.endsWith('.ts')) return { sources: [name], tests: [`${dirname(name)}/`] };
  const folder = name.replace(/\/?$/, '/');
  return { sources: [folder], tests: [folder] };
};

/** Each name is a named target, a folder or a file. Throws if one has no source. */
export const filesOf = (names: readonly string[], files: readonly string[]): Target => {
  const under = (starts: readonly string[]): string[] =>
    files.filter((file) => starts.some((start) => file.startsWith(start)));
  const unknown = names.find((name) => !under(targetOf(name).sources).some(isLoadable));
  if (unknown !== undefined)
    throw new Error(
      `${unknown} has no source. Give a folder, a file, or one of ${Object.keys(NAMED_TARGETS).join(', ')}.`,
    );
  const targets = names.map(targetOf);
  return {
    sources: under(targets.flatMap(({ sources }) => sources)).filter(isLoadable),
    tests: under(targets.flatMap(({ tests }) => tests)).filter(isShortTest),
  };
};
