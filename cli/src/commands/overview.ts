/** The help's lists of commands, by who needs them. */
import { commandLists, commands } from './index.ts';
import type { ListedCommand } from '../shell/listed-command.ts';

const TITLE = "kubectl symphony: use each other's private data without seeing it.";
const MORE = 'kubectl symphony COMMAND --help says more of each.';

const nameOf = ({ words }: ListedCommand): string => words.join(' ');

const listsOf = (shown: readonly ListedCommand[]): string => {
  const width = Math.max(...shown.map((command) => nameOf(command).length));
  const lineOf = (command: ListedCommand): string => `  ${nameOf(command).padEnd(width)}  ${command.summary}`;
  return commandLists
    .flatMap((list) => {
      const lines = list.commands.filter((command) => shown.includes(command)).map(lineOf);
      return lines.length > 0 ? [`${list.heading}:`, ...lines] : [];
    })
    .join('\n');
};

export const commonOverview = (): string => `${TITLE}
${listsOf(commands.filter(({ common }) => common))}

kubectl symphony help --all lists all commands, and COMMAND --help explains one.`;

export const overview = (shown: readonly ListedCommand[]): string => `${listsOf(shown)}\n\n${MORE}`;

export const fullOverview = (): string => `${TITLE}\n\n${overview(commands)}`;
