/** Tells the admin socket's caller that long work, such as a large import, goes on. */
import type { Progress } from '@scs/ingest';

const EVERY_MS = 10_000;
type Say = (line: string) => void;

/**
 * Runs `work`, and periodically says at which of `steps` it is. A step begins when `work` says a
 * line with its number. Nobody knows beforehand how long one takes.
 */
export const withProgressReports = async <T>(
  steps: readonly string[],
  say: Say,
  work: (say: Progress) => Promise<T>,
): Promise<T> => {
  const startedAt = performance.now();
  let at = 0;
  let doing = steps[0];
  const report = (): void =>
    say(`step ${at + 1} of ${steps.length}, after ${Math.round((performance.now() - startedAt) / 1000)} s: ${doing}`);
  const timer = setInterval(report, EVERY_MS);
  try {
    return await work((line, { step } = {}) => {
      if (step !== undefined) [at, doing] = [step, line];
      say(line);
    });
  } finally {
    clearInterval(timer);
  }
};
