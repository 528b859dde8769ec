/**
 * Dispatches the command line: finds the command, shows help, and turns errors into exit codes.
 * Every start pays for this file's imports, so it loads the rest when it needs it.
 */
import { ScsError, UsageError } from '@scs/client/errors';
import { commands } from '../commands/index.ts';
import { invoke, printable, type ProcessIo } from './command.ts';
import type { ListedCommand } from './listed-command.ts';
import { commonOverview, overview } from './overview.ts';

const HELP = new Set(['help', '--help', '-h']);
const asksForHelp = (args: readonly string[]): boolean => {
  const end = args.indexOf('--');
  return (end < 0 ? args : args.slice(0, end)).some((arg) => arg === '--help' || arg === '-h');
};
const startsWith = (words: readonly string[], start: readonly string[]): boolean =>
  start.every((word, i) => words[i] === word);
/** Picks the longest match, so that `keygen secrets` does not run `keygen`. */
const find = (args: readonly string[]): ListedCommand | undefined =>
  commands.filter((c) => startsWith(args, c.words)).toSorted((a, b) => b.words.length - a.words.length)[0];

/**
 * Returns the exit code: 0 for success, 1 for a problem that the user can fix, 2 for wrong usage,
 * and 70 for a bug. Never throws.
 */
export const run = async (args: readonly string[], around: ProcessIo): Promise<number> => {
  const out = (line: string) => around.out(printable(line));
  const err = (line: string) => around.err(printable(line));
  try {
    return await dispatch(args, { ...around, out, err });
  } catch (cause) {
    return failed(cause, err);
  }
};

const dispatch = async (args: readonly string[], io: ProcessIo): Promise<number> => {
  const [first = 'help', ...others] = args;
  if (HELP.has(first)) return help(others, io);
  const listed = find(first === '--version' ? ['version'] : args);
  if (!listed) return asksForHelp(args) ? help(args, io) : unknown(args, io);
  const rest = args.slice(listed.words.length);
  if (asksForHelp(rest)) return help(listed.words, io);
  await invoke({ words: listed.words, ...(await listed.load()) }, rest, io);
  return 0;
};

const help = async (args: readonly string[], io: ProcessIo): Promise<number> => {
  const words = args.filter((arg) => !HELP.has(arg) && arg !== '--all');
  const exact = find(words);
  const group = commands.filter((c) => startsWith(c.words, words));
  if (!exact && group.length === 0) return unknown(words, io);
  if (exact) io.out((await exact.load()).help);
  else io.out(words.length > 0 || args.includes('--all') ? overview(group) : commonOverview());
  return 0;
};
const unknown = async (args: readonly string[], { err }: ProcessIo): Promise<number> => {
  const { nearestCommand } = await import('./suggestion.ts');
  const meant = nearestCommand(
    args,
    commands.map(({ words }) => words),
  );
  const group = commands.filter(({ words }) => words[0] === args[0]);
  const choices = group.length > 0 ? `\n\n${overview(group)}` : ' kubectl symphony help --all lists them all.';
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
