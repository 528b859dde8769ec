/** `make coverage` gives the share of branches that the short unit tests take, for each folder. */
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { allFiles } from '../testing/repository.ts';
import { byFolder } from './by-folder.ts';
import { CLONE, prepareClone, runInClone } from './spare-clone.ts';
import { filesOf, isSource } from './targets.ts';

type Summary = Readonly<Record<string, { readonly branches: { readonly covered: number; readonly total: number } }>>;

const REPORTS = join(CLONE, 'build/coverage');

const names = process.argv.slice(2);
const { sources, tests } =
  names.length > 0 ? filesOf(names, allFiles()) : { sources: ['{*,packages/*}/src/**/*.ts'], tests: [] };

await prepareClone();
runInClone('vitest', [
  'run',
  '--project=unit',
  '--coverage.enabled',
  '--coverage.reporter=json-summary',
  '--coverage.reporter=html',
  `--coverage.reportsDirectory=${REPORTS}`,
  ...sources.map((source) => `--coverage.include=${source}`),
  ...tests,
]);

const summary = JSON.parse(readFileSync(join(REPORTS, 'coverage-summary.json'), 'utf8')) as Summary;
const scores = Object.entries(summary)
  .map(([path, { branches }]) => ({ file: relative(CLONE, path), passed: branches.covered, total: branches.total }))
  .filter(({ file }) => isSource(file));
console.log(`\nBranches taken:\n${byFolder(scores)}\nEach line is shown in ${join(REPORTS, 'index.html')}.`);
