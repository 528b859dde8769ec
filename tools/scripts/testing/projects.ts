/** The files of each kind of test. */
import { matchesGlob } from 'node:path';
import { allFiles } from './repository.ts';

export const FILES = {
  unit: '{protocol,proto,operator,vault,enclave-sidecar,executor,cli,packages,tools,test/group,test/kata,test/privacy,test/simulation,test/sql,charts}/**/*.test.ts',
  contracts: 'contracts/**/*.test.ts',
  integration: 'test/integration/**/*.test.ts',
  e2e: 'test/e2e/**/*.test.ts',
} as const;
export type Project = keyof typeof FILES;

/** Only `make test-long` runs these. */
export const LONG_FILES = '**/*.long.test.ts';

/** Throws for a test file in a folder that no project has, since it would never run. */
export const projectOf = (file: string): Project => {
  const project = (Object.keys(FILES) as Project[]).find((name) => matchesGlob(file, FILES[name]));
  if (project === undefined)
    throw new Error(`No kind of test has ${file}. Add its folder to tools/scripts/testing/projects.ts.`);
  return project;
};

/** These files install a whole system, which keeps both cores busy. */
export const runsAlone = (file: string): boolean =>
  file.startsWith('test/e2e/') || file === 'test/integration/demo-without-root.long.test.ts';

/** Files of the same batch can share one run of Vitest. */
export const batchOf = (file: string): string => {
  if (runsAlone(file)) return file;
  return file.startsWith('test/integration/') ? 'integration' : 'unit and contracts';
};

/** Lists the test files that CI always runs. */
export const shortTests = (): string[] =>
  allFiles().filter((file) => file.endsWith('.test.ts') && !file.endsWith('.long.test.ts'));
