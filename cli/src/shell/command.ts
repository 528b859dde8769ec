/** Defines a subcommand: its options, from which parsing and help follow, and its action. */
import { parseArgs, type ParseArgsOptionsConfig } from 'node:util';
import type { SettingName, Settings } from '@scs/client/core';
import { UsageError } from '@scs/client/errors';
import { groupedOptions } from './option-groups.ts';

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
}

/**
 * The options that the client library may read of any command. If a command does not declare one,
 * its other sources count, such as the environment.
 */
type ClientText = SettingName;
type ClientFlag = Parameters<Settings['flag']>[0];

/**
 * One run of a command. A function names the options that it reads, as in `Invocation<'file',
 * 'yes'>`, and only a command that declares them can call it.
 */
export interface Invocation<Text extends string = never, Flag extends string = never> extends Omit<
  ProcessIo,
  'environment'
> {
  readonly positionals: readonly string[];
  readonly flag: (name: Flag | ClientFlag) => boolean;
  /** If the option is repeated, its last value counts. */
  readonly text: (name: Text | ClientText) => string | undefined;
  readonly texts: (name: Text | ClientText) => readonly string[];
  /** Throws UsageError when absent. */
  readonly required: (name: Text | ClientText) => string;
  /** Reads an environment variable. An empty one counts as unset. */
  readonly variable: (name: string) => string | undefined;
}

export interface Option {
  readonly short?: string;
  /** The value's name in the help, such as FILE. An option without one is a flag. */
  readonly value?: string;
  readonly default?: string;
  readonly help: string;
}
/** Options by their long names, in the order of the help. */
export type Options = Readonly<Record<string, Option>>;

/** The names of the options that take a value. */
export type TextsOf<O> = { [Name in keyof O]: O[Name] extends { value: string } ? Name : never }[keyof O] & string;
export type InvocationOf<O> = Invocation<TextsOf<O>, Exclude<keyof O, TextsOf<O>> & string>;

interface Declaration<O extends Options> {
  /** One line for each form of the command. */
  readonly usage: string;
  readonly about?: string;
  readonly options: O;
  /** The help prints this below the options. */
  readonly footer?: string;
  /** The maximum number of positional arguments. The default is 0. */
  readonly arguments?: number;
}
/** `defineCommand` makes one. */
export interface CliCommand extends Declaration<Options> {
  readonly help: string;
  readonly run: (invocation: Invocation<string, string>) => Promise<void>;
}
type NamedCommand = Pick<CliCommand, 'options' | 'arguments'> & { readonly words: readonly string[] };

export const outputOption = (help: string): Option & { readonly value: string } => ({
  short: 'o',
  value: 'FORMAT',
  default: 'text',
  help,
});

/** For example `-f, --file FILE`. */
export const spellingOf = (name: string, { short, value }: Option): string => {
  const flags = short ? `-${short}, --${name}` : `--${name}`;
  return value ? `${flags} ${value}` : flags;
};

const HELP_COLUMN = 24;

const optionHelp = ([name, option]: readonly [string, Option]): string =>
  `  ${spellingOf(name, option)} `.padEnd(HELP_COLUMN) + option.help.replaceAll('\n', `\n${' '.repeat(HELP_COLUMN)}`);

export const optionsHelp = (options: Options): string => {
  const sections = groupedOptions(Object.entries(options)).map(({ heading, members }) => {
    const lines = members.map(optionHelp);
    if (heading) lines.unshift(`${heading}:`);
    return lines.join('\n');
  });
  return sections.join('\n\n');
};

export const withHelp = (command: Omit<CliCommand, 'help'>): CliCommand => {
  const { usage, about, options, footer } = command;
  return { ...command, help: [usage, about, optionsHelp(options), footer].filter(Boolean).join('\n\n') };
};

/** The compiler checks that `run` reads only the declared options. */
export const defineCommand = <O extends Options>(
  command: Declaration<O> & { readonly run: (invocation: InvocationOf<NoInfer<O>>) => Promise<void> },
): CliCommand => withHelp(command);

/**
 * Lets shared code read options that a command does not offer. They count as not given. This only
 * widens the type: `_absent` names those options for the compiler.
 */
