/** The stage of the checks. Each counts as one test: it passes or fails as a whole. */
import { availableParallelism } from 'node:os';
import { isInterrupted, NOTHING, runQuietly, say, secondsSince, sumOf, type Outcome } from './stage.ts';
import { recordTimes } from './times.ts';

export interface Check {
  readonly name: string;
  readonly command: readonly [string, ...string[]];
}

/** Scripts of package.json, the longest first. */
export const CHECKS: readonly Check[] = [
  'lint',
  'types',
  'imports',
  'python',
  'generated:check',
  'format:check',
  'comments',
  'curve:check',
  'spec-map',
].map((name) => ({ name, command: ['npm', 'run', '--silent', name] }));

const runCheck = async ({ name, command: [command, ...args] }: Check): Promise<Outcome> => {
  const start = Date.now();
  const { ok, output } = await runQuietly(command, args);
  const seconds = secondsSince(start);
  if (output !== '') say(output);
  say(`${ok ? '✓' : '✗'} ${name} (${seconds.toFixed(1)} s)`);
  recordTimes({ stages: { [`checks: ${name}`]: seconds } });
  return ok
    ? { ...NOTHING, passed: 1 }
    : { ...NOTHING, failed: 1, failures: [`✗ ${name}\n${output.split('\n', 1)[0]}`] };
};

/** Runs as many checks at once as there are cores. */
export const runChecks = async (checks: readonly Check[]): Promise<Outcome> => {
  const waiting = checks.values();
  const outcomes: Outcome[] = [];
  const work = async (): Promise<void> => {
    for (const check of waiting) if (!isInterrupted()) outcomes.push(await runCheck(check));
  };
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  return sumOf(outcomes);
};
