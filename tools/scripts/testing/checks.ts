/** The stage of the checks. Each counts as one test: it passes or fails as a whole. */
import { availableParallelism } from 'node:os';
import { atLowestPriority, runQuietly, type Command } from './commands.ts';
import { NOTHING, say, secondsSince, sumOf, type Outcome } from './stage.ts';

export interface Check {
  readonly name: string;
  readonly command: Command;
}

const npmScript = (name: string): Check => ({ name, command: ['npm', 'run', '--silent', name] });

/** These take most of the time. They install nothing, so no test ever waits for one of them. */
export const SLOW_CHECKS = ['lint', 'types', 'imports'].map(npmScript);
export const FAST_CHECKS = ['python', 'generated:check', 'format:check', 'comments', 'curve:check', 'spec-map'].map(
  npmScript,
);
export const CHECKS = [...SLOW_CHECKS, ...FAST_CHECKS];

const runCheck = async ({ name, command }: Check, stop: AbortSignal): Promise<Outcome> => {
  const start = Date.now();
  const { ok, output } = await runQuietly(command, { stop });
  if (stop.aborted) return NOTHING;
  const seconds = secondsSince(start);
  if (output !== '') say(output);
  say(`${ok ? '✓' : '✗'} ${name} (${seconds.toFixed(1)} s)`);
  return ok
    ? { ...NOTHING, passed: 1 }
    : { ...NOTHING, failed: 1, failures: [`✗ ${name}\n${output.split('\n', 1)[0]}`] };
};

/** Runs `atOnce` checks at a time, in their order. */
export const runChecks = async (
  checks: readonly Check[],
  stop: AbortSignal,
  atOnce = availableParallelism(),
): Promise<Outcome> => {
  const waiting = checks.values();
  const outcomes: Outcome[] = [];
  const work = async (): Promise<void> => {
    for (const check of waiting) if (!stop.aborted) outcomes.push(await runCheck(check, stop));
  };
  await Promise.all(Array.from({ length: atOnce }, work));
  return sumOf(outcomes);
};

/** Runs one check at a time, on the CPU time that waiting tests leave. */
export const runChecksWhenIdle = (checks: readonly Check[], stop: AbortSignal): Promise<Outcome> => {
  const yielding = checks.map(({ name, command }) => ({ name, command: atLowestPriority(command) }));
  return runChecks(yielding, stop, 1);
};
