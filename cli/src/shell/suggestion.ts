/** Suggests a correction for a word that the plugin does not know. */
import { existsSync } from 'node:fs';
import { nearestName } from '@scs/protocol/core';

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
  }),
);
const letters = (word: string): string => word.split('').toSorted().join('');

/** Prefers a word with the same letters, then one that begins as typed, and then the nearest. */
export const nearestWord = (typed: string, known: readonly string[]): string | undefined =>
  known.find((word) => letters(word) === letters(typed)) ??
  known.find((word) => typed.length > 2 && word.startsWith(typed)) ??
  nearestName(typed, known);

/** Suggests a command for the first two arguments. `commands` has the words of each command. */
export const nearestCommand = (
  [first = '', second = '']: readonly string[],
  commands: readonly (readonly string[])[],
): string | undefined => {
  const firsts = commands.map((words) => words[0]!);
  const withoutGroup = firsts.includes(first) ? undefined : commands.find((words) => words[1] === first);
  if (withoutGroup && !FOREIGN_COMMANDS.has(first)) return withoutGroup.join(' ');
  const group = FOREIGN_COMMANDS.get(first) ?? nearestWord(first, firsts);
  const verbs = commands.flatMap((words) => (words[0] === group ? words.slice(1, 2) : []));
  const verb = nearestWord(second, verbs);
  if (verb !== undefined) return `${group} ${verb}`;
  return group === first ? undefined : group;
};

export const DATA_FILE_NAME = /^\S+\.(csv|tsv|parquet|jsonl|xlsx|gz)$/i;
const TEXT_FILE_NAME = /^\S+\.(ya?ml|sql)$/i;

export const ownDataAdvice = (path: string): string => `Give each file its own --data, as in --data ${path}.`;

/**
 * Explains why a command has too many arguments. A file without its option pushes the statement
 * into the place of `surplus`, so the statement must not get the blame.
 */
export const surplusProblem = (surplus: string, positionals: readonly string[], options: readonly string[]): string => {
  const isData = (arg: string): boolean => DATA_FILE_NAME.test(arg) || (!TEXT_FILE_NAME.test(arg) && existsSync(arg));
  const path = options.includes('data') ? positionals.find(isData) : undefined;
  if (path !== undefined) return ownDataAdvice(path);
  const isFile = options.includes('file') && TEXT_FILE_NAME.test(surplus);
  return `Unexpected argument '${surplus}'.${isFile ? ` Did you mean -f ${surplus}?` : ''}`;
};
