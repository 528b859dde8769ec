/** Orders a mutant's tests so that a kill comes early. */
import { dirname } from 'node:path';
import type { TestReach } from './reach.ts';

export interface Batch {
  readonly file: string;
  readonly testIds: readonly string[];
  readonly cpuSeconds: number;
}

/** A batch runs in the order of its file, so a long one would delay its best tests. */
const BATCH_SECONDS = 0.3;

const distance = (source: string, test: string): number => {
  if (test === source.replace(/ts$/, 'test.ts')) return 1;
  return dirname(test) === dirname(source) ? 3 : 30;
};

/** Near and quick tests come first, and so do the `killers` of the source's last mutants. */
export const batchesOf = (source: string, tests: readonly TestReach[], killers: readonly string[]): Batch[] => {
  const rank = ({ file, id, cpuSeconds, setUpSeconds }: TestReach): number =>
    (0.02 + cpuSeconds + setUpSeconds / 10) * (killers.includes(id) ? 0.3 : distance(source, file));
  const batches: { file: string; testIds: string[]; cpuSeconds: number }[] = [];
  for (const { file, id, cpuSeconds, setUpSeconds } of tests.toSorted((a, b) => rank(a) - rank(b))) {
    const last = batches.findLast((batch) => batch.file === file);
    if (last && last.cpuSeconds + cpuSeconds < BATCH_SECONDS + 3 * setUpSeconds) {
      last.testIds.push(id);
      last.cpuSeconds += cpuSeconds;
    } else batches.push({ file, testIds: [id], cpuSeconds: setUpSeconds + cpuSeconds });
  }
  return batches;
};

/** Takes the batches that start within the time. */
export const within = (seconds: number, batches: readonly Batch[]): Batch[] => {
  const [first, ...rest] = batches;
  return first && seconds > 0 ? [first, ...within(seconds - first.cpuSeconds, rest)] : [];
};
