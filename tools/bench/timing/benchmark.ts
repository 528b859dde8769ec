/**
 * Looks for a timing side channel: whether the executor's time tells apart two data sets that
 * differ in one person, Ann. The executor "holds" its answer until a public time to prevent that.
 * Executors without this timing padding show that the test can find a leak. A second table shows
 * how long the SQL recipes wait for the padding.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { say } from '../../scripts/host/progress.ts';
import type { BenchReport } from '../report.ts';
import { KNOWN_STATEMENTS, PAIRS } from './hostile.ts';
import type { Observation, Observed, StatementTimes } from './observer.ts';
import { recipeWaits } from './waits.ts';

const EXECUTORS: readonly (Pick<Observation, 'isHeld' | 'channel'> & { readonly label: string })[] = [
  { label: 'as it is', isHeld: true },
  { label: 'not held', isHeld: false },
  { label: 'not held, with a planted slow path', isHeld: false, channel: 'slowPath' },
];
const RECORDS = 20_000;
/**
 * A share of right guesses counts as a leak if it is this many standard deviations from one half.
 * Chance alone does that in one of 1,000 statements.
 */
const TELLING_DEVIATIONS = 3.3;

/** How often a run with Ann's large purchases took longer than one without: a half, by chance. */
const rightShare = ({ without, large }: StatementTimes): number => {
  let right = 0;
  for (const ms of large) right += without.filter((other) => other < ms).length;
  return right / (large.length * without.length);
};
/** The standard deviation of that share by chance, as in the test of Mann and Whitney. */
const deviationOf = (runs: number): number => Math.sqrt((2 * runs + 1) / 12) / runs;
const percent = (share: number): string => `${Math.round(100 * share)} %`;

interface Leakage {
  /** The number of statements whose own share of right guesses is beyond chance. */
  readonly leaking: number;
  /** The mean share over all statements, which can show a leak that is too small for any one. */
  readonly mean: number;
  readonly isMeanBeyondChance: boolean;
}

const leakageOf = (shares: readonly number[], runs: number): Leakage => {
  const margin = TELLING_DEVIATIONS * deviationOf(runs);
  const mean = shares.reduce((sum, share) => sum + share, 0) / shares.length;
  return {
    leaking: shares.filter((share) => Math.abs(share - 0.5) > margin).length,
    mean,
    isMeanBeyondChance: Math.abs(mean - 0.5) > margin / Math.sqrt(shares.length),
  };
};

const observe = async (observation: Observation): Promise<Observed> => {
  const script = join(import.meta.dirname, 'observer.ts');
  const { stdout } = await promisify(execFile)(process.execPath, [script, JSON.stringify(observation)]);
  return JSON.parse(stdout) as Observed;
};

interface Size {
  readonly statements: number;
  readonly runs: number;
  /** The records that the recipes read. */
  readonly purchases: number;
  readonly recipeRuns: number;
  /** Whether the times may fail the benchmark. Those of a small or busy run are too unreliable. */
  readonly hasVerdict: boolean;
}

/** Throws if the executor tells the data apart, or if a channel that was planted is not found. */
export const timing = async ({ purchases, recipeRuns, hasVerdict, ...size }: Size): Promise<BenchReport> => {
  const rows: string[][] = [];
  for (const { label, ...executor } of EXECUTORS) {
    const statements = executor.channel ? KNOWN_STATEMENTS : size.statements;
    const { times, overruns } = await observe({ ...size, ...executor, records: RECORDS, statements });
    const shares = times.map(rightShare);
    say(`    ${label}: ${shares.map(percent).join(', ')}`);
    const { leaking, mean, isMeanBeyondChance } = leakageOf(shares, size.runs);
    if (hasVerdict && executor.isHeld && (leaking > 0 || isMeanBeyondChance))
      throw new Error(`The clock tells neighbouring data apart, with ${overruns} overruns.`);
    if (hasVerdict && executor.channel && leaking === 0)
      throw new Error(`The channel was not found: ${label}. Is the machine busy?`);
    const late = executor.isHeld ? `${overruns} of ${2 * size.runs * size.statements}` : '';
    rows.push([label, `${leaking} of ${statements}`, percent(mean), percent(Math.max(...shares)), late]);
  }
  const waits = await recipeWaits(purchases, recipeRuns);
  return {
    name: 'timing',
    work: [
      `${size.statements} hostile statements, each ${size.runs} times on two data sets of ${RECORDS.toLocaleString('en')} records, with a real clock. ` +
        `They differ in one person, who either ${PAIRS.outlier}, or ${PAIRS.heavy}. ` +
        'An observer guesses that the longer of two runs had the large purchases. Chance is right in 50 %.',
      waits.work,
    ],
    tables: [{ head: ['executor', 'statements that tell', 'guessed right', 'at best', 'overruns'], rows }, waits.table],
  };
};
