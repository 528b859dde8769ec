/**
 * Dispatches the command line: finds the command, shows help, and turns errors into exit codes.
 * Every start pays for this file's imports, so it loads the rest when it needs it.
 */
import { ScsError, UsageError } from '@scs/client/errors';
import { commands } from './index.ts';
import { EXAMPLES } from './lists/examples.ts';
import { invoke, printable, type ProcessIo } from '../shell/command.ts';
import { spellingsOf, type ListedCommand } from '../shell/listed-command.ts';
import { commonOverview, fullOverview, overview } from './overview.ts';

const HELP = new Set(['help', '--help', '-h']);
const asksForHelp = (args: readonly string[]): boolean => {
  const end = args.indexOf('--');
  return (end < 0 ? args : args.slice(0, end)).some((arg) => arg === '--help' || arg === '-h');
};
const startsWith = (words: readonly string[], start: readonly string[]): boolean =>
  start.every((word, i) => words[i] === word);
const spellings = commands.flatMap((listed) => spellingsOf(listed).map((words) => ({ words, listed })));
/** Picks the longest match, so that `keygen secrets` does not run `keygen`. */
const find = (args: readonly string[]): (typeof spellings)[number] | undefined =>
  spellings.filter(({ words }) => startsWith(args, words)).toSorted((a, b) => b.words.length - a.words.length)[0];
const commandsBelow = (start: readonly string[]): ListedCommand[] =>
  spellings.filter(({ words }) => words.length > start.length && startsWith(words, start)).map(({ listed }) => listed);
/** `masters recover` is such a noun, and no call of `masters` with an argument. */
const isNoun = (args: readonly string[], length: number): boolean =>
  args.length >= length && commandsBelow(args.slice(0, length)).length > 0;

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
  const found = find(first === '--version' ? ['version'] : args);
  if (!found || isNoun(args, found.words.length + 1)) return asksForHelp(args) ? help(args, io) : unknown(args, io);
  const { listed } = found;
  const rest = args.slice(found.words.length);
  if (asksForHelp(rest)) return help(listed.words, io);
  await invoke({ words: listed.words, ...(await listed.load()) }, rest, io);
  return 0;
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
    return 0;
  }
  const found = find(words);
  const below = commandsBelow(words);
  const parts = [
    ...(found && !isNoun(words, found.words.length + 1) ? [await helpOf(found.listed)] : []),
    ...(below.length > 0 ? [overview(below)] : []),
  ];
  if (parts.length === 0) return unknown(words, io);
  io.out(parts.join('\n\n'));
  return 0;
};
const unknown = async (args: readonly string[], { err }: ProcessIo): Promise<number> => {
  const { nearestCommand } = await import('../shell/suggestion.ts');
  const nouns = [1, 2].filter((length) => isNoun(args, length)).length;
  const known = spellings.map(({ words }) => words);
  const near = nouns < 2 ? nearestCommand(args, known) : undefined;
  const meant = spellings.find(({ words }) => words.join(' ') === near)?.listed.words.join(' ') ?? near;
  const group = nouns > 0 ? commandsBelow(args.slice(0, nouns)) : [];
  const choices = group.length > 0 ? `\n\n${overview(group)}` : ' kubectl symphony help --all lists them all.';
  const typed = args.slice(0, nouns + 1).join(' ');
  err(`There is no command "${typed}".${meant ? ` Did you mean "kubectl symphony ${meant}"?` : choices}`);
  return 2;
};

/** A refusal may quote a database's URL that stands in the place of a file or a statement. */
const withoutPasswords = (message: string): string =>
  message.replaceAll(/(\bpostgres[\w+]*:\/+[^\s:/]*:)\S+(?=@)|([?&]password=)[^\s&]+/gi, '$1$2***');

const failed = (cause: unknown, err: (line: string) => void): number => {
  if (cause instanceof ScsError) {
    err(`${withoutPasswords(cause.message)} (${cause.code})`);
    return cause instanceof UsageError ? 2 : 1;
  }
  err(cause instanceof Error ? (cause.stack ?? cause.message) : String(cause));
  return 70;
};
