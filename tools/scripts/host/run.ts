import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { finished } from 'node:stream/promises';
import { checkInterrupt } from './interrupt.ts';

const keptOutput = 8 * 1024 * 1024;
/** Stands for the exit code of a command that a signal ended. */
const KILLED = -1;

export type RunOptions = {
  cwd?: string;
  env?: NodeJS.ProcessEnv;
  /** Appended to the child's stdin, then closed. */
  input?: string;
  /** A file that gets everything the command prints. */
  log?: string;
  /** Milliseconds, after which the command is killed. */
  timeoutMs?: number;
  /** Makes Ctrl-C wait for the command, if killing it would leave a mess. */
  uninterrupted?: boolean;
};

export type RunResult = { code: number; stdout: string; stderr: string };

const tail = (kept: string, chunk: Buffer): string => (kept + chunk.toString('utf8')).slice(-keptOutput);

const running = new Set<ChildProcess>();

/** Ends every command that runs now, for Ctrl-C. */
export const stopCommands = (): void => running.forEach((child) => child.kill('SIGTERM'));

/**
 * Runs a command to its end and returns its exit code; keeps the last 8 MiB of each stream. Throws
 * only when it can't be started.
 */
export const tryRun = async (
  command: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<RunResult> => {
  const child = spawn(command, [...args], {
    stdio: ['pipe', 'pipe', 'pipe'],
    detached: options.uninterrupted === true,
    cwd: options.cwd,
    env: options.env,
    timeout: options.timeoutMs,
    killSignal: 'SIGKILL',
  });
  if (options.uninterrupted !== true) running.add(child);
  const log = options.log === undefined ? undefined : createWriteStream(options.log, { flags: 'a' });
  const result: RunResult = { code: KILLED, stdout: '', stderr: '' };
  for (const stream of ['stdout', 'stderr'] as const)
    child[stream].on('data', (chunk: Buffer) => {
      result[stream] = tail(result[stream], chunk);
      log?.write(chunk);
    });
  // A command that does not read its input may close the pipe.
  child.stdin.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') child.kill('SIGKILL');
  });
  child.stdin.end(options.input ?? '');
  await once(child, 'close').finally(() => running.delete(child));
  if (log !== undefined) await finished(log.end());
  result.code = child.exitCode ?? KILLED;
  return result;
};

const failureText = ({ code }: RunResult, { timeoutMs }: RunOptions): string => {
  if (code !== KILLED) return `failed with ${code}`;
  return timeoutMs === undefined ? 'was killed' : `was killed (its time limit is ${timeoutMs / 1000} s)`;
};

/**
 * Runs a command and returns what it printed. Throws with the end of its stderr when it fails,
 * `Interrupted` when Ctrl-C ended it.
 */
export const run = async (command: string, args: readonly string[], options: RunOptions = {}): Promise<string> => {
  const result = await tryRun(command, args, options);
  if (result.code === 0) return result.stdout;
  checkInterrupt();
  const why = (result.stderr.trim() || result.stdout.trim()).split('\n').slice(-15).join('\n');
  throw new Error(`${command} ${args.slice(0, 6).join(' ')} ${failureText(result, options)}:\n${why}`);
};
