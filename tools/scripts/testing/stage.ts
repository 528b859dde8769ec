/** The parts that all stages of `tools/scripts/test.ts` share. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { root } from './repository.ts';

export interface Outcome {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  /** One text for each failure, for the summary at the end. */
  readonly failures: readonly string[];
  /** The test files that ran. */
  readonly files: readonly string[];
}
export const NOTHING: Outcome = { passed: 0, failed: 0, skipped: 0, failures: [], files: [] };

export const sumOf = (outcomes: readonly Outcome[]): Outcome =>
  outcomes.reduce(
    (sum, one) => ({
      passed: sum.passed + one.passed,
      failed: sum.failed + one.failed,
      skipped: sum.skipped + one.skipped,
      failures: [...sum.failures, ...one.failures],
      files: [...sum.files, ...one.files],
    }),
    NOTHING,
  );

export const say = (line: string): void => void process.stdout.write(`${line}\n`);
export const secondsSince = (startMs: number): number => Math.round((Date.now() - startMs) / 100) / 10;

const running = new Set<ChildProcess>();
let interrupted = false;
export const isInterrupted = (): boolean => interrupted;

/** Passes the signal on, so that the commands clean up and the run still prints its summary. */
export const interrupt = (signal: NodeJS.Signals): void => {
  interrupted = true;
  for (const child of running) child.kill(signal);
};

const succeeds = async (child: ChildProcess): Promise<boolean> => {
  running.add(child);
  try {
    const [code] = (await once(child, 'close')) as unknown[];
    return code === 0;
  } finally {
    running.delete(child);
  }
};

/** Runs a command on this terminal, and says whether it succeeded. */
export const runCommand = (
  command: string,
  args: readonly string[],
  variables: NodeJS.ProcessEnv = {},
): Promise<boolean> =>
  succeeds(spawn(command, args, { cwd: root, stdio: 'inherit', env: { ...process.env, ...variables } }));

/** Keeps the output back, so that commands that run at once don't mix their lines. */
export const runQuietly = async (
  command: string,
  args: readonly string[],
): Promise<{ readonly ok: boolean; readonly output: string }> => {
  const child = spawn(command, args, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'] });
  const [ok, out, err] = await Promise.all([succeeds(child), text(child.stdout), text(child.stderr)]);
  return { ok, output: `${out}${err}`.trim() };
};
