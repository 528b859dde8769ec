/**
 * Runs mutation tests: it plants small faults (mutants) in the sources, and reports those that no
 * test notices. It rewrites the sources, so it runs only in the spare clone.
 */
import { appendFileSync, existsSync, readFileSync, realpathSync } from 'node:fs';
import { byFolder, type FileScore } from '../by-folder.ts';
import { sampleOf } from '../sample.ts';
import { CLONE } from '../spare-clone.ts';
import { Judge, type Coverage, type Verdict } from './judge.ts';
import type { Mutant } from './mutants.ts';
import { readOptions, type Options } from './options.ts';
import { Reach, type TestReach } from './reach.ts';
import { startRunner } from './runner.ts';
import { instrumentChange, instrumentTargets } from './subject.ts';

/** Each line has a mutant's key and its verdict. */
const VERDICTS_FILE = 'build/verdicts.tsv';
const MUTANTS_PER_PROGRESS_LINE = 25;

/** A sample runs in the order of its draw, so an interrupted run is a fair sample too. */
const drawSample = (mutants: readonly Mutant[], { sampleSize, seed }: Options): Mutant[] => {
  const byKey = new Map(mutants.map((mutant) => [mutant.key, mutant]));
  if (sampleSize === undefined) return [...byKey.values()];
  return sampleOf([...byKey.keys()], sampleSize, seed).map((key) => byKey.get(key)!);
};

const measureCoverage = async (
  reach: Reach,
  mutants: readonly Mutant[],
  testFiles: readonly string[],
): Promise<Coverage> => {
  const reachedAtLoad = await reach.atLoad();
  const tests: TestReach[] = [];
  for (const file of testFiles) tests.push(...(await reach.of(file)));
  return { mutants, tests, reachedAtLoad };
};

/** A mutant that no test reaches needs no run, so it is reported even outside the sample. */
const reportUnreached = (eligible: readonly Mutant[], sample: readonly Mutant[], coverage: Coverage): void => {
  const sampledKeys = new Set(sample.map(({ key }) => key));
  const reachedKeys = new Set(coverage.reachedAtLoad);
  for (const test of coverage.tests) {
    for (const key of test.reached) reachedKeys.add(key);
  }
  for (const { key, description } of eligible) {
    if (!sampledKeys.has(key) && !reachedKeys.has(key))
      console.log(`${description}  [not reached, outside the sample]`);
  }
};

const readEarlierVerdicts = ({ resume }: Options): Map<string, Verdict> => {
  if (!resume || !existsSync(VERDICTS_FILE)) return new Map();
  const lines = readFileSync(VERDICTS_FILE, 'utf8').split('\n');
  return new Map(lines.map((line) => line.split('\t') as [key: string, verdict: Verdict]));
};

/** Records each verdict, and prints the mutants that were not killed. */
const tryMutants = async (
  judge: Judge,
  sample: readonly Mutant[],
  earlier: ReadonlyMap<string, Verdict>,
): Promise<FileScore[]> => {
  const scores: FileScore[] = [];
  for (const mutant of sample) {
    const verdict = earlier.get(mutant.key) === 'killed' ? 'killed' : await judge.verdictOn(mutant);
    appendFileSync(VERDICTS_FILE, `${mutant.key}\t${verdict}\n`);
    scores.push({ file: mutant.file, passed: verdict === 'killed' ? 1 : 0, total: 1 });
    if (verdict !== 'killed') console.log(`${mutant.description}  [${verdict}]`);
    if (scores.length % MUTANTS_PER_PROGRESS_LINE === 0) console.log(`tried ${scores.length} of ${sample.length}`);
  }
  return scores;
};

const main = async (options: Options): Promise<void> => {
  if (process.cwd() !== realpathSync(CLONE)) throw new Error('Start this program with `make mutate`.');
  const { since, targets, onlyRefusals } = options;

  console.log('instrumenting the sources');
  const subject = await (since === undefined ? instrumentTargets(targets) : instrumentChange(since, targets));
  const eligible = subject.mutants.filter((mutant) => !onlyRefusals || mutant.switchesRefusalOff);
  const sample = drawSample(eligible, options);
  if (sample.length === 0) return console.log('These sources have no mutant to try.');

  // A change has its own tests for each source, and measuring those of sources outside the sample would be wasted.
  const sources = new Set((since === undefined ? eligible : sample).map(({ file }) => file));
  const tests = new Set([...sources].flatMap((source) => subject.testsOf(source)));
  await using runner = await startRunner();
  const reach = new Reach(runner, subject.instrumented, subject.scope);
  const coverage = await measureCoverage(reach, subject.instrumented, [...tests]);
  const measured = eligible.filter(({ file }) => sources.has(file));
  reportUnreached(measured, sample, coverage);

  const earlier = readEarlierVerdicts(options);
  console.log(`trying ${sample.length} of ${eligible.length} mutants`);
  const scores = await tryMutants(new Judge(runner, coverage, options.limitSeconds), sample, earlier);
  console.log(`\nKilled mutants:\n${byFolder(scores)}`);
};

await main(readOptions());
