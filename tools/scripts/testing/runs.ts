/** Says which test files each make target runs. */
import { longTests } from './affected.ts';
import { shortTests } from './projects.ts';
import { longSecondsOf } from './shards.ts';
import { readSources, resolvePackage } from './sources.ts';
import { tiersOf, type Tiers } from './tiers.ts';
import { CORES, RECORDED } from './times.ts';

/** `make test` runs the fast tier, and `make test-long TIER=slow` the slow one. */
export const shortTiers = (): Tiers => tiersOf(shortTests(), RECORDED.short);

/** `make test-long MINUTES=n` chooses among these files, which do more at full length. */
export const longFiles = (): string[] => longTests(readSources(), resolvePackage);

/** `make test-long` runs these at full length, and so do its shards together. */
export const leftToTestLong = (): string[] => [...new Set([...shortTiers().slow, ...longFiles()])];

const minutesOf = (seconds: readonly number[]): number => Math.round(seconds.reduce((sum, one) => sum + one, 0) / 60);

/** Tells the user of `make test` what it has not run. The minutes are those of two cores. */
export const whatIsLeft = (): string => {
  const { slow } = shortTiers();
  const long = longFiles();
  const slowMinutes = minutesOf(slow.map((file) => (RECORDED.short[file] ?? 0) / CORES));
  const longMinutes = minutesOf(long.map((file) => longSecondsOf(file)));
  return [
    'Left to make test-long:',
    `  ${slow.length} slow files, about ${slowMinutes} minutes. CI always runs them: make test-long TIER=slow`,
    `  ${long.length} files at full length, about ${longMinutes} minutes. CI runs some: make test-long MINUTES=30`,
  ].join('\n');
};
