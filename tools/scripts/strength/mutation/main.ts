/** Tries the chosen mutants. It rewrites the sources, so it runs only in the spare clone. */
import { appendFileSync, existsSync, readFileSync, realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import { parseArgs } from 'node:util';
import { remembered } from '@scs/protocol/core';
import { allFiles } from '../../testing/repository.ts';
import { byFolder, type FileScore } from '../by-folder.ts';
import { sampleOf } from '../sample.ts';
import { CLONE } from '../spare-clone.ts';
import { filesOf, GUARDS } from '../targets.ts';
import { batchesOf, within } from './batches.ts';
import { tryToKill } from './kill.ts';
import { instrument, type Mutant } from './mutants.ts';
import { Reach, type TestReach } from './reach.ts';
import { startRunner } from './runner.ts';

type Verdict = 'killed' | 'survived' | 'survived so far' | 'not reached' | 'not tried';

/** Each line has a mutant's key and its verdict. */
const VERDICTS = 'build/verdicts.tsv';
const PROCESS_START_SECONDS = 2;

const { values, positionals } = parseArgs({
  options: {
    sample: { type: 'string' },
    seed: { type: 'string', default: '1' },
    limit: { type: 'string', default: '20' },
    refusals: { type: 'boolean' },
    resume: { type: 'boolean' },
  },
  allowPositionals: true,
});
for (const name of ['sample', 'limit'] as const)
  if (!/^[1-9]\d*$/.test(values[name] ?? '1')) throw new Error(`${name.toUpperCase()} takes a whole number.`);
if (process.cwd() !== realpathSync(CLONE)) throw new Error('Start this program with `make mutate`.');
const guards = Object.keys(GUARDS);
const target = filesOf(positionals.length > 0 ? positionals : guards, allFiles());

console.log('instrumenting the sources');
// The guards are instrumented together, so that a test's reach is measured once for all of them.
const scope = positionals.every((name) => guards.includes(name)) ? guards : positionals;
const instrumented = await instrument(filesOf(scope, allFiles()).sources);
const mutants = instrumented.filter(({ file }) => target.sources.includes(file));
const chosen = values.refusals ? mutants.filter((mutant) => mutant.switchesRefusalOff) : mutants;
const byKey = new Map(chosen.map((mutant) => [mutant.key, mutant]));
const keys = [...byKey.keys()];
// A sample runs in the order of its draw, so an interrupted run is a fair sample too.
const drawn = new Set(values.sample ? sampleOf(keys, Number(values.sample), values.seed) : keys);

await using runner = await startRunner();
const reach = new Reach(runner, instrumented, scope);
const atLoad = await reach.atLoad();
const tests: TestReach[] = [];
for (const file of target.tests) tests.push(...(await reach.of(file)));

/**
 * Returns the tests for a mutant that runs at load. A constant may matter to any test that uses its
 * file, or is named after it.
 */
const testsOfConstants = remembered((file: string): TestReach[] => {
  const ofFile = mutants.filter((other) => other.file === file);
  const hasOnlyConstants = ofFile.every((other) => atLoad.has(other.key));
  if (hasOnlyConstants) return tests.filter((test) => dirname(test.file) === dirname(file));
  const ownTests = file.replace(/ts$/, 'test.ts');
  return tests.filter((test) => test.file === ownTests || ofFile.some((other) => test.reached.has(other.key)));
});
const testsOf = ({ key, file }: Mutant): TestReach[] =>
  atLoad.has(key) ? testsOfConstants(file) : tests.filter(({ reached }) => reached.has(key));

const affordsNewProcess = Number(values.limit) >= PROCESS_START_SECONDS;
const killersBySource = new Map(target.sources.map((file): [string, string[]] => [file, []]));
/** Runs the tests that reach a mutant, until one fails or the time limit is spent. */
const judge = async (mutant: Mutant): Promise<Verdict> => {
  const inNewProcess = atLoad.has(mutant.key);
  if (inNewProcess && !affordsNewProcess) return 'not tried';
  const startSeconds = inNewProcess ? PROCESS_START_SECONDS : 0;
  const candidates = testsOf(mutant).map((test) => ({ ...test, setUpSeconds: test.setUpSeconds + startSeconds }));
  if (candidates.length === 0) return 'not reached';
  const killers = killersBySource.get(mutant.file)!;
  const batches = batchesOf(mutant.file, candidates, inNewProcess ? [] : killers.slice(0, 3));
  const affordable = within(Number(values.limit), batches);
  for (const { file, testIds, cpuSeconds: expectedSeconds } of affordable) {
    const kill = await tryToKill(runner, { file, testIds, mutant: mutant.id, inNewProcess, expectedSeconds });
    if (kill?.failedTest && kill.failedTest !== killers[0]) killers.unshift(kill.failedTest);
    if (kill) return 'killed';
  }
  if (affordable.length < batches.length || !affordsNewProcess) return 'survived so far';
  // Try once more in a new process. A cache in the kept worker may have answered in the mutant's
  // place.
  const { file, testIds, cpuSeconds: expectedSeconds } = batches[0]!;
  const kill = await tryToKill(runner, { file, testIds, mutant: mutant.id, inNewProcess: true, expectedSeconds });
  return kill ? 'killed' : 'survived';
};

const everReached = new Set(atLoad);
for (const { reached } of tests) for (const key of reached) everReached.add(key);
for (const mutant of chosen)
  if (!drawn.has(mutant.key) && !everReached.has(mutant.key))
    console.log(`${mutant.description}  [not reached, outside the sample]`);

const lines = values.resume && existsSync(VERDICTS) ? readFileSync(VERDICTS, 'utf8').split('\n') : [];
const earlier = new Map(lines.map((line) => line.split('\t') as [string, Verdict]));
const scores: FileScore[] = [];
console.log(`trying ${drawn.size} of ${chosen.length} mutants`);
for (const mutant of Array.from(drawn, (key) => byKey.get(key)!)) {
  const verdict = earlier.get(mutant.key) === 'killed' ? 'killed' : await judge(mutant);
  appendFileSync(VERDICTS, `${mutant.key}\t${verdict}\n`);
  scores.push({ file: mutant.file, passed: Number(verdict === 'killed'), total: 1 });
  if (verdict !== 'killed') console.log(`${mutant.description}  [${verdict}]`);
  if (scores.length % 25 === 0) console.log(`tried ${scores.length} of ${drawn.size}`);
}
console.log(`\nKilled mutants:\n${byFolder(scores)}`);
