/** The reference of the command line, made from the declarations of the commands. */
import { EXAMPLES } from '../../../cli/src/commands/lists/examples.ts';
import { spellingOf } from '../../../cli/src/shell/command.ts';
import type { LoadedCommand } from '../../../cli/src/shell/listed-command.ts';
import { wrapped } from '../../../protocol/scripts/wrapped.ts';
import { bulletList, code, codeBlock, link, page, prose, table, withFullStop } from './markdown.ts';

/** A flag that so many commands share is described at the top of the page. */
const MIN_COMMON_USES = 15;
/** A flag that so many commands share is described under the first of them. */
const MIN_SHARED_USES = 3;

interface Flag {
  /** Such as `-n, --namespace NAME`. */
  readonly spelling: string;
  readonly meaning: string;
}
/** The common flags by their spelling, with the least frequent first. */
type CommonFlags = ReadonlyMap<string, Flag>;
/** The command that describes each shared flag, by the flag's text. */
type FirstUsers = ReadonlyMap<string, LoadedCommand>;

const nameOf = (command: LoadedCommand): string => command.words.join(' ');

const flagsOf = ({ options }: LoadedCommand): Flag[] =>
  Object.entries(options).map(([name, option]) => ({ spelling: spellingOf(name, option), meaning: option.help }));

const textOf = ({ spelling, meaning }: Flag): string => `${spelling} ${meaning}`;

/** Turns `-n, --namespace NAME` into `--namespace`. */
const longNameOf = ({ spelling }: Flag): string => spelling.replace(/^-\w, /, '').replace(/ .*/, '');

/** Returns the flags that many commands describe alike, each with its commonest text. */
const commonFlagsOf = (commands: readonly LoadedCommand[]): CommonFlags => {
  const usesByText = Map.groupBy(commands.flatMap(flagsOf), textOf);
  const leastFrequentFirst = [...usesByText.values()]
    .filter((uses) => uses.length >= MIN_COMMON_USES)
    .toSorted((a, b) => a.length - b.length)
    .map((uses) => uses[0]!);
  // Where a flag has two texts, the more frequent one overwrites the other.
  return new Map(leastFrequentFirst.map((flag) => [flag.spelling, flag]));
};

const firstUsersOf = (commands: readonly LoadedCommand[]): FirstUsers => {
  const uses = commands.flatMap((command) => flagsOf(command).map((flag) => ({ command, text: textOf(flag) })));
  const shared = [...Map.groupBy(uses, ({ text }) => text)].filter(([, users]) => users.length >= MIN_SHARED_USES);
  return new Map(shared.map(([text, users]) => [text, users[0]!.command]));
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

const commandLink = (command: LoadedCommand): string => link(code(nameOf(command)), nameOf(command));

const flagsLine = (place: string, flags: readonly Flag[]): string =>
  `${place}: ${flags.map((flag) => code(longNameOf(flag))).join(', ')}.`;

const asSentence = (text: string): string => withFullStop(text.replace(/^./, (first) => first.toUpperCase()));

const commandSection = (command: LoadedCommand, common: CommonFlags, firstUsers: FirstUsers): string[] => {
  const isCommon = ({ spelling, meaning }: Flag): boolean => common.get(spelling)?.meaning === meaning;
  const commonFlags = flagsOf(command).filter(isCommon);
  const flagsByFirstUser = Map.groupBy(
    flagsOf(command).filter((flag) => !isCommon(flag)),
    (flag) => firstUsers.get(textOf(flag)) ?? command,
  );
  const ownFlags = flagsByFirstUser.get(command) ?? [];
  const references = [...flagsByFirstUser]
    .filter(([user]) => user !== command)
    .map(([user, flags]) => flagsLine(`As in ${commandLink(user)}`, flags));
  if (commonFlags.length > 0) references.push(flagsLine(link('Common flags', 'Common flags'), commonFlags));
  const example = EXAMPLES[nameOf(command)];

  const blocks = [`## ${nameOf(command)}`, prose(asSentence(command.summary)), codeBlock('text', command.usage)];
  blocks.push(...textBlocks(command.about));
  if (ownFlags.length > 0) blocks.push(flagTable(ownFlags));
  if (references.length > 0) blocks.push(bulletList(references));
  blocks.push(...textBlocks(command.footer));
  if (example) blocks.push('For example:', codeBlock('sh', example));
  return blocks;
};

export const commandsPage = (commands: readonly LoadedCommand[]): string => {
  const common = commonFlagsOf(commands);
  const firstUsers = firstUsersOf(commands);
  return page('cli/src/commands', [
    '# Commands',
    'These are all commands of the plugin `kubectl symphony`. `kubectl symphony COMMAND --help` prints the\nsame text in a terminal, with every flag in full.',
    table(
      ['Command', 'Purpose'],
      commands.map((command) => [commandLink(command), prose(command.summary)]),
    ),
    'The exit code is 0 on success, 1 for a problem that you can fix, 2 for wrong usage, and 70 for a bug\nin the plugin.',
    '## Common flags',
    flagTable([...common.values()].toReversed()),
    ...commands.flatMap((command) => commandSection(command, common, firstUsers)),
  ]);
};
