/** The reference of the command line, made from the declarations of the commands. */
import { EXAMPLES } from '../../../cli/src/commands/lists/examples.ts';
import { WALLET_OPTIONS } from '../../../cli/src/keys/wallet.ts';
import { MONEY_OPTIONS } from '../../../cli/src/money/money.ts';
import { spellingOf, type Options } from '../../../cli/src/shell/command.ts';
import type { LoadedCommand } from '../../../cli/src/shell/listed-command.ts';
import { GENESIS_OPTIONS, KUBE_OPTIONS, VAULT_OPTIONS } from '../../../cli/src/shell/options.ts';
import { wrapped } from '../../../protocol/scripts/wrapped.ts';
import { bulletList, code, codeBlock, link, page, prose, table, withFullStop } from './markdown.ts';

/** A flag that so many commands share is described under the first of them. */
const MIN_SHARED_USES = 3;
/** A rarer command that has so many flags of an earlier one links to them, even if no third has them. */
const MIN_SHARED_FLAGS = 3;

interface Flag {
  /** Such as `-n, --namespace NAME`. */
  readonly spelling: string;
  readonly meaning: string;
}
/** By a flag's text: a link to the first section that has it, and whether several commands do. */
type Places = ReadonlyMap<string, { readonly place: string; readonly isShared: boolean }>;

/** The commands of one role. */
export interface LoadedList {
  readonly heading: string;
  readonly commands: readonly LoadedCommand[];
}

const nameOf = (command: LoadedCommand): string => command.words.join(' ');

const flagsOf = (options: Options): Flag[] =>
  Object.entries(options).map(([name, option]) => ({ spelling: spellingOf(name, option), meaning: option.help }));

const { 'chain-url': chainUrl, contract, output } = MONEY_OPTIONS;
/** The flags that many commands take together are described at the top of the page. */
const FLAG_SETS = [
  { name: 'genesis', heading: 'Genesis flags', flags: flagsOf(GENESIS_OPTIONS) },
  { name: 'cluster', heading: 'Cluster flags', flags: flagsOf(KUBE_OPTIONS) },
  { name: 'Vault', heading: 'Vault flags', flags: flagsOf(VAULT_OPTIONS) },
  { name: 'chain', heading: 'Chain flags', flags: flagsOf({ 'chain-url': chainUrl, contract, output }) },
  { name: 'wallet', heading: 'Wallet flags', flags: flagsOf(WALLET_OPTIONS) },
];

const textOf = ({ spelling, meaning }: Flag): string => `${spelling} ${meaning}`;

/** Turns `-n, --namespace NAME` into `--namespace`. */
const longNameOf = ({ spelling }: Flag): string => spelling.replace(/^-\w, /, '').replace(/ .*/, '');

const commandLink = (command: LoadedCommand): string => link(code(nameOf(command)), nameOf(command));

const placesOf = (commands: readonly LoadedCommand[]): Places => {
  const inSets = FLAG_SETS.flatMap(({ heading, flags }) =>
    flags.map((flag) => ({ text: textOf(flag), place: link(heading, heading) })),
  );
  const inCommands = commands.flatMap((command) =>
    flagsOf(command.options).map((flag) => ({ text: textOf(flag), place: commandLink(command) })),
  );
  const usesByText = Map.groupBy([...inSets, ...inCommands], ({ text }) => text);
  return new Map(
    usesByText
      .entries()
      .map(([text, uses]) => [text, { place: uses[0]!.place, isShared: uses.length >= MIN_SHARED_USES }]),
  );
};

const flagTable = (flags: readonly Flag[]): string =>
  table(
    ['Flag', 'Description'],
    flags.map(({ spelling, meaning }) => [code(spelling), meaning.split('\n').map(prose).join('<br>')]),
  );

/** Indented lines and aligned columns are examples or lists, whose layout carries meaning. */
const hasLayout = (paragraph: string): boolean => / {2}/.test(paragraph);

const textBlocks = (text: string | undefined): string[] => {
  const paragraphs = text?.split(/\n{2,}/) ?? [];
  return paragraphs.map((paragraph) =>
    hasLayout(paragraph) ? codeBlock('text', paragraph) : wrapped(prose(paragraph)),
  );
};

const flagsLine = (place: string, flags: readonly Flag[]): string =>
  `As in ${place}: ${flags.map((flag) => code(longNameOf(flag))).join(', ')}.`;

const asSentence = (text: string): string => withFullStop(text.replace(/^./, (first) => first.toUpperCase()));

const commandSection = (command: LoadedCommand, places: Places): string[] => {
  const flags = flagsOf(command.options);
  const texts = new Set(flags.map(textOf));
  const sets = FLAG_SETS.filter((set) => set.flags.every((flag) => texts.has(textOf(flag))));
  const textsOfSets = new Set(sets.flatMap((set) => set.flags.map(textOf)));
  const here = commandLink(command);
  const otherFlags = flags.filter((flag) => !textsOfSets.has(textOf(flag)));
  const placeOf = (flag: Flag) => places.get(textOf(flag))!;
  const flagsByPlace = Map.groupBy(otherFlags, (flag) => placeOf(flag).place);
  const isLinked = (flag: Flag): boolean => {
    const { place, isShared } = placeOf(flag);
    if (place === here) return false;
    return isShared || (!command.common && flagsByPlace.get(place)!.length >= MIN_SHARED_FLAGS);
  };
  const ownFlags = otherFlags.filter((flag) => !isLinked(flag));
  const linked = Map.groupBy(otherFlags.filter(isLinked), (flag) => placeOf(flag).place);
  const references = [...linked].map(([place, group]) => flagsLine(place, group));
  if (sets.length > 0)
    references.push(`Common flags: ${sets.map(({ name, heading }) => link(name, heading)).join(', ')}.`);
  const example = EXAMPLES[nameOf(command)];

  const blocks = [`## ${nameOf(command)}`, prose(asSentence(command.summary)), codeBlock('text', command.usage)];
  blocks.push(...textBlocks(command.about));
  if (ownFlags.length > 0) blocks.push(flagTable(ownFlags));
  if (references.length > 0) blocks.push(bulletList(references));
  blocks.push(...textBlocks(command.footer));
  if (example && example !== command.usage) blocks.push('For example:', codeBlock('sh', example));
  return blocks;
};

const indexOf = ({ heading, commands }: LoadedList): string =>
  table(
    [heading, 'Purpose'],
    commands.map((command) => [commandLink(command), prose(command.summary)]),
  );

export const commandsPage = (lists: readonly LoadedList[]): string => {
  const commands = lists.flatMap((list) => list.commands);
  const places = placesOf(commands);
  return page('cli/src/commands', [
    '# Commands',
    'These are all commands of the plugin `kubectl symphony`. `kubectl symphony COMMAND --help` prints the\nsame text in a terminal, with every flag in full.',
    ...lists.map(indexOf),
    'All commands have the same [exit codes](tasks.md#exit-codes).',
    '## Common flags',
    ...FLAG_SETS.flatMap(({ heading, flags }) => [`### ${heading}`, flagTable(flags)]),
    ...commands.flatMap((command) => commandSection(command, places)),
  ]);
};
