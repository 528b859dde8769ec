/**
 * The CPU time of each test file. Every run notes what it measures in `build/`, and `npm run times` scales that into
 * cpu-seconds.json. The tiers, the shards and CI's plan read only the committed file, so they are the same everywhere.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { LONG_RUN } from '../../../protocol/src/testing/long-run.ts';
import { root } from './repository.ts';

export const RECORDED_FILE = 'tools/scripts/testing/cpu-seconds.json';
export const MEASURED_FILE = 'build/test-times.tsv';
/** All estimates are for a machine with this many cores. */
export const CORES = 2;

/** A file runs at full length under `make test-long`, and otherwise at its short length. */
export type Length = 'short' | 'long';
export type SecondsByFile = Readonly<Record<string, number>>;
export type Times = Readonly<Record<Length, SecondsByFile>>;

export const RECORDED = JSON.parse(readFileSync(join(root, RECORDED_FILE), 'utf8')) as Times;

/** The length at which this process runs tests. */
export const LENGTH: Length = LONG_RUN ? 'long' : 'short';

/** Gives a file's CPU time in this run, and guesses a second for a new one. */
export const expectedSeconds = (file: string): number => RECORDED[LENGTH][file] ?? RECORDED.short[file] ?? 1;

const measuredPath = join(root, MEASURED_FILE);

/** Appends a line, so that two runs at once lose none of each other's. */
export const noteMeasured = (file: string, seconds: number): void => {
  mkdirSync(dirname(measuredPath), { recursive: true });
  appendFileSync(measuredPath, `${LENGTH}\t${file}\t${seconds.toFixed(2)}\n`);
};

/** Gives each file's latest measurement in this checkout. */
export const readMeasured = (): Times => {
  const text = existsSync(measuredPath) ? readFileSync(measuredPath, 'utf8') : '';
  const times: Record<Length, Record<string, number>> = { short: {}, long: {} };
  for (const line of text.split('\n')) {
    const [length, file, seconds] = line.split('\t');
    if ((length === 'short' || length === 'long') && file && seconds) times[length][file] = Number(seconds);
  }
  return times;
};

/** Among fewer files, those whose own cost has changed would pass for the machine's speed. */
export const LEAST_COMPARED = 50;

/**
 * Says how many recorded seconds one second of this machine is worth. That is the median ratio of the short files that
 * have both times. Without it, a fast machine's times would put too many files into `make test`.
 */
export const speedOf = (recorded: Times, measured: Times): number | undefined => {
  const ratios = Object.entries(measured.short)
    .flatMap(([file, seconds]) => (seconds > 0 && recorded.short[file] ? [recorded.short[file] / seconds] : []))
    .toSorted((a, b) => a - b);
  return ratios.length < LEAST_COMPARED ? undefined : ratios[Math.floor(ratios.length / 2)];
};

/** A measurement, times the machine's speed, replaces the recorded time. Only the given files stay, sorted. */
export const updated = (
  recorded: Times,
  measured: Times,
  speed: number,
  files: Readonly<Record<Length, readonly string[]>>,
): Times => {
  const secondsAt = (length: Length): SecondsByFile =>
    Object.fromEntries(
      files[length].toSorted().flatMap((file) => {
        const here = measured[length][file];
        const seconds = here === undefined ? recorded[length][file] : Number((here * speed).toFixed(2));
        return seconds === undefined ? [] : [[file, seconds]];
      }),
    );
  return { short: secondsAt('short'), long: secondsAt('long') };
};
