/**
 * Dispatches the command line: finds the command, shows help, and turns errors into exit codes.
 * Every start pays for this file's imports, so it loads the rest when it needs it.
 */
import { ScsError, UsageError } from '@scs/client/errors';
import { commands } from './index.ts';
import { EXAMPLES } from './lists/examples.ts';
import { invoke, printable, type ProcessIo } from '../shell/command.ts';
import type { ListedCommand } from '../shell/listed-command.ts';
import { commonOverview, fullOverview, overview } from './overview.ts';

const EXIT = { success: 0, fixableProblem: 1, wrongUsage: 2, bug: 70 } as const;

const HELP = new Set(['help', '--help', '-h']);
const asksForHelp = (args: readonly string[]): boolean => {
  const end = args.indexOf('--');
  return (end < 0 ? args : args.slice(0, end)).some((arg) => arg === '--help' || arg === '-h');
};
const startsWith = (words: readonly string[], start: readonly string[]): boolean =>
  start.every((word, i) => words[i] === word);

/** Picks the longest match, so that `keygen secrets` does not run `keygen`. */
const findCommand = (args: readonly string[]): ListedCommand | undefined =>
  commands.filter(({ words }) => startsWith(args, words)).toSorted((a, b) => b.words.length - a.words.length)[0];
const commandsBelow = (start: readonly string[]): ListedCommand[] =>
  commands.filter(({ words }) => words.length > start.length && startsWith(words, start));
/**
 * Whether the first `length` words name a group of commands. For example, `masters recover` does,
 * so it is not a call of `masters` with an argument.
 */
const isCommandGroup = (args: readonly string[], length: number): boolean =>
  args.length >= length && commandsBelow(args.slice(0, length)).length > 0;

/** Runs a command line, and returns one of the codes in `EXIT`. Never throws. */
export const run = async (args: readonly string[], rawIo: ProcessIo): Promise<number> => {
  const out = (line: string) => rawIo.out(printable(line));
  const err = (line: string) => rawIo.err(printable(line));
  try {
    return await dispatch(args, { ...rawIo, out, err });
  } catch (cause) {
    return reportFailure(cause, err);
  }
};

const dispatch = async (args: readonly string[], io: ProcessIo): Promise<number> => {
  const [first = 'help', ...others] = args;
  if (HELP.has(first)) return help(others, io);
  const match = findCommand(first === '--version' ? ['version'] : args);
  if (!match || isCommandGroup(args, match.words.length + 1))
    return asksForHelp(args) ? help(args, io) : reportUnknown(args, io);
  const commandArgs = args.slice(match.words.length);
  if (asksForHelp(commandArgs)) return help(match.words, io);
  await invoke({ words: match.words, ...(await match.load()) }, commandArgs, io);
  return EXIT.success;
};

const helpOf = async ({ words, load }: ListedCommand): Promise<string> => {
  const example = EXAMPLES[words.join(' ')];
  const { help: text } = await load();
  return example ? `${text}\n\nExample:\n${example.replaceAll(/^/gm, '  ')}` : text;
};

const help = async (args: readonly string[], io: ProcessIo): Promise<number> => {
  const words = args.filter((arg) => !HELP.has(arg) && arg !== '--all');
  if (words.length === 0) {
    io.out(args.includes('--all') ? fullOverview() : commonOverview());
    return EXIT.success;
  }
  const match = findCommand(words);
  const below = commandsBelow(words);
  const parts: string[] = [];
  if (match && !isCommandGroup(words, match.words.length + 1)) parts.push(await helpOf(match));
  if (below.length > 0) parts.push(overview(below));
  if (parts.length === 0) return reportUnknown(words, io);
  io.out(parts.join('\n\n'));
  return EXIT.success;
};

/** Counts the first words that name a group: 1 in `vault typo`, and 2 in `masters recover typo`. */
const groupDepthOf = (args: readonly string[]): number =>
  [1, 2].filter((length) => isCommandGroup(args, length)).length;

/** Reports an unknown command with a suggestion or the choices, and returns the exit code. */
const reportUnknown = async (args: readonly string[], { err }: ProcessIo): Promise<number> => {
  const { nearestCommands } = await import('../shell/suggestion.ts');
  const groupDepth = groupDepthOf(args);
  const known = commands.map(({ words }) => words);
  const nearest = groupDepth < 2 ? nearestCommands(args, known) : [];
  const suggestions = nearest.map((name) => `"kubectl symphony ${name}"`);
  const typed = args.slice(0, groupDepth + 1).join(' ');
  const problem = `There is no command "${typed}".`;
  if (nearest.length > 0) err(`${problem} Did you mean ${suggestions.join(' or ')}?`);
  else if (groupDepth > 0) err(`${problem}\n\n${overview(commandsBelow(args.slice(0, groupDepth)))}`);
  else err(`${problem} kubectl symphony help --all lists them all.`);
  return EXIT.wrongUsage;
};

/** Matches `postgresql://user:SECRET` or `?password=SECRET`, and captures all before the secret. */
const URL_PASSWORD = /(\bpostgres[\w+]*:\/+[^\s:/]*:)\S+(?=@)|([?&]password=)[^\s&]+/gi;

/**
 * Masks the passwords in PostgreSQL URLs. A refusal may quote a database's URL that stands in the
 * place of a file or a statement.
 */
const withoutPasswords = (message: string): string => message.replaceAll(URL_PASSWORD, '$1$2***');

const reportFailure = (cause: unknown, err: (line: string) => void): number => {
  if (cause instanceof ScsError) {
    err(`${withoutPasswords(cause.message)} (${cause.code})`);
    return cause instanceof UsageError ? EXIT.wrongUsage : EXIT.fixableProblem;
  }
  err(cause instanceof Error ? (cause.stack ?? cause.message) : String(cause));
  return EXIT.bug;
};
