/** Splits `make test-long` into shards of whole files, each of about 15 minutes on two cores. */
import { projectOf } from './projects.ts';
import { CORES, RECORDED, type Times } from './times.ts';

export const SHARD_SECONDS = 15 * 60;

/** A new file is taken for an average one of its kind, so that a file on pods never passes for a quick one. */
const averageOfKind = (file: string, { long }: Times): number => {
  const alike = Object.entries(long).filter(([other]) => projectOf(other) === projectOf(file));
  return alike.reduce((sum, [, seconds]) => sum + seconds, 0) / Math.max(alike.length, 1);
};

/** Gives the seconds for which a file occupies both cores in the long run. */
export const longSecondsOf = (file: string, times = RECORDED): number =>
  (times.long[file] ?? times.short[file] ?? averageOfKind(file, times)) / CORES;

/** Gives each file, the slowest first, to the shard that has the least so far. */
export const shardsOf = (files: readonly string[], secondsOf: (file: string) => number = longSecondsOf): string[][] => {
  const total = files.reduce((sum, file) => sum + secondsOf(file), 0);
  const shards = Array.from({ length: Math.ceil(total / SHARD_SECONDS) }, () => ({
    seconds: 0,
    files: [] as string[],
  }));
  for (const file of files.toSorted().toSorted((a, b) => secondsOf(b) - secondsOf(a))) {
    const shortest = shards.reduce((least, shard) => (shard.seconds < least.seconds ? shard : least));
    shortest.seconds += secondsOf(file);
    shortest.files.push(file);
  }
  return shards.map((shard) => shard.files);
};

/** Reads `SHARD=`, a number from 1 to `count`. Returns undefined for anything else. */
export const shardNumber = (text: string, count: number): number | undefined =>
  /^[1-9]\d*$/.test(text) && Number(text) <= count ? Number(text) : undefined;
