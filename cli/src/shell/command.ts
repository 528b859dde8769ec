/** Defines a subcommand: its help, which declares its options, and its action. */
import { parseArgs, type ParseArgsOptionsConfig } from 'node:util';
import type { AskOptions } from '@scs/client';
import { UsageError } from '@scs/client/errors';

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
  /** If the option is repeated, its last value counts. */
  readonly text: (name: string) => string | undefined;
  readonly texts: (name: string) => readonly string[];
  /** Throws UsageError when absent. */
  readonly required: (name: string) => string;
  /** Reads an environment variable. An empty one counts as unset. */
  readonly variable: (name: string) => string | undefined;
}
export interface CliCommand {
  /** Synopsis lines, options and examples. The command takes each option that has a line here. */
  readonly help: string;
  /** The values of options that are not given. */
  readonly defaults?: Readonly<Record<string, string>>;
  /** The maximum number of positional arguments. The default is 0. */
  readonly arguments?: number;
  readonly run: (invocation: Invocation) => Promise<void>;
}
type NamedCommand = CliCommand & { readonly words: readonly string[] };

/** For example `  -f, --file FILE   manifest`. An option without a value in capitals is a flag. */
const OPTION_LINE = /^ {2}(?:-(\w), )?--([\w-]+)( [A-Z])?/gm;
const COMMON_DEFAULTS: Readonly<Record<string, string>> = { output: 'text', 'system-namespace': 'scs' };

export const optionsOf = ({ help, defaults }: CliCommand): ParseArgsOptionsConfig => {
  const options: ParseArgsOptionsConfig = {};
  for (const [, short, name = '', value] of help.matchAll(OPTION_LINE)) {
    const preset = defaults?.[name] ?? COMMON_DEFAULTS[name];
    options[name] = {
      type: value ? 'string' : 'boolean',
      multiple: true,
      ...(short && { short }),
      ...(preset && { default: [preset] }),
    };
  }
  return options;
};

/** Keeps control characters in untrusted text, such as a label, from reaching the terminal. */
export const printable = (line: string): string => line.replace(/(?![\n\t])[\p{Cc}\p{Bidi_Control}]/gu, '\ufffd');

/** Throws UsageError or ScsError. Any other error is a bug. */
export const invoke = async (command: NamedCommand, args: readonly string[], around: ProcessIo): Promise<void> => {
  const { values, positionals } = await parse(command, args);
  const surplus = positionals[command.arguments ?? 0];
  if (surplus !== undefined) wrong(command, `Unexpected argument '${surplus}'.`);
  const given = (name: string) => [values[name]].flat();
  const texts = (name: string): string[] => given(name).filter((value) => typeof value === 'string');
  const text = (name: string): string | undefined => texts(name).at(-1);
  const { environment, ...io } = around;
  await command.run({
    ...io,
    positionals,
    flag: (name) => given(name).includes(true),
    text,
    texts,
    required: (name) => text(name) ?? wrong(command, `--${name} is required.`),
    variable: (name) => environment[name] || undefined,
  });
};

const parse = async (command: NamedCommand, args: readonly string[]) => {
  const options = optionsOf(command);
  try {
    // An argument that begins with a SQL comment is no option. A space in front tells the parser
    // so.
    const plain = args.map((arg) => (/^--(\s|[^=\n]*\n)/.test(arg) ? ` ${arg}` : arg));
    return parseArgs({ args: plain, options, allowPositionals: true, strict: true });
  } catch (cause) {
    if (!(cause instanceof TypeError)) throw cause;
    const unknown = /^Unknown option '--([^']+)'/.exec(cause.message)?.[1];
    const { nearestWord } = await import('./suggestion.ts');
    const meant = unknown && nearestWord(unknown, Object.keys(options));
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
