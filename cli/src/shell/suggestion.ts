/** Suggests a correction for a word that the plugin does not know. */
import { existsSync } from 'node:fs';
import { nearestName } from '@scs/protocol/core';
import { shellWord } from '@scs/runtime/escapes';

/** Command names from other tools, with their equivalents here. */
const FOREIGN_COMMANDS = new Map(
  Object.entries({
    list: 'status',
    ls: 'status',
    get: 'status',
    query: 'sql',
    apply: 'submit',
    init: 'group new',
    balance: 'account',
    fund: 'account deposit',
  }),
);
const letters = (word: string): string => word.split('').toSorted().join('');

/** Prefers a word with the same letters, then one that begins as typed, and then the nearest. */
export const nearestWord = (typed: string, known: readonly string[]): string | undefined =>
  known.find((word) => letters(word) === letters(typed)) ??
  known.find((word) => typed.length > 2 && word.startsWith(typed)) ??
  nearestName(typed, known);

type Words = readonly string[];

/** Finds the commands, or else the groups of commands, that were typed without their first word. */
const withFirstWord = (args: Words, commands: readonly Words[]): string[] => {
  const named = commands.filter((words) => words[1] === args[0]);
  const whole = named.filter((words) => words.slice(1).every((word, i) => word === args[i]));
  const found = whole.length > 0 ? whole : named.map((words) => words.slice(0, 2));
  return [...new Set(found.map((words) => words.join(' ')))];
};

/** Suggests commands for the first arguments. `commands` has the words of each command. */
export const nearestCommands = (args: Words, commands: readonly Words[]): string[] => {
  const [first = '', second = ''] = args;
  const firsts = commands.map((words) => words[0]!);
  const completed = firsts.includes(first) || FOREIGN_COMMANDS.has(first) ? [] : withFirstWord(args, commands);
  if (completed.length > 0) return completed;
  const group = FOREIGN_COMMANDS.get(first) ?? nearestWord(first, firsts);
  if (group === undefined) {
    const seconds = commands.flatMap((words) => words.slice(1, 2));
    const meant = nearestWord(first, seconds);
    return meant === undefined ? [] : withFirstWord(args.with(0, meant), commands);
  }
  const verbs = commands.flatMap((words) => (words[0] === group ? words.slice(1, 2) : []));
  const verb = nearestWord(second, verbs);
  if (verb !== undefined) return [`${group} ${verb}`];
  return group === first ? [] : [group];
};

export const DATA_FILE_NAME = /^\S+\.(csv|tsv|parquet|jsonl|xlsx|gz)$/i;
const TEXT_FILE_NAME = /^\S+\.(ya?ml|sql)$/i;

export const ownDataAdvice = (path: string): string =>
  `Give each file its own --data, as in --data ${shellWord(path)}.`;

/**
 * Explains why a command has too many arguments. A file without its option pushes the statement
 * into the place of `surplus`, so the statement must not get the blame.
 */
export const surplusProblem = (surplus: string, positionals: readonly string[], options: readonly string[]): string => {
  const isData = (arg: string): boolean => DATA_FILE_NAME.test(arg) || (!TEXT_FILE_NAME.test(arg) && existsSync(arg));
  const path = options.includes('data') ? positionals.find(isData) : undefined;
  if (path !== undefined) return ownDataAdvice(path);
  const isFile = options.includes('file') && TEXT_FILE_NAME.test(surplus);
  return `Unexpected argument '${surplus}'.${isFile ? ` Did you mean -f ${shellWord(surplus)}?` : ''}`;
};
