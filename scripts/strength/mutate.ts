/** `make mutate` plants faults with StrykerJS, and lists those that no test notices. */
import { readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { allFiles } from '../testing/repository.ts';
import { byFolder } from './by-folder.ts';
import { CLONE, prepareClone, runInClone } from './spare-clone.ts';
import { filesOf, GUARDS } from './targets.ts';

interface Mutant {
  readonly status: string;
  readonly replacement: string;
  readonly location: { readonly start: { readonly line: number; readonly column: number } };
}
interface Report {
  readonly files: Readonly<Record<string, { readonly mutants: readonly Mutant[] }>>;
}

const CONFIGURATION = join(CLONE, 'build/stryker.json');
const REPORT = join(CLONE, 'build/mutants.json');

const { values, positionals } = parseArgs({
  options: { sample: { type: 'string' }, seed: { type: 'string', default: '1' } },
  allowPositionals: true,
});
if (values.sample !== undefined && !/^[1-9]\d*$/.test(values.sample)) throw new Error('SAMPLE takes a whole number.');
const { sources, tests } = filesOf(positionals.length > 0 ? positionals : Object.keys(GUARDS), allFiles());

await prepareClone();
const configuration = {
  mutate: sources,
  testRunner: 'vitest',
  vitest: { configFile: 'scripts/strength/vitest.config.ts', related: false, pool: 'forks' },
  plugins: ['@stryker-mutator/vitest-runner', './scripts/strength/sample.ts'],
  checkers: values.sample ? ['sample'] : [],
  inPlace: true,
  disableTypeChecks: false,
  ignoreStatic: true,
  concurrency: availableParallelism(),
  timeoutMS: 60_000,
  dryRunTimeoutMinutes: 60,
  reporters: ['progress-append-only', 'json'],
  jsonReporter: { fileName: REPORT },
};
writeFileSync(CONFIGURATION, JSON.stringify(configuration));
runInClone('stryker', ['run', CONFIGURATION], {
  SCS_TEST_FILES: tests.join(' '),
  SCS_TEST_SAMPLE: values.sample,
  SCS_TEST_SAMPLE_SEED: values.seed,
});

const isKilled = ({ status }: Mutant): boolean => status === 'Killed' || status === 'Timeout';
const hasSurvived = ({ status }: Mutant): boolean => status === 'Survived' || status === 'NoCoverage';

const files = Object.entries((JSON.parse(readFileSync(REPORT, 'utf8')) as Report).files);
for (const [file, { mutants }] of files)
  for (const { location, status, replacement } of mutants.filter(hasSurvived))
    console.log(`${file}:${location.start.line}:${location.start.column} ${status}: ${replacement.split('\n')[0]}`);
const scores = files.map(([file, { mutants }]) => {
  const passed = mutants.filter(isKilled).length;
  return { file, passed, total: passed + mutants.filter(hasSurvived).length };
});
console.log(`\nKilled mutants, with those of message texts:\n${byFolder(scores)}\nAll are in ${REPORT}.`);
