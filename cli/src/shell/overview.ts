/** The help's lists of commands, by who needs them. */
import { commandLists } from '../commands/index.ts';
import type { ListedCommand } from './listed-command.ts';

const listed = (shows: (command: ListedCommand) => boolean, lastLine: string): string => {
  const lists = commandLists
    .map(({ heading, commands }) => ({ heading, commands: commands.filter(shows) }))
    .filter(({ commands }) => commands.length > 0);
  const width = Math.max(...lists.flatMap(({ commands }) => commands.map(({ words }) => words.join(' ').length)));
  return [
    "kubectl symphony: use each other's private data without seeing it.",
    '',
    ...lists.flatMap(({ heading, commands }) => [
      `${heading}:`,
      ...commands.map(({ words, summary }) => `  ${words.join(' ').padEnd(width)}  ${summary}`),
    ]),
    '',
    lastLine,
  ].join('\n');
};

export const commonOverview = (): string =>
  listed(
    ({ common }) => common === true,
    'kubectl symphony help --all lists all commands, and COMMAND --help explains one.',
  );

export const overview = (commands: readonly ListedCommand[]): string =>
  listed((command) => commands.includes(command), 'kubectl symphony COMMAND --help says more of each.');
