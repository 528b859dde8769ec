/** Lists all commands, and loads none of them. A new command gets a row in a file of `lists/`. */
import type { CommandList, ListedCommand } from '../shell/listed-command.ts';
import { forAnalysts } from './lists/analysts.ts';
import { forEveryone } from './lists/everyone.ts';
import { forOperators } from './lists/operators.ts';
import { forOwners } from './lists/owners.ts';

const completion: ListedCommand = {
  words: ['completion'],
  summary: 'complete commands, options and names in bash, zsh or fish',
  load: async () => (await import('./completion.ts')).completion(commands),
};

export const commandLists: readonly CommandList[] = [
  { heading: 'For analysts', commands: forAnalysts },
  { heading: 'For owners of data', commands: forOwners },
  { heading: 'For operators of a group', commands: forOperators },
  { heading: 'For everyone', commands: [...forEveryone, completion] },
];
export const commands: readonly ListedCommand[] = commandLists.flatMap((list) => list.commands);
