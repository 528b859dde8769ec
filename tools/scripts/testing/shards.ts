/** Splits `make test-long` into shards of whole files, each of about 15 minutes on two cores. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * The seconds for which each slow file occupies two cores in the long run. For a file that shares
 * the machine, that is half of its `processorSeconds` in `build/test-times.json`.
 */
export const LONG_SECONDS = JSON.parse(
  readFileSync(join(import.meta.dirname, 'long-seconds.json'), 'utf8'),
) as Readonly<Record<string, number>>;
const OTHER_FILE_SECONDS = 3;
export const SHARD_SECONDS = 15 * 60;

export const longSecondsOf = (file: string): number => LONG_SECONDS[file] ?? OTHER_FILE_SECONDS;

/** Gives each file, the slowest first, to the shard that has the least so far. */
export const shardsOf = (files: readonly string[], known = LONG_SECONDS): string[][] => {
  const secondsOf = (file: string): number => known[file] ?? OTHER_FILE_SECONDS;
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

/**
 * Reads `SHARD=`: a number from 1, or `commit`, which is deprecated and takes the count of
 * commits. Returns undefined for anything else.
 */
export const shardNumber = (text: string, count: number, commits: () => number): number | undefined => {
  if (text === 'commit') return (commits() % count) + 1;
  return /^[1-9]\d*$/.test(text) && Number(text) <= count ? Number(text) : undefined;
};
