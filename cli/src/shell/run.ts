/** Dispatches the command line: finds the command, shows help, and turns errors into exit codes. */
import { ScsError, UsageError } from '@scs/client/core';
import { commands } from '../commands/index.ts';
import { invoke, printable, type CliCommand, type ProcessIo } from './command.ts';
import { nearestCommand } from './suggestion.ts';

const overview = (of: readonly CliCommand[]): string =>
  [
    'kubectl symphony: submit tasks to the Symphony Core System, open and verify their results.',
    '',
    ...of.map((c) => `  ${c.words.join(' ').padEnd(20)} ${c.summary}`),
    '',
    'kubectl symphony COMMAND --help says more of each.',
  ].join('\n');

const HELP = new Set(['help', '--help', '-h']);
const asksForHelp = (args: readonly string[]): boolean => {
  const end = args.indexOf('--');
  return (end < 0 ? args : args.slice(0, end)).some((arg) => arg === '--help' || arg === '-h');
};
const startsWith = (words: readonly string[], start: readonly string[]): boolean =>
  start.every((word, i) => words[i] === word);
/** Picks the longest match, so that `keygen secrets` does not run `keygen`. */
const find = (args: readonly string[]): CliCommand | undefined =>
  commands.filter((c) => startsWith(args, c.words)).toSorted((a, b) => b.words.length - a.words.length)[0];

/**
 * Returns the exit code: 0 for success, 1 for a problem that the user can fix, 2 for wrong usage,
 * and 70 for a bug. Never throws.
 */
export const run = async (args: readonly string[], around: ProcessIo): Promise<number> => {
  const out = (line: string) => around.out(printable(line));
  const err = (line: string) => around.err(printable(line));
  if (args.length === 0 || HELP.has(args[0]!)) return help(args.slice(1), out, err);
  const command = find(args[0] === '--version' ? ['version'] : args);
  if (!command)
    return asksForHelp(args)
      ? help(
          args.filter((arg) => !HELP.has(arg)),
          out,
          err,
        )
      : unknown(args, err);
  const rest = args.slice(command.words.length);
  if (asksForHelp(rest)) {
    out(command.help);
    return 0;
  }
  try {
    await invoke(command, rest, { ...around, out, err });
    return 0;
  } catch (cause) {
    return failed(cause, err);
  }
};

const help = (words: readonly string[], out: (line: string) => void, err: (line: string) => void): number => {
  const exact = words.length > 0 ? find(words) : undefined;
  const group = commands.filter((c) => startsWith(c.words, words));
  if (!exact && group.length === 0) return unknown(words, err);
  out(exact ? exact.help : overview(group));
  return 0;
};
const unknown = (args: readonly string[], err: (line: string) => void): number => {
  const meant = nearestCommand(
    args,
    commands.map(({ words }) => words),
  );
  const group = commands.filter(({ words }) => words[0] === args[0]);
  const choices = group.length > 0 ? `\n\n${overview(group)}` : ' kubectl symphony help lists them all.';
  const typed = args.slice(0, group.length > 0 ? 2 : 1).join(' ');
  err(`There is no command "${typed}".${meant ? ` Did you mean "kubectl symphony ${meant}"?` : choices}`);
  return 2;
};
const failed = (cause: unknown, err: (line: string) => void): number => {
  if (cause instanceof ScsError) {
    err(`${cause.message} (${cause.code})`);
    return cause instanceof UsageError ? 2 : 1;
  }
  err(cause instanceof Error ? (cause.stack ?? cause.message) : String(cause));
  return 70;
};
