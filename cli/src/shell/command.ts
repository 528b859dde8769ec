/** Defines a subcommand: its help, options (for node:util parseArgs) and action. */
import { parseArgs, type ParseArgsConfig } from 'node:util';
import type { AskOptions } from '@scs/client';
import { UsageError } from '@scs/client/errors';

export type CommandOptions = NonNullable<ParseArgsConfig['options']>;
/** Yields the lines that the user types. `prompt` gives the text before each. */
export type Terminal = (prompt: () => string) => AsyncIterable<string>;
/** A command's access to its process. Tests supply their own. */
export interface ProcessIo {
  readonly out: (line: string) => void;
  /** Throws UsageError if standard output is a terminal. */
  readonly outBytes: (bytes: Uint8Array) => void;
  readonly err: (line: string) => void;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly now: () => Date;
  readonly signal: AbortSignal;
  /** All of standard input. */
  readonly input: () => Promise<string>;
  /** Streams standard input. Absent if it is a terminal. */
  readonly piped?: () => AsyncIterable<Uint8Array>;
  /** Prompts the user. Absent without a terminal. */
  readonly ask?: (question: string) => Promise<string>;
  /** Absent unless standard input is a terminal. */
  readonly terminal?: Terminal;
  /** Python hands over what no flag can say: its lookups, and the types of each file's columns. */
  readonly frames?: {
    readonly lookups: NonNullable<AskOptions['lookups']>;
    readonly types: Readonly<Record<string, Readonly<Record<string, 'float' | 'text'>>>>;
  };
}
export interface Invocation extends Omit<ProcessIo, 'environment'> {
  readonly positionals: readonly string[];
  readonly flag: (name: string) => boolean;
  readonly text: (name: string) => string | undefined;
  readonly texts: (name: string) => readonly string[];
  /** Throws UsageError when absent. */
  readonly required: (name: string) => string;
  /** Reads an environment variable. An empty one counts as unset. */
  readonly variable: (name: string) => string | undefined;
}
export interface CliCommand {
  /** Synopsis lines, options and examples. */
  readonly help: string;
  readonly options: CommandOptions;
  /** The maximum number of positional arguments. The default is 0. */
  readonly arguments?: number;
  readonly run: (invocation: Invocation) => Promise<void>;
}
type NamedCommand = CliCommand & { readonly words: readonly string[] };

/** Keeps control characters in untrusted text, such as a label, from reaching the terminal. */
export const printable = (line: string): string => line.replace(/(?![\n\t])[\p{Cc}\p{Bidi_Control}]/gu, '\ufffd');

/** Throws UsageError or ScsError. Any other error is a bug. */
export const invoke = async (command: NamedCommand, args: readonly string[], around: ProcessIo): Promise<void> => {
  const { values, positionals } = await parse(command, args);
  const value = (name: string) => values[name];
  const text = (name: string): string | undefined => {
    const given = value(name);
    return typeof given === 'string' ? given : undefined;
  };
  const { environment, ...io } = around;
  await command.run({
    ...io,
    positionals,
    flag: (name) => value(name) === true,
    text,
    texts: (name) => {
      const given = value(name);
      return Array.isArray(given) ? given.filter((v): v is string => typeof v === 'string') : [];
    },
    required: (name) => text(name) ?? wrong(command, `--${name} is required.`),
    variable: (name) => environment[name] || undefined,
  });
};

const parse = async (command: NamedCommand, args: readonly string[]) => {
  const parsed = await parsedArgs(command, args);
  const surplus = parsed.positionals[command.arguments ?? 0];
  if (surplus !== undefined) wrong(command, `Unexpected argument '${surplus}'.`);
  return parsed;
};

const parsedArgs = async (command: NamedCommand, args: readonly string[]) => {
  try {
    // An argument that begins with a SQL comment is no option. A space in front tells the parser
    // so.
    const plain = args.map((arg) => (/^--(\s|[^=\n]*\n)/.test(arg) ? ` ${arg}` : arg));
    return parseArgs({ args: plain, options: command.options, allowPositionals: true, strict: true });
  } catch (cause) {
    if (!(cause instanceof TypeError)) throw cause;
    const unknown = /^Unknown option '--([^']+)'/.exec(cause.message)?.[1];
    const { nearestWord } = await import('./suggestion.ts');
    const meant = unknown && nearestWord(unknown, Object.keys(command.options));
    if (meant) return wrong(command, `Unknown option '--${unknown}'. Did you mean --${meant}?`);
    return wrong(command, `${cause.message.split('. To specify')[0]!.replace(/\.?\n.*$/s, '')}.`);
  }
};

const wrong = (command: NamedCommand, problem: string): never => {
  throw new UsageError(`${problem} See kubectl symphony ${command.words.join(' ')} --help.`);
};

/** An interrupt makes the reading of files fail in many ways, and none of them is news. */
export const quietIfInterrupted =
  (run: (invocation: Invocation) => Promise<void>) =>
  (invocation: Invocation): Promise<void> =>
    run(invocation).catch((cause: unknown) => {
      if (!invocation.signal.aborted) throw cause;
    });
