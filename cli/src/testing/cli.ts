/** Runs the plugin in this process, and returns its exit code and both output streams. */
import { Readable } from 'node:stream';
import { commands } from '../commands/index.ts';
import { loadAll } from '../shell/listed-command.ts';
import { run } from '../commands/run.ts';

// Loading a command takes seconds from source, which must not count against a test's time limit.
await loadAll(commands);

export interface CliRun {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}
export interface RunOptions {
  readonly environment?: Readonly<Record<string, string>>;
  readonly now?: Date;
  readonly signal?: AbortSignal;
  readonly input?: string;
  /** Makes standard input a terminal, with this function answering the prompts. */
  readonly ask?: (question: string) => Promise<string>;
  /** Makes standard input a terminal, in which these lines are typed. */
  readonly typed?: readonly string[];
  /** Called with each line as it is printed. */
  readonly onOut?: (line: string) => void;
}
export const NOW = new Date('2026-01-01T12:00:00Z');

export const symphony = async (
  args: readonly string[],
  { environment = {}, now = NOW, signal, input = '', ask, typed, onOut }: RunOptions = {},
): Promise<CliRun> => {
  const out: string[] = [];
  const err: string[] = [];
  const code = await run(args, {
    out: (line) => {
      out.push(line);
      onOut?.(line);
    },
    outBytes: (bytes) => void out.push(Buffer.from(bytes).toString('latin1')),
    err: (line) => void err.push(line),
    environment,
    now: () => now,
    signal: signal ?? new AbortController().signal,
    input: () => Promise.resolve(input),
    ...(typed && { terminal: () => Readable.from(typed) }),
    ...(ask ? { ask } : { piped: () => Readable.from([Buffer.from(input)]) }),
  });
  return { code, out: out.join('\n'), err: err.join('\n') };
};
