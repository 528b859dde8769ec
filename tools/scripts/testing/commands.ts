/**
 * Runs the stages' commands. Each leads a process group, because a signal to npm or Vitest alone
 * does not stop the programs that they started.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { addAbortListener, once } from 'node:events';
import { text } from 'node:stream/consumers';
import { root } from './repository.ts';

export type Command = readonly [program: string, ...args: string[]];

export interface CommandOptions {
  /** Interrupts the command. */
  readonly stop: AbortSignal;
  /** The time that an interrupted command has to clean up, before it is killed. */
  readonly graceMs?: number;
  readonly variables?: NodeJS.ProcessEnv;
}

const signalGroup = ({ pid }: ChildProcess, signal: NodeJS.Signals): void => {
  try {
    if (pid !== undefined) process.kill(-pid, signal);
  } catch {
    // The group has ended.
  }
};

const succeeds = async (child: ChildProcess, { stop, graceMs = 5000 }: CommandOptions): Promise<boolean> => {
  let killer: NodeJS.Timeout | undefined;
  using _listener = addAbortListener(stop, () => {
    signalGroup(child, 'SIGINT');
    killer = setTimeout(() => signalGroup(child, 'SIGKILL'), graceMs);
  });
  const [code]: unknown[] = await once(child, 'close');
  clearTimeout(killer);
  if (stop.aborted) signalGroup(child, 'SIGKILL');
  return code === 0;
};

const spawnOptions = ({ variables }: CommandOptions) => ({
  cwd: root,
  detached: true,
  env: { ...process.env, ...variables },
});

/** Runs a command on this terminal, and says whether it succeeded. */
export const runCommand = ([program, ...args]: Command, options: CommandOptions): Promise<boolean> =>
  succeeds(spawn(program, args, { ...spawnOptions(options), stdio: ['ignore', 'inherit', 'inherit'] }), options);

/** Keeps the output back, so that commands that run at once don't mix their lines. */
export const runQuietly = async (
  [program, ...args]: Command,
  options: CommandOptions,
): Promise<{ readonly ok: boolean; readonly output: string }> => {
  const child = spawn(program, args, { ...spawnOptions(options), stdio: ['ignore', 'pipe', 'pipe'] });
  const [ok, out, err] = await Promise.all([succeeds(child, options), text(child.stdout), text(child.stderr)]);
  return { ok, output: `${out}${err}`.trim() };
};

/** Linux may divide the CPU by session first, so the session needs a nice value too: sched(7). */
const LOWER_PRIORITY = '(echo 19 > /proc/self/autogroup) 2> /dev/null; exec nice -n 19 "$@"';

/** The command gets little more than the CPU time that nothing else wants. */
export const atLowestPriority = (command: Command): Command => ['sh', '-c', LOWER_PRIORITY, 'sh', ...command];
