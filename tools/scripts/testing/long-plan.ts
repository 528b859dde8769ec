/** Chooses the long tests for a limited time, and chooses again after each batch by the clock. */
import { hash } from 'node:crypto';
import { batchOf, runsAlone } from './projects.ts';

/** Files of at most this length come first, whatever has changed. */
const QUICK_SECONDS = 25;
/** Over more imports than this, nearly every change reaches every test. */
const MAX_DISTANCE = 2;
/** Vitest needs this time to start and end. */
const START_SECONDS = 5;
/** The first plan assumes the slowest machine, as if a minute of tests had taken two. */
const ASSUMED = { expectedSeconds: 60, actualSeconds: 120 };
/** Tests that are still running this long after the planned end are stopped. */
export const OVERTIME_MINUTES = 15;

export interface Candidate {
  readonly file: string;
  /** The time for which the file occupies both cores. */
  readonly seconds: number;
  readonly reason: 'quick' | 'reached by a change' | 'drawn at random';
}

export interface Ranking {
  readonly secondsOf: (file: string) => number;
  /** The number of imports from a changed file to each file that it reaches. */
  readonly distances: ReadonlyMap<string, number>;
  readonly seed: string;
}

/** Orders quick files, then reached ones by distance, then the rest. The seed breaks ties. */
export const rankLongTests = (files: readonly string[], { secondsOf, distances, seed }: Ranking): Candidate[] => {
  const placeOf = (file: string): { readonly rank: number; readonly reason: Candidate['reason'] } => {
    const distance = distances.get(file) ?? Infinity;
    if (file.endsWith('.long.test.ts') && secondsOf(file) <= QUICK_SECONDS) return { rank: -1, reason: 'quick' };
    if (distance <= MAX_DISTANCE) return { rank: distance, reason: 'reached by a change' };
    return { rank: MAX_DISTANCE + 1, reason: 'drawn at random' };
  };
  return files
    .map((file) => ({ file, ...placeOf(file), lot: hash('sha256', `${seed} ${file}`) }))
    .toSorted((a, b) => a.rank - b.rank || a.lot.localeCompare(b.lot, 'en'))
    .map(({ file, reason }) => ({ file, seconds: secondsOf(file), reason }));
};

/** The quick files get batches of their own, which measure the machine before much is at stake. */
const batchesOf = (candidates: readonly Candidate[]): Candidate[][] => [
  ...Map.groupBy(candidates, ({ file, reason }) => `${reason === 'quick'} ${batchOf(file)}`).values(),
];

const sum = (numbers: readonly number[]): number => numbers.reduce((total, one) => total + one, 0);

/** A file that shares the machine may use only one core, and then takes twice its seconds. */
export const secondsOfBatch = (batch: readonly Candidate[]): number => {
  const together = sum(batch.map(({ seconds }) => seconds));
  const singly = batch.map(({ file, seconds }) => (runsAlone(file) ? seconds : 2 * seconds));
  return START_SECONDS + Math.max(together, ...singly);
};

/** Takes the candidates in order, and passes over those that no longer fit. */
const planBatches = (candidates: readonly Candidate[], secondsLeft: number, slowdown: number): Candidate[][] => {
  // A batch that takes twice its estimate must still end before it is stopped.
  const maxBatchSeconds = (secondsLeft + OVERTIME_MINUTES * 60) / 2;
  const taken: Candidate[] = [];
  for (const candidate of candidates) {
    const seconds = batchesOf([...taken, candidate]).map((batch) => secondsOfBatch(batch) * slowdown);
    if (sum(seconds) <= secondsLeft && Math.max(...seconds) <= maxBatchSeconds) taken.push(candidate);
  }
  return batchesOf(taken);
};

export interface Machine {
  readonly secondsLeft: () => number;
  readonly run: (batch: readonly Candidate[], plannedSeconds: number) => Promise<void>;
}

/** Runs batches until nothing more fits. Returns the candidates that did not. */
export const fillTime = async (ranked: readonly Candidate[], machine: Machine): Promise<readonly Candidate[]> => {
  let waiting = ranked;
  let { expectedSeconds, actualSeconds } = ASSUMED;
  for (;;) {
    // Tests on pods mostly wait, so a faster machine hardly shortens them.
    const slowdown = Math.max(1, actualSeconds / expectedSeconds);
    const secondsLeft = machine.secondsLeft();
    const [batch] = planBatches(waiting, secondsLeft, slowdown);
    if (batch === undefined) return waiting;

    await machine.run(batch, secondsOfBatch(batch) * slowdown);
    expectedSeconds += secondsOfBatch(batch);
    actualSeconds += secondsLeft - machine.secondsLeft();
    waiting = waiting.filter((candidate) => !batch.includes(candidate));
  }
};
