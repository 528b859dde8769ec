#!/usr/bin/env node
/** The entry point of kubectl-symphony. `kubectl symphony help` lists the commands. */
import { Console } from 'node:console';
import { createInterface } from 'node:readline';
import { isatty } from 'node:tty';
import { setFlagsFromString } from 'node:v8';
import { UsageError } from '@scs/client/errors';
import { run } from './commands/run.ts';
import type { ProcessIo } from './shell/command.ts';
import { terminalLines } from './shell/terminal.ts';

const EXIT_BUG = 70;
const EXIT_INTERRUPTED = 130;
const COMMANDS_WITH_POSTGRES = ['sql', 'try', 'fit', 'study', 'console', 'rpc'];
/** These commands, and any with --data, run DuckDB and leave nothing behind if they are killed. */
const COMMANDS_ON_LOCAL_FILES = ['try', 'table'];
const KILL_DELAY_MS = 1000;

/**
 * Sets V8's flags for the commands that run PostgreSQL as WebAssembly. Optimizing that code would
 * take a gigabyte of memory, and more time than it saves.
 */
const tuneV8ForPostgres = (): void => {
  // Load these before the flags change. Node's own modules come compiled, but V8 rejects that code
  // once a flag has changed.
  for (const name of ['assert', 'child_process', 'crypto', 'fs/promises', 'http2', 'https', 'stream/web'])
    process.getBuiltinModule(name);
  setFlagsFromString('--no-wasm-dynamic-tiering --no-wasm-tier-up');
  // Grow the young generation quickly. Most objects from startup stay alive, so collections would
  // only copy them around.
  setFlagsFromString('--semi-space-growth-factor=16');
  // Another V8 may not know these flags, and would complain on standard error.
  if (process.versions.node.startsWith('26.')) {
    // Keep PostgreSQL's memory from triggering full garbage collections. Validate its functions
    // lazily, because most of them never run.
    setFlagsFromString('--external-memory-accounted-in-global-limit --wasm-lazy-validation');
    // Optimize JavaScript later, because most code that is hot at startup is never called again.
    setFlagsFromString('--invocation-count-for-maglev=4000 --invocation-count-for-turbofan=30000');
  }
};

const setUpOutput = (): void => {
  // Scripts parse standard output, so anything that libraries log goes to standard error.
  globalThis.console = new Console(process.stderr);
  // A pipe that `| head` has closed is not an error.
  process.stdout.on('error', (cause: NodeJS.ErrnoException) => {
    if (cause.code !== 'EPIPE') throw cause;
    process.exit(0);
  });
  // Print only the stack. Node would print the line of source, which in the bundle has hundreds of
  // kilobytes.
  process.on('uncaughtException', (cause) => {
    process.stderr.write(`${cause instanceof Error ? cause.stack : String(cause)}\n`);
    process.exit(EXIT_BUG);
  });
  // The Aptos SDK logs through console.info, which would clutter standard error.
  console.info = () => undefined;
};

/**
 * Kills this process by a signal, after a delay. DuckDB can't be interrupted while it plans a
 * statement, and `process.exit` would wait for it.
 */
const killSoon = (): void => {
  setTimeout(() => process.removeAllListeners('SIGINT').kill(process.pid, 'SIGINT'), KILL_DELAY_MS);
};

/** Prompts for one line. Ctrl-C and Ctrl-D give the empty answer. */
const ask = async (question: string): Promise<string> => {
  using terminal = createInterface({ input: process.stdin, output: process.stderr, prompt: question });
  terminal.prompt();
  for await (const answer of terminal) return answer;
  return '';
};

const processIo = (abort: AbortController): ProcessIo => ({
  out: (line) => void process.stdout.write(`${line}\n`),
  outBytes: (bytes) => {
    if (process.stdout.isTTY) throw new UsageError('This output is binary. Send it into a file: add > FILE.');
    process.stdout.write(bytes);
  },
  err: (line) => void process.stderr.write(`${line}\n`),
  environment: process.env,
  now: () => new Date(),
  signal: abort.signal,
  input: async () => (await import('./shell/standard-input.ts')).readStandardInput(),
  ...(isatty(0) ? { ask, terminal: (prompt) => terminalLines(prompt, abort) } : { piped: () => process.stdin }),
});

/**
 * Exits once the output is flushed, or at once after an interrupt. The exit is explicit, because an
 * aborted or unanswered call may still hold a socket that keeps Node running.
 */
const exitAfterOutput = (exitCode: number, signal: AbortSignal): void => {
  if (signal.aborted) process.exit(EXIT_INTERRUPTED);
  process.exitCode = exitCode;
  process.stdout.write('', () => process.stderr.write('', () => process.exit()));
};

const command = process.argv[2] ?? '';
if (COMMANDS_WITH_POSTGRES.includes(command)) tuneV8ForPostgres();
setUpOutput();

const interrupt = new AbortController();
process.once('SIGINT', () => interrupt.abort());
process.once('SIGTERM', () => interrupt.abort());
if (COMMANDS_ON_LOCAL_FILES.includes(command) || process.argv.includes('--data'))
  interrupt.signal.addEventListener('abort', killSoon);

// A single executable has no top-level await. A command that never settles counts as failed.
process.exitCode = 1;
void run(process.argv.slice(2), processIo(interrupt)).then((exitCode) => exitAfterOutput(exitCode, interrupt.signal));
