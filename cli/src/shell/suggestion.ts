/** Suggests a correction for a word that the plugin does not know. */
import { nearestName } from '@scs/protocol/core';

/** Command names from other tools, with their equivalents here. */
const FOREIGN_COMMANDS = new Map(
  Object.entries({
    list: 'status',
    ls: 'status',
    get: 'status',
    query: 'sql',
    apply: 'submit',
    init: 'new',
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