export const lacking = <Text extends string, Flag extends string, Absent extends string>(
  invocation: Invocation<Text, Flag>,
  ..._absent: readonly Absent[]
) => invocation as Invocation<Text | NoInfer<Absent>, Flag | NoInfer<Absent>>;

const parserOptions = (options: Options): ParseArgsOptionsConfig => {
  const config: ParseArgsOptionsConfig = {};
  for (const [name, { short, value, default: preset }] of Object.entries(options)) {
    const kind = { type: value ? 'string' : 'boolean', multiple: true } as const;
    config[name] = { ...kind, ...(short && { short }), ...(preset && { default: [preset] }) };
  }
  return config;
};

/** Keeps control characters in untrusted text, such as a label, from reaching the terminal. */
export const printable = (line: string): string => line.replace(/(?![\n\t])[\p{Cc}\p{Bidi_Control}]/gu, '\ufffd');

const refuseUsage = (command: NamedCommand, problem: string): never => {
  throw new UsageError(`${problem} See kubectl symphony ${command.words.join(' ')} --help.`);
};

/** Matches two dashes that a space follows, or a line break before any equals sign. */
const LEADING_SQL_COMMENT = /^--(\s|[^=\n]*\n)/;
/** An argument that begins with a SQL comment is no option. A leading space tells the parser so. */
const escapeSqlComment = (arg: string): string => (LEADING_SQL_COMMENT.test(arg) ? ` ${arg}` : arg);

/** Turns the error of Node's parser into one line, which suggests a similar option if any. */
const explainParseError = async ({ message }: TypeError, optionNames: string[]): Promise<string> => {
  const unknown = /^Unknown option '--([^']+)'/.exec(message)?.[1];
  const { nearestWord } = await import('./suggestion.ts');
  const suggestion = unknown && nearestWord(unknown, optionNames);
  if (suggestion) return `Unknown option '--${unknown}'. Did you mean --${suggestion}?`;
  const withoutAdvice = message.split('. To specify')[0]!;
  const firstLine = withoutAdvice.replace(/\.?\n.*$/s, '');
  return `${firstLine}.`;
};

interface ParsedArguments {
  /** Each option's list of texts, or `true` for each use of a flag. */
  readonly values: Readonly<Record<string, unknown>>;
  readonly positionals: readonly string[];
}

const parse = async (command: NamedCommand, args: readonly string[]): Promise<ParsedArguments> => {
  const options = parserOptions(command.options);
  try {
    return parseArgs({ args: args.map(escapeSqlComment), options, allowPositionals: true, strict: true });
  } catch (cause) {
    if (!(cause instanceof TypeError)) throw cause;
    return refuseUsage(command, await explainParseError(cause, Object.keys(options)));
  }
};

/** Parses the arguments. Throws UsageError. */
export const invocationOf = async (
  command: NamedCommand,
  args: readonly string[],
  processIo: ProcessIo,
): Promise<Invocation<string, string>> => {
  const { values, positionals } = await parse(command, args);
  const surplus = positionals[command.arguments ?? 0];
  if (surplus !== undefined) {
    const { surplusProblem } = await import('./suggestion.ts');
    refuseUsage(command, surplusProblem(surplus, positionals, Object.keys(command.options)));
  }
  const valuesOf = (name: string): unknown[] => [values[name] ?? []].flat();
  const texts = (name: string): string[] => valuesOf(name).filter((value) => typeof value === 'string');
  const text = (name: string): string | undefined => texts(name).at(-1);
  const { environment, ...io } = processIo;
  return {
    ...io,
    positionals,
    flag: (name) => valuesOf(name).includes(true),
    text,
    texts,
    required: (name) => text(name) ?? refuseUsage(command, `--${name} is required.`),
    variable: (name) => environment[name] || undefined,
  };
};

/** Throws UsageError or ScsError. Any other error is a bug. */
export const invoke = async (
  command: CliCommand & NamedCommand,
  args: readonly string[],
  processIo: ProcessIo,
): Promise<void> => command.run(await invocationOf(command, args, processIo));

/**
 * Wraps a command so that it reports no error after an interrupt, which makes the reading of files
 * fail in many ways.
 */
export const quietIfInterrupted =
  <Given extends Invocation>(run: (invocation: Given) => Promise<void>) =>
  (invocation: Given): Promise<void> =>
    run(invocation).catch((cause: unknown) => {
      if (!invocation.signal.aborted) throw cause;
    });
