/** The times of the latest run of each stage and each test file, which every run updates. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from './repository.ts';
import { DEFAULT_LIMIT_SECONDS, limitSecondsOf } from './time-limits.ts';

export const TIMES_FILE = 'build/test-times.json';

export interface FileTime {
  /** Includes the file's imports and hooks. */
  readonly seconds: number;
  /** Counts the worker and those of its children that ended. */
  readonly processorSeconds?: number;
}
export interface Times {
  /** Seconds, by the name of the stage or check. */
  readonly stages: Readonly<Record<string, number>>;
  readonly files: Readonly<Record<string, FileTime>>;
}

const path = join(root, TIMES_FILE);

export const readTimes = (): Times =>
  existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as Times) : { stages: {}, files: {} };

export const recordTimes = ({ stages, files }: Partial<Times>): void => {
  const before = readTimes();
  const present = Object.entries({ ...before.files, ...files }).filter(([file]) => existsSync(join(root, file)));
  const longestFirst = present.toSorted(([, a], [, b]) => b.seconds - a.seconds);
  const times: Times = { stages: { ...before.stages, ...stages }, files: Object.fromEntries(longestFirst) };
  // Another run may read the file meanwhile.
  const partial = `${path}.${process.pid}`;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(partial, `${JSON.stringify(times, undefined, 2)}\n`);
  renameSync(partial, path);
};

/** Guesses from the file's time limit where it has not run in this checkout. */
export const expectedSeconds = (file: string, { files }: Times): number => {
  const known = files[file];
  if (known) return known.processorSeconds ?? known.seconds;
  const limit = limitSecondsOf(file);
  return limit === DEFAULT_LIMIT_SECONDS ? 1 : limit / 15;
};
