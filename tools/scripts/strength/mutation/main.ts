/**
 * Runs mutation tests: it plants small faults (mutants) in the sources, and reports those that no
 * test notices. It rewrites the sources, so it runs only in the spare clone.
 */
import { appendFileSync, existsSync, readFileSync, realpathSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { allFiles } from '../../testing/repository.ts';
import { byFolder, type FileScore } from '../by-folder.ts';
import { sampleOf } from '../sample.ts';
import { CLONE } from '../spare-clone.ts';
import { filesOf, GUARDS } from '../targets.ts';
import { Judge, type Coverage, type Verdict } from './judge.ts';
import { instrument, type Mutant } from './mutants.ts';
import { Reach, type TestReach } from './reach.ts';
import { startRunner } from './runner.ts';

/** Each line has a mutant's key and its verdict. */
const VERDICTS_FILE = 'build/verdicts.tsv';
const MUTANTS_PER_PROGRESS_LINE = 25;
/** The default targets: the code that guards privacy and money. */
const GUARD_NAMES = Object.keys(GUARDS);

interface Options {
  /** Named targets, folders or files. */
  readonly targets: readonly string[];
  /** Without a size, all mutants are tried. */
  readonly sampleSize: number | undefined;
  readonly seed: string;
  readonly limitSeconds: number;
  /** Tries only the mutants that switch off a reason to refuse. */
  readonly onlyRefusals: boolean;
  /** Skips the mutants that an earlier run has killed. */
  readonly resume: boolean;
}

const positiveInteger = (name: string, text: string): number => {
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`${name} takes a whole number.`);
  return Number(text);
};

const readOptions = (): Options => {
  const { values, positionals } = parseArgs({
    options: {
      sample: { type: 'string' },
      seed: { type: 'string', default: '1' },
      limit: { type: 'string', default: '20' },
      refusals: { type: 'boolean', default: false },
      resume: { type: 'boolean', default: false },
    },
    allowPositionals: true,
  });
  return {
    targets: positionals.length > 0 ? positionals : GUARD_NAMES,
    sampleSize: values.sample === undefined ? undefined : positiveInteger('SAMPLE', values.sample),
    seed: values.seed,
    limitSeconds: positiveInteger('LIMIT', values.limit),
    onlyRefusals: values.refusals,
    resume: values.resume,
  };
};

/** The guards are instrumented together, so that a test's reach is measured once for all. */
const targetsToInstrument = (targets: readonly string[]): readonly string[] =>
  targets.every((name) => GUARD_NAMES.includes(name)) ? GUARD_NAMES : targets;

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
  const { sources, tests } = filesOf(options.targets, allFiles());

  console.log('instrumenting the sources');
  const scope = targetsToInstrument(options.targets);
  const allMutants = await instrument(filesOf(scope, allFiles()).sources);
  const targetMutants = allMutants.filter(({ file }) => sources.includes(file));
  const eligible = options.onlyRefusals ? targetMutants.filter((mutant) => mutant.switchesRefusalOff) : targetMutants;
  const sample = drawSample(eligible, options);

  await using runner = await startRunner();
  const coverage = await measureCoverage(new Reach(runner, allMutants, scope), targetMutants, tests);
  reportUnreached(eligible, sample, coverage);

  const earlier = readEarlierVerdicts(options);
  console.log(`trying ${sample.length} of ${eligible.length} mutants`);
  const scores = await tryMutants(new Judge(runner, coverage, options.limitSeconds), sample, earlier);
  console.log(`\nKilled mutants:\n${byFolder(scores)}`);
};

await main(readOptions());
